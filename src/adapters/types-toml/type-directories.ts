import { readdirSync } from "node:fs";

import { limits } from "../../core/limits.ts";
import type { Log } from "../../ports/log.ts";
import { errorCode, unreadableMessage } from "./file-errors.ts";

const extension = ".toml";

/** A type file's name without `.toml`, and the first directory that contains it. */
export interface ListedFile {
  readonly stem: string;
  readonly directory: string;
}

export function typeFileName(stem: string): string {
  return stem + extension;
}

/**
 * Lists the type files in the directories, skipping missing directories. Each problem is logged
 * once, and again only if it changes.
 */
export function createTypeDirectories(
  log: Log,
  directories: readonly string[],
): () => readonly ListedFile[] {
  const told = new Map<string, string>();

  const tell = (about: string, trouble: string) => {
    if (trouble !== "" && told.get(about) !== trouble) log.warn(trouble);
    told.set(about, trouble);
  };

  const stemsOf = (directory: string): readonly string[] => {
    try {
      const stems = readdirSync(directory).flatMap(stemOf).toSorted();
      tell(directory, "");
      return stems;
    } catch (error) {
      const code = errorCode(error);
      const why = code === "ENOENT" ? "" : unreadableMessage(code);
      tell(directory, why && `cannot load task types from ${directory}: ${why}`);
      return [];
    }
  };

  return () => {
    const first = new Map<string, string>();
    for (const directory of directories) {
      for (const stem of stemsOf(directory)) if (!first.has(stem)) first.set(stem, directory);
    }
    const files = [...first].map(([stem, directory]) => ({ stem, directory }));
    const tooMany = files.length > limits.typeFilesMax;
    tell(
      "number",
      tooMany
        ? `only ${limits.typeFilesMax} of ${files.length} task types are listed: remove some files.`
        : "",
    );
    return tooMany ? files.slice(0, limits.typeFilesMax) : files;
  };
}

/** Skips dotfiles, which are usually editors' temporary files. */
function stemOf(file: string): string[] {
  return file.endsWith(extension) && !file.startsWith(".")
    ? [file.slice(0, -extension.length)]
    : [];
}
