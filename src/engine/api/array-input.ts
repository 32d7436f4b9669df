import { BlanketError } from "../../core/errors.ts";
import {
  formatOfPath,
  readChecksums,
  readStoredItems,
  type Checksum,
} from "../../core/group/item-file.ts";
import type { RetryOptions } from "../../core/group/view.ts";
import { limits } from "../../core/limits.ts";
import type { ArrayRequest, Axis } from "../../core/spec/array.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { itemsPath } from "../../core/spec/group-files.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { EnginePorts } from "../base/ports.ts";
import { readWholeBlob } from "../files/blob-text.ts";
import { fetchBlobs, type FetchBlobsDeps } from "../files/fetch-blobs.ts";
import { expandLists } from "../files/file-lists.ts";

// The input that an array gives its members in addition to the task's own.

interface ArrayTask {
  readonly array?: ArrayRequest;
  readonly files: readonly FileReference[];
}

/** The variables of a matrix or table. Only their names are meaningful. @throws FIELD_INVALID */
export async function arrayVariables(
  ports: EnginePorts,
  { array, files }: ArrayTask,
): Promise<Readonly<Record<string, string>>> {
  const items = array?.items;
  if (items?.kind === "matrix") return matrixVariables(items.axes);
  if (items?.kind !== "file" || formatOfPath(items.path) !== "table") return {};
  return tableVariables(await readUpload(ports, files, items.path), items.path);
}

/** The files that the array hands out. @throws FIELD_INVALID */
export async function arrayUploads(
  ports: EnginePorts,
  { array, files }: ArrayTask,
): Promise<readonly Checksum[]> {
  if (array?.items.kind !== "uploads") return [];
  const { path } = array.items;
  const listed = readChecksums(await readUpload(ports, files, path), path);
  return listed.map((file) => ({ ...file, path: file.path.replace(/^(\.\/)+/, "") }));
}

/** The files that a retry hands out as new items. @throws FIELD_INVALID */
export function retryUploads(ports: EnginePorts, { items, edit }: RetryOptions) {
  return arrayUploads(ports, { ...(items && { array: { items } }), files: edit?.files ?? [] });
}

/** The same variables and files for an array that exists. @throws NODE_AWAY */
export async function storedArrayInput(
  deps: FetchBlobsDeps,
  { array, files }: TaskSpec,
): Promise<{ readonly environment: object; readonly files: readonly FileReference[] }> {
  const items = array?.items;
  if (items?.kind === "matrix") return { environment: matrixVariables(items.axes), files: [] };
  const isTable = items?.kind === "file" && items.format === "table";
  const file = files.find(({ path }) => path === itemsPath);
  if (!file || (!isTable && items?.kind !== "uploads")) return { environment: {}, files: [] };
  await fetchBlobs(deps, [file], []);
  if (!(await deps.ports.files.hasBlob(file.sha256))) {
    throw new BlanketError(
      "NODE_AWAY",
      "no reachable node has the array's items; try again later.",
    );
  }
  if (!isTable) return { environment: {}, files: await expandLists(deps.ports, [file]) };
  return {
    environment: tableVariables(await readWholeBlob(deps.ports, file.sha256), itemsPath),
    files: [],
  };
}

function matrixVariables(axes: readonly Axis[]): Readonly<Record<string, string>> {
  return Object.fromEntries(axes.map(({ name }) => [name, ""]));
}

/** Every row sets all variables of the header. */
function tableVariables(bytes: Uint8Array, path: string): Readonly<Record<string, string>> {
  const table = readStoredItems(bytes, "table", path);
  return table.count === 0 ? {} : table.at(0).variables;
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
