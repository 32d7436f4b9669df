import { stringify } from "smol-toml";

import { parseJson } from "../../contract/rest/json-text.ts";
import { invalid } from "../../contract/schema/text-checks.ts";
import { BlanketError } from "../../core/errors.ts";
import { withWrittenNumbers } from "./written-numbers.ts";

const example = '{"command": "echo hello"}';

/**
 * Reads the body of `PUT /task_type/:name`: TOML, JSON with the same keys, or JSON with the text in
 * `toml`. A TOML file cannot start with a brace. @throws BODY_MALFORMED, FIELD_INVALID
 */
export function parseTypeBody(text: string): { readonly toml: string; readonly uploads?: unknown } {
  if (text.trim() === "") {
    const message = `the body is empty; send a type file with --data-binary @FILE, or JSON such as ${example}.`;
    throw new BlanketError("BODY_MALFORMED", message);
  }
  if (!text.trimStart().startsWith("{")) return { toml: text };
  const {
    toml = null,
    uploads = null,
    ...keys
  } = parseJson(text, example) as Record<string, unknown>;
  const listed = uploads === null ? {} : { uploads };
  if (toml === null) {
    const document = withWrittenNumbers(keys, text, (again) => parseJson(again, example));
    return { toml: tomlOf(document), ...listed };
  }
  if (typeof toml !== "string" || !toml.isWellFormed()) {
    throw invalid("toml", "the field toml must be a string with the text of a type file.");
  }
  const [other] = Object.keys(keys);
  if (other === undefined) return { toml, ...listed };
  throw invalid(
    other,
    `the field ${other.slice(0, 80)} cannot be combined with toml; move it into the text.`,
  );
}

function tomlOf(keys: object): string {
  try {
    return stringify(keys);
  } catch (cause) {
    const message =
      "the body cannot be written as TOML; remove null from arrays, and deep nesting.";
    throw new BlanketError("BODY_MALFORMED", message, {}, cause);
  }
}
