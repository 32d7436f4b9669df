import type { LoadedType, TypeEntry } from "../core/task-type/type-entry.ts";

/** This node's task types: files in a list of directories. The first with a name wins. */
export interface Types {
  /** Absolute paths, in search order. */
  readonly directories: readonly string[];
  /**
   * The current file, or undefined if there is none. Costs one stat if it is unchanged. Only the
   * engine's `TypeVersions` heeds `version`, and gives undefined until it has fetched that one.
   */
  lookup(name: string, version?: string): TypeEntry | undefined;
  /** Rescans the directories and returns all types, sorted by name. */
  all(): readonly TypeEntry[];
  /** The names from the last directory scan, which is refreshed at most once per second. */
  names(): readonly string[];
  /** Parses the text of a type that is not in a file. It is TOML unless `format` is given. */
  parse(name: string, text: string, format?: "json"): LoadedType;
}
