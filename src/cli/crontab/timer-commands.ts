// The `schedule add` commands that replace a systemd timer and its service.
// @see docs/schedules-reference.md#systemd-timers

import { equivalentOf } from "../../calendar/on-calendar.ts";
import { type Unit, wordsOf } from "../../calendar/systemd-unit.ts";
import { parseDuration } from "../../core/duration.ts";
import { shellWord } from "../../core/shell-word.ts";
import { maskValue } from "../../core/task-type/mask.ts";

export interface TimerContext {
  readonly name: string;
  readonly node: string;
  /** The value of `%h`. */
  readonly home: string;
  /** The service's directory if it sets none. */
  readonly directory?: string | undefined;
  /** `text` is absent if the file cannot be read. */
  readEnvFile(path: string): { readonly isMissing: boolean; readonly text?: string | undefined };
}

export interface Replacement {
  /** Lines for a shell. */
  readonly commands: readonly string[];
  /** Sentences on what the commands lack. */
  readonly notes: readonly string[];
}

/** Words of a command, the settings that they stand for, and what they lack. */
interface Part {
  readonly words: readonly string[];
  readonly covered?: readonly string[];
  readonly notes?: readonly string[];
}

/** These make no difference to a schedule. */
const irrelevant =
  /^(?:Install\.|Unit\.(?!Condition|Assert|On)|Timer\.(?:Unit|AccuracySec|Persistent)$|Service\.(?:Type|SyslogIdentifier)$)/;

export function replacementOf(unit: Unit, context: TimerContext): Replacement {
  const { times, ...timing } = timesOf(unit);
  const rest = [
    policies(unit),
    directory(unit, context),
    variables(unit, context),
    command(unit, context),
  ];
  const title = expanded(unit.get("Unit.Description")?.at(-1), context);
  const commands = times.map((time, index) => {
    const name = index === 0 ? context.name : `${context.name}-${index + 1}`;
    const own = [name, ...time, "-t", `node:${context.node}`, ...(title ? ["--title", title] : [])];
    const words = [...own, ...rest.flatMap((part) => part.words)];
    return `blanket schedule add ${words.map(shellWord).join(" ")}`;
  });
  const parts = [timing, ...rest];
  const covered = new Set(parts.flatMap((part) => part.covered ?? []));
  const left = [...unit.keys()].filter((key) => !covered.has(key) && !irrelevant.test(key));
  const notes = parts.flatMap((part) => part.notes ?? []);
  const names = left.map((key) => key.replace(/^.*\./, "")).join(", ");
  return { commands, notes: left.length === 0 ? notes : [...notes, `This leaves out ${names}.`] };
}

/** Each of `times` is an expression, with its `--tz`. */
function timesOf(
  unit: Unit,
): Omit<Part, "words"> & { readonly times: readonly (readonly string[])[] } {
  const times: string[][] = [];
  const notes: string[] = [];
  for (const value of unit.get("Timer.OnCalendar") ?? []) {
    const found = equivalentOf(value);
    if (found?.kind === "expression") {
      times.push([found.when, ...(found.timezone ? ["--tz", found.timezone] : [])]);
      continue;
    }
    times.push(["WHEN"]);
    notes.push(
      `Choose WHEN yourself. OnCalendar=${value} has no cron equivalent${found ? `: ${found.reason}` : " that Blanket knows"}.`,
    );
  }
  const covered = ["Timer.OnCalendar"];
  const intervals = unit.get("Timer.OnUnitActiveSec") ?? [];
  const interval = intervals.length === 1 ? duration(intervals[0]) : undefined;
  if (interval !== undefined) {
    times.push([`@every ${interval}`]);
    covered.push("Timer.OnUnitActiveSec");
  }
  if (times.length > 0) return { times, covered, notes };
  // Beside an interval, a time after the boot only starts that interval.
  const triggers = [...unit.keys()].filter((key) => key.startsWith("Timer.On"));
  if (triggers.length > 0 && triggers.every((key) => /Boot|Startup/.test(key)))
    return {
      times: [["@reboot"]],
      covered: triggers,
      notes: ["@reboot has no delay after the boot."],
    };
  return {
    times: [["WHEN"]],
    notes: ['Replace WHEN with an expression, such as "30 2 * * *", "@every 1h" or @always.'],
  };
}

/** systemd's common units are also Blanket's, and a plain number is seconds in both. */
function duration(text: string | undefined): string | undefined {
  if (text === undefined || !parseDuration(text)) return undefined;
  return /^[\d.]+$/.test(text) ? `${text}s` : text;
}

function policies(unit: Unit): Part {
  const isPersistent = /^(?:1|y|yes|t|true|on)$/i.test(unit.get("Timer.Persistent")?.at(-1) ?? "");
  const jitter = duration(unit.get("Timer.RandomizedDelaySec")?.at(-1));
  return {
    words: [
      ...(isPersistent && unit.has("Timer.OnCalendar") ? ["--catch-up-window", "0"] : []),
      ...(jitter ? ["--jitter", jitter] : []),
    ],
    covered: jitter ? ["Timer.RandomizedDelaySec"] : [],
  };
}

