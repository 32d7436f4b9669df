import { backoffMs } from "../../core/backoff.ts";
import type { NodeId } from "../../core/ids.ts";
import { bytesOfAll, largeBlobs } from "../../core/output/large-files.ts";
import { referencedFiles } from "../../core/output/referenced-files.ts";
import type { NodeRequest } from "../../core/peer/rpc.ts";
import { votersOf } from "../../core/record/record.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { awaitQuorum } from "../base/await-quorum.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { otherVoters } from "../consensus/other-voters.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask } from "../replica/replica.ts";
import { expandLists, fetchFiles, hasLists, localBatches } from "./file-lists.ts";
import { byHolding, holdingOf } from "./holders.ts";

type Hold = Extract<NodeRequest, { kind: "hold" }>;

interface ReplicateBlobsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
}

/** How long a node may take to fetch files: a minute, plus their time at 5 MB/s. */
export function transferMsMax(files: readonly Pick<FileReference, "sizeBytes">[]): number {
  return 60_000 + Math.floor(bytesOfAll(files) / 5_000);
}

/** Extra time for each entry of a list, which takes a round trip and a sync. */
const listedFileMs = 50;
/** An unanswered request is repeated, because it or its response may have been lost. */
const repeatMs = { first: 2_000, max: 16_000 };

/**
 * Asks nodes to store uploads, and the files that the lists among them name. Resolves with those
 * that did, as soon as `needed` have. Small files go to all of the nodes at once. Large ones go to
 * no more than are needed: first to those that have the most of them, and then in the given order.
 */
export async function storeBlobsOn(
  deps: ReplicateBlobsDeps,
  nodes: readonly NodeId[],
  needed: number,
  files: readonly FileReference[],
  checkpoint?: Hold["checkpoint"],
): Promise<readonly NodeId[]> {
  const listed = hasLists(files) ? await expandLists(deps.ports, files) : [];
  const waitMs = transferMsMax([...files, ...listed]) + listed.length * listedFileMs;
  const large = largeBlobs(files, deps.options.largeBytes);
  const request: Hold = { kind: "hold", files, ...(checkpoint && { checkpoint }) };
  const store = (node: NodeId) => hold(deps, node, request, waitMs);
  if (large.length === 0 || nodes.length <= needed) return awaitQuorum(nodes, needed, store);
  const queue = (await byHolding(deps, nodes, large)).map(({ node }) => node);
  async function storeOnNext(): Promise<NodeId[]> {
    const node = queue.shift();
    if (node === undefined) return [];
    return (await store(node)) ? [node] : storeOnNext();
  }
  return (await Promise.all(Array.from({ length: needed }, storeOnNext))).flat();
}

/** Waits for `waitMs`, and after that for as long as the node makes progress. */
async function hold(
  deps: ReplicateBlobsDeps,
  node: NodeId,
  request: Hold,
  waitMs: number,
): Promise<boolean> {
  const {
    members,
    ports: { clock },
  } = deps;
  const large = largeBlobs(request.files, deps.options.largeBytes);
  let [endsAt, heldBefore] = [clock.monotonic() + waitMs, 0];
  for (let waits = 0; ; waits += 1) {
    const timeoutMs = backoffMs(repeatMs, waits);
    const sentAt = clock.monotonic();
    const response = await members.rpc.call(node, request, timeoutMs);
    if (response !== undefined) return response.kind === "done";
    // A call to a disconnected node ends long before its timeout.
    const now = clock.monotonic();
    if (now - sentAt < timeoutMs / 2) return false;
    if (large.length > 0 && !members.isAlive(node)) return false;
    if (now < endsAt) continue;
    const holding = large.length > 0 ? await holdingOf(deps, node, large) : undefined;
    if (holding === undefined || holding.heldBytes <= heldBefore) return false;
    [endsAt, heldBefore] = [now + transferMsMax([]), holding.heldBytes];
  }
}

/** Copies local uploads to the voters, and returns whether a quorum has them. */
export async function replicateBlobs(
  deps: ReplicateBlobsDeps,
  voters: readonly NodeId[],
  files: readonly FileReference[],
  checkpoint?: Hold["checkpoint"],
): Promise<boolean> {
  if (files.length === 0) return true;
  const { others, needed } = otherVoters(deps.options.nodeId, voters);
  return (await storeBlobsOn(deps, others, needed, files, checkpoint)).length >= needed;
}

/**
 * Copies a task's uploads to a quorum of its new voters, skipping files that no reachable node has.
 * Returns false if that fails, or if the task was edited meanwhile and may have other files.
 */
export async function moveFiles(
  deps: ReplicateBlobsDeps,
  task: LiveTask,
  to: readonly NodeId[],
): Promise<boolean> {
  const { value } = task.working.decided;
  const files = referencedFiles(task.working);
  if (files.length === 0) return true;
  await fetchFiles(deps, files, votersOf(task.working));
  for (const batch of await localBatches(deps.ports, files)) {
    if (!(await replicateBlobs(deps, to, batch))) return false;
  }
  return task.working.decided.value.specHash === value.specHash;
}
