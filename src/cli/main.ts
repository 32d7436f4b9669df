import { findCommand, type CommandLine } from "./command-line.ts";
import { commands, subcommands } from "./command-table.ts";
import { readWords } from "./flags/read-words.ts";
import { checkLeadingFlags, unknownCommand } from "./mistakes/commands.ts";
import { flagsInUsersCommand } from "./mistakes/flags.ts";
import { reportFailure } from "./terminal/report-failure.ts";
import { readScreen } from "./terminal/screen.ts";
import { outliveReaders, print } from "./terminal/terminal.ts";

/** Runs one command line. Never throws: an error goes to stderr and sets the exit code. */
export async function main(argv: readonly string[]): Promise<void> {
  outliveReaders();
  try {
    await dispatch(argv);
  } catch (error) {
    process.exitCode = reportFailure(error);
  }
}

async function dispatch(words: readonly string[]): Promise<void> {
  const line = commandIn(words);
  const end = words.includes("--") ? words.indexOf("--") : words.length;
  if (line.id === "help" || words.slice(0, end).some(isHelpFlag)) return showHelp(line);
  if (line.id !== undefined) return runCommand(line.id, line.argv);
  if (words[0] === "--version" || words[0] === "-v") return runCommand("version", words.slice(1));
  // `blanket` without a command starts a node.
  if (words.length > 0) checkLeadingFlags(words);
  return runCommand("node", words);
}

function commandIn(words: readonly string[]): CommandLine {
  return findCommand(words, (id) => Object.hasOwn(subcommands, id));
}

function isHelpFlag(word: string): boolean {
  return word === "--help" || word === "-h";
}

async function runCommand(id: string, argv: readonly string[]): Promise<void> {
  const load = new Map(Object.entries({ ...commands, ...subcommands })).get(id);
  if (load === undefined) throw unknownCommand(id);
  // Do this before any slow step: `ps` and /proc expose arguments, including join tokens.
  if (id === "node") process.title = "blanket node";
  const Loaded = await load();
  await new Loaded(id, argv).run();
}

const helpWords = ["help", "--all", "--skill"];

/** `--help` is short. `help COMMAND` and `help --all` are complete. */
async function showHelp(line: CommandLine): Promise<void> {
  const words = [...(line.id?.split(" ") ?? []), ...line.argv];
  const topic = words.filter((word) => !isHelpFlag(word) && !helpWords.includes(word));
  const { readOutlines } = await import("./outline/read-outlines.ts");
  const { renderCommands, renderHelp } = await import("./outline/help.ts");
  const { renderOverview, renderShortHelp } = await import("./outline/short-help.ts");
  const { outlineAt } = await import("./outline/outline.ts");
  const outlines = await readOutlines();
  if (line.id === "help" && words.includes("--skill")) {
    const { renderSkill } = await import("./outline/skill.ts");
    return print(renderSkill(outlines));
  }
  const { columns } = readScreen(process.env);
  // As in `dispatch`, flags without a command belong to `node`, unless they are connection flags.
  const { id = "node" } = commandIn([...topic, "help"]);
  if (id === "help") {
    return print((words.includes("--all") ? renderCommands : renderOverview)(outlines, columns));
  }
  const outline = outlineAt(outlines, id);
  if (outline === undefined) throw unknownCommand(id);
  if (line.id === "help") return print(renderHelp(outline, columns));
  // `blanket run df -h` is a mistake, which the command explains.
  const misplaced = flagsInUsersCommand(id, readWords(outline.flags, line.argv));
  if (misplaced.some((word) => word.kind === "unknown" && isHelpFlag(word.text))) {
    return runCommand(id, line.argv);
  }
  return print(renderShortHelp(id, outline, columns));
}
