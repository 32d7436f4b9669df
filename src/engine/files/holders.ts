// Which nodes have a task's large files, and which should get them.

import type { NodeId } from "../../core/ids.ts";
import { type Blob, bytesOfAll } from "../../core/output/large-files.ts";
import { rendezvousOrder } from "../../core/placement/rank.ts";
import type { Needs } from "../../core/spec/needs.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";

export interface HoldersDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
}

/** How much of some blobs a node has, also of those that are still arriving. */
export interface Holding {
  readonly heldBytes: number;
  /** The space that further files may take there. */
  readonly spareBytes: number;
}

export interface Holder {
  readonly node: NodeId;
  /** Undefined if the node does not respond. */
  readonly holding: Holding | undefined;
  readonly canRun: boolean;
}

const answerMsMax = 1_000;
/** In a large cluster, the hash of the largest blob picks the same few nodes each time. */
const askedMax = 8;

export function localHolding(
  { files }: Pick<EnginePorts, "files">,
  hashes: readonly string[],
): Holding {
  const heldBytes = hashes.reduce((sum, sha256) => sum + files.heldBytes(sha256), 0);
  return { heldBytes, spareBytes: files.spareBytes() };
}

export async function holdingOf(
  { ports, options, members }: HoldersDeps,
  node: NodeId,
  blobs: readonly Blob[],
): Promise<Holding | undefined> {
  const hashes = blobs.map(({ sha256 }) => sha256);
  if (node === options.nodeId) return localHolding(ports, hashes);
  if (!members.isAlive(node)) return undefined;
  const response = await members.rpc.call(node, { kind: "holding", hashes }, answerMsMax);
  return response?.kind === "holding" ? response : undefined;
}

/**
 * Sorts the nodes by how much they have. Equal ones keep their order, and silent ones come last.
 */
export async function byHolding(
  deps: HoldersDeps,
  nodes: readonly NodeId[],
  blobs: readonly Blob[],
  runners: readonly NodeId[] = [],
): Promise<readonly Holder[]> {
  const holders = await Promise.all(
    nodes.map(async (node) => {
      return { node, holding: await holdingOf(deps, node, blobs), canRun: runners.includes(node) };
    }),
  );
  const weight = ({ holding, canRun }: Holder): number =>
    holding === undefined ? -1 : holding.heldBytes + (canRun ? bytesOfAll(blobs) + 1 : 0);
  return holders.toSorted((a, b) => weight(b) - weight(a));
}

/**
 * The other nodes that should get a new task's `largeBlobs`, best first. A node that can run the
 * task needs them anyway, and one that has them needs no transfer.
 */
export function likelyHolders(
  deps: HoldersDeps,
  blobs: readonly Blob[],
  needs: Needs | undefined,
): Promise<readonly Holder[]> {
  const { ports, members } = deps;
  const key = blobs[0]?.sha256 ?? "";
  const runners = needs ? members.preferred(needs) : [];
  const runner = needs && members.runnerFor(key, needs);
  const rank = (node: NodeId): number => Number(node !== runner) + Number(!runners.includes(node));
  // A node that sleeps is no voter, so it needs the files only if no other node can run the task.
  const isNeeded = (node: NodeId): boolean =>
    !members.sleeps(node) || (runners.includes(node) && runners.every(members.sleeps));
  const staying = members.others().filter((node) => !members.isLeaving(node) && isNeeded(node));
  const nodes = rendezvousOrder(ports.hash, key, staying).toSorted((a, b) => rank(a) - rank(b));
  return byHolding(deps, nodes.slice(0, askedMax), blobs, runners);
}
