import * as fc from "fast-check";

import type { JsonSchema } from "../../src/contract/openapi/json-schema.ts";

/** Values that a schema takes, and now and then one that it does not, anywhere within. */
export function valueLike(schema: JsonSchema): fc.Arbitrary<unknown> {
  return fc.oneof(
    { arbitrary: valueOf(schema), weight: 20 },
    { arbitrary: fc.constantFrom<unknown>(...odd), weight: 1 },
    { arbitrary: fc.jsonValue({ maxDepth: 2 }), weight: 1 },
  );
}

/** What schemas and parsers stumble over. */
const odd = [
  null,
  "",
  " ",
  "\0",
  "\uD800",
  "__proto__",
  "%",
  "../..",
  "0x10",
  "1e999",
  -1,
  -0,
  0.1,
  1e21,
  Number.MAX_SAFE_INTEGER + 1,
  Number.MAX_VALUE,
  [],
  {},
  [[]],
  "x".repeat(5_000),
];

function valueOf(schema: JsonSchema): fc.Arbitrary<unknown> {
  const { examples, anyOf } = schema;
  const made = anyOf === undefined ? plainValue(schema) : fc.oneof(...anyOf.map(valueLike));
  if (examples === undefined) return made;
  return fc.oneof(
    { arbitrary: fc.constantFrom(...examples), weight: 2 },
    { arbitrary: made, weight: 1 },
  );
}

function plainValue(schema: JsonSchema): fc.Arbitrary<unknown> {
  if (schema.enum !== undefined) return fc.constantFrom(...schema.enum);
  switch (schema.type) {
    case "object":
      return objectOf(schema);
    case "array":
      return fc.array(valueLike(schema.items ?? {}), { maxLength: 4 });
    case "integer":
    case "number":
      return numberOf(schema);
    case "boolean":
      return fc.boolean();
    case "string":
      return fc.oneof(fc.string(), fc.constantFrom(...texts));
    case undefined:
    default:
      return fc.constant(null);
  }
}

/** Texts that mean something in some field or other. */
const texts = ["bash_task", "asks", "gpu,linux", "rabbit", "5s", "0", "2026-11-24T10:00:00Z", "1"];

function numberOf({ minimum = -1_000, maximum = 1_000_000 }: JsonSchema): fc.Arbitrary<unknown> {
  const edges = [minimum - 1, minimum, maximum, maximum + 1];
  return fc.oneof(
    fc.integer({ min: Math.ceil(minimum), max: Math.min(maximum, minimum + 5) }),
    fc.constantFrom(...edges),
  );
}

function objectOf({
  properties = {},
  required = [],
  ...schema
}: JsonSchema): fc.Arbitrary<unknown> {
  const fields = Object.fromEntries(
    Object.entries(properties).map(([name, inner]) => [name, valueLike(inner)]),
  );
  const named = fc.record(fields, { requiredKeys: [...required] });
  const [others] = Object.values(schema.patternProperties ?? {});
  if (others === undefined) return named;
  const names = fc.oneof(fc.constantFrom("CATS", "_", "a b", "constructor"), fc.string());
  return fc.dictionary(names, valueLike(others), { maxKeys: 3 });
}
