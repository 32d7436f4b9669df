import { maskValue } from "./mask.ts";
import type { VariableKind } from "./task-type.ts";

const namePattern = /^[A-Za-z_][A-Za-z0-9_]*$/;

/** Advice for error messages about an invalid variable name. */
export const nameAdvice =
  "use letters, digits and _, and do not start with a digit (for example LOG_LEVEL)";

/**
 * Accepts the names that every shell accepts as `$NAME`, except `__proto__`, which a JavaScript
 * object does not store as a property.
 */
export function isVariableName(text: string): boolean {
  return namePattern.test(text) && text !== "__proto__";
}

export type ScalarText =
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "refused"; readonly why: string };

/**
 * Converts a scalar to the string that a process sees: 5 to "5", true to "true", null to "". In an
 * error message, `why` follows the variable's name.
 */
export function scalarText(value: unknown): ScalarText {
  if (value === null) return { kind: "text", text: "" };
  if (typeof value === "boolean") return { kind: "text", text: String(value) };
  if (typeof value === "number") return numberText(value);
  if (typeof value === "string") return stringText(value);
  const what = Array.isArray(value) ? "a list" : "an object";
  return {
    kind: "refused",
    why: `is ${what}, but a variable holds one string: use a separate variable for each item, or encode it as a JSON string`,
  };
}

/** An integer beyond 2^53 has already lost digits, so reject it instead of passing it on. */
function numberText(value: number): ScalarText {
  const exact = Number.isFinite(value) && (!Number.isInteger(value) || Number.isSafeInteger(value));
  if (exact) return { kind: "text", text: String(value) };
  return {
    kind: "refused",
    why: `is a number that JSON cannot represent exactly: put it in quotes`,
  };
}

function stringText(value: string): ScalarText {
  if (!value.includes("\0")) return { kind: "text", text: value };
  return {
    kind: "refused",
    why: "contains a NUL byte, which a variable cannot hold: upload it as a file",
  };
}

const kindPatterns: Readonly<Record<VariableKind, RegExp>> = {
  string: /^/,
  integer: /^[+-]?\d+$/,
  number: /^[+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?$/,
  boolean: /^(?:true|false)$/,
};

const kindWords: Readonly<Record<VariableKind, string>> = {
  string: "a string",
  integer: "a whole number",
  number: "a number",
  boolean: "true or false",
};

/** Returns a phrase to follow the variable's name if `value` is not of this kind. */
export function kindFault(name: string, kind: VariableKind, value: string): string | undefined {
  if (kindPatterns[kind].test(value)) return undefined;
  return `must be ${kindWords[kind]}, but is ${shortened(maskValue(name, value))}`;
}

function shortened(value: string): string {
  return JSON.stringify(value.length > 40 ? `${value.slice(0, 40)}…` : value);
}
