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

/** Adds the types that the cluster stores. Each notes the node's own file of its name. */
export function withClusterTypes(files: Types, named: NamedIndex): Types {
  /** An entry keeps its identity until the type or the own file changes. */
  const parsed = new WeakMap<StoredType, { own: TypeEntry | undefined; entry: TypeEntry }>();

  function ownFileOf(name: string): TypeEntry | undefined {
    const own = files.lookup(name);
    if (own === undefined || own.isShipped) return undefined;
    // An unreadable directory yields an entry without a digest for every name.
    return own.digest !== "" || files.names().includes(name) ? own : undefined;
  }

  function entryOf(name: string, stored: StoredType, mayHaveFile = true): TypeEntry {
    const own = mayHaveFile ? ownFileOf(name) : undefined;
    const cached = parsed.get(stored);
    if (cached !== undefined && cached.own === own) return cached.entry;
    const ownFile = own && { configFile: own.configFile, document: own.document };
    const entry = { ...clusterEntry(files, name, stored), ...(ownFile && { ownFile }) };
    parsed.set(stored, { own, entry });
    return entry;
  }

  return {
    ...files,
    lookup(name) {
      const stored = named.get("type", name);
      return stored === undefined ? files.lookup(name) : entryOf(name, stored);
    },
    all() {
      const listed = files.all();
      // Looking for a file that is absent costs a stat for each directory and extension.
      const names = new Set(listed.map(({ name }) => name));
      const own = listed.filter(({ name }) => named.get("type", name) === undefined);
      const stored = named
        .all("type")
        .map(({ name, value }) => entryOf(name, value, names.has(name)));
      return [...own, ...stored].toSorted((a, b) => (a.name < b.name ? -1 : 1));
    },
    names: () =>
      [...new Set([...files.names(), ...named.all("type").map(({ name }) => name)])].toSorted(),
  };
}
