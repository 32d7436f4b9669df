// Reads the keys of a type's file. The file may be invalid, so any key can have any value.

import { isTable } from "../../../core/input/is-table.ts";
import { stepConditions } from "../../../core/spec/dependency.ts";
import { masked } from "../../../core/task-type/mask.ts";
import {
  type TaskTypeView,
  writtenGates,
  writtenNeeds,
} from "../../../core/task-type/type-view.ts";

type Table = Readonly<Record<string, unknown>>;

export function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.map(textOf).join(", ");
  return ["string", "number", "boolean"].includes(typeof value) ? String(value) : "";
}

/** The file's own keys, without those that the node adds. */
export function documentOf(type: TaskTypeView): Table {
  const added = [
    "name",
    "source",
    "overridesCluster",
    "shipped",
    "clashes",
    "configFile",
    "versionHash",
    "loadedTs",
    "valid",
    "problems",
    "nodes",
    "paused",
  ];
  return Object.fromEntries(Object.entries(type).filter(([key]) => !added.includes(key)));
}

interface DeclaredVariable {
  readonly name: string;
  readonly presence: "required" | "default" | "optional";
  readonly kind: string;
  readonly value: string;
  readonly description: string;
}

export function variablesOf(type: object): readonly DeclaredVariable[] {
  const { environment } = type as Table;
  return (["required", "default", "optional"] as const).flatMap((presence) => {
    const entries: unknown = isTable(environment) ? environment[presence] : [];
    return (Array.isArray(entries) ? entries.filter(isTable) : []).map((entry) => ({
      name: textOf(entry["name"]),
      presence,
      kind: textOf(entry["type"]) || "string",
      value: textOf(entry["value"]),
      description: textOf(entry["description"]),
    }));
  });
}

/** The steps of a workflow, for its graph. */
export function stepsOf({ steps }: Pick<TaskTypeView, "steps">) {
  return Object.entries(isTable(steps) ? steps : {}).map(([name, value]) => {
    const {
      allow_failure: allowFailure,
      each,
      matrix,
      array,
      type,
      command,
      wait_for: sensor,
      if: condition,
    } = isTable(value) ? value : {};
    const script = textOf(command ?? sensor).split("\n");
    const work = textOf(type) || script.find((line) => !/^\s*(?:$|#|set [-+])/.test(line));
    const isArray = (each ?? matrix ?? array) !== undefined;
    return {
      name,
      isArray,
      if: stepConditions.find((known) => known === condition) ?? "success",
      needs: writtenNeeds(value),
      gates: writtenGates(value),
      allowFailure: allowFailure === true,
      note: `${isArray ? "Each item: " : ""}${work ?? ""}`,
    };
  });
}

/** Writes a document as TOML, with scripts on several lines as people write them. */
export function tomlOf(document: Table): string {
  return sectionsOf(document, "", "")
    .map((section) => `${section}\n`)
    .join("\n");
}

function isTables(value: unknown): value is readonly Table[] {
  return Array.isArray(value) && value.length > 0 && value.every(isTable);
}

function sectionsOf(table: Table, path: string, header: string): readonly string[] {
  const lines: string[] = [];
  const nested: string[] = [];
  for (const [key, value] of Object.entries(table)) {
    const child = path === "" ? keyOf(key) : `${path}.${keyOf(key)}`;
    if (isTables(value))
      nested.push(...value.flatMap((item) => sectionsOf(item, child, `[[${child}]]`)));
    else if (isTable(value) && !isShort(value, path))
      nested.push(...sectionsOf(value, child, `[${child}]`));
    else lines.push(`${keyOf(key)} = ${valueOf(value)}`);
  }
  const isImplied =
    lines.length === 0 && !header.startsWith("[[") && (nested.length > 0 || path === "");
  return isImplied ? nested : [[header, ...lines].join("\n").trimStart(), ...nested];
}

/** A small table in a step or a schedule reads best on one line. */
function isShort(table: Table, parent: string): boolean {
  return /^(?:steps\.|schedule)/.test(parent) && valueOf(table).length <= 60;
}

function keyOf(key: string): string {
  return /^[\w-]+$/.test(key) ? key : quoted(key);
}

function quoted(text: string): string {
  return JSON.stringify(text).replaceAll("\u007f", String.raw`\u007f`);
}

function valueOf(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(valueOf).join(", ")}]`;
  if (isTable(value)) {
    const pairs = Object.entries(value).map(([key, item]) => `${keyOf(key)} = ${valueOf(item)}`);
    return `{ ${pairs.join(", ")} }`;
  }
  if (typeof value !== "string") return JSON.stringify(value);
  if (/[^\P{Cc}\n\t]|'''|'$/u.test(value)) return quoted(value);
  if (value.includes("\n")) return `'''\n${value}'''`;
  return /["\\]/.test(value) && !value.includes("'") ? `'${value}'` : quoted(value);
}

/** The three forms of a masked value: a whole string, `"NAME=***"`, and a password in a URL. */
const maskedValue = /=\s*(["'])\*{3}\1|["']\w+=\*{3}["']|:\/\/[^\s/:@]*:\*{3}@/;

/**
 * The places where a draft has `***` instead of a value. Lines that the stored, unmasked text has
 * too are meant that way.
 */
export function maskedPlaces(text: string, stored = "") {
  const meant = new Set(stored.split(/\r?\n/));
  const message = `${masked} stands for a hidden value: type the real value, or use a secret.`;
  return text.split(/\r?\n/).flatMap((line, index) => {
    const found = meant.has(line) || /^\s*#/.test(line) ? null : maskedValue.exec(line);
    return found === null
      ? []
      : { message, line: index + 1, column: line.indexOf(masked, found.index) + 1 };
  });
}
