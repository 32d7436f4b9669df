import { BlanketError } from "../errors.ts";
import { limits } from "../limits.ts";
import { isVariableName, nameAdvice } from "../task-type/variable.ts";

/** A secret as the API shows it: without its value. */
export interface SecretView {
  readonly name: string;
  readonly updatedAt: string;
  readonly updatedBy: string;
  /** The task types on the responding node that list the secret, and the names in `files`. */
  readonly usedBy: readonly string[];
  /** The submitted files that list it and have work to come. Absent if there are none. */
  readonly files?: readonly FileUse[];
}

export interface FileUse {
  /** Such as `./dump.toml`. */
  readonly name: string;
  /** The number of its unfinished tasks. A workflow or an array counts as one. */
  readonly tasks: number;
  readonly schedules: readonly string[];
}

/** Why `name` cannot be the name of a secret, as the end of a sentence; otherwise undefined. */
export function secretNameFault(name: string): string | undefined {
  const shown = JSON.stringify(name.slice(0, limits.nameBytesMax));
  if (!isVariableName(name)) return `${shown} is not a valid name for a secret: ${nameAdvice}.`;
  if (name.length > limits.nameBytesMax) {
    return `the name of a secret can have at most ${limits.nameBytesMax} characters: shorten it.`;
  }
  if (!name.startsWith("BLANKET_")) return undefined;
  return `${name} cannot be a secret, because variables that start with BLANKET_ are reserved.`;
}

/** The messages never quote the value. @throws FIELD_INVALID, SPEC_TOO_LARGE */
export function assertSecret(name: string, value: string): void {
  const fault = secretNameFault(name);
  if (fault !== undefined) throw new BlanketError("FIELD_INVALID", fault, { field: "name" });
  const problem = valueProblem(value);
  if (problem !== undefined) {
    throw new BlanketError("FIELD_INVALID", `the value of ${name} ${problem}.`, { field: "value" });
  }
  const bytes = new TextEncoder().encode(value).length;
  const bytesMax = limits.secretBytesMax;
  if (bytes <= bytesMax) return;
  const message = `the value of ${name} has ${bytes} bytes, but the limit is ${bytesMax / 1_024} KiB.`;
  throw new BlanketError("SPEC_TOO_LARGE", message, { bytes, bytesMax });
}

function valueProblem(value: string): string | undefined {
  if (value === "") return `is empty; to delete a secret, use \`blanket secret rm\``;
  if (value.includes("\0") || !value.isWellFormed()) {
    return "is not text, so a variable cannot hold it; encode it, for example with base64";
  }
  return undefined;
}

/** A phrase that names the secrets that a task type needs but cannot get, with the next step. */
export function describeMissingSecrets(type: string, names: readonly string[]): string {
  const [first = ""] = names;
  const what =
    names.length === 1 ? `secret ${first}, which is` : `secrets ${names.join(", ")}, which are`;
  return `the task type ${type} needs the ${what} not set (blanket secret set ${first})`;
}
