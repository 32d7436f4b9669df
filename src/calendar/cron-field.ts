import { invalidWhen, quoted } from "./refusal.ts";

export interface Field {
  readonly name: string;
  readonly min: number;
  readonly max: number;
  /** Where `*` and `N/STEP` end, if not at `max`. Sunday is both 0 and 7, and must count once. */
  readonly last?: number;
  /** The highest value that `H` may pick, if not `max`. */
  readonly hashedMax?: number;
  /** The names of the values from `min` on. */
  readonly names?: readonly string[];
  readonly examples: string;
}

const months =
  "january february march april may june july august september october november december";
const weekdays = "sunday monday tuesday wednesday thursday friday saturday";

export const fields = {
  second: { name: "second", min: 0, max: 59, examples: "*, 30, 0-15, */10 or H" },
  minute: { name: "minute", min: 0, max: 59, examples: "*, 30, 0-15, */10 or H" },
  hour: { name: "hour", min: 0, max: 23, examples: "*, 9, 9-17, */2 or H" },
  day: { name: "day-of-month", min: 1, max: 31, hashedMax: 28, examples: "*, 1, 1-7, L or 15W" },
  month: { name: "month", min: 1, max: 12, names: months.split(" "), examples: "*, 6 or jan-mar" },
  weekday: {
    name: "day-of-week",
    min: 0,
    max: 7,
    last: 6,
    names: weekdays.split(" "),
    examples: "*, 1, mon-fri, fri#3 or 5L",
  },
} as const satisfies Record<string, Field>;

export interface FieldValues {
  /** Ascending. Sunday is 0. */
  readonly numbers: readonly number[];
  /** Days that depend on the month, in croner's syntax: `L`, `LW`, `15W`, `5L` and `5#3`. */
  readonly relative: readonly string[];
}

/** The expression that a field belongs to, and the name from which `H` is derived. */
export interface FieldSource {
  readonly when: string;
  readonly seed: string;
}

export function lastOf(field: Field): number {
  return field.last ?? field.max;
}

type Range = readonly [first: number, end: number];

type Reading = FieldSource & { readonly field: Field };

/** Parses one field of a cron expression. @throws FIELD_INVALID */
export function parseField(source: FieldSource, field: Field, text: string): FieldValues {
  const reading = { ...source, field };
  const numbers = new Set<number>();
  const relative = new Set<string>();
  for (const item of text.toLowerCase().split(",")) {
    if (item === "") refuse(reading, `${quoted(text)} has an empty item; remove the extra comma`);
    const day = relativeDay(reading, item);
    if (day === undefined) {
      for (const value of valuesOf(reading, item)) {
        numbers.add(field === fields.weekday ? value % 7 : value);
      }
    } else relative.add(day);
  }
  return { numbers: [...numbers].toSorted((a, b) => a - b), relative: [...relative] };
}

function refuse({ when, field }: Reading, problem: string): never {
  throw invalidWhen(when, `the ${field.name} ${problem}`, { cronField: field.name });
}

