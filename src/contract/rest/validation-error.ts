import type { TLocalizedValidationError } from "typebox/error";

import { didYouMean } from "../../core/did-you-mean.ts";

/** The subset of JSON Schema that these messages need. */
interface SchemaFacts {
  readonly type?: "string" | "boolean" | "null" | "array" | "integer" | "number" | "object";
  readonly properties?: Readonly<Record<string, SchemaFacts>>;
  readonly items?: SchemaFacts;
  readonly anyOf?: readonly SchemaFacts[];
  readonly enum?: readonly unknown[];
  readonly minimum?: number;
  readonly maximum?: number;
}

/** A message for people, and the name of the field for programs. */
export interface ValidationError {
  readonly sentence: string;
  readonly field?: string;
}

/**
 * Turns schema errors into one message about one top-level field. `what` is the noun to use:
 * "field" or "query parameter".
 */
export function describeValidationError(
  schema: object,
  errors: readonly TLocalizedValidationError[],
  value: unknown,
  what: string,
): ValidationError {
  const facts = schema as SchemaFacts;
  const known = Object.keys(facts.properties ?? {});
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    return {
      sentence: `the body must be a JSON object, not ${shown(value)}.`,
    };
  }
  for (const error of errors) {
    const field = fieldOf(error);
    if (field !== undefined && !known.includes(field)) return unknownField(field, known, what);
  }
  for (const error of errors) {
    const field = fieldOf(error);
    if (error.keyword === "required") {
      return missingField(error.params.requiredProperties, facts, what);
    }
    if (field !== undefined) {
      return wrongField(field, facts.properties?.[field], Object.entries(value), what);
    }
  }
  return {
    sentence: `the body does not match this route's schema; valid fields are ${listed(known)}.`,
  };
}

function fieldOf(error: TLocalizedValidationError): string | undefined {
  if (error.keyword === "additionalProperties") return error.params.additionalProperties[0];
  const first = error.instancePath.split("/")[1];
  return first?.replaceAll("~1", "/").replaceAll("~0", "~");
}

function unknownField(field: string, known: readonly string[], what: string): ValidationError {
  const name = JSON.stringify(field.slice(0, 80));
  if (known.length === 0) {
    return { field, sentence: `unknown ${what} ${name}; this route takes none.` };
  }
  const close = didYouMean(field, known);
  const advice =
    close === undefined ? `valid ${what}s are ${listed(known)}` : `did you mean ${close}?`;
  const end = advice.endsWith("?") ? "" : ".";
  return { field, sentence: `unknown ${what} ${name}; ${advice}${end}` };
}

function missingField(names: readonly string[], facts: SchemaFacts, what: string): ValidationError {
  const field = names[0] ?? "";
  const wanted = expected(facts.properties?.[field]);
  return { field, sentence: `the ${what} ${field} is missing; it must be ${wanted}.` };
}

function wrongField(
  field: string,
  schema: SchemaFacts | undefined,
  entries: readonly (readonly [string, unknown])[],
  what: string,
): ValidationError {
  const value = entries.find(([name]) => name === field)?.[1];
  if (what !== "field" && Array.isArray(value)) {
    return { field, sentence: `the ${what} ${field} appears more than once; send it only once.` };
  }
  return {
    field,
    sentence: `the ${what} ${field} must be ${expected(schema)}, not ${shown(value)}.`,
  };
}

function expected(schema: SchemaFacts | undefined): string {
  if (schema?.enum !== undefined) return `one of ${listed(schema.enum.map(String))}`;
  if (schema?.anyOf !== undefined) return schema.anyOf.map(expected).join(" or ");
  switch (schema?.type) {
    case "string":
      return "a string";
    case "boolean":
      return "true or false";
    case "null":
      return "null";
    case "array":
      return "an array of strings";
    case "integer":
      return `an integer${range(schema)}`;
    case "number":
      return `a number${range(schema)}`;
    case "object":
      return "an object";
    case undefined:
      return "a valid value";
  }
}

function range({ minimum, maximum }: SchemaFacts): string {
  if (minimum === undefined || maximum === undefined) return "";
  return maximum === Number.MAX_SAFE_INTEGER
    ? ` of at least ${minimum}`
    : ` from ${minimum} to ${maximum}`;
}

function listed(names: readonly string[]): string {
  return names.join(", ");
}

/** Abbreviates a value for an error message. */
function shown(value: unknown): string {
  if (value === undefined) return "missing";
  if (Array.isArray(value)) return "an array";
  if (typeof value === "object" && value !== null) return "an object";
  const text = JSON.stringify(value) ?? "nothing";
  return text.length > 60 ? `${text.slice(0, 60)}…` : text;
}
