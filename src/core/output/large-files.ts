import { bytesText } from "../bytes.ts";
import { BlanketError } from "../errors.ts";
import type { NodeId } from "../ids.ts";
import { limits } from "../limits.ts";
import type { FileReference } from "../spec/file-reference.ts";

export type Blob = Pick<FileReference, "sha256" | "sizeBytes" | "slice">;

export function bytesOfAll(files: readonly Pick<Blob, "sizeBytes">[]): number {
  return files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}

/** One of the files for each hash. */
export function distinctBlobs<T extends Pick<Blob, "sha256">>(files: readonly T[]): readonly T[] {
  return [...new Map(files.map((file) => [file.sha256, file])).values()];
}

/**
 * The distinct blobs that are needed whole, largest first. Empty unless they are large together.
 */
export function largeBlobs(files: readonly Blob[], bytesMin = limits.largeBytes): readonly Blob[] {
  if (bytesOfAll(files) < bytesMin) return [];
  const whole = files.filter(({ slice }) => slice === undefined);
  const blobs = distinctBlobs(whole);
  if (bytesOfAll(blobs) < bytesMin) return [];
  return blobs.toSorted((a, b) => b.sizeBytes - a.sizeBytes);
}

/**
 * Orders the `nodes` that could keep a second copy of what `owner` has. The `readers` will need it
 * anyway, but a copy on a machine that stays on matters more than saving a transfer.
 */
export function secondCopyOrder(
  owner: NodeId,
  nodes: readonly NodeId[],
  readers: readonly NodeId[],
  staysOn: (node: NodeId) => boolean,
): readonly NodeId[] {
  const lastingFirst = (some: readonly NodeId[]): readonly NodeId[] =>
    some.toSorted((a, b) => Number(staysOn(b)) - Number(staysOn(a)));
  const wanted = readers.filter((node) => nodes.includes(node));
  const order = [...new Set([...wanted, ...lastingFirst(nodes)])];
  return staysOn(owner) ? order : lastingFirst(order);
}

export function noRoom(node: string, sizeBytes: number, freeBytes: number): BlanketError {
  return new BlanketError(
    "UPLOAD_TOO_LARGE",
    `the files need ${bytesText(sizeBytes)} on the disk of ${node}, which has only ${bytesText(freeBytes)} to spare; free some space there.`,
    { node, sizeBytes, freeBytes },
  );
}
