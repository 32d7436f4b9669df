/** Mistakes in flags. oclif's parser lets some of these through, and misreads the line. */
import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";
import {
  argumentsBeforeEnd,
  type FlagWord,
  type KnownFlag,
  type Word,
} from "../flags/read-words.ts";

/** @throws COMMAND_INVALID, with `details.flags` if flags are unknown */
export function checkFlags(id: string, flags: readonly KnownFlag[], words: readonly Word[]): void {
  const unknown = words.flatMap((word) => (word.kind === "unknown" ? [word.text] : []));
  const [first] = unknown;
  if (first !== undefined) {
    const message = `\`blanket ${id}\` has no flag ${first}; ${adviseOn(first, id, flags, words)}`;
    throw new BlanketError("COMMAND_INVALID", message, { flags: unknown });
  }
  for (const [index, word] of words.entries()) {
    if (word.kind !== "flag" || (word.value === undefined) === (word.flag.value === undefined)) {
      continue;
    }
    const isMisplaced = flagsInUsersCommand(id, words).includes(word);
    const message = isMisplaced
      ? `${word.typed} is also a flag of \`blanket ${id}\`; ${putDashes}`
      : wrongValue(word, words[index + 1], flags);
    throw new BlanketError("COMMAND_INVALID", message);
  }
  const program = usersProgram(id, words);
  if (program?.kind === "argument" && /^[-–—]$/.test(program.text)) {
    throw new BlanketError("COMMAND_INVALID", `${program.text} is a single dash; ${putDashes}`);
  }
}

/** PowerShell removes a bare `--` when it calls a script, such as npm's wrapper. */
const inPowerShell = process.platform === "win32" ? " (in PowerShell, '--' with the quotes)" : "";
const putDashes = `put --${inPowerShell} before the command that you want to run.`;

/** For the commands that run one of the user's, the number of arguments before it. */
const argumentsBeforeCommand: Readonly<Record<string, number>> = { run: 0, exec: 1 };

/** The first word of the user's command, if no `--` marks it. */
function usersProgram(id: string, words: readonly Word[]): Word | undefined {
  const before = argumentsBeforeCommand[id];
  if (before === undefined || words.some(({ kind }) => kind === "end")) return undefined;
  return words.filter(({ kind }) => kind === "argument")[before];
}

/** The flags that stand inside the user's command, as in `run make -j4`. */
export function flagsInUsersCommand(id: string, words: readonly Word[]): readonly Word[] {
  const program = usersProgram(id, words);
  // A command line in quotes is complete.
  if (program?.kind !== "argument" || /\s/.test(program.text)) return [];
  return words.slice(words.indexOf(program)).filter(({ kind }) => kind !== "argument");
}

/** Refuses a line whose command may start or end elsewhere. @throws COMMAND_INVALID */
export function checkCommandStart(id: string, words: readonly Word[], isTerminal: boolean): void {
  const early = argumentsBeforeEnd(words)[argumentsBeforeCommand[id] ?? -1];
  if (early !== undefined) {
    const message = `${JSON.stringify(early)} comes before --, but would start the command; a flag takes one value, so repeat the flag, or ${putDashes}`;
    throw new BlanketError("COMMAND_INVALID", message);
  }
  // Scripts may rely on this order, but a person probably meant `run -- grep -i word`.
  const [misplaced] = isTerminal ? flagsInUsersCommand(id, words) : [];
  if (misplaced?.kind !== "flag") return;
  const message = `${misplaced.typed} could be Blanket's flag or the command's; write Blanket's flags first, and ${putDashes}`;
  throw new BlanketError("COMMAND_INVALID", message);
}

function wrongValue(
  { flag, typed, value }: FlagWord,
  next: Word | undefined,
  flags: readonly KnownFlag[],
): string {
  if (value !== undefined) return `${typed} takes no value; pass only ${typed}, or leave it out.`;
  const problem = `--${flag.name} expects a value, as in \`${typed} ${flag.value}\``;
  if (typed === "-f" && flags.some(({ name }) => name === "follow")) {
    return `${problem}; to watch the output, use --follow.`;
  }
  if (next?.kind !== "flag") return `${problem}.`;
  return `${problem}; if ${next.typed} is that value, write --${flag.name}=${next.typed}.`;
}

