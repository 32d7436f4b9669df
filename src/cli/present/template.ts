import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";
import { escapedLine } from "../../present/escape.ts";

const action = /\{\{\s*(.*?)\s*\}\}/g;
const escapes: Readonly<Record<string, string>> = { "\\t": "\t", "\\n": "\n", "\\\\": "\\" };

/**
 * Renders one line per row for `--template '{{.id}} {{.state}}'`. Field names are the `--json` keys
 * and are case-insensitive, and `{{.usage.cpuMs}}` reaches into an object. Non-string values are
 * printed as JSON. On a terminal the values are escaped, but not the template, which may contain
 * colours.
 *
 * @throws COMMAND_INVALID for an unknown field, or any action other than a field reference
 */
export function renderTemplate(
  template: string,
  rows: readonly object[],
  isTerminal = false,
): string {
  const text = template.replaceAll(/\\[tn\\]/g, (escape) => escapes[escape] ?? escape);
  checkActions(text);
  return rows.map((row) => `${renderRow(text, row, isTerminal)}\n`).join("");
}

function checkActions(text: string): void {
  for (const [whole, inner = ""] of text.matchAll(action)) {
    if (/^(?:\.[A-Za-z_]\w*)+$/.test(inner)) continue;
    throw invalid(
      `${whole} is not a field reference; use the form {{.id}} with a field name from --json`,
    );
  }
  const rest = text.replaceAll(action, "");
  if (rest.includes("{{")) throw invalid("found {{ without a closing }}");
}

function renderRow(text: string, row: object, isTerminal: boolean): string {
  return text.replaceAll(action, (_whole, inner: string) => {
    const value = inner.slice(1).split(".").reduce(fieldOf, row);
    if (value === null) return "";
    const shown = typeof value === "string" ? value : JSON.stringify(value);
    return isTerminal ? escapedLine(shown) : shown;
  });
}

/** Every field of null is null, so a task without usage has an empty `{{.usage.cpuMs}}`. */
function fieldOf(parent: unknown, name: string): unknown {
  if (parent === null) return null;
  const entries = typeof parent === "object" ? Object.entries(parent) : [];
  const entry = entries.find(([key]) => key.toLowerCase() === name.toLowerCase());
  if (entry !== undefined) return entry[1];
  throw unknownField(
    name,
    entries.map(([key]) => key),
  );
}

function unknownField(name: string, known: readonly string[]): BlanketError {
  const close = didYouMean(name, known);
  const advice =
    close === undefined ? "use --json to see the field names" : `did you mean ${close}?`;
  return invalid(`unknown field ${name}; ${advice}`);
}

function invalid(why: string): BlanketError {
  const end = why.endsWith("?") ? "" : ".";
  return new BlanketError("COMMAND_INVALID", `--template: ${why}${end}`, { flag: "template" });
}
