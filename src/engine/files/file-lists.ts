import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { parseFileList, type FileReference } from "../../core/spec/file-reference.ts";
import type { EnginePorts } from "../base/ports.ts";
import { readWholeBlob } from "./blob-text.ts";
import { fetchBlobs, type FetchBlobsDeps } from "./fetch-blobs.ts";

type BlobPorts = Pick<EnginePorts, "files">;

/** The link stays busy while this node syncs one of them. */
const fetchesAtOnce = 3;

export function hasLists(files: readonly FileReference[]): boolean {
  return files.some(({ isList }) => isList);
}

/** The entries of a list; undefined if it is not on this node. @throws STORE_UNAVAILABLE */
export async function readFileList(
  ports: BlobPorts,
  sha256: string,
): Promise<readonly FileReference[] | undefined> {
  if (!(await ports.files.hasBlob(sha256))) return undefined;
  return parseFileList(new TextDecoder().decode(await readWholeBlob(ports, sha256)));
}

/** Replaces each list with its entries. A list that is not on this node stays in the result. */
export async function expandLists(
  ports: BlobPorts,
  files: readonly FileReference[],
): Promise<readonly FileReference[]> {
  const parts: (readonly FileReference[])[] = [];
  for (const file of files) {
    parts.push((file.isList && (await readFileList(ports, file.sha256))) ?? [file]);
  }
  return parts.flat();
}

/** Like `fetchBlobs`, and also fetches what the lists name. `expanded` is from `expandLists`. */
export async function fetchFiles(
  deps: FetchBlobsDeps,
  files: readonly FileReference[],
  likely: readonly NodeId[],
): Promise<{
  readonly expanded: readonly FileReference[];
  readonly unreachable: readonly NodeId[];
}> {
  const unreachable = await fetchBlobs(deps, files, likely, fetchesAtOnce);
  if (!hasLists(files)) return { expanded: files, unreachable };
  const expanded = await expandLists(deps.ports, files);
  const more = await fetchBlobs(deps, expanded, likely, limits.listedFetchesMax);
  return { expanded, unreachable: [...new Set([...unreachable, ...more])] };
}

/** References per `hold` request. Without their paths, they fill less than half of a frame. */
const batchFiles = 200;

/**
 * Those of the files and listed files that are on this node, in batches for `hold` requests. A peer
 * cannot hold a list of which an entry is missing, so the entries of such a list are named instead.
 */
export async function localBatches(
  ports: BlobPorts,
  files: readonly FileReference[],
): Promise<readonly (readonly FileReference[])[]> {
  const whole: FileReference[] = [];
  const loose: FileReference[] = [];
  for (const file of await onlyLocal(ports, files)) {
    const listed = file.isList ? await expandLists(ports, [file]) : [];
    const here = await onlyLocal(ports, listed);
    if (here.length === listed.length) {
      whole.push(file);
      continue;
    }
    for (const { sha256, sizeBytes } of [file, ...here])
      loose.push({ path: "", sha256, sizeBytes });
  }
  const batches = whole.length === 0 ? [] : [whole];
  while (loose.length > 0) batches.push(loose.splice(0, batchFiles));
  return batches;
}

async function onlyLocal(
  ports: BlobPorts,
  files: readonly FileReference[],
): Promise<readonly FileReference[]> {
  const here: FileReference[] = [];
  for (const file of files) if (await ports.files.hasBlob(file.sha256)) here.push(file);
  return here;
}
