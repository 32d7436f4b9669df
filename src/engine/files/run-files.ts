import { type FileIndex, fixedStart, indexFiles, type RunFile } from "../../core/group/uses.ts";
import { isWithin } from "../../core/output/match-tree.ts";
import type { FileReference, Slice } from "../../core/spec/file-reference.ts";
import { pathBelow } from "../../core/spec/spec.ts";
import type { TreeFile } from "../../ports/files.ts";
import { tarEndBytes } from "./fetch-slice.ts";
import { expandLists } from "./file-lists.ts";
import { type BlobDeps, requireBlob } from "./require-blob.ts";

/**
 * Lists the files of a run. Trees can be large, so it reads only those that `patterns` may reach.
 * @throws NODE_AWAY, FILES_GONE, UPLOAD_INVALID
 */
export async function readIndex(
  deps: BlobDeps,
  uploads: readonly FileReference[],
  patterns: readonly string[],
): Promise<FileIndex> {
  for (const list of uploads.filter(({ isList }) => isList))
    await requireBlob(deps, list, list.path);
  const sources = await expandLists(deps.ports, uploads);
  const starts = patterns.map(fixedStart);
  const files: (readonly RunFile[])[] = [];
  for (const source of sources.filter(({ isTimes }) => !isTimes)) {
    const { path, sha256, executable, unpack } = source;
    const root = path === "." ? "" : `${path}/`;
    if (!unpack) files.push([{ path, content: sha256 + (executable ? "x" : ""), source }]);
    else if (starts.some((start) => start.startsWith(root) || root.startsWith(start))) {
      await requireBlob(deps, source, path);
      const entries = await deps.ports.files.hashTree(sha256);
      const given = entries.filter((entry) => entry.path !== "" && isWithin(entry, source.slice));
      files.push(given.map((entry) => ({ ...entry, path: root + entry.path, source })));
    }
  }
  return indexFiles(sources, files.flat());
}

/** The uploads that place exactly these files, with their modification times. */
export function referencesTo(
  { sources }: FileIndex,
  files: readonly RunFile[],
): readonly FileReference[] {
  const bySource = Map.groupBy(new Set(files), ({ source }) => source);
  const roots = new Set([...bySource.keys()].map(({ path }) => path));
  return sources.flatMap((source) => {
    const own = bySource.get(source);
    if (!source.unpack) return own || (source.isTimes && roots.has(source.path)) ? source : [];
    return joined((own ?? []).flatMap(({ slice }) => (slice ? [slice] : []))).map((slice) =>
      slice[1] - slice[0] + tarEndBytes >= source.sizeBytes ? source : { ...source, slice },
    );
  });
}

/** Merges the ranges that touch. Their ends are exclusive. */
export function joined(slices: readonly Slice[]): readonly Slice[] {
  const all: Slice[] = [];
  for (const [start, end] of slices.toSorted((a, b) => a[0] - b[0])) {
    const last = all.at(-1)?.[1] === start ? all.pop() : undefined;
    all.push([last?.[0] ?? start, end]);
  }
  return all;
}

/** The file at `path` in a run, if this upload places it. */
export async function openIn(
  deps: BlobDeps,
  upload: FileReference,
  path: string,
): Promise<TreeFile | undefined> {
  const { files } = deps.ports;
  const inner = upload.unpack ? pathBelow(upload.path, path) : undefined;
  if (upload.unpack ? inner === undefined : upload.path !== path) return undefined;
  await requireBlob(deps, upload, upload.path);
  if (upload.slice && !(await entriesOf(deps, upload)).some((entry) => entry.path === inner))
    return undefined;
  if (inner !== undefined) return files.openInTree(upload.sha256, inner);
  return { sizeBytes: upload.sizeBytes, read: () => files.readBlob(upload.sha256) };
}

export async function entriesOf({ ports }: BlobDeps, { sha256, slice }: FileReference) {
  return (await ports.files.listTree(sha256)).filter((entry) => isWithin(entry, slice));
}
