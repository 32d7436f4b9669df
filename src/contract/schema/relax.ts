import { isTable } from "../../core/input/is-table.ts";
import { parseSize } from "../../core/input/size.ts";
import { parseSwitch, splitCommas } from "./text-checks.ts";

/** The subset of JSON Schema that is needed to walk a document, and Blanket's annotations. */
export interface SchemaNode {
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, object>>;
  readonly items?: SchemaNode;
  /**
   * A `size` may have a unit, an `address` may be a port number, and a `path` may contain commas.
   */
  readonly holds?: "size" | "address" | "path";
}

export function propertyOf({ properties = {} }: SchemaNode, key: string): SchemaNode | undefined {
  return Object.hasOwn(properties, key) ? properties[key] : undefined;
}

/**
 * Converts the values of a TOML document that are written as a flag or variable would be, such as
 * `"a,b"` for a list or `"100MB"` for a size, to the types of the schema. Any other value is left
 * for validation to reject.
 */
export function relax(schema: SchemaNode, value: unknown): unknown {
  if (isTable(value)) return mapProperties(schema, value, relax);
  const { items, holds, type } = schema;
  if (items !== undefined) return relaxList(items, value);
  if (typeof value === "number" && holds === "address") return String(value);
  if (type === "boolean" && !Array.isArray(value)) return parseSwitch(String(value)) ?? value;
  if (typeof value !== "string") return value;
  if (holds === "size") return parseSize(value) ?? value;
  if (type === "integer" && /^-?\d+$/.test(value.trim())) return Number(value);
  return matchChoice(schema, value);
}

/** Corrects the case of choices in a request body, such as `"onLost": "Rerun"`. */
export function relaxChoices(schema: SchemaNode, body: unknown): unknown {
  return isTable(body) ? mapProperties(schema, body, matchChoice) : body;
}

function mapProperties(
  schema: SchemaNode,
  table: Readonly<Record<string, unknown>>,
  convert: (schema: SchemaNode, value: unknown) => unknown,
): unknown {
  return Object.fromEntries(
    Object.entries(table).map(([key, value]) => {
      const property = propertyOf(schema, key);
      return [key, property === undefined ? value : convert(property, value)];
    }),
  );
}

function relaxList(items: SchemaNode, value: unknown): unknown {
  // The items of a list of lists are positional, so a string cannot stand for one.
  if (items.type === "array") return value;
  if (Array.isArray(value)) return value.map((item) => relax(items, item));
  if (typeof value === "number" && items.type === "integer") return [value];
  if (typeof value !== "string" || value.trim() === "" || items.type === "object") return value;
  return items.holds === "path" ? [value] : splitCommas(value).map((item) => relax(items, item));
}

function matchChoice(schema: SchemaNode, value: unknown): unknown {
  if (schema.enum === undefined || typeof value !== "string") return value;
  return schema.enum.find((choice) => choice === value.trim().toLowerCase()) ?? value;
}
