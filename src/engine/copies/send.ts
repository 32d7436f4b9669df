import { BlanketError } from "../../core/errors.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { referencedFiles } from "../../core/output/referenced-files.ts";
import {
  directoryTargets,
  tailAttemptOf,
  tailTargets,
  type CopyFacts,
  type CopyTargets,
} from "../../core/placement/copy-plan.ts";
import { rendezvousOrder } from "../../core/placement/rank.ts";
import { endedAttemptsOf, holdersOf } from "../../core/record/holder.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import type { Session } from "../base/session.ts";
import type { Runs } from "../execution/runs.ts";
import { localBatches } from "../files/file-lists.ts";
import { storeBlobsOn, transferMsMax } from "../files/replicate-blobs.ts";
import { takeTail } from "../logs/kept-tail.ts";
import type { Merger } from "../replication/merge-records.ts";
import { listedRecord, refreshHolding, type HoldingsDeps } from "./holdings.ts";
import type { CopyRequest } from "./receive.ts";

export interface SendDeps extends HoldingsDeps {
  readonly session: Session;
  readonly runs: Runs;
  readonly merger: Merger;
}

/** Copies the tail of a task's log until two nodes have it. False asks for a retry. */
export async function sendTail(deps: SendDeps, id: TaskId): Promise<boolean> {
  const { ports, options, members } = deps;
  const record = await refreshHolding(deps, id);
  const attempt = record && tailAttemptOf(record, members.sleeps);
  if (record === undefined || attempt === undefined) return true;
  return copyUntilEnough(deps, record, attempt, tailTargets, async () => {
    const tail = holdersOf(record, attempt).includes(options.nodeId)
      ? await takeTail(ports.files, id, attempt)
      : await ports.files.readTail(id);
    return tail && { kind: "keep-tail", id, createdAt: record.createdAt, tail };
  });
}

/**
 * Copies the directories of a task's attempts until enough nodes have them, and its uploads and
 * outputs if this node is leaving. False if that must be retried.
 */
export async function sendFiles(deps: SendDeps, id: TaskId): Promise<boolean> {
  const record = await refreshHolding(deps, id);
  if (record === undefined) return true;
  let isDone = !deps.session.isLeaving || (await sendUploads(deps, record));
  let sizeBytes: number | undefined;
  // Newest first, because that is the one that readers get by default.
  for (const attempt of endedAttemptsOf(record).toReversed()) {
    const isCopied = await copyUntilEnough(deps, record, attempt, directoryTargets, async () => {
      sizeBytes ??= await deps.ports.files.usedBytes(id);
      return { kind: "keep-copy", id, createdAt: record.createdAt, attempt, sizeBytes };
    });
    isDone &&= isCopied;
  }
  return isDone;
}

async function copyUntilEnough(
  deps: SendDeps,
  { id }: TaskRecord,
  attempt: number,
  targetsOf: (record: TaskRecord, attempt: number, facts: CopyFacts) => CopyTargets,
  requestOf: () => Promise<CopyRequest | undefined>,
): Promise<boolean> {
  for (let made = 0; made <= limits.copiesMax; made += 1) {
    const record = await listedRecord(deps, id);
    const targets = record && targetsOf(record, attempt, factsFor(deps, id));
    if (targets === undefined) return true;
    // An attempt that was given up may still be writing here.
    if (targets.length === 0 || deps.runs.has(id, attempt)) return false;
    const request = await requestOf();
    if (request === undefined || !(await offer(deps, targets, request))) return false;
  }
  return false;
}

/**
 * Returns whether one of the nodes has taken the copy.
 * @throws the last node's error if all of them have tried and failed
 */
async function offer(
  { members, merger }: SendDeps,
  targets: readonly NodeId[],
  request: CopyRequest,
): Promise<boolean> {
  const waitMs = request.kind === "keep-copy" ? transferMsMax([request]) : limits.tailCopyMsMax;
  const refusals: BlanketError[] = [];
  for (const node of targets) {
    const response = await members.rpc.call(node, request, waitMs);
    if (response?.kind === "records") {
      await merger.merge(response.records);
      return true;
    }
    if (response?.kind !== "refused") continue;
    const message = `${members.nameOf(node)} cannot store them: ${response.message}`;
    refusals.push(new BlanketError(response.code, message, response.details));
  }
  const last = refusals[targets.length - 1];
  if (last !== undefined) throw last;
  return false;
}

/** Any node finds an upload by its hash, so the record need not say where it is. */
async function sendUploads(deps: SendDeps, record: TaskRecord): Promise<boolean> {
  for (const batch of await localBatches(deps.ports, referencedFiles(record))) {
    if (!(await sendBatch(deps, batch))) return false;
  }
  return true;
}

async function sendBatch(deps: SendDeps, files: readonly FileReference[]): Promise<boolean> {
  // Ordered by content, so that an upload that many tasks share goes to one node.
  for (const node of stayingNodes(deps, files[0]?.sha256 ?? "")) {
    if ((await storeBlobsOn(deps, [node], 1, files)).length > 0) return true;
  }
  return false;
}

function factsFor(deps: SendDeps, id: TaskId): CopyFacts {
  const { members, options, session } = deps;
  const self = options.nodeId;
  return {
    self,
    copies: options.retention.copies,
    targets: stayingNodes(deps, id),
    isAlive: members.isAlive,
    isLeaving: (node) => (node === self ? session.isLeaving : members.isLeaving(node)),
    isRetired: members.isRetired,
  };
}

/** Every holder computes the same order, so two of them do not make two extra copies. */
function stayingNodes({ members, ports }: SendDeps, key: string): readonly NodeId[] {
  const staying = members.others().filter((node) => !members.isLeaving(node));
  return members.sleepersLast(rendezvousOrder(ports.hash, key, staying));
}
