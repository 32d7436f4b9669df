import { didYouMean } from "../core/did-you-mean.ts";
import { BlanketError } from "../core/errors.ts";

/**
 * The shape of oclif's parse errors. Their classes are not exported, and their messages span
 * several paragraphs.
 */
interface ParseError {
  readonly message: string;
  readonly oclif?: { readonly exit?: number };
  /** Unknown flags, as typed. */
  readonly flags?: readonly string[];
  /** Declarations of missing arguments, or unexpected arguments as typed. */
  readonly args?: readonly ({ readonly name: string } | string)[];
  readonly parse?: {
    readonly input?: {
      readonly flags: Readonly<Record<string, { readonly char?: string }>>;
      readonly argv?: readonly string[];
      readonly context?: { readonly id?: string };
    };
  };
}

/** Converts an oclif parse error to a one-line error. Returns undefined for any other error. */
export function usageError(error: unknown): BlanketError | undefined {
  if (!(error instanceof Error) || !("oclif" in error)) return undefined;
  const { message, flags, args, parse } = error as ParseError;
  const id = parse?.input?.context?.id;
  const command = id === undefined ? "blanket" : `blanket ${id}`;
  const sentence =
    unknownFlag(flags, command, parse) ?? wrongArguments(args, command, parse) ?? plain(message);
  return new BlanketError("COMMAND_INVALID", sentence, {}, error);
}

function unknownFlag(
  flags: ParseError["flags"],
  command: string,
  parse: ParseError["parse"],
): string | undefined {
  const [flag] = flags ?? [];
  if (flag === undefined) return undefined;
  const { flags: declared = {}, argv = [] } = parse?.input ?? {};
  const known = Object.keys(declared).map((name) => `--${name}`);
  // Without `--`, the flag probably belongs to the user's command, as in `blanket run make -j4`.
  const needsDashes = !argv.includes("--") && mayBelongToCommand(flag, command);
  const close = (needsDashes ? undefined : ownNameOf(flag, known)) ?? closeFlag(flag, known);
  if (close !== undefined) return `\`${command}\` has no flag ${flag}; did you mean ${close}?`;
  const advice = needsDashes
    ? "put -- before the command that you want to run"
    : `see \`${command} --help\``;
  return `\`${command}\` has no flag ${flag}; ${advice}.`;
}

function mayBelongToCommand(flag: string, command: string): boolean {
  return (
    command === "blanket run" ||
    command === "blanket exec" ||
    (command === "blanket schedule add" && !flag.startsWith("--"))
  );
}

function closeFlag(flag: string, known: readonly string[]): string | undefined {
  return flag.startsWith("--") ? didYouMean(flag.replace(/=.*/, ""), known) : undefined;
}

/** The flags that GNU parallel, xargs and Slurm have for the same things. */
const otherNames: readonly (readonly [theirs: RegExp, ours: string])[] = [
  [/^(?:-[jP]\d*|--(?:jobs|max-procs)(?:=.*)?)$/, "--max-parallel"],
  [/^--dependency=afterany/, "--after-any"],
  [/^--dependency=afternotok/, "--after-failure"],
  [/^--dependency(?:=|$)/, "--after"],
];

function ownNameOf(flag: string, known: readonly string[]): string | undefined {
  return otherNames.find(([theirs, ours]) => theirs.test(flag) && known.includes(ours))?.[1];
}

function wrongArguments(
  args: ParseError["args"],
  command: string,
  parse: ParseError["parse"],
): string | undefined {
  const [first] = args ?? [];
  if (first === undefined) return undefined;
  if (typeof first === "string") {
    return `unexpected argument ${JSON.stringify(first)}; see \`${command} --help\`.`;
  }
  const name = first.name.toUpperCase();
  const hasItems = parse?.input?.argv?.some((word) => /^--each(?:=|$)/.test(word));
  const advice =
    command === "blanket run" && hasItems
      ? "add `-- COMMAND {}`, or `-- {}` to run each item as a command line"
      : `see \`${command} --help\``;
  return `\`${command}\` requires ${name}; ${advice}.`;
}

/** Keeps only the first line of a message such as "Flag --limit expects a value". */
function plain(message: string): string {
  const [line = ""] = message.split("\n");
  return `${line.replace(/^Flag /, "").replace(/\.$/, "")}.`;
}