/** The flags that GNU parallel, xargs, Slurm, Docker and kubectl have for the same things. */
const otherNames: readonly (readonly [theirs: RegExp, ours: string])[] = [
  [/^(?:-[jP]\d*|--(?:jobs|max-procs)(?:=.*)?)$/, "max-parallel"],
  [/^--dependency=afterany/, "after-any"],
  [/^--dependency=afternotok/, "after-failure"],
  [/^--dependency(?:=|$)/, "after"],
  [/^(?:-G|--gres)/, "gpus"],
  [/^(?:-c\d*$|--cpus-per-task)/, "cpus"],
  [/^-m$/, "memory"],
  [/^(?:-J|--job-name)/, "name"],
  [/^(?:-w$|--(?:workdir|chdir))/, "cwd"],
  [/^--(?:status|failed|running)/, "states"],
  [/^--format/, "template"],
  [/^(?:-f|--follow)$/, "watch"],
  [/^(?:-n\d*|--last)$/, "limit"],
  [/^(?:-H|--host|--server)(?:=|$)/, "url"],
  [/^(?:-p|--port)(?:=|$)/, "http"],
  [/^--time-?zone/, "tz"],
  [/^-f$/, "force"],
  [/^-A$/, "all"],
  [/^--restart/, "retries"],
];

/** Flags of other tools that have no counterpart. Each pattern matches `COMMAND FLAG`. */
const otherHabits: readonly (readonly [theirs: RegExp, advice: string])[] = [
  [/^retry (?:-d|--detach)$/, "leave it out, because tasks run in the background."],
  [/^retry --here$/, "leave it out, because a retry keeps its directory and environment."],
  [/^(?:run|submit) --rm$/, "leave it out, and remove the ended task with `blanket rm ID`."],
  [/^(?:run|submit) (?:-v|--volume)$/, "upload files with -f PATH, or use --cwd DIR."],
  [/^(?:run|submit) --node(?:list)?$/, "choose a node with --tags node:NAME."],
  [/^(cancel|pause|resume|retry|rm|wait) (?:-a|--all)$/, "use `blanket $1 all`."],
  [/^signal -([A-Z]\w+)$/, "use `blanket signal ID $1`."],
  [/^(apply|restore|import) -f$/, "leave it out, as in `blanket $1 PATH`."],
  [/^ps --filter$/, "use a flag such as --states, --name, --label or --search."],
  [/^(?:run|submit) -n$/, "use --name for a name, or --array for several tasks."],
  [/^(?:run|submit) -o$/, "read the output with --follow, or download the files with --get DIR."],
  [/^exec (?:-t|--tty)$/, "use -it for a terminal."],
];

function adviseOn(
  typed: string,
  id: string,
  flags: readonly KnownFlag[],
  words: readonly Word[],
): string {
  const names = [...flags.map(({ name }) => name), "help"];
  const [misplaced] = flagsInUsersCommand(id, words);
  const mayBeUsers =
    (misplaced?.kind === "unknown" && misplaced.text === typed) ||
    (id === "schedule add" && /^-\w$/.test(typed));
  const line = `${id} ${typed.replace(/=.*/s, "")}`;
  const habit = otherHabits.find(([theirs]) => theirs.test(line));
  if (habit !== undefined && !mayBeUsers) return line.replace(...habit);
  const other = otherNames.find(([theirs, ours]) => theirs.test(typed) && names.includes(ours));
  const close = (mayBeUsers ? undefined : other?.[1]) ?? closeName(typed, names);
  if (close === undefined) return mayBeUsers ? putDashes : `see \`blanket ${id} --help\`.`;
  return mayBeUsers ? `${putDashes} Or did you mean --${close}?` : `did you mean --${close}?`;
}

function closeName(typed: string, names: readonly string[]): string | undefined {
  const name = typed.replace(/^[-–—]+/, "").replace(/=.*/s, "");
  // After one dash, the letters are probably switches.
  if (/^-[^-]/.test(typed)) return names.find((one) => one === name);
  const longer = name.length < 3 ? undefined : names.find((one) => one.startsWith(name));
  const options = names.map((one) => `--${one}`);
  return longer ?? didYouMean(`--${name}`, options)?.slice(2);
}
