import { bytesText } from "../../core/bytes.ts";
import { BlanketError } from "../../core/errors.ts";
import { roomBytes } from "../../core/health/disk.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { NodeRequest, RpcResponse } from "../../core/peer/rpc.ts";
import { endedAttemptsOf, holdersOf } from "../../core/record/holder.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { fitToFrame } from "../base/frame-size.ts";
import { createKeyedQueue } from "../base/keyed-queue.ts";
import type { Session } from "../base/session.ts";
import { readRemote } from "../files/remote-files.ts";
import { removeFiles } from "../files/remove-files.ts";
import { listedRecord, recordHolding, type HoldingsDeps } from "./holdings.ts";

export interface ReceiveDeps extends HoldingsDeps {
  readonly session: Session;
}

export type CopyRequest = Extract<NodeRequest, { kind: "keep-copy" | "keep-tail" }>;

/** Takes the copies that other nodes offer. */
export interface CopyReceiver {
  /** Responds with the record once the copy is durable, or with `busy`. @throws BlanketError */
  receive(from: NodeId, request: CopyRequest): Promise<RpcResponse>;
  /** The tasks of which a copy is arriving. */
  ids(): readonly TaskId[];
}

export function createCopyReceiver(deps: ReceiveDeps): CopyReceiver {
  const arriving = new Set<CopyRequest>();
  // Two holders may offer the same directory. The second then finds it here.
  const downloads = createKeyedQueue<TaskId>();
  return {
    async receive(from, request) {
      const sameKind = [...arriving].filter(({ kind }) => kind === request.kind);
      if (sameKind.length >= limits.copiesReceivedMax) return { kind: "busy" };
      arriving.add(request);
      try {
        const record = await (request.kind === "keep-tail"
          ? place(deps, request, () => deps.ports.files.storeTail(request.id, request.tail))
          : downloads.run(request.id, () => download(deps, from, request)));
        if (record === undefined) return { kind: "busy" };
        return { kind: "records", records: [fitToFrame(record)] };
      } finally {
        arriving.delete(request);
      }
    },
    ids: () => [...arriving].map(({ id }) => id),
  };
}

/** The task's record, if this node takes copies and knows that the attempt has ended. */
async function acceptable(
  deps: ReceiveDeps,
  request: CopyRequest,
): Promise<TaskRecord | undefined> {
  const { session } = deps;
  if (session.phase !== "ready" || !session.isRecovered || session.isLeaving) return undefined;
  const record = await listedRecord(deps, request.id);
  const attempt = request.kind === "keep-tail" ? request.tail.attempt : request.attempt;
  const isKnown =
    record?.createdAt === request.createdAt && endedAttemptsOf(record).includes(attempt);
  return isKnown ? record : undefined;
}

async function download(
  deps: ReceiveDeps,
  from: NodeId,
  request: Extract<CopyRequest, { kind: "keep-copy" }>,
): Promise<TaskRecord | undefined> {
  const { id, attempt, sizeBytes } = request;
  const record = await acceptable(deps, request);
  if (record === undefined || holdersOf(record, attempt).includes(deps.options.nodeId)) {
    return record;
  }
  assertRoom(deps, sizeBytes);
  const archive = readRemote(deps, from, { kind: "archive", id, attempt, withHistory: true });
  const staged = await deps.ports.files.stageCopy(archive);
  try {
    return await place(deps, request, () => staged.place(id, attempt));
  } finally {
    await staged.discard();
  }
}

/** The node needs space for its own work. @throws STORE_UNAVAILABLE */
function assertRoom({ ports, options }: ReceiveDeps, bytes: number): void {
  const { disk } = ports.host(0);
  if (bytes <= roomBytes(disk)) return;
  const freeBytes = disk.freeBytes + ports.files.dropSettledBlobs();
  if (bytes <= roomBytes({ ...disk, freeBytes })) return;
  throw new BlanketError(
    "STORE_UNAVAILABLE",
    `the copy takes ${bytesText(bytes)}, and would leave ${options.name} short of disk space, with ${bytesText(freeBytes)} free now; free some disk space.`,
    { bytes, freeBytes },
  );
}

/** Writes the files before the record, so that the record never names a copy that is missing. */
function place(
  deps: ReceiveDeps,
  request: CopyRequest,
  write: () => Promise<void>,
): Promise<TaskRecord | undefined> {
  const { id } = request;
  return deps.collector.withDeletionLock(id, async () => {
    if ((await acceptable(deps, request)) === undefined) return undefined;
    await write();
    const arrived = request.kind === "keep-copy" ? request.attempt : undefined;
    const record = await recordHolding(deps, id, arrived);
    // A user's removal does not take the lock, and may have deleted the files before the write.
    if (record === undefined) await removeFiles(deps, id);
    return record;
  });
}
