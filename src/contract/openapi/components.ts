import { assert } from "../../core/errors.ts";
import { mapSchemas, type JsonSchema } from "./json-schema.ts";

/** Collects the schemas that have a `title`, so that each is listed once and referenced. */
export interface Components {
  readonly schemas: Readonly<Record<string, JsonSchema>>;
  /** Replaces each titled schema, including the argument itself, with a `$ref` and records it. */
  refer(schema: JsonSchema): JsonSchema;
}

export function createComponents(): Components {
  const schemas: Record<string, JsonSchema> = {};

  function refer(schema: JsonSchema): JsonSchema {
    const { title } = schema;
    const plain = mapSchemas(forGenerators(schema), refer);
    if (title === undefined) return plain;
    const known = (schemas[title] ??= plain);
    assert(
      JSON.stringify(known) === JSON.stringify(plain),
      `two different REST schemas have the title ${title}`,
    );
    return { $ref: `#/components/schemas/${title}` };
  }

  return { schemas, refer };
}

/** Rewrites a schema into an equivalent form that client generators understand. */
function forGenerators(schema: JsonSchema): JsonSchema {
  const { patternProperties = {}, ...rest } = schema;
  // TypeBox writes a map as a pattern that matches every key.
  const values = patternProperties["^.*$"];
  if (values !== undefined) return { ...rest, additionalProperties: values };
  const isBinary = schema.contentMediaType?.startsWith("text/") === false;
  return isBinary ? { ...schema, format: "binary" } : schema;
}
