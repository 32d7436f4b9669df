import type { JsonSchema } from "./json-schema.ts";

/**
 * Returns the first of the schema's `examples`, or builds a value from its parts. `isSparse` omits
 * optional properties, which suits request bodies.
 */
export function exampleOf(schema: JsonSchema, isSparse = false): unknown {
  const { examples, anyOf } = schema;
  if (examples !== undefined) return examples[0];
  if (schema.enum !== undefined) return schema.enum[0];
  if (anyOf?.some(({ type }) => type === "null") === true) return null;
  if (anyOf?.[0] !== undefined) return exampleOf(anyOf[0], isSparse);
  if (schema.type === "array") return [exampleOf(schema.items ?? {}, isSparse)];
  if (schema.type === "object") return exampleObject(schema, isSparse);
  return exampleScalar(schema);
}

function exampleScalar({ type, format, minimum }: JsonSchema): unknown {
  switch (type) {
    case "string":
      return format === "date-time" ? "2026-11-24T10:00:00.000Z" : "text";
    case "integer":
    case "number":
      return minimum ?? 0;
    case "boolean":
      return true;
    case undefined:
    default:
      return null;
  }
}

function exampleObject(
  { properties = {}, required = [] }: JsonSchema,
  isSparse: boolean,
): Readonly<Record<string, unknown>> {
  const shown = Object.entries(properties).filter(([name]) => !isSparse || required.includes(name));
  return Object.fromEntries(shown.map(([name, inner]) => [name, exampleOf(inner, isSparse)]));
}
