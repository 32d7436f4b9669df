import { BlanketError } from "../core/errors.ts";
import { canonicalZone, timetable } from "./calendar.ts";
import { quoted } from "./refusal.ts";

export interface CrontabEntry {
  /** Counts from 1. */
  readonly line: number;
  readonly schedule: string;
  readonly command: string;
  readonly stdin: string | null;
  /** The variables that the lines above it set. */
  readonly environment: Readonly<Record<string, string>>;
  /** Only a system crontab has this column. */
  readonly user: string | null;
  /** From `CRON_TZ`. */
  readonly zone: string | null;
  /** Only an anacrontab names its jobs. */
  readonly job?: string;
}

export interface CrontabNote {
  readonly line: number;
  readonly message: string;
}

export interface CrontabError extends CrontabNote {
  readonly text: string;
  /** The kind of error, in the words of Debian's cron, such as "bad minute". */
  readonly debian: string;
}

export interface Crontab {
  readonly entries: readonly CrontabEntry[];
  readonly errors: readonly CrontabError[];
  /** About lines that are valid, but may not do what their author expects. */
  readonly warnings: readonly CrontabNote[];
}

export interface Line {
  readonly line: number;
  readonly text: string;
}

export type Variables = Readonly<Record<string, string>>;

/** The meaning of a line that is not a comment. */
export type Statement =
  | { readonly kind: "variable"; readonly name: string; readonly value: string }
  | { readonly kind: "error"; readonly debian: string; readonly message: string }
  | {
      readonly kind: "entry";
      readonly entry: Pick<CrontabEntry, "schedule" | "command" | "stdin" | "user" | "job">;
      readonly warnings: readonly string[];
    };

/** Reads a crontab as Debian's cron does, and also accepts CRLF and `CRON_TZ`. */
export function parseCrontab(text: string, format: "user" | "system"): Crontab {
  return readStatements(linesOf(text), (line) => variableOf(line) ?? entryOf(line, format));
}

export function linesOf(text: string): Line[] {
  const lines = text.split(text.includes("\n") ? /\r?\n|\r$/ : "\r");
  return lines.map((line, index) => ({ line: index + 1, text: line }));
}

