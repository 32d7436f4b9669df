import { isTypeName } from "../../core/spec/type-name.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import type { Types } from "../../ports/types.ts";

/** The task types that driver plug-ins offer. They stay while their plug-in restarts. */
export interface PluginTypes {
  /** Replaces the plug-in's types. */
  offer(plugin: string, entries: readonly TypeEntry[]): void;
  /** Files take precedence, and among plug-ins the first in alphabetical order. */
  addTo(files: Types): Types;
}

export function createPluginTypes(): PluginTypes {
  const byPlugin = new Map<string, readonly TypeEntry[]>();
  let byName = new Map<string, TypeEntry>();
  return {
    offer(plugin, entries) {
      byPlugin.set(plugin, entries);
      const lastFirst = [...byPlugin.keys()].toSorted().toReversed();
      const all = lastFirst.flatMap((each) => byPlugin.get(each) ?? []);
      byName = new Map(all.map((entry) => [entry.name, entry]));
    },
    addTo: (files) => ({
      ...files,
      lookup(name) {
        const [own, offered] = [files.lookup(name), byName.get(name)];
        // An unreadable directory yields an entry for every name.
        return offered === undefined || (own && (own.digest !== "" || files.names().includes(name)))
          ? own
          : offered;
      },
      all() {
        const all = new Map([...byName, ...files.all().map((own) => [own.name, own] as const)]);
        return [...all.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
      },
      names() {
        if (byName.size === 0) return files.names();
        return [
          ...new Set([...files.names(), ...[...byName.keys()].filter(isTypeName)]),
        ].toSorted();
      },
    }),
  };
}
