// Reads the items that a request names, and stores them in the form that an array keeps.

import { batchCount } from "../../core/group/batch/layout.ts";
import {
  isComment,
  takesCommandLines,
  withoutComments,
} from "../../core/group/command/command-list.ts";
import { inlineItems } from "../../core/group/inline-items.ts";
import { formatOfPath, readChecksums, readItemFile } from "../../core/group/item-file.ts";
import { type ItemTable, readTable } from "../../core/group/item-table.ts";
import { decodeItemText, invalidArray } from "../../core/group/item-text.ts";
import type { Items } from "../../core/group/items.ts";
import { limits } from "../../core/limits.ts";
import { checkUploadPath } from "../../core/output/upload-path.ts";
import type { ArrayRequest, ArraySpec } from "../../core/spec/array.ts";
import { formatFileList, type FileReference } from "../../core/spec/file-reference.ts";
import { itemsPath } from "../../core/spec/group-files.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { readWhole, storeText } from "../files/blob-text.ts";
import { findUploads } from "../files/find-uploads.ts";
import { entryOfTask } from "../files/submitted-files.ts";
import { type DataItemsDeps, listDataItems } from "./data-items.ts";

export type SourceDeps = DataItemsDeps & Parameters<typeof findUploads>[0];

/** The items of an array. `file` holds them, and replaces the upload that the request names. */
export interface Source {
  readonly stored: ArraySpec["items"];
  readonly total: number;
  /** Set if the items have variables. */
  readonly items?: Items;
  /** Set if the items are text from the user, and not files or nodes. */
  readonly typed?: Items;
  readonly table?: ItemTable;
  readonly file?: FileReference;
  /** The content of `file`, if it has one item on each line. */
  readonly lines?: { readonly bytes: Uint8Array; readonly name: string };
}

/** `finalSource` completes it. @throws FIELD_INVALID */
export async function readSource(
  deps: SourceDeps,
  { items: request }: ArrayRequest,
  uploads: readonly FileReference[],
): Promise<Source> {
  if (request.kind === "nodes") return { stored: { kind: "nodes", names: [] }, total: 1 };
  if (request.kind === "data") return { stored: request, total: 1 };
  if (!("path" in request)) {
    const items = inlineItems(request);
    return {
      stored: request,
      total: items.count,
      typed: items,
      ...(request.kind === "matrix" && { items }),
    };
  }
  const { path } = request;
  const upload = uploads.find((file) => file.path === path && !file.unpack);
  if (upload === undefined)
    throw invalidArray(`the items are in ${path}, but no such file was uploaded.`);
  if (upload.sizeBytes > limits.itemsBytesMax) {
    throw invalidArray(`${path} is larger than ${limits.itemsBytesMax / 2 ** 20} MiB; split it.`);
  }
  const bytes = await readWhole(deps.ports.files.readBlob(upload.sha256), upload.sizeBytes);
  if (request.kind === "uploads") return listUploads(deps, bytes, upload);
  const format = formatOfPath(path);
  const name = path.slice(path.lastIndexOf("/") + 1);
  const table = format === "table" ? readTable(decodeItemText(bytes, name)) : undefined;
  const items = table ?? readItemFile(bytes, "lines", name);
  const file = { path: itemsPath, sha256: upload.sha256, sizeBytes: upload.sizeBytes };
  return {
    stored: { kind: "file", format },
    total: items.count,
    typed: items,
    file,
    ...(table ? { items, table } : { lines: { bytes, name } }),
  };
}

/** The items as they are stored, once `spec` has its command and the versions of its data. */
export async function finalSource(
  deps: SourceDeps,
  source: Source,
  spec: TaskSpec,
): Promise<Source> {
  if (source.stored.kind !== "data") return dropComments(deps, source, spec);
  const { items, count, blob } = await listDataItems(deps, source.stored.files, spec);
  return { stored: items, total: count, file: { path: itemsPath, ...blob } };
}

/** The counts of an array that has this many items. */
export function sizeOf(
  count: number,
  batch: number | undefined,
): Pick<ArraySpec, "total" | "itemCount"> {
  return { total: batchCount(count, batch), ...(batch !== undefined && { itemCount: count }) };
}

/** Only a list of commands has comments. Elsewhere, a file's name may start with `#`. */
async function dropComments(
  { ports }: SourceDeps,
  source: Source,
  spec: TaskSpec,
): Promise<Source> {
  const type = entryOfTask(ports, spec)?.type;
  if (type === undefined || !takesCommandLines(type, spec.environment)) return source;
  const { stored, lines } = source;
  if (stored.kind === "list") {
    const items = stored.items.filter((item) => !isComment(item));
    return { stored: { kind: "list", items }, total: items.length };
  }
  if (lines === undefined) return source;
  const text = withoutComments(decodeItemText(lines.bytes, lines.name).text);
  const { count } = readItemFile(new TextEncoder().encode(text), "lines", lines.name);
  if (count === source.total) return source;
  const { sha256, sizeBytes } = await storeText(ports, text);
  return { stored, total: count, file: { path: itemsPath, sha256, sizeBytes } };
}

/** The format has no modes, so the files are private if their list is. */
async function listUploads(
  deps: SourceDeps,
  bytes: Uint8Array,
  { path: name, ...upload }: FileReference,
): Promise<Source> {
  const mode = upload.private && ({ private: true } as const);
  const checksums = readChecksums(bytes, name);
  const sizes = await findUploads(
    deps,
    checksums.map(({ sha256 }) => sha256),
  );
  const files = checksums.map(({ sha256, path: given }) => {
    const path = checkUploadPath(given.replace(/^(\.\/)+/, ""));
    const sizeBytes = sizes.get(sha256);
    if (sizeBytes === undefined)
      throw invalidArray(
        `the content of ${JSON.stringify(given)} has not been uploaded; upload it first.`,
      );
    return { path, sha256, sizeBytes, ...mode };
  });
  const list = await storeText(deps.ports, formatFileList(files));
  const file = {
    path: itemsPath,
    sha256: list.sha256,
    sizeBytes: list.sizeBytes,
    isList: true,
    ...mode,
  } as const;
  return { stored: { kind: "uploads" }, total: files.length, file };
}
