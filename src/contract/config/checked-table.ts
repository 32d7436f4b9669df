import type { Static, Type } from "typebox";
import { Compile } from "typebox/compile";

import { relax } from "../schema/relax.ts";
import { schemaProblems } from "../schema/schema-problems.ts";

export interface TableReader {
  /** Throws an error for the key with this path. */
  refuse(key: string, sentence: string): never;
}

/** Validates one named table of the config file, and refuses its first problem. */
export function checked<T extends Type.TObject>(
  schema: T,
  table: unknown,
  reader: TableReader,
): Static<T> {
  const validator = Compile(schema);
  const relaxed = relax(schema, table);
  if (validator.Check(relaxed)) return relaxed;
  const [first] = schemaProblems(validator, relaxed, {
    unknown: () => undefined,
    misfit: () => undefined,
  });
  return reader.refuse(first?.key ?? "kind", first?.message ?? "a key is not valid.");
}

/** A table's schema with a description for each key, for editors. */
export function described<T extends Type.TObject>(
  schema: T,
  descriptions: NoInfer<Readonly<Record<keyof T["properties"], string>>>,
): T {
  const properties = Object.entries(schema.properties).map(([key, property]) => [
    key,
    { ...property, description: descriptions[key] },
  ]);
  return { ...schema, properties: Object.fromEntries(properties) };
}
