import type { UnusedUploads } from "../../core/health/disk.ts";
import { limits } from "../../core/limits.ts";
import { blobGraceMs } from "../../core/output/blob-uses.ts";
import { bytesOfAll } from "../../core/output/large-files.ts";
import { outputsOf, referencedFiles } from "../../core/output/referenced-files.ts";
import { epochOf } from "../../core/record/chain.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { createKeyedQueue } from "../base/keyed-queue.ts";
import type { Loop } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Votes } from "../consensus/votes.ts";
import { expandLists, hasLists, readFileList } from "../files/file-lists.ts";
import type { RecordChange, Replica } from "../replica/replica.ts";

interface UploadPrunerDeps {
  readonly ports: EnginePorts;
  readonly session: Session;
  readonly replica: Replica;
  readonly votes: Votes;
}

/** Deletes the blobs that no record refers to after an hour. */
export interface UploadPruner extends Loop {
  prune(): Promise<void>;
  /**
   * Also deletes these blobs, although ended tasks refer to them. It spares those that were used
   * within the hour, and those of unfinished tasks.
   */
  pruneWith(expendable: ReadonlySet<string>): Promise<void>;
  /** Ends the hour early for those that no record is on its way to. Returns the space freed. */
  dropSettled(): number;
  /** A client was told that the blob is here, and is expected to submit a task with it. */
  confirm(sha256: string): void;
  /** As of the last pruning. Undefined if there are none. */
  unused(): UnusedUploads | undefined;
}

interface State {
  readonly deps: UploadPrunerDeps;
  /** When each confirmation was given that no submission has used yet, oldest first. */
  readonly confirmations: Map<string, number[]>;
  /** The blobs that the running pruning must keep. New references are added to them. */
  needed: Set<string> | undefined;
  /** Since when a stored record has been damaged (monotonic). */
  damagedSince?: number | undefined;
}

/** Tasks that are removed together cause one pruning. */
const afterRemovalMs = 250;

export function createUploadPruner(deps: UploadPrunerDeps): UploadPruner {
  const { clock, log } = deps.ports;
  const state: State = { deps, confirmations: new Map(), needed: undefined };
  const turns = createKeyedQueue<"prune">();
  let found = { bytes: 0, keptUntil: 0 };
  let cancel: (() => void) | undefined;
  let isStarted = false;

  const pruneWith: UploadPruner["pruneWith"] = (expendable) =>
    turns.run("prune", async () => {
      // Until all tasks are loaded, an upload that is in use could look unreferenced.
      if (deps.session.phase !== "ready" || awaitsRepair(state)) return;
      const { bytes, keptForMs } = await pruneUploads(state, expendable);
      found = { bytes, keptUntil: clock.monotonic() + keptForMs };
    });

  const prune = () => pruneWith(new Set());

  function pruneSoon(): void {
    if (!isStarted) return;
    cancel ??= clock.after(afterRemovalMs, () => {
      cancel = undefined;
      if (turns.isBusy("prune")) return pruneSoon();
      prune().catch((error: unknown) => log.warn("failed to delete unused uploads", { error }));
    });
  }

  deps.replica.onPublished((change) => {
    const { record, before } = change;
    if (record.removed) {
      keepRemovedOutputs(deps, record);
      if (before && referencedFiles(before).length > 0) pruneSoon();
      return;
    }
    noteReferences(state, change);
    // Large uploads may have counted as unused, or others may have been dropped for them.
    const { files, member } = record.decided.spec;
    const isNew = before === undefined && member === undefined;
    if (isNew && found.bytes > 0 && bytesOfAll(files) >= limits.largeBytes) pruneSoon();
  });

  return {
    prune,
    pruneWith,
    dropSettled() {
      const freedBytes = deps.ports.files.dropSettledBlobs();
      found = { ...found, bytes: Math.max(0, found.bytes - freedBytes) };
      return freedBytes;
    },
    confirm(sha256) {
      const earlier = state.confirmations.get(sha256);
      if (earlier === undefined) state.confirmations.set(sha256, [clock.monotonic()]);
      else earlier.push(clock.monotonic());
    },
    unused() {
      const keptForSeconds = Math.max(0, Math.ceil((found.keptUntil - clock.monotonic()) / 1_000));
      return found.bytes === 0 ? undefined : { bytes: found.bytes, keptForSeconds };
    },
    start: () => void (isStarted = true),
    stop() {
      isStarted = false;
      cancel?.();
      cancel = undefined;
    },
  };
}

