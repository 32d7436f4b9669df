import { readdirSync } from "node:fs";
import { join } from "node:path";

import { errorCode, unreadableMessage } from "../../config/task-type/file-errors.ts";
import { isMisnamed, typeNameOf } from "../../config/task-type/type-file-name.ts";
import { limits } from "../../core/limits.ts";
import type { Log } from "../../ports/log.ts";

/** A type file's name without its extension, and its path in the first directory that has it. */
export interface ListedFile {
  readonly stem: string;
  readonly path: string;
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

  const filesOf = (directory: string): readonly string[] => {
    try {
      const files = readdirSync(directory).toSorted();
      const misnamed = files.find(isMisnamed);
      const why = "because the name of a task type file must end in .toml.";
      tell(
        directory,
        misnamed === undefined ? "" : `ignoring ${join(directory, misnamed)}, ${why}`,
      );
      return files;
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
      for (const file of filesOf(directory)) {
        const stem = typeNameOf(file);
        if (stem !== undefined && !first.has(stem)) first.set(stem, join(directory, file));
      }
    }
    const files = [...first].map(([stem, path]) => ({ stem, path }));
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
