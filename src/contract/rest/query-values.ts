interface ParameterSchema {
  readonly type?: string;
}

/** Comma-separated lists. HTTP libraries send a list by repeating its parameter. */
const listParameters: ReadonlySet<string> = new Set([
  "states",
  "types",
  "requiredTags",
  "maxTags",
  "nodes",
]);

/**
 * Converts query strings to the numbers and booleans (true, false, 1, 0) that the schema expects. A
 * string that does not convert is left for the schema to reject; it is never rounded or treated as
 * 0.
 */
export function queryValues(
  schema: { readonly properties?: Readonly<Record<string, ParameterSchema>> },
  query: Readonly<Record<string, unknown>>,
): Readonly<Record<string, unknown>> {
  return Object.fromEntries(
    Object.entries(query).map(([name, given]) => {
      const known = Object.hasOwn(schema.properties ?? {}, name);
      if (Array.isArray(given) && listParameters.has(name)) return [name, given.join(",")];
      return [name, known ? valueOf(schema.properties?.[name]?.type, given) : given];
    }),
  );
}

function valueOf(type: string | undefined, given: unknown): unknown {
  if (typeof given !== "string") return given;
  switch (type) {
    case "integer":
    case "number":
      // The largest safe integer has 16 digits. The schemas' bounds reject larger values.
      return /^-?\d{1,16}(?:\.\d{1,15})?$/.test(given) ? Number(given) : given;
    case "boolean":
      return booleans.get(given) ?? given;
    case undefined:
    default:
      return given;
  }
}

const booleans: ReadonlyMap<string, boolean> = new Map([
  ["true", true],
  ["1", true],
  ["false", false],
  ["0", false],
]);
