// The kinds of files that a node can spare. `shortage.ts` has their order.

import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { referencedFiles } from "../../core/output/referenced-files.ts";
import { outputSearcher } from "../../core/output/select.ts";
import { endedAttemptsOf } from "../../core/record/holder.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isLimitChosen } from "../../core/schedule/kept-runs.ts";
import { isRunFile } from "../../core/spec/group-files.ts";
import { chunksOf } from "../base/chunks.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import type { ExpiryTime } from "../membership/cluster-time.ts";
import { keptWith } from "../replica/continued-by.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import { readRecords } from "../replica/read-records.ts";
import type { Replica } from "../replica/replica.ts";
import type { Row } from "../replica/rows/row.ts";
import type { LocalResults } from "./local-results.ts";
import type { UploadPruner } from "./unused-uploads.ts";

export interface ExpendableDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly expiryTime: ExpiryTime;
  readonly localResults: LocalResults;
  readonly uploadPruner: UploadPruner;
}

/** Deletes a little at a time, and yields the bytes freed. Its caller stops once it has room. */
export type Freeing = (missingBytes: () => number) => AsyncIterable<number>;

/** Records per store read. */
const chunkRecords = 200;

export function unusedBlobs({ uploadPruner }: ExpendableDeps): Freeing {
  return async function* () {
    await uploadPruner.prune();
    yield uploadPruner.dropSettled();
  };
}

/** Undefined while the store is unavailable. */
async function recordOf({ session, replica }: ExpendableDeps, row: Row) {
  return session.phase === "ready" ? replica.fetch(row.id) : row.record;
}

/** Oldest first. An environment that is a declared output stays. */
export function environmentsOfEndedTasks(deps: ExpendableDeps): Freeing {
  const { ports, localResults } = deps;
  /** The end of each task whose directory has been searched. */
  let searched = new Map<TaskId, number | undefined>();

  async function removeFrom(row: Row): Promise<number> {
    const record = await recordOf(deps, row);
    // Without its record, only a task without blobs is known to have stored no outputs.
    if (record === undefined && row.blobs.length > 0) return 0;
    const { outputs = [], member } = record?.decided.spec ?? {};
    const isOutput = outputSearcher(member?.pack ? outputs.map((each) => `*/${each}`) : outputs);
    searched.set(row.id, row.finishedAt);
    let freedBytes = 0;
    for (const attempt of record ? endedAttemptsOf(record) : [undefined]) {
      for await (const { path, bytes } of ports.files.removeEnvironments(
        row.id,
        attempt,
        isOutput,
      )) {
        ports.log.info("deleted a virtual environment to free space", {
          task: row.id,
          path,
          bytes,
        });
        localResults.note(row, { what: "environments", why: "shortage", paths: [path] });
        freedBytes += bytes;
      }
    }
    return freedBytes;
  }

  return async function* () {
    const rows = await localResults.list();
    searched = new Map(rows.map(({ id }) => [id, searched.get(id)]));
    for (const row of rows.filter(({ id, finishedAt }) => searched.get(id) !== finishedAt)) {
      const freedBytes = await localResults
        .alter(row, () => removeFrom(row))
        .catch((error: unknown) => {
          const fields = { task: row.id, reason: errorMessage(error) };
          ports.log.warn("failed to delete a virtual environment", fields);
        });
      yield freedBytes ?? 0;
    }
  };
}

/** An upload on this node, which only tasks that ended long ago refer to. */
interface OldUpload {
  /** The last end of those tasks. */
  usedAt: number;
  /** Without the members of groups. */
  readonly tasks: Pick<Row, "id" | "createdAt">[];
}

/** The least recently used first. Other nodes may still have a copy. */
export function uploadsOfOldTasks(deps: ExpendableDeps): Freeing {
  const { ports, session, uploadPruner, localResults } = deps;
  const { files } = ports;
  return async function* (missingBytes) {
    if (session.phase !== "ready" || session.isSyncing) return;
    const newestFirst = [...(await oldUploads(deps))].toSorted(
      ([, a], [, b]) => b.usedAt - a.usedAt,
    );
    while (newestFirst.length > 0) {
      // Each pruning lists all blobs, so it takes as many as should be enough.
      const batch = new Map<string, OldUpload & { readonly bytes: number }>();
      for (let wanted = Math.max(1, missingBytes()); wanted > 0 && newestFirst.length > 0;) {
        for (const [sha256, upload] of newestFirst.splice(-1)) {
          const bytes = files.heldBytes(sha256);
          batch.set(sha256, { ...upload, bytes });
          wanted -= bytes;
        }
      }
      await uploadPruner.pruneWith(new Set(batch.keys()));
      uploadPruner.dropSettled();
      let freedBytes = 0;
      for (const [sha256, { tasks, bytes }] of batch) {
        if (await files.hasBlob(sha256)) continue;
        ports.log.info("deleted an upload of old tasks to free space", { sha256, bytes });
        for (const task of tasks) localResults.note(task, { what: "uploads", why: "shortage" });
        freedBytes += bytes;
      }
      yield freedBytes;
    }
  };
}

