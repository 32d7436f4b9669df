import { BlanketError } from "../../core/errors.ts";
import type { ArrayRequest } from "../../core/group/array.ts";
import {
  formatOfPath,
  readChecksums,
  readItemFile,
  type Checksum,
} from "../../core/group/item-file.ts";
import { limits } from "../../core/limits.ts";
import type { FileReference } from "../../core/task/file-reference.ts";
import type { EnginePorts } from "../base/ports.ts";
import { readWholeBlob } from "../files/blob-text.ts";

// The input that an array gives its members in addition to the task's own.

interface ArrayTask {
  readonly array?: ArrayRequest;
  readonly files: readonly FileReference[];
}

/** The variables of a matrix or table, with empty values. @throws FIELD_INVALID */
export async function arrayVariables(
  ports: EnginePorts,
  { array, files }: ArrayTask,
): Promise<Readonly<Record<string, string>>> {
  const items = array?.items;
  if (items?.kind === "matrix") return Object.fromEntries(items.axes.map(({ name }) => [name, ""]));
  if (items?.kind !== "file" || formatOfPath(items.path) !== "table") return {};
  const table = readItemFile(await readUpload(ports, files, items.path), "table", items.path);
  // Every row sets all variables of the header.
  return table.count === 0 ? {} : table.at(0).variables;
}

/** The files that the array hands out. @throws FIELD_INVALID */
export async function arrayUploads(
  ports: EnginePorts,
  { array, files }: ArrayTask,
): Promise<readonly Checksum[]> {
  if (array?.items.kind !== "uploads") return [];
  const { path } = array.items;
  return readChecksums(await readUpload(ports, files, path), path);
}

function readUpload(
  ports: EnginePorts,
  files: readonly FileReference[],
  path: string,
): Promise<Uint8Array> {
  const file = files.findLast((one) => one.path === path && one.unpack !== true);
  if (file !== undefined && file.sizeBytes <= limits.itemsBytesMax) {
    return readWholeBlob(ports, file.sha256);
  }
  const problem =
    file === undefined
      ? "the task has no uploaded file with that path; upload it as a single file"
      : `it is larger than ${limits.itemsBytesMax} bytes; split it`;
  const message = `the array's items are in ${JSON.stringify(path.slice(0, 80))}, but ${problem}.`;
  throw new BlanketError("FIELD_INVALID", message, { field: "array" });
}
