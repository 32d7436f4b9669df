import { isTable } from "../../core/input/is-table.ts";
import { exceedsBytes } from "../../core/input/text.ts";
import { limits } from "../../core/limits.ts";
import type { Submission } from "../../core/spec/submission.ts";
import { isVariableName, nameAdvice } from "../../core/task-type/variable.ts";
import { invalid } from "../schema/text-checks.ts";

const field = "secrets";

/**
 * Reads the field `secrets` of a request body. Call it before schema validation, whose errors can
 * quote a value.
 * @throws FIELD_INVALID
 */
export function parseTaskSecrets(body: unknown): Pick<Submission, "secrets"> {
  const given = isTable(body) ? body[field] : undefined;
  if (given === undefined) return {};
  if (!isTable(given))
    throw invalid(field, 'secrets must be an object of names and values, such as {"NAME": "…"}.');
  const entries = Object.entries(given).map(([name, value]) => checkedSecret(name, value));
  if (entries.length > limits.typeSecretsMax)
    throw invalid(field, `a task can have at most ${limits.typeSecretsMax} secrets; remove some.`);
  return entries.length === 0 ? {} : { secrets: Object.fromEntries(entries) };
}

function checkedSecret(name: string, value: unknown): readonly [string, string] {
  // An invalid name is not shown, because it may be a value.
  if (!isVariableName(name) || name.length > limits.nameBytesMax)
    throw invalid(field, `a secret has no valid variable name: ${nameAdvice}.`);
  if (name.startsWith("BLANKET_"))
    throw invalid(field, `${name} starts with BLANKET_, which is reserved; use another name.`);
  if (typeof value !== "string" || value === "")
    throw invalid(field, `the secret ${name} has no value; give it a string that is not empty.`);
  if (value.includes("\0") || !value.isWellFormed())
    throw invalid(field, `the secret ${name} is not text; encode it, for example with base64.`);
  if (exceedsBytes(value, limits.secretBytesMax)) {
    const kib = limits.secretBytesMax / 1_024;
    throw invalid(field, `the secret ${name} is larger than ${kib} KiB; pass a shorter one.`);
  }
  return [name, value];
}