/** Leaves out a blob that is anything else to any record, such as an output or a checkpoint. */
async function oldUploads(deps: ExpendableDeps): Promise<ReadonlyMap<string, OldUpload>> {
  const { rows } = deps.replica;
  const endedBefore = deps.expiryTime() - limits.uploadsKeptMs;
  const isOld = ({ finishedAt, createdAt }: Row): boolean =>
    finishedAt > 0 && Math.max(finishedAt, createdAt) < endedBefore;
  const users = rows
    .buckets()
    .flatMap((name) => rows.bucket(name).filter((row) => row.blobs.length > 0));
  const needed = new Set(users.flatMap((row) => (isOld(row) ? [] : row.blobs)));
  const isCandidate = (sha256: string) =>
    !needed.has(sha256) && deps.ports.files.heldBytes(sha256) > 0;
  const found = new Map<string, OldUpload>();
  for (const chunk of chunksOf(users.filter(isOld), chunkRecords)) {
    const wanted = chunk.filter(({ blobs }) => blobs.some(isCandidate));
    const records = await readRecords(
      deps,
      wanted.map(({ id }) => id),
    );
    for (const { id, createdAt, finishedAt, blobs, details } of wanted) {
      const uploads = onlyUploadsOf(records.find((record) => record.id === id));
      for (const sha256 of blobs) if (!uploads.has(sha256)) needed.add(sha256);
      for (const sha256 of uploads) {
        const upload = found.get(sha256) ?? { usedAt: 0, tasks: [] };
        upload.usedAt = Math.max(upload.usedAt, finishedAt);
        if (details?.member === undefined) upload.tasks.push({ id, createdAt });
        found.set(sha256, upload);
      }
    }
  }
  return new Map([...found].filter(([sha256]) => isCandidate(sha256)));
}

/** The blobs that the submitter sent, unless the record refers to them in another way too. */
function onlyUploadsOf(record: TaskRecord | undefined): ReadonlySet<string> {
  if (record === undefined) return new Set();
  const { spec } = record.decided;
  const uploads = spec.files.filter((file) => isRunFile(spec, file) && !file.isList);
  const hashes = new Set(uploads.map(({ sha256 }) => sha256));
  for (const file of referencedFiles(record))
    if (!uploads.includes(file)) hashes.delete(file.sha256);
  return hashes;
}

/**
 * Deletes the files of schedules' runs, oldest first. It spares each schedule's newest run and
 * newest success on this node. It also spares a run if someone has set its retention, `keep_runs`
 * or the archive.
 */
export function filesOfOlderRuns(deps: ExpendableDeps): Freeing {
  const { replica, localResults } = deps;
  function runOf(row: Row): Row {
    const parent = keptWith(replica.rows, row);
    const above = parent && replica.rows.get(parent);
    return above ? runOf(above) : row;
  }
  return async function* () {
    const parts = (await localResults.list())
      .map((row) => ({ row, run: runOf(row) }))
      .filter(({ run }) => run.details?.schedule !== undefined && run.finishedAt > 0);
    const bySchedule = Map.groupBy(
      parts.map(({ run }) => run),
      (run) => run.details?.schedule?.name,
    );
    const kept = new Set([...bySchedule.values()].flatMap(newestOf));
    for (const { row, run } of parts) {
      if (kept.has(run.id) || isKeptByChoice(deps, run) || (await mayBeArchived(deps, row)))
        continue;
      yield await localResults.remove(row, "shortage");
    }
  };
}

function newestOf(runs: readonly Row[]): readonly TaskId[] {
  const newestFirst = runs.toSorted((a, b) => b.createdAt - a.createdAt);
  const newest = [newestFirst[0], newestFirst.find(({ bucket }) => bucket === "SUCCESS")];
  return newest.flatMap((run) => run?.id ?? []);
}

function isKeptByChoice({ named }: ExpendableDeps, { details }: Row): boolean {
  const definition = named.get("schedule", details?.schedule?.name ?? "")?.definition;
  return details?.hasRetention === true || (definition !== undefined && isLimitChosen(definition));
}

async function mayBeArchived(deps: ExpendableDeps, row: Row): Promise<boolean> {
  const record = await recordOf(deps, row);
  if (record !== undefined) return record.decided.spec.retention?.keep === "archive";
  const type = deps.ports.types.lookup(row.type)?.type;
  return type === undefined || (type.retention.keep ?? deps.options.retention.keep) === "archive";
}
