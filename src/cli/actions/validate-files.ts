import { readdirSync, statSync } from "node:fs";
import { basename, join } from "node:path";

import { errorCode, unreadableMessage } from "../../config/task-type/file-errors.ts";
import { loadTypeFile, unreadableType } from "../../config/task-type/load-type.ts";
import { isMisnamed, typeNameOf } from "../../config/task-type/type-file-name.ts";
import { BlanketError } from "../../core/errors.ts";
import { isTypeName, typeNameAdvice } from "../../core/task-type/type-name.ts";
import type { TaskTypeView } from "../../core/task-type/type-view.ts";

export type TypeReport = Pick<TaskTypeView, "name" | "configFile" | "valid" | "problems"> &
  Partial<Pick<TaskTypeView, "nodes">>;

/**
 * Checks a type file, or the type files in a directory, with the code that a node uses.
 *
 * @throws COMMAND_INVALID if there is no such file
 */
export function validateFiles(path: string): readonly TypeReport[] {
  return filesAt(path).map((configFile) => {
    const file = basename(configFile);
    const name = typeNameOf(file) ?? file;
    const { problems } =
      loadTypeFile(configFile, name) ?? unreadableType(name, "it does not exist.");
    const all = [...nameProblems(file), ...problems];
    return { name, configFile, valid: all.length === 0, problems: all };
  });
}

function filesAt(path: string): readonly string[] {
  let files: readonly string[];
  try {
    if (!statSync(path).isDirectory()) return [path];
    files = readdirSync(path).filter((file) => typeNameOf(file) !== undefined || isMisnamed(file));
  } catch (cause) {
    const code = errorCode(cause);
    const why = code === "ENOENT" ? "it does not exist." : unreadableMessage(code);
    throw new BlanketError("COMMAND_INVALID", `${path}: ${why}`, { file: path }, cause);
  }
  if (files.length > 0) return files.toSorted().map((file) => join(path, file));
  throw new BlanketError("COMMAND_INVALID", `${path} contains no .toml files.`, { file: path });
}

function nameProblems(file: string): TypeReport["problems"] {
  const name = typeNameOf(file);
  if (name === undefined)
    return [{ message: "a node does not load this file: name it NAME.toml." }];
  if (isTypeName(name)) return [];
  return [{ message: `the file name is not a valid task type name: ${typeNameAdvice}.` }];
}