/** The uploads of a damaged record are unknown, so a peer gets an hour to replace it. */
function awaitsRepair(state: State): boolean {
  const { replica, ports } = state.deps;
  const now = ports.clock.monotonic();
  state.damagedSince = replica.damaged.size === 0 ? undefined : (state.damagedSince ?? now);
  return state.damagedSince !== undefined && now - state.damagedSince < blobGraceMs;
}

async function pruneUploads(state: State, expendable: ReadonlySet<string>) {
  const { ports } = state.deps;
  expireConfirmations(state);
  const { needed, lists } = uploadsNeeded(state.deps, expendable);
  state.needed = needed;
  try {
    for (const list of lists) {
      for (const { sha256 } of (await readFileList(ports, list)) ?? []) needed.add(sha256);
    }
    return await ports.files.pruneBlobs((sha256) => needed.has(sha256));
  } finally {
    state.needed = undefined;
  }
}

function expireConfirmations({ deps, confirmations }: State): void {
  const oldest = deps.ports.clock.monotonic() - blobGraceMs;
  for (const [sha256, times] of confirmations) {
    const valid = times.filter((time) => time >= oldest);
    if (valid.length === 0) confirmations.delete(sha256);
    else confirmations.set(sha256, valid);
  }
}

/**
 * Includes the uploads of tasks whose first write is unfinished, and of edits that this node has
 * voted for, because a later claim may find that the edit was decided.
 */
function uploadsNeeded({ replica, votes }: UploadPrunerDeps, expendable: ReadonlySet<string>) {
  const { rows } = replica;
  const needed = new Set(rows.blobs());
  for (const sha256 of expendable) needed.delete(sha256);
  const lists = new Set(rows.fileLists());
  for (const { id, working } of replica.liveTasks()) {
    const edited = votes.get(id, epochOf(working))?.edited?.files ?? [];
    for (const { sha256, isList } of [...referencedFiles(working), ...edited]) {
      needed.add(sha256);
      if (isList) lists.add(sha256);
    }
  }
  return { needed, lists };
}

/** Settles the blobs that a record has begun to refer to. */
function noteReferences(state: State, { record, before, source }: RecordChange): void {
  const files = referencedFiles(record);
  if (files.length === 0) return;
  const known = new Set((before ? referencedFiles(before) : []).map(({ sha256 }) => sha256));
  const added = files.filter(({ sha256 }) => !known.has(sha256));
  const { member, schedule, cleanupOf } = record.decided.spec;
  const isSubmitted = source === "local" && !(member ?? record.retryOf ?? schedule ?? cleanupOf);
  settle(state, added, isSubmitted);
  // The lists of a member name only blobs that other records refer to.
  if (member !== undefined || !hasLists(added)) return;
  const { ports } = state.deps;
  const lists = added.filter(({ isList }) => isList);
  expandLists(ports, lists).then(
    (listed) => settle(state, listed, isSubmitted),
    (error: unknown) => ports.log.info("could not read a list of uploads", { error }),
  );
}

/** A submission uses up one confirmation, because another client may be sending the same files. */
function settle(state: State, files: readonly FileReference[], isSubmitted: boolean): void {
  for (const sha256 of new Set(files.map((file) => file.sha256))) {
    state.needed?.add(sha256);
    const open = state.confirmations.get(sha256) ?? [];
    if (isSubmitted) open.pop();
    if (open.length === 0) state.deps.ports.files.settleBlob(sha256);
  }
}

/** Gives a dependent that is about to take the outputs of a removed task the time to do so. */
function keepRemovedOutputs({ ports }: UploadPrunerDeps, record: TaskRecord): void {
  const outputs = outputsOf(record);
  if (outputs === undefined) return;
  ports.files.keepBlob(outputs.sha256).catch((error: unknown) => {
    ports.log.warn("failed to keep the outputs of a removed task", { task: record.id, error });
  });
}
