import { answerLine } from "./complete/answer-line.ts";
import { fastInputs } from "./fast/inputs.ts";
import { fastPs } from "./fast/ps.ts";
import { main } from "./main.ts";
import { isUnderNohup } from "./terminal/hangup.ts";

/** `ps`, `inputs` and shell completion take fast paths. Every other command goes through oclif. */
export async function start(argv: readonly string[]): Promise<void> {
  const text = await answerFast(argv);
  if (text !== undefined) return writeOut(text);
  if (argv[0] === "completion" && argv[1] === "--line") {
    writeOut(await answerLine(argv[2] ?? "", process.env));
    // A pending request to an unresponsive node must not block the shell.
    process.exit();
  }
  // As early as possible, because the terminal may close while the node is still loading.
  if (isUnderNohup()) process.on("SIGHUP", () => undefined);
  await main(argv);
}

async function answerFast(argv: readonly string[]): Promise<string | Buffer | undefined> {
  if (argv[0] === "ps") return fastPs(argv.slice(1), process.env);
  return argv[0] === "inputs" ? fastInputs(argv.slice(1), process.env) : undefined;
}

/** Writes directly to the descriptor, which is cheaper. Falls back to the stream on EAGAIN. */
function writeOut(whole: string | Buffer): void {
  let bytes = Buffer.from(whole);
  try {
    const { writeSync } = process.getBuiltinModule("node:fs");
    while (bytes.length > 0) bytes = bytes.subarray(writeSync(1, bytes));
  } catch (error) {
    const code = error instanceof Error && "code" in error ? error.code : undefined;
    if (code === "EAGAIN") process.stdout.write(bytes);
    // A closed pipe, as in `blanket ps | head`, is not an error.
    else if (code !== "EPIPE") throw error;
  }
}
