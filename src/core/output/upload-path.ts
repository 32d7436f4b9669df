import { BlanketError } from "../errors.ts";
import { exceedsBytes, hasControlCharacter } from "../input/text.ts";
import { limits } from "../limits.ts";
import { logOrderName } from "../log/order.ts";
import { failureName } from "../task-type/shell-traps.ts";

/** Files that Blanket writes at the root of a task's directory. */
const ownedNames: ReadonlySet<string> = new Set([
  "blanket.stdout.log",
  "blanket.stderr.log",
  "blanket.stdout.hole",
  "blanket.stderr.hole",
  "blanket.progress",
  logOrderName,
  failureName,
]);

/** Whether a normalized path in a task's directory is, or is below, one of Blanket's own files. */
export function isReservedPath(path: string): boolean {
  return ownedNames.has(path.split("/", 1)[0]?.toLowerCase() ?? "");
}

/** NAME_MAX on common file systems. */
export const partBytesMax = 255;

/** The paths of one upload. Rejects duplicates, and paths used as both a file and a directory. */
export interface UploadPaths {
  /** @throws UPLOAD_INVALID */
  add(fieldName: string): string;
  /** A tree may have several parts, and may contain other uploads. @throws UPLOAD_INVALID */
  addTree(path: string): string;
}

export function createUploadPaths(): UploadPaths {
  const files = new Set<string>();
  const directories = new Set<string>();

  function addDirectories(parts: readonly string[]): void {
    for (let count = 1; count <= parts.length; count += 1) {
      const path = parts.slice(0, count).join("/");
      if (files.has(path)) throw refused(path, "is used as both a file and a directory");
      directories.add(path);
    }
  }

  return {
    addTree(path) {
      if (path !== ".") addDirectories(checkUploadPath(path).split("/"));
      return path;
    },
    add(fieldName) {
      const path = checkUploadPath(fieldName);
      if (files.has(path)) throw refused(path, "appears twice; give each file a different name");
      if (directories.has(path)) throw refused(path, "is used as both a file and a directory");
      addDirectories(path.split("/").slice(0, -1));
      files.add(path);
      return path;
    },
  };
}

/**
 * Checks that a multipart field name is a safe path: relative, separated by `/`, inside the task's
 * directory and not reserved by Blanket.
 *
 * @throws UPLOAD_INVALID
 */
export function checkUploadPath(fieldName: string): string {
  if (fieldName === "") throw refused("", "is empty; use -F NAME=@FILE");
  if (exceedsBytes(fieldName, limits.uploadPathBytesMax)) {
    throw refused(fieldName, `is longer than ${limits.uploadPathBytesMax} bytes`);
  }
  if (hasControlCharacter(fieldName)) throw refused(fieldName, "contains a control character");
  if (fieldName.includes("\\"))
    throw refused(fieldName, "contains a backslash; use / as the separator");
  if (/^(?:\/|[A-Za-z]:\/)/.test(fieldName)) {
    throw refused(fieldName, "is absolute; use a path relative to the task's directory");
  }
  const parts = fieldName.split("/");
  for (const part of parts) {
    if (part === "") throw refused(fieldName, "has an empty segment; remove the extra /");
    if (part === "." || part === "..")
      throw refused(fieldName, `contains the segment "${part}", which is not allowed`);
    if (exceedsBytes(part, partBytesMax)) {
      throw refused(fieldName, `has a segment longer than ${partBytesMax} bytes`);
    }
  }
  if (isReservedPath(fieldName)) {
    throw refused(fieldName, "is reserved by Blanket; choose another name");
  }
  return fieldName;
}

function refused(fieldName: string, why: string): BlanketError {
  const named = JSON.stringify(fieldName.slice(0, 80));
  return new BlanketError("UPLOAD_INVALID", `the upload path ${named} ${why}.`, {
    name: fieldName.slice(0, limits.uploadPathBytesMax),
  });
}
