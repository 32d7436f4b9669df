// In TOML, a line that is appended to a file belongs to the file's last table.

import { isTable } from "../../core/input/is-table.ts";
import type { SchemaNode } from "../schema/relax.ts";
import type { KeyPlaces } from "../text/locate-keys.ts";
import { allocationSchema } from "./allocations.ts";
import { channelSchemas } from "./channels.ts";
import { configFileSchema } from "./config-file.ts";
import { pluginSchema } from "./plugins.ts";

interface SlippedKey {
  /** Its whole path. */
  readonly key: string;
  readonly message: string;
}

/** The schemas of the tables `[KEY.NAME]`. */
const namedTables = new Map<string, readonly SchemaNode[]>([
  ["allocations", [allocationSchema]],
  ["channels", Object.values(channelSchemas)],
  ["plugins", [pluginSchema]],
]);

/** The top-level keys that have a line in a table which does not define them. */
export function slippedKeys(document: unknown, places: KeyPlaces): readonly SlippedKey[] {
  function search(value: unknown, path: readonly string[]): readonly SlippedKey[] {
    if (isTable(value)) {
      return Object.entries(value).flatMap(([name, child]) => search(child, [...path, name]));
    }
    const key = path.join(".");
    if (!places.has(key) || !isDefined(path.slice(-1)) || isDefined(path)) return [];
    const table = path.slice(0, -1).join(".");
    const message = `${path.at(-1)} is a top-level key, but here it is part of [${table}]; move it above the first table.`;
    return [{ key, message }];
  }
  return search(document, []);
}

function isDefined(path: readonly string[]): boolean {
  const schemas = path.length > 2 ? namedTables.get(path[0] ?? "") : undefined;
  return schemas?.some((schema) => has(schema, path.slice(2))) ?? has(configFileSchema, path);
}

function has({ properties = {} }: SchemaNode, [name, ...rest]: readonly string[]): boolean {
  if (name === undefined) return true;
  return Object.hasOwn(properties, name) && has(properties[name] ?? {}, rest);
}
