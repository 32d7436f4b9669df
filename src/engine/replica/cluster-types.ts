import type { StoredType } from "../../core/named/values.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import type { Types } from "../../ports/types.ts";
import type { NamedIndex } from "./named-index.ts";

export function clusterEntry(files: Types, name: string, stored: StoredType): TypeEntry {
  const { toml, includes, updatedAt } = stored;
  return {
    ...files.parse(name, toml),
    source: "cluster",
    configFile: `cluster:${name}`,
    loadedAt: updatedAt,
    includes,
  };
}

/** Adds the types that the cluster stores to a node's own files, which take precedence. */
export function withClusterTypes(files: Types, named: NamedIndex): Types {
  const parsed = new WeakMap<StoredType, TypeEntry>();

  function entryOf(name: string, stored: StoredType): TypeEntry {
    const entry = parsed.get(stored) ?? clusterEntry(files, name, stored);
    parsed.set(stored, entry);
    return entry;
  }

  return {
    ...files,
    lookup(name) {
      const own = files.lookup(name);
      const stored = named.get("type", name);
      if (stored === undefined) return own;
      // An unreadable directory yields an entry without a digest for every name.
      const isFile = own !== undefined && (own.digest !== "" || files.names().includes(name));
      return isFile ? own : entryOf(name, stored);
    },
    all() {
      const own = files.all();
      const taken = new Set(own.map(({ name }) => name));
      const others = named.all("type").filter(({ name }) => !taken.has(name));
      const all = [...own, ...others.map(({ name, value }) => entryOf(name, value))];
      return all.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    },
    names: () =>
      [...new Set([...files.names(), ...named.all("type").map(({ name }) => name)])].toSorted(),
  };
}