export function readStatements(
  lines: readonly Line[],
  read: (text: string, environment: Variables) => Statement,
): Crontab {
  const entries: CrontabEntry[] = [];
  const errors: CrontabError[] = [];
  const warnings: CrontabNote[] = [];
  let environment: Variables = {};
  for (const { line, text } of lines.filter((one) => !/^\s*(?:#|$)/.test(one.text))) {
    const statement = checked(text, read(text.trimStart(), environment), environment);
    if (statement.kind === "error") {
      errors.push({ line, text, debian: statement.debian, message: statement.message });
    } else if (statement.kind === "variable") {
      environment = { ...environment, [statement.name]: statement.value };
      warnings.push(...warningsOn(statement).map((message) => ({ line, message })));
    } else {
      const { schedule, command, stdin, user, ...job } = statement.entry;
      const zone = zoneIn(environment) ?? null;
      entries.push({ line, schedule, command, stdin, environment, user, zone, ...job });
      warnings.push(...statement.warnings.map((message) => ({ line, message })));
    }
  }
  return { entries, errors, warnings };
}

export function refused(debian: string, message: string): Statement {
  return { kind: "error", debian, message };
}

function zoneIn({ CRON_TZ: name = "" }: Variables): string | undefined {
  return name === "" ? undefined : canonicalZone(name);
}

/** An entry under an unknown zone is an error, because it would run at another time. */
function checked(text: string, statement: Statement, environment: Variables): Statement {
  if (text.includes("\0")) return refused("bad command", "it contains a NUL byte; remove it.");
  const error = statement.kind === "entry" ? refusalOf(() => zoneIn(environment)) : undefined;
  return error === undefined ? statement : refused("bad time zone", `CRON_TZ: ${error.message}`);
}

function refusalOf(action: () => unknown): BlanketError | undefined {
  try {
    action();
    return undefined;
  } catch (error) {
    if (error instanceof BlanketError) return error;
    throw error;
  }
}

/** Variables that cron or anacron acts on, and that are only variables here. */
const ignoredVariables: Readonly<Record<string, string>> = {
  MAILFROM: "the sender is that of the channel",
  CONTENT_TYPE: "output is sent as plain text",
  CONTENT_TRANSFER_ENCODING: "output is sent as plain text",
  CRON_WITHIN: "a job starts within a minute of its time",
  PREFERRED_HOUR: "use START_HOURS_RANGE",
};

function warningsOn({ name }: { name: string }): string[] {
  return Object.hasOwn(ignoredVariables, name)
    ? [`${name} is ignored: ${ignoredVariables[name]}.`]
    : [];
}

function variableOf(text: string): Statement | undefined {
  const [, name, rest] = /^([^\s=]+)\s*=(.*)$/s.exec(text) ?? [];
  if (name === undefined || rest === undefined) return undefined;
  const value = rest.trim();
  const bare = /^(["'])(.*)\1$/.exec(name)?.[2] ?? name;
  const [quote = ""] = value;
  if (quote !== '"' && quote !== "'") return variable(bare, value);
  if (value.indexOf(quote, 1) === value.length - 1) return variable(bare, value.slice(1, -1));
  const advice = "end the line with the closing quote, and put a comment on a line of its own";
  return refused("bad minute", `the value of ${quoted(bare)} is not quoted correctly; ${advice}.`);
}

export function variable(name: string, value: string): Statement {
  if (/^[A-Za-z_]\w*$/.test(name)) return { kind: "variable", name, value };
  return refused(
    "bad variable",
    `${quoted(name)} is not a variable name; use letters, digits and _.`,
  );
}

/** The first `count` words, and the text after them. */
export function splitWords(text: string, count: number): { words: string[]; rest: string } {
  const words = text.split(/\s+/, count).filter((word) => word !== "");
  return { words, rest: words.reduce((rest, word) => rest.slice(word.length).trimStart(), text) };
}

const cronFields = ["minute", "hour", "day-of-month", "month", "day-of-week"];

/** cronie's `A~B` is a random value, which it chooses once. Either bound may be missing. */
function withHashes(field: string, index: number): string {
  const [min, max] =
    [
      [0, 59],
      [0, 23],
      [1, 28],
      [1, 12],
      [0, 6],
    ][index] ?? [];
  return field.replaceAll(/(\w*)~(\w*)/g, (whole, from: string, to: string) =>
    whole === "~" ? "H" : `H(${from || min}-${to || max})`,
  );
}

function entryOf(line: string, format: "user" | "system"): Statement {
  // With a leading `-`, cronie does not write the start to syslog.
  const text = line.replace(/^-(?=[\d*@~])/, "");
  if (/^export\s/.test(text)) {
    return refused(
      "bad minute",
      "a crontab is not a shell script; write NAME=VALUE without export.",
    );
  }
  const { words: fields, rest } = splitWords(text, text.startsWith("@") ? 1 : cronFields.length);
  const words = fields.map(withHashes);
  const error = scheduleError(words);
  if (error !== undefined) return error;
  const { words: users, rest: job } = splitWords(rest, format === "system" ? 1 : 0);
  const [user = null] = users;
  if (user !== null && !/^[\p{L}\p{N}_][\p{L}\p{N}_.@\\-]*\$?$/u.test(user)) {
    const advice = "if the file has no user column, omit --system";
    return refused("bad username", `${quoted(user)} is not a user name; ${advice}.`);
  }
  const { command, stdin, isCut } = splitAtPercent(job);
  if (command.trim() === "") return refused("bad command", "it has no command; add one.");
  const entry = { schedule: words.join(" "), command, stdin, user };
  return { kind: "entry", entry, warnings: warningsOnCommand(entry, isCut) };
}

function scheduleError(words: readonly string[]): Statement | undefined {
  const [first = ""] = words;
  const isMacro = first.startsWith("@");
  if (/^@(?:every|at)$/i.test(first)) {
    return refused("bad time specifier", `cron has no ${first}; use \`blanket schedule add\`.`);
  }
  const when = isMacro ? first : cronFields.map((_, index) => words[index] ?? "*").join(" ");
  const error = refusalOf(() => timetable({ when, timezone: "UTC", seed: "", anchor: 0 }));
  if (error !== undefined) {
    const { cronField = isMacro ? "time specifier" : "minute" } = error.details;
    return refused(`bad ${String(cronField)}`, error.message);
  }
  const missing = isMacro ? undefined : cronFields[words.length];
  if (missing === undefined) return undefined;
  return refused(`bad ${missing}`, `the ${missing} is missing; write five fields and a command.`);
}

/** An unescaped `%` ends the command. The rest is its input, in which `%` is a newline. */
function splitAtPercent(
  job: string,
): Pick<CrontabEntry, "command" | "stdin"> & { readonly isCut: boolean } {
  const percent = [...job.matchAll(/\\.|%/gs)].find(([match]) => match === "%");
  const end = percent?.index ?? job.length;
  const command = job.slice(0, end).replaceAll(/\\([\\%])/g, "$1");
  const input = job
    .slice(end + 1)
    .replaceAll(/\\.|%/gs, (match) => ({ "%": "\n", "\\%": "%" })[match] ?? match);
  const isCut = percent !== undefined && isUnintended(command, job.slice(end + 1));
  if (input === "") return { command, stdin: null, isCut };
  return { command, isCut, stdin: input.endsWith("\n") ? input : `${input}\n` };
}

/** Whether a cut leaves an open quote or bracket, or splits a word such as `+%F` or `a%20b`. */
function isUnintended(command: string, input: string): boolean {
  const unquoted = command.replaceAll(/\\.|'[^']*'|"(?:\\.|[^"\\])*"|`[^`]*`/gs, "");
  const count = (pattern: RegExp): number => unquoted.match(pattern)?.length ?? 0;
  if (/['"`]/.test(unquoted) || count(/[({[]/g) > count(/[)}\]]/g)) return true;
  return /[^\s'"]$/.test(command) && /^\S/.test(input);
}

function warningsOnCommand(
  entry: Pick<CrontabEntry, "command" | "user">,
  isCut: boolean,
): string[] {
  const { command, user } = entry;
  const suspicions: readonly (readonly [boolean, string])[] = [
    [command.endsWith("\\"), "it ends with \\, but cron has no continuation lines."],
    [isCut, "% ends the command; write \\% to keep it."],
    [/^[*?]\s/.test(command), "cron has five fields, so the sixth is a part of the command."],
    [
      command.includes("\u00A0"),
      "it has a no-break space, which a shell does not read as a space.",
    ],
    [user === null && /^root\s/.test(command), "if root is a user column, pass --system."],
  ];
  return suspicions.filter(([applies]) => applies).map(([, message]) => message);
}