/** Undefined if the text has a specifier other than `%h` and `%%`. */
function expanded(text: string | undefined, { home }: TimerContext): string | undefined {
  if (text === undefined || /%\w/.test(text.replaceAll(/%[h%]/g, ""))) return undefined;
  return text.replaceAll(/%[h%]/g, (specifier) => (specifier === "%h" ? home : "%"));
}

/** A leading `-` says that the path may be missing. */
function pathOf(value: string, context: TimerContext): string | undefined {
  return expanded(value.replace(/^-/, "").replace(/^~$/, "%h"), context);
}

function directory(unit: Unit, context: TimerContext): Part {
  const given = unit.get("Service.WorkingDirectory")?.at(-1);
  const path = given === undefined ? context.directory : pathOf(given, context);
  return path ? { words: ["--cwd", path], covered: ["Service.WorkingDirectory"] } : { words: [] };
}

function variables(unit: Unit, context: TimerContext): Part {
  const pairs = (unit.get("Service.Environment") ?? [])
    .flatMap<string | undefined>((value) => wordsOf(value) ?? [undefined])
    .map((pair) => expanded(pair, context));
  const files = envFilesOf(unit, context);
  // In systemd a file overrides `Environment`, but `-e` overrides `--env-file`.
  const replaced = files.flatMap((file) => file?.names ?? []);
  const known = pairs
    .filter((pair) => pair !== undefined)
    .filter((pair) => !replaced.includes(pair.replace(/=.*/s, "")));
  const unread = files.flatMap((file) =>
    file && !file.names && known.length > 0 ? file.path : [],
  );
  const hidden = known.filter(isHidden);
  return {
    words: [
      ...known.flatMap((pair) => (hidden.includes(pair) ? [] : ["-e", pair])),
      ...files.flatMap((file) => (file === undefined ? [] : ["--env-file", file.path])),
    ],
    covered: [
      ...(pairs.includes(undefined) ? [] : ["Service.Environment"]),
      ...(files.includes(undefined) ? [] : ["Service.EnvironmentFile"]),
    ],
    notes: [
      ...hidden.map(
        (pair) => `Add --secret ${pair.replace(/=.*/, "")}, whose value is not printed here.`,
      ),
      ...unread.map((path) => `Remove each -e whose variable is also in ${path}.`),
    ],
  };
}

/** A file is undefined if its path is not known, and lacks `names` if it cannot be read. */
function envFilesOf(unit: Unit, context: TimerContext) {
  return (unit.get("Service.EnvironmentFile") ?? []).flatMap((value) => {
    const path = pathOf(value, context);
    if (path === undefined) return [undefined];
    const { isMissing, text } = context.readEnvFile(path);
    if (isMissing && value.startsWith("-")) return [];
    const names = text?.split("\n").flatMap((line) => /^\s*(\w+)\s*=/.exec(line)?.[1] ?? []);
    return [{ path, names }];
  });
}

function isHidden(pair: string): boolean {
  const [, name = "", value = ""] = /^([^=]*)=(.*)$/.exec(pair) ?? [];
  return maskValue(name, value) !== value;
}

const commandKeys = ["Service.ExecStartPre", "Service.ExecStart", "Service.ExecStartPost"];

function command(unit: Unit, context: TimerContext): Part {
  const lines = commandKeys
    .flatMap((key) => unit.get(key) ?? [])
    .map((value) => shellLineOf(value, context));
  if (!unit.has("Service.ExecStart") || lines.includes(undefined)) {
    const notes = ["Replace COMMAND with the service's ExecStart, as a line for a shell."];
    return { words: ["--", "COMMAND"], covered: commandKeys, notes };
  }
  const line = lines.join(" && ");
  const words = line.split(" ");
  const isPlain = words.every((word) => shellWord(word) === word);
  return { words: ["--", ...(isPlain ? words : [line])], covered: commandKeys };
}

/** systemd uses no shell, so `*` and `>` are plain text. Undefined for its rarer syntax. */
function shellLineOf(value: string, context: TimerContext): string | undefined {
  const [, prefix = "", rest = ""] = /^([-@:+!|]*)(.*)$/.exec(value) ?? [];
  const words = wordsOf(rest)?.map((word) => expanded(word, context));
  if (/[@:|]/.test(prefix) || !words?.every((word) => word !== undefined) || words.includes(";"))
    return undefined;
  const line = words.map(withVariables).join(" ");
  return prefix.includes("-") ? `{ ${line} || true; }` : line;
}

/** A word `$NAME` is split at spaces, `${NAME}` is not, and `$$` is a dollar sign. */
function withVariables(word: string): string {
  if (/^\$[A-Za-z_]\w*$/.test(word)) return word;
  const pieces = word.split(/(\$\$|\$\{\w+\})/).filter((piece) => piece !== "");
  return pieces.map(quotedPiece).join("") || "''";
}

function quotedPiece(piece: string): string {
  if (/^\$\{\w+\}$/.test(piece)) return `"${piece}"`;
  return shellWord(piece === "$$" ? "$" : piece);
}
