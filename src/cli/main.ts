import { didYouMean } from "../core/did-you-mean.ts";
import { BlanketError } from "../core/errors.ts";
import { aliases } from "./command-aliases.ts";
import { commands, subcommands } from "./command-table.ts";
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

async function dispatch(argv: readonly string[]): Promise<void> {
  const [first, ...rest] = argv;
  if (asksForHelp(argv)) return showHelp(argv);
  if (first === "--version" || first === "-v") return runCommand("version", rest);
  // `blanket` without a command starts a node.
  if (first === undefined || first.startsWith("-")) return runCommand("node", argv);
  const id = aliases[first] ?? first;
  const subcommand = `${id} ${rest[0]}`;
  return Object.hasOwn(subcommands, subcommand)
    ? runCommand(subcommand, rest.slice(1))
    : runCommand(id, rest);
}

async function runCommand(id: string, argv: readonly string[]): Promise<void> {
  const load = new Map(Object.entries({ ...commands, ...subcommands })).get(id);
  if (load === undefined) throw unknownCommand(id);
  // Do this before any slow step: `ps` and /proc expose arguments, including join tokens.
  if (id === "node") process.title = "blanket node";
  const Loaded = await load();
  await new Loaded(id, argv).run();
}

/** What other tools call these commands. */
const synonyms: ReadonlyMap<string, readonly string[]> = new Map([
  ["stop", ["cancel"]],
  ["kill", ["cancel", "signal"]],
  ["status", ["show", "ps"]],
]);

function unknownCommand(id: string): BlanketError {
  const meant = synonyms.get(id)?.filter((name) => Object.hasOwn(commands, name));
  const close =
    meant?.join(" or ") ??
    didYouMean(id, ["help", ...Object.keys(commands), ...Object.keys(aliases)]);
  const advice =
    close === undefined ? "run `blanket help` to list the commands." : `did you mean ${close}?`;
  return new BlanketError("COMMAND_INVALID", `unknown command ${id}; ${advice}`, {
    command: id,
  });
}

/** True for `help`, or for `--help` anywhere before `--`. */
function asksForHelp(argv: readonly string[]): boolean {
  const end = argv.indexOf("--");
  const own = end < 0 ? argv : argv.slice(0, end);
  return argv[0] === "help" || own.includes("--help") || own.includes("-h");
}

async function showHelp(argv: readonly string[]): Promise<void> {
  const [first, second] = argv.filter((word) => !["help", "--help", "-h"].includes(word));
  const { readOutlines } = await import("./outline/read-outlines.ts");
  const { renderCommands, renderHelp } = await import("./outline/help.ts");
  const { subcommandOf } = await import("./outline/outline.ts");
  const outlines = await readOutlines();
  const { columns } = readScreen(process.env);
  if (first === undefined) return print(renderCommands(outlines, columns));
  // As in `dispatch`, flags without a command belong to `blanket node`.
  const id = first.startsWith("-") ? "node" : (aliases[first] ?? first);
  const outline = Object.hasOwn(outlines, id) ? outlines[id] : undefined;
  if (outline === undefined) throw unknownCommand(id);
  return print(renderHelp(subcommandOf(outline, second) ?? outline, columns));
}
