// Converts options between the text of a form and the fields of a request.

import { formatDuration, parseDuration } from "../../core/duration.ts";
import { BlanketError } from "../../core/errors.ts";
import { isTable } from "../../core/input/is-table.ts";
import { builtInResources, type ResourcesView } from "../../core/resources/resources.ts";
import { shownLabels } from "../../core/schedule/imported.ts";
import { resourceInputs, sizeInput } from "../../present/resource-input.ts";
import { toInputTime } from "../ui/input-time.ts";
import { formMessage } from "./messages.ts";
import {
  type Option,
  type OptionName,
  optionNames,
  options,
  type Problems,
  type Texts,
} from "./options.ts";

type Fields = Readonly<Record<string, unknown>>;

/** An option as the request has it, and as the values of its repeated flag. */
export type Reading =
  | { readonly value: unknown; readonly words: readonly string[] }
  | { readonly problem: string };

function readInteger({ word }: Option, text: string): Reading {
  if (text === word) return { value: text, words: [text] };
  return /^-?\d{1,15}$/.test(text)
    ? { value: Number(text), words: [text] }
    : { problem: "Enter a whole number." };
}

function readTime(text: string): Reading {
  const time = new Date(text).toJSON() as string | null;
  return time === null ? { problem: "Enter a date and a time." } : { value: time, words: [time] };
}

/** The text of an option that switches off the type's value. An empty text would inherit that. */
export const noneText = "(none)";

/** What `noneText` stands for, in a request and as the values of the flag. */
const noneReadings: Readonly<Partial<Record<OptionName, Reading>>> = {
  outputs: { value: [], words: [""] },
  checkpointPaths: { value: [], words: [""] },
  data: { value: [""], words: [""] },
  ports: { value: [], words: [""] },
  to: { value: [], words: [""] },
  gpuModel: { value: [], words: [""] },
  gpuMemory: { value: 0, words: ["0"] },
  tty: { value: false, words: [] },
};

/** `text` is not empty. The node checks everything that can be sent to it. */
export function readOption(name: OptionName, text: string): Reading {
  return (text === noneText && noneReadings[name]) || readText(options[name], text);
}

function readText(option: Option, text: string): Reading {
  const { kind } = option;
  switch (kind) {
    case "text":
    case "duration":
    case "size":
      return { value: text, words: [text] };
    case "switch":
    case "yesOrNo":
      return { value: text !== "no", words: [] };
    case "integer":
      return readInteger(option, text);
    case "time":
      return readTime(text);
    case "list":
    case "words": {
      const items = split(text, kind === "list" ? "," : /[\s,]/);
      return items.length === 0
        ? { problem: "Enter a value, or leave this empty." }
        : { value: items, words: [items.join()] };
    }
    case "lines":
      return { value: split(text, "\n"), words: split(text, "\n") };
    case "pairs":
    case "matrix":
      return readPairs(option, split(text, "\n"));
  }
}

function readPairs({ kind, isSpread }: Option, lines: readonly string[]): Reading {
  const isMatrix = kind === "matrix";
  const pairs = new Map<string, string | readonly string[]>();
  for (const line of lines) {
    const [, name, value = ""] = /^([^=]+?)\s*=\s*(.*)$/s.exec(line) ?? [];
    if (name === undefined || (isMatrix && split(value, ",").length === 0)) {
      return { problem: `"${line}" must have the form ${isMatrix ? "NAME=A,B" : "KEY=VALUE"}.` };
    }
    if (isSpread && builtInResources.includes(name))
      return { problem: `Set ${name} in its own field.` };
    if (pairs.has(name)) return { problem: `${name} appears twice.` };
    pairs.set(name, isMatrix ? split(value, ",") : value);
  }
  return {
    value: Object.fromEntries(pairs),
    words: [...pairs].map(([name, value]) => `${name}=${String(value)}`),
  };
}

function split(text: string, separator: string | RegExp): string[] {
  return text
    .split(separator)
    .map((part) => part.trim())
    .filter((part) => part !== "");
}

/** The options after the user has typed into one. The event `overdue` goes with its time. */
export function withText(texts: Texts, name: OptionName, text: string): Texts {
  const typed = { ...texts, [name]: text };
  if (name !== "overdue" || text.trim() !== "") return typed;
  const others = split(texts.on ?? "", ",").filter((event) => event !== "overdue");
  // Without any event, the rule would get the default ones.
  return others.length === 0 ? typed : { ...typed, on: others.join(", ") };
}

/** Puts each value where a request has it. */
export function nested(
  values: readonly { readonly name: OptionName; readonly value: unknown }[],
): Fields {
  const body: Record<string, unknown> = {};
  for (const { name, value } of values) {
    const { inside, isSpread } = options[name];
    const fields = isSpread ? (value as object) : { [name]: value };
    body[inside ?? name] = inside ? { ...(body[inside] as object | undefined), ...fields } : value;
  }
  return body;
}

/** The options that are set in a task or a request. Reading a text gives the same value again. */
export function textsOf(source: object, names = optionNames): Texts {
  const amounts = resourceInputs((source as { resources?: ResourcesView }).resources ?? {});
  const named = Object.fromEntries(amounts.filter(([name]) => !builtInResources.includes(name)));
  const labels = shownLabels((source as { labels?: Record<string, string> }).labels);
  const fields: Fields = {
    ...source,
    labels,
    resources: { ...Object.fromEntries(amounts), named },
  };
  const texts = names.map((name) => {
    const { inside } = options[name];
    const value = (inside ? (fields[inside] as Fields | null | undefined) : fields)?.[name] ?? null;
    return [name, value === null ? "" : textOf(options[name], value)] as const;
  });
  return Object.fromEntries(texts.filter(([, text]) => text !== ""));
}

function textOf({ kind }: Option, value: unknown): string {
  if (kind === "yesOrNo") return value ? "yes" : "no";
  if (value === false) return "";
  if (kind === "size") return sizeInput(Number(value));
  if (Array.isArray(value)) return value.join(kind === "lines" ? "\n" : ", ");
  if (kind === "duration") return durationText(Math.round(Number(value) * 1_000));
  if (kind === "time") return toInputTime(value as string, "seconds");
  if (!isTable(value)) return String(value);
  return Object.entries(value)
    .map((pair) => pair.join("="))
    .join("\n");
}

/** Unlike `formatDuration`, it does not round. */
export function durationText(ms: number): string {
  if (ms === 0) return "0";
  return parseDuration(formatDuration(ms)) === ms ? formatDuration(ms) : `${ms / 1_000}s`;
}

/**
 * The option that a field of the node's error stands for. The node reports some problems of
 * `array`, `notify` and `resources` only under those names.
 */
export function optionAt(field: string, message: string, given: readonly OptionName[]): string {
  const [outer = ""] = field.split(/[.[/]/);
  const inner = given.filter((name) => options[name].inside === outer);
  return (
    inner.find((name) => `${field} ${message}`.includes(`${outer}.${name}`)) ??
    inner.find((name) => options[name].isSpread) ??
    inner[0] ??
    outer
  );
}

/** Assigns an error to the option that caused it. Undefined if that is none of `shown`. */
export function optionProblems(
  error: unknown,
  texts: Texts,
  shown: readonly OptionName[],
): Problems | undefined {
  if (!(error instanceof BlanketError)) return undefined;
  const {
    details: { field },
    message,
  } = error;
  if (typeof field !== "string") return undefined;
  const name = optionAt(
    field,
    message,
    shown.filter((each) => texts[each]),
  );
  return shown.some((each) => each === name) ? { [name]: formMessage(error) } : undefined;
}
