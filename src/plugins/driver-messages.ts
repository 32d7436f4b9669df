import { isTable } from "../core/input/is-table.ts";
import { logStreams } from "../core/log/live.ts";
import type { RunEnd } from "../core/store/journal.ts";
import type { LogStream } from "../core/task/results.ts";
import { shown, type Params } from "./session.ts";

// What a driver plug-in sends (docs/plugins-reference.md). The node and `blanket plugin test` both
// parse it here, so they accept the same.

export type Report = { readonly key: string } & (
  | { readonly kind: "started"; readonly at?: number }
  | {
      readonly kind: "output";
      readonly stream: LogStream;
      readonly offset: number;
      readonly data: Uint8Array;
    }
  | { readonly kind: "status"; readonly job_id?: string; readonly text?: string }
  | {
      readonly kind: "ended";
      readonly cause: RunEnd["cause"];
      readonly exit_code?: number;
      readonly signal?: string;
      readonly reason?: string;
      readonly at?: number;
    }
);

export type ReportOf<Kind extends Report["kind"]> = Extract<Report, { kind: Kind }>;

interface Field {
  readonly expected: string;
  readonly isOptional?: boolean;
  fits(value: unknown): boolean;
}

const optional = (field: Field): Field => ({ ...field, isOptional: true });
const oneOf = (words: readonly string[]): Field => ({
  expected: `one of ${words.join(", ")}`,
  fits: (value) => words.includes(value as string),
});
const whole = (max: number, expected: string): Field => ({
  expected,
  fits: (value) => Number.isInteger(value) && (value as number) >= 0 && (value as number) <= max,
});
const text: Field = { expected: "a string", fits: (value) => typeof value === "string" };
const time = optional(whole(Number.MAX_SAFE_INTEGER, "a whole number of milliseconds"));

const fieldsOf: Readonly<Record<Report["kind"], Readonly<Record<string, Field>>>> = {
  started: { key: text, at: time },
  output: {
    key: text,
    stream: oneOf(logStreams),
    offset: whole(Number.MAX_SAFE_INTEGER, "a whole number"),
    data: { expected: "binary", fits: (value) => value instanceof Uint8Array },
  },
  status: { key: text, job_id: optional(text), text: optional(text) },
  ended: {
    key: text,
    cause: oneOf(["exited", "stopped", "timedout", "lapsed", "unstartable", "lost"]),
    exit_code: optional(whole(255, "a number from 0 to 255")),
    signal: optional({
      expected: "a name such as SIGKILL",
      fits: (value) => typeof value === "string" && /^SIG[A-Z0-9+-]{1,12}$/.test(value),
    }),
    reason: optional(text),
    at: time,
  },
};

/** Returns a phrase for "the plug-in NAME …" if the notification is not valid. */
export function parseReport(method: string, params: Params): Report | string {
  if (!Object.hasOwn(fieldsOf, method)) return `sent the unknown notification ${shown(method)}`;
  const values: Record<string, unknown> = { kind: method };
  for (const [name, field] of Object.entries(fieldsOf[method as Report["kind"]])) {
    const value = params[name] ?? undefined;
    if (value === undefined && field.isOptional) continue;
    if (!field.fits(value)) return `sent ${method} with a ${name} that is not ${field.expected}`;
    values[name] = value;
  }
  const hasStatus = "exit_code" in values || "signal" in values;
  return values["cause"] === "exited" && !hasStatus
    ? "sent ended with the cause exited, but no exit_code or signal"
    : (values as unknown as Report);
}

export type Finding = "found" | "never" | "lost";

export function parseFinding(result: unknown): Finding | undefined {
  return result === "found" || result === "never" || result === "lost" ? result : undefined;
}

export function badFinding(result: unknown): string {
  return `answered inquire with ${shown(result)}, not "found", "never" or "lost"`;
}

export interface DriverHello {
  /** The plug-in accepts `extend`. */
  readonly keepsLeases: boolean;
  /** The documents of its task types, by name. */
  readonly types: Readonly<Record<string, Params>>;
}

/** Types are validated on the event loop. */
const typesMax = 100;

export function parseDriverHello(hello: Params): DriverHello | string {
  const types = hello["types"] ?? {};
  if (!isTable(types) || !Object.values(types).every(isTable)) {
    return "answered hello with types that are not a map of maps";
  }
  if (Object.keys(types).length > typesMax) return `offered more than ${typesMax} task types`;
  return { keepsLeases: hello["leases"] === true, types: types as DriverHello["types"] };
}
