// What one option of a job script asks for, in terms that Slurm, PBS and Grid Engine share.

import { BlanketError } from "../errors.ts";
import { paddingMistake, parseRanges } from "../group/inline-items.ts";
import { quoted } from "../input/text.ts";
import { limits } from "../limits.ts";
import type { Environment } from "../task-type/environment.ts";
import { isVariableName } from "../task-type/variable.ts";

/** `count` is in CPUs, GPUs or bytes. */
export interface Amount {
  readonly count: number;
  readonly per: "job" | "node" | "task" | "cpu" | "gpu";
}

export interface Request {
  readonly name?: string;
  /** 0 is no limit. */
  readonly seconds?: number;
  /** As `--array` takes it, without `%`. */
  readonly range?: string;
  readonly maxParallel?: number;
  readonly variables?: Environment;
  /** The variables that the job takes from its caller. */
  readonly copied?: readonly string[];
  /** The program that reads the script, whatever its `#!` line says. */
  readonly shell?: string;
  /** It may be relative to the directory of the submission. */
  readonly directory?: string;
  readonly nodes?: number;
  readonly tasks?: Amount;
  readonly cpus?: Amount;
  readonly gpus?: Amount;
  readonly memory?: Amount;
}

/** The fields of a submission that can take the place of a refused option. */
export type Substitute = "after" | "notBefore" | "expires" | "cwd" | "stdin" | "image" | "gpus";

export interface Meaning {
  readonly request?: Request;
  /** The part that describes the site, such as a partition. Blanket does not follow it. */
  readonly ofSite?: string;
  /** How the system's own driver passes the option on. It does not if this is absent. */
  readonly passedAs?: "queue" | "account" | "words";
  /** Ignoring the option would change the job. `advice` completes a sentence about it. */
  readonly refusal?: { readonly advice: string; readonly unless?: Substitute };
}

export interface Option extends Meaning {
  /** A later option with the same key replaces this one. */
  readonly key: string;
  /** As the system's submit command takes it, such as `--time=10` or `-l` and `mem=1gb`. */
  readonly words: readonly string[];
  readonly value: string;
}

/** Ends the reading of a line. The message completes a sentence about that line. */
export class InvalidOption extends Error {}

export function refused(advice: string, unless?: Substitute): Meaning {
  return { refusal: { advice, ...(unless && { unless }) } };
}

/** `text` is the whole option, as it is shown to the user. */
export type Reader = (value: string, text: string) => Meaning;

export const nothing: Reader = () => ({});
export const passed: Reader = (_value, text) => ({ ofSite: text, passedAs: "words" });
/** The driver controls such an option, or does not allow it. */
export const dropped: Reader = (_value, text) => ({ ofSite: text });

/** One table entry for each of the words in `names`. */
export function each<T>(names: string, entry: T): Record<string, T> {
  return Object.fromEntries(names.split(/\s+/).map((name) => [name, entry]));
}

/** The options that all three systems have. */
export const refusals = {
  dependency: refused(
    "waits for other jobs; pass --after, --after-any or --after-failure with their tasks",
    "after",
  ),
  begin: refused("delays the start; pass --at TIME or --in DURATION", "notBefore"),
  deadline: refused("sets a deadline; pass --expires TIME", "expires"),
  hold: refused("holds the job; pass --at TIME, or remove the line", "notBefore"),
  input: refused("names the input; pass --stdin, and redirect that file to blanket", "stdin"),
  interactive: refused("asks for a terminal; use `blanket run -i`, and remove the line"),
} as const;

export function readDirectory(path: string): Meaning {
  if (/^\.\/?$/.test(path)) return {};
  const advice = "changes the directory; pass that or another one with --cwd";
  return { request: { directory: path }, ...refused(advice, "cwd") };
}

export function readCount(text: string): number {
  if (/^\d{1,6}$/.test(text)) return Number(text);
  throw invalidValue(text, "a whole number");
}

/** A letter is a power of 1024, as in Slurm and PBS. A bare number counts in `unitBytes`. */
export function readBytes(text: string, unitBytes: number): number {
  const [, digits, letter, suffix] = /^(\d+(?:\.\d*)?|\.\d+)([kmgtp])?(i?b)?$/i.exec(text) ?? [];
  const unit = suffix === undefined ? unitBytes : 1;
  const scale = letter === undefined ? unit : 1_024 ** ("kmgtp".indexOf(letter.toLowerCase()) + 1);
  const bytes = Math.ceil(Number(digits) * scale);
  if (Number.isSafeInteger(bytes)) return bytes;
  throw invalidValue(text, "a size such as 4G");
}

/** `parts` are the numbers of a time, and `units` the seconds of each. */
export function secondsOf(parts: readonly (string | undefined)[], units: readonly number[]) {
  const seconds = units.reduce((sum, unit, at) => sum + unit * Number(parts[at] ?? 0), 0);
  if (seconds * 1_000 <= limits.durationMsMax) return seconds;
  throw new InvalidOption("has too long a time; write 0 for no limit");
}

/** `[[[DAYS:]HOURS:]MINUTES:]SECONDS`, as in PBS and Grid Engine. */
export function readClockTime(text: string): number {
  if (/^infinity$/i.test(text)) return 0;
  if (!/^(?:\d*:){0,3}\d*$/.test(text) || !/\d/.test(text))
    throw invalidValue(text, "a time such as 24:00:00");
  return secondsOf(text.split(":").toReversed(), [1, 60, 3_600, 86_400]);
}

/** Such as `1-100:2%10`. Batch systems drop leading zeros, so their scripts do not need them. */
export function readArray(text: string): Request {
  const [list = "", limit, surplus] = text.replace(/^\[(.*)\]/, "$1").split("%");
  const range = paddingMistake(list) ? list.replaceAll(/\b0+(?=\d)/g, "") : list;
  try {
    parseRanges(surplus === undefined ? range : text);
  } catch (cause) {
    if (!(cause instanceof BlanketError)) throw cause;
    throw new InvalidOption(`has an invalid array: ${cause.message.replace(/\.$/, "")}`, { cause });
  }
  const maxParallel = limit === undefined ? 0 : readCount(limit);
  return { range, ...(maxParallel > 0 && { maxParallel }) };
}

/** `A=1,B`. A bare name is copied from the caller's environment. */
export function readVariables(list: string): Meaning {
  const pairs = list.split(",").map((entry) => /^([^=]*)(?:=(.*))?$/s.exec(entry.trim()) ?? []);
  // The rest may be the part of a secret after a comma.
  if (pairs.some(([, name = ""]) => !isVariableName(name)))
    throw new InvalidOption("has an invalid variable; write NAME=VALUE,NAME=VALUE, or pass -e");
  const set = pairs.flatMap(([, name, value]) => (value === undefined ? [] : [[name, value]]));
  const copied = pairs.flatMap(([, name = "", value]) => (value === undefined ? [name] : []));
  return { request: { variables: Object.fromEntries(set), copied } };
}

export function invalidValue(text: string, expected: string): InvalidOption {
  const why = text.includes("$") ? ", and variables are not expanded in such a line" : "";
  return new InvalidOption(`has ${quoted(text)}, which is not ${expected}${why}`);
}