function relativeDay(reading: Reading, item: string): string | undefined {
  if (reading.field === fields.day) {
    if (item === "l" || item === "lw") return item.toUpperCase();
    const day = /^(\d+)w$/.exec(item)?.[1];
    return day === undefined ? undefined : `${valueOf(reading, day)}W`;
  }
  if (reading.field !== fields.weekday) return undefined;
  const [, day, nth] = /^(\d+|[a-z]{3,}?)(?:#?l|#(\d+))$/.exec(item) ?? [];
  if (day === undefined) return undefined;
  const weekday = valueOf(reading, day) % 7;
  if (nth === undefined) return `${weekday}L`;
  if (Number(nth) < 1 || Number(nth) > 5) {
    refuse(reading, `${quoted(item)} never comes; use ${day}#1 to ${day}#5, or ${weekday}L`);
  }
  return `${weekday}#${Number(nth)}`;
}

const itemPattern =
  /^(?:\*|(?<hash>h)(?:\((?<low>\w+)-(?<high>\w+)\))?|(?<from>\w+)(?:-(?<to>\w+))?)(?:\/(?<step>\d+))?$/;

function valuesOf(reading: Reading, item: string): number[] {
  const { field } = reading;
  const groups = itemPattern.exec(item)?.groups;
  if (groups === undefined) refuse(reading, `${quoted(item)} is invalid; use ${field.examples}`);
  const { hash, low, high, from = low, to = high, step: stepText } = groups;
  const step = Number(stepText ?? 1);
  if (step === 0) refuse(reading, `${quoted(item)} has a step of 0; use 1 or more, as in */5`);
  const first = from === undefined ? field.min : valueOf(reading, from);
  const isSingle = from !== undefined && stepText === undefined;
  const openEnd = isSingle ? first : Math.max(first, lastOf(field));
  const end = to === undefined ? openEnd : valueOf(reading, to);
  if (end < first) {
    const instead = wrapped(field, [first, end], step, /^\d/.test(item));
    const advice = hash === undefined ? `write ${instead}` : `write H(${to}-${from}) or H`;
    refuse(reading, `range ${quoted(item)} runs backwards; ${advice}`);
  }
  if (hash === undefined) return steps(first, end, step);
  return hashedValues(reading, item, [first, end], stepText === undefined ? undefined : step);
}

/** One value of the range, or with a step, the values that follow from a hashed first one. */
function hashedValues(
  reading: Reading,
  item: string,
  [first, end]: Range,
  step?: number,
): number[] {
  const { field } = reading;
  const top = Math.min(end, field.hashedMax ?? first + lastOf(field) - field.min);
  if (top < first) {
    refuse(reading, `${quoted(item)} could pick a day that some months lack; use H(1-28) or L`);
  }
  const picked = hashOf(`${reading.seed}\n${field.name}`);
  const count = top - first + 1;
  if (step === undefined) return [first + (picked % count)];
  return steps(first + (picked % Math.min(step, count)), top, step);
}

function valueOf(reading: Reading, word: string): number {
  const { min, max, names = [], examples } = reading.field;
  if (/^\d+$/.test(word)) {
    if (Number(word) >= min && Number(word) <= max) return Number(word);
    refuse(reading, `${quoted(word)} is out of range; use ${min} to ${max}`);
  }
  const index = word.length < 3 ? -1 : names.findIndex((name) => name.startsWith(word));
  if (index < 0) refuse(reading, `${quoted(word)} is invalid; use ${examples}`);
  return min + index;
}

function steps(first: number, last: number, step: number): number[] {
  const values = [];
  for (let value = first; value <= last; value += step) values.push(value);
  return values;
}

/** A list with the values that a backwards range would have if it wrapped around. */
function wrapped(field: Field, [first, end]: Range, step: number, isNumeric: boolean): string {
  const last = lastOf(field);
  const word = (value: number): string =>
    (isNumeric ? undefined : field.names?.[value - field.min]?.slice(0, 3)) ?? String(value);
  const runs = [steps(first, last, 1), steps(field.min, end, 1)].filter((run) => run.length > 0);
  if (step === 1) {
    const ends = runs.map((run) => (run.length === 1 ? run : [Math.min(...run), Math.max(...run)]));
    return ends.map((pair) => pair.map(word).join("-")).join(",");
  }
  const kept = runs.flat().filter((_, index) => index % step === 0);
  return kept.map(word).join(",");
}

/**
 * FNV-1a over UTF-16 code units, with MurmurHash3's finalizer. It must never change: nodes of
 * different versions would disagree on ticks.
 */
function hashOf(text: string): number {
  let hash = 0x81_1c_9d_c5;
  for (let index = 0; index < text.length; index += 1) {
    hash = Math.imul(hash ^ text.charCodeAt(index), 0x01_00_01_93);
  }
  hash = Math.imul(hash ^ (hash >>> 16), 0x85_eb_ca_6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2_b2_ae_35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
