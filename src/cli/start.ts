import { answerLine } from "./complete/answer-line.ts";
import { main } from "./main.ts";
import { isUnderNohup } from "./terminal/hangup.ts";

/** Shell completion answers from the outlines of the commands. All else goes through oclif. */
export async function start(argv: readonly string[]): Promise<void> {
  if (argv[0] === "completion" && argv[1] === "--line") {
    const text = await answerLine(argv[2] ?? "", process.env);
    // A pending request to an unresponsive node must not block the shell.
    process.stdout.write(text, () => process.exit());
    return;
  }
  // As early as possible, because the terminal may close while the node is still loading.
  if (isUnderNohup()) process.on("SIGHUP", () => undefined);
  await main(argv);
}
