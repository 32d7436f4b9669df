import { join, resolve } from "node:path";

import { loadType, unreadableType } from "../../config/task-type/load-type.ts";
import { typeExtensions } from "../../config/task-type/type-file-name.ts";
import { isTypeName, typeNameAdvice } from "../../core/spec/type-name.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";
import type { Types } from "../../ports/types.ts";
import { createTypeCache } from "./type-cache.ts";
import { createTypeDirectories } from "./type-directories.ts";

export interface TomlTypesDeps {
  readonly clock: Clock;
  readonly log: Log;
}

export interface TomlTypesOptions {
  /** Search path. The first file with a given name wins, and missing directories are skipped. */
  readonly directories: readonly string[];
  /** The one among them that has the types which come with Blanket. */
  readonly shipped?: string;
}

const namesFreshMs = 1_000;

/** Loads task types from TOML, JSON and MessagePack files, and reloads a file when it changes. */
export function createTomlTypes({ clock, log }: TomlTypesDeps, options: TomlTypesOptions): Types {
  const directories = [...new Set(options.directories.map((directory) => resolve(directory)))];
  const cache = createTypeCache(clock, log, options.shipped);
  const list = createTypeDirectories({ log, cache }, directories);
  let listed: { readonly names: readonly string[]; readonly at: number } | undefined;

  const lookup = (name: string): TypeEntry | undefined => {
    if (!isTypeName(name)) return undefined;
    let hidden: TypeEntry | undefined;
    for (const directory of directories) {
      const stem = join(directory, name);
      for (const extension of typeExtensions) {
        const look = cache.lookAt(stem + extension, name);
        if (look.kind === "entry") return look.entry;
        if (look.kind === "hidden") hidden ??= look.entry;
      }
    }
    return hidden;
  };

  const entryOf = (stem: string, configFile: string): TypeEntry | undefined => {
    if (isTypeName(stem)) return lookup(stem);
    const message = `the file name is not a valid task type name: ${typeNameAdvice}.`;
    return { ...unreadableType(stem, message), configFile, loadedAt: clock.now() };
  };

  return {
    directories,
    lookup,
    parse: (name, text, format) => loadType(name, Buffer.from(text), format),
    all: () =>
      list()
        .flatMap(({ stem, path }) => entryOf(stem, path) ?? [])
        .toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    names: () => {
      const now = clock.monotonic();
      if (listed === undefined || now - listed.at >= namesFreshMs) {
        const names = list().map(({ stem }) => stem);
        listed = { names: names.filter(isTypeName).toSorted(), at: now };
      }
      return listed.names;
    },
  };
}
