// Copies a task's large uploads to a second node while they arrive, so that its submission finds
// them on a quorum and its runner need not wait for them. Nothing depends on that copy.

import type { NodeId } from "../../core/ids.ts";
import { type Blob, bytesOfAll, largeBlobs, noRoom } from "../../core/output/large-files.ts";
import { pickGpuOptions, withImpliedGpu } from "../../core/resources/gpu-options.ts";
import { mergeResources } from "../../core/resources/resources.ts";
import { sleep } from "../../core/sleep.ts";
import { type Needs, needsOf } from "../../core/spec/needs.ts";
import type { CopyProgress, PlannedUploads, SubmitControl } from "../../ports/control/submit.ts";
import { type Holder, type HoldersDeps, holdingOf, likelyHolders } from "./holders.ts";
import { storeBlobsOn } from "./replicate-blobs.ts";

/** The longest wait for the copy in one call, and so the interval of a progress bar. */
const waitMs = 250;

export function createCopyAhead(deps: HoldersDeps): SubmitControl["copyUploads"] {
  const { ports, options, members } = deps;
  /** The copies in progress, by node and hash. */
  const copying = new Map<string, Promise<boolean>>();

  async function copy(node: NodeId, blobs: readonly Blob[]): Promise<boolean> {
    const keyOf = ({ sha256 }: Blob): string => `${node}/${sha256}`;
    const fresh = blobs.filter((blob) => !copying.has(keyOf(blob)));
    if (fresh.length > 0) {
      const files = fresh.map(({ sha256, sizeBytes }) => ({ path: "", sha256, sizeBytes }));
      const stored = storeBlobsOn(deps, [node], 1, files)
        .then((nodes) => nodes.length > 0)
        .finally(() => fresh.forEach((blob) => copying.delete(keyOf(blob))));
      for (const blob of fresh) copying.set(keyOf(blob), stored);
    }
    return (await Promise.all(blobs.flatMap((blob) => copying.get(keyOf(blob)) ?? []))).every(
      Boolean,
    );
  }

  return async (planned): Promise<CopyProgress> => {
    const blobs = largeBlobs(planned.blobs, options.largeBytes);
    const [needs, totalBytes] = [needsFor(deps, planned), bytesOfAll(blobs)];
    const holders = blobs.length === 0 ? [] : await likelyHolders(deps, blobs, needs);
    await assertRoom(deps, blobs, needs, holders);
    const { node, holding, canRun } = holders.find((one) => hasRoom(one, totalBytes)) ?? {};
    if (node === undefined || holding === undefined || !isCopyNeeded(deps, needs, canRun))
      return { state: "done", node: null, copiedBytes: 0, totalBytes: 0 };
    const here: Blob[] = [];
    for (const blob of blobs) {
      if (ports.files.isArriving(blob.sha256) || (await ports.files.hasBlob(blob.sha256)))
        here.push(blob);
    }
    const isStored = await Promise.race([copy(node, here), sleep(ports.clock, waitMs)]);
    const isDone = isStored === true && here.length === blobs.length;
    const state = isDone ? "done" : isStored === undefined ? "copying" : "stalled";
    const copiedBytes = isDone ? totalBytes : holding.heldBytes;
    return { state, node: members.nameOf(node), copiedBytes, totalBytes };
  };
}

function needsFor({ ports }: HoldersDeps, { task }: PlannedUploads): Needs | undefined {
  if (task === undefined) return undefined;
  const type = ports.types.lookup(task.type)?.type;
  const tags = [...(type?.tags ?? []), ...task.tags];
  const wanted = {
    ...pickGpuOptions(type ?? {}),
    ...mergeResources(type?.resources, task.resources),
  };
  return needsOf({ type: task.type, tags, ...withImpliedGpu(wanted) });
}

/**
 * In a cluster of two, a task has one voter. Its files move only if it runs elsewhere, or if this
 * node sleeps and hands it over.
 */
function isCopyNeeded({ options, members }: HoldersDeps, needs?: Needs, canRun = false): boolean {
  if (members.sleeps(options.nodeId)) return true;
  if (members.votersFor("", {}, new Set()).length > 1) return true;
  return needs !== undefined && canRun && !members.preferred(needs).includes(options.nodeId);
}

function hasRoom({ holding }: Pick<Holder, "holding">, bytes: number): boolean {
  return holding === undefined || bytes - holding.heldBytes <= holding.spareBytes;
}

/**
 * The blobs must fit on this node, and twice on a node that can run the task, which gets its own
 * copy. @throws UPLOAD_TOO_LARGE
 */
async function assertRoom(
  deps: HoldersDeps,
  blobs: readonly Blob[],
  needs: Needs | undefined,
  others: readonly Holder[],
): Promise<void> {
  const { options, members } = deps;
  const runners = needs ? members.preferred(needs) : [];
  const [node, bytes] = [options.nodeId, bytesOfAll(blobs)];
  const own = { node, holding: await holdingOf(deps, node, blobs), canRun: runners.includes(node) };
  const able = [own, ...others].filter(({ canRun }) => canRun);
  const isStuck = able.length === runners.length && !able.some((one) => hasRoom(one, 2 * bytes));
  const [full, needed] = hasRoom(own, bytes)
    ? [isStuck ? able[0] : undefined, 2 * bytes]
    : [own, bytes];
  if (full?.holding === undefined) return;
  const name = full === own ? options.name : members.nameOf(full.node);
  throw noRoom(name, needed - full.holding.heldBytes, full.holding.spareBytes);
}
