import { nodeFlags } from "../../src/cli/flags/node-flags.ts";
import { configFileSchema } from "../../src/contract/config/config-file.ts";

/** What the page needs of a key's schema. */
interface KeySchema {
  readonly type?: string | readonly string[];
  readonly enum?: readonly string[];
  readonly items?: KeySchema;
  readonly properties?: Readonly<Record<string, KeySchema>>;
  readonly description: string;
  readonly unset: string;
}

/** The table of docs/config.md: a row for each key, those inside tables after their table. */
export function renderConfigKeys(): string {
  const keys = configFileSchema.properties as unknown as Readonly<Record<string, KeySchema>>;
  const rows = Object.entries(keys).flatMap(([key, schema]) => [
    row(key, schema, otherWays(key, schema)),
    ...Object.entries(schema.properties ?? {}).map(([below, part]) =>
      row(`${key}.${below}`, part, ""),
    ),
  ]);
  const head = ["| key | value | default | also as | meaning, and why |", "|---|---|---|---|---|"];
  return `${[...head, ...rows].join("\n")}\n`;
}

function row(key: string, schema: KeySchema, others: string): string {
  return `| \`${key}\` | ${valueWords(schema)} | ${schema.unset} | ${others} | ${schema.description} |`;
}

/** The flag, where there is one, and the variable: both are called after the key. */
function otherWays(key: string, { type }: KeySchema): string {
  if (type === "object") return "";
  const flag = key.replaceAll("_", "-");
  const variable = `\`BLANKET_${key.toUpperCase()}\``;
  return flag in nodeFlags ? `\`--${flag}\`, ${variable}` : variable;
}

const words: Readonly<Record<string, string>> = {
  string: "text",
  integer: "whole number",
  boolean: "`true` or `false`",
  object: "table",
};

function valueWords({ type, enum: choices, items }: KeySchema): string {
  if (items !== undefined) return "list of texts";
  if (choices !== undefined) return choices.map((choice) => `\`"${choice}"\``).join(" or ");
  return typeof type === "string" ? (words[type] ?? type) : "[duration](task-types.md#keys)";
}
