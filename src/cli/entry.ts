import { fastPs } from "./fast/ps.ts";
import { isUnderNohup } from "./terminal/hangup.ts";

/**
 * Entry point. `ps`, `inputs` and shell completion take fast paths that load almost nothing, and
 * every other command goes through oclif. scripts/bundle.ts bundles this file with everything that
 * `ps` needs.
 */
const argv = process.argv.slice(2);
const text = await answerFast();

if (text !== undefined) writeOut(text);
else if (argv[0] === "completion" && argv[1] === "--line") {
  const { answerLine } = await import("./complete/answer-line.ts");
  writeOut(await answerLine(argv[2] ?? "", process.env));
  // A pending request to an unresponsive node must not block the shell.
  process.exit();
} else {
  // As early as possible, because the terminal may close while the node is still loading.
  if (isUnderNohup()) process.on("SIGHUP", () => undefined);
  keepCompiled();
  const { main } = await import("./main.ts");
  await main(argv);
}

async function answerFast(): Promise<string | Buffer | undefined> {
  if (argv[0] === "ps") return fastPs(argv.slice(1), process.env);
  if (argv[0] !== "inputs") return undefined;
  return (await import("./fast/inputs.ts")).fastInputs(argv.slice(1), process.env);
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

/**
 * Enables the compile cache, which saves about a sixth of the startup time. Uses the user's cache
 * directory, because another user could plant code in the default one under /tmp.
 */
function keepCompiled(): void {
  const { XDG_CACHE_HOME, HOME } = process.env;
  const cache = XDG_CACHE_HOME || (HOME ? `${HOME}/.cache` : "");
  if (!cache.startsWith("/")) return;
  process.getBuiltinModule("node:module").enableCompileCache(`${cache}/blanket/compiled`);
}
