import {
  backupFormat,
  checkLabel,
  type LeftOut,
  missing,
  omitted,
  type RestoreCounts,
  sharedUploads,
  type TaskEntry,
} from "../../core/backup/backup.ts";
import {
  currentValue,
  restoredPool,
  restoredRecords,
  restoredSchedule,
} from "../../core/backup/restored.ts";
import { sameData } from "../../core/compare.ts";
import { BlanketError } from "../../core/errors.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import { namedId, valueOf } from "../../core/named/named.ts";
import type { NamedKind, NamedValues, Restore } from "../../core/named/values.ts";
import { distinctBlobs } from "../../core/output/large-files.ts";
import { referencedFiles } from "../../core/output/referenced-files.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import type { NamedHeader } from "../../core/spec/spec.ts";
import type { Cipher } from "../../ports/cipher.ts";
import type { RestoreBatch, RestoreSource } from "../../ports/control/backup.ts";
import { asRestored } from "../access/link-watch.ts";
import { broadcastTokens } from "../access/token-sync.ts";
import type { Tokens } from "../access/tokens.ts";
import { chunksOf } from "../base/chunks.ts";
import type { EnginePorts } from "../base/ports.ts";
import { assertReady, type Session } from "../base/session.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import type { PutDeps } from "../data-sets/put.ts";
import { expandLists } from "../files/file-lists.ts";
import { replicateBlobs } from "../files/replicate-blobs.ts";
import { assertClusterSupports } from "../membership/feature-gate.ts";
import type { NamedRecords } from "../named/named-records.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";
import type { AntiEntropy } from "../replication/anti-entropy.ts";
import { storeOnQuorum, type StoreOnQuorumDeps } from "../replication/store-on-quorum.ts";
import type { ScheduleClock } from "../schedules/schedule-clock.ts";
import { restoreHours, type RestoreHoursDeps } from "./hours.ts";
import { assertLoading, isResumed, refusal } from "./phase.ts";
import { absentVersions, restoreDataSet } from "./restore-data.ts";
import { syncWithAll } from "./snapshot.ts";

export type RestoreDeps = StoreOnQuorumDeps &
  RestoreHoursDeps &
  PutDeps & {
    readonly ports: EnginePorts;
    readonly session: Session;
    readonly replica: Replica;
    readonly gone: GoneNumbers;
    readonly tokens: Tokens;
    readonly keySpace: KeySpace;
    readonly named: NamedIndex;
    readonly namedRecords: NamedRecords;
    readonly antiEntropy: AntiEntropy;
    readonly scheduleClock: ScheduleClock;
  };

/** A `LeftOut` is an entry that was not restored. */
type Result = "restored" | "lost" | "rerun" | "present" | LeftOut;

const storeTriesMax = 3;
const namedAtOnceMax = 8;

export async function beginRestore(
  deps: RestoreDeps,
  source: RestoreSource,
  requires: readonly string[],
): Promise<void> {
  const { format, version, nodes, at } = source.header;
  assertReady(deps);
  if (format !== backupFormat) {
    const message = `the backup has the format ${format}, which this node cannot read; upgrade it to ${version}.`;
    throw new BlanketError("FEATURE_UNSUPPORTED", message);
  }
  assertClusterSupports(deps, { requires }, "the restore");
  if (nodes.some((id) => id === deps.options.nodeId || deps.members.find(id as NodeId))) {
    throw refusal(
      "the backup comes from this cluster, so its unfinished tasks would run twice; restore it into a new cluster.",
    );
  }
  await unlock(deps, source);
  // An interrupted restore may have left records on other nodes.
  await syncWithAll(deps);
  await setPhase(deps, at, "loading");
}

/**
 * Two backups would give a group of one the members of the other. A resume is final.
 * @throws TRANSITION_ILLEGAL
 */
export async function setPhase(
  { namedRecords }: Pick<RestoreDeps, "namedRecords">,
  backupAt: number,
  phase: Restore["phase"],
): Promise<void> {
  await namedRecords.update("restore", "", (before) => {
    if (before?.backupAt === backupAt && before.phase === "resumed") return before;
    if (before === undefined || before.backupAt === backupAt) return { backupAt, phase };
    throw refusal(
      `this cluster was restored from the backup of ${rfc3339(before.backupAt)}; restore another backup into a new cluster.`,
    );
  });
}

/** Undefined if there is no passphrase, or no need for one. @throws FIELD_INVALID */
async function unlock({ ports }: RestoreDeps, { header: { lock }, passphrase }: RestoreSource) {
  if (lock === undefined || passphrase === undefined) return undefined;
  const cipher = await ports.cipher.withPassphrase(passphrase, lock.salt);
  if (cipher.decrypt(checkLabel, lock.check) !== undefined) return cipher;
  const message = "the passphrase is wrong; use the one that the backup was taken with.";
  throw new BlanketError("FIELD_INVALID", message, { field: "passphrase" });
}

export async function restoreBatch(deps: RestoreDeps, batch: RestoreBatch): Promise<RestoreCounts> {
  const { header, entries } = batch;
  assertLoading(deps, header.at);
  const results: Result[] = [];
  const tokens = entries.flatMap((entry) =>
    entry.kind === "token" ? asRestored(deps, entry.token) : [],
  );
  for (const { id } of tokens) if (!deps.tokens.get(id)) results.push("restored");
  await deps.tokens.merge(tokens);
  await broadcastTokens(deps, tokens);
  results.push(
    ...(await restoreTasks(
      deps,
      header.at,
      entries.filter((entry) => entry.kind === "task"),
    )),
  );
  const named = entries.flatMap((entry) => (entry.kind === "named" ? entry.named : []));
  const cipher = named.some(({ kind }) => kind === "secret")
    ? await unlock(deps, batch)
    : undefined;
  results.push(
    ...(
      await mapConcurrent(named, namedAtOnceMax, (each) => restoreAnyNamed(deps, each, cipher))
    ).flat(),
  );
  if (batch.isLast === true) {
    results.push(...(await restoreHours(deps, header)), ...absentVersions(deps));
    await syncWithAll(deps);
    await setPhase(deps, header.at, "paused");
  }
  const count = (kind: Result) => results.filter((result) => result === kind).length;
  const interrupted = count("lost") + count("rerun");
  return {
    restored: count("restored") + interrupted,
    present: count("present"),
    interrupted,
    rerun: count("rerun"),
    isResumed: isResumed(deps),
    ...(batch.isLast === true && { readsHours: true }),
    leftOut: results.flatMap((each) =>
      typeof each === "string" ? [] : { what: each.what, isMissing: each.isMissing },
    ),
  };
}

async function restoreTasks(
  deps: RestoreDeps,
  backupAt: number,
  entries: readonly TaskEntry[],
): Promise<readonly Result[]> {
  const { ports, options, members } = deps;
  const voters = deps.keySpace.voters()?.voters;
  if (voters === undefined) throw incomplete("this node has not joined the cluster yet");
  const hasNode = (name: string) => name === options.name || members.idOf(name) !== undefined;
  const facts = {
    hash: ports.hash,
    now: ports.clock.now(),
    node: options.nodeId,
    backupAt,
    voters,
    hasNode,
  };
  const results: Result[] = [];
  const records: TaskRecord[] = [];
  for (const entry of entries) {
    const obstacle = obstacleTo(deps, entry.record);
    const own = obstacle === undefined ? restoredRecords(entry, facts) : [];
    const wasRunning = currentValue(entry.record).phase === "CLAIMED";
    const fate = own.at(-1)?.decided.value.phase === "OPEN" ? "rerun" : "lost";
    results.push(obstacle ?? (wasRunning ? fate : "restored"));
    records.push(...own.filter((each) => !obstacleTo(deps, each)));
  }
  if (records.length === 0) return results;
  await spreadFiles(deps, records, voters);
  for (let tries = 0; tries < storeTriesMax; tries += 1) {
    if (await storeOnQuorum(deps, records, voters)) return results;
  }
  throw incomplete("too few nodes confirmed its tasks");
}

function obstacleTo(deps: RestoreDeps, record: TaskRecord): Result | undefined {
  const { replica, gone } = deps;
  const { id, createdAt, decided } = record;
  const row = replica.rows.get(id);
  if (row?.createdAt === createdAt) return "present";
  if (row !== undefined)
    return missing(`the task ${id}: its key ${decided.spec.key} belongs to another task here`);
  const isDeleted = isResumed(deps) || gone.has(record) || replica.removed.has(id);
  return isDeleted ? omitted(`the task ${id}: it was deleted from this cluster`) : undefined;
}

/** Skips the files that the backup lacks, because its manifest names them. */
async function spreadFiles(
  deps: RestoreDeps,
  records: readonly TaskRecord[],
  voters: readonly NodeId[],
): Promise<void> {
  const { ports } = deps;
  const own = distinctBlobs(records.flatMap(referencedFiles));
  const here = new Map<string, number>();
  for (const { sha256, sizeBytes } of [...own, ...(await expandLists(ports, own))]) {
    if (!here.has(sha256) && (await ports.files.hasBlob(sha256))) here.set(sha256, sizeBytes);
  }
  const files = Array.from(here, ([sha256, sizeBytes]) => ({ path: "", sha256, sizeBytes }));
  for (const some of chunksOf(files, limits.uploadFilesMax)) {
    if (!(await replicateBlobs(deps, voters, some)))
      throw incomplete("too few nodes confirmed its files");
  }
}

function incomplete(why: string): BlanketError {
  return new BlanketError(
    "TASK_UNDECIDED",
    `the restore is incomplete, because ${why}; run it again.`,
  );
}

function restoreAnyNamed(
  deps: RestoreDeps,
  named: NamedHeader & Partial<NamedValues>,
  cipher: Cipher | undefined,
): Promise<readonly Result[]> {
  const set = named["data-set"];
  return set ? restoreDataSet(deps, named.name, set) : restoreNamed(deps, named, cipher);
}

async function restoreNamed(
  deps: RestoreDeps,
  named: NamedHeader & Partial<NamedValues>,
  cipher: Cipher | undefined,
): Promise<readonly Result[]> {
  const { ports, scheduleClock } = deps;
  const { name, secret, pool } = named;
  const schedule = valueOf(named, "schedule") as NamedValues["schedule"] | undefined;
  const kind = named.kind as NamedKind;
  // A secret that has no record was left out for want of the passphrase.
  const isDeleted = (current: unknown) =>
    current === undefined &&
    isResumed(deps) &&
    (secret === undefined || deps.replica.live(namedId(ports.hash, kind, name)) !== undefined);
  const deleted = omitted(`the ${kind} ${name}: it was deleted from this cluster`);
  if (isDeleted(deps.named.get(kind, name))) return [deleted];
  const unchanged = omitted(
    `the ${kind} ${name}: this cluster already has it, and it is unchanged`,
  );
  let value = named[kind];
  if (secret !== undefined) {
    const text = cipher?.decrypt(name, secret.value);
    if (text === undefined && deps.named.get(kind, name)) return [unchanged];
    if (text === undefined)
      return [missing(`the secret ${name}: restore again with the passphrase`)];
    value = { ...secret, value: ports.cipher.encrypt(name, text) };
  }
  if (pool !== undefined) value = restoredPool(name, pool);
  if (schedule !== undefined) {
    const { timetable } = ports.calendar;
    value = restoredSchedule(schedule, {
      name,
      by: "",
      now: scheduleClock.changeTime(name),
      timetable,
    });
  }
  const { before, after } = await deps.namedRecords.update(kind, name, (current) =>
    isDeleted(current) ? undefined : (current ?? value),
  );
  if (after === undefined) return [deleted];
  if (before !== undefined)
    return [conflictOf(deps, named, { [kind]: before }, { [kind]: value }) ?? unchanged];
  const ticks = schedule?.queue.length ?? 0;
  return ticks === 0
    ? ["restored"]
    : ["restored", omitted(`the queued ticks of the schedule ${name} (${ticks}): backfill them`)];
}

/** Compares what a user has defined, and not the state or the time of the last change. */
function conflictOf(
  deps: RestoreDeps,
  { kind, name }: NamedHeader,
  ...values: readonly Partial<NamedValues>[]
): LeftOut | undefined {
  const [one, other] = values.map(({ secret, schedule, type, pool }) => [
    secret && deps.ports.cipher.decrypt(name, secret.value),
    schedule?.definition,
    type?.toml,
    type?.includes,
    pool?.limit,
  ]);
  // After the resume, a difference is an edit of the restored one.
  if (isResumed(deps) || sameData(one, other)) return undefined;
  const advice = "remove it, and restore again";
  return missing(`the ${kind} ${name}: this cluster has a different one; ${advice}`);
}

export async function restoreResults(
  deps: RestoreDeps,
  id: TaskId,
  attempt: number,
  archive: AsyncIterable<Uint8Array>,
): Promise<void> {
  const { ports, replica, options, members } = deps;
  assertReady(deps);
  const { imported, decided } = (await replica.fetch(id)) ?? {};
  if (imported === undefined || decided === undefined || attempt > decided.value.n)
    throw refusal(`${id} is not a restored task with an attempt ${attempt}.`);
  if (imported.node !== options.nodeId)
    throw refusal(
      `the files of ${id} belong on ${members.nameOf(imported.node)}; restore again through that node.`,
    );
  const staged = await ports.files.stageCopy(archive, sharedUploads(decided.spec));
  try {
    if (!(await ports.files.hasAttempt(id, attempt))) await staged.place(id, attempt);
  } finally {
    await staged.discard();
  }
  // A cleanup may write to the directory of an attempt that has ended.
  if (!decided.spec.cleanup) await ports.files.shareInputs(id, attempt);
  if (!staged.unfilled) return;
  const message = `they lack ${staged.unfilled} of their uploaded files, which this node does not have.`;
  throw new BlanketError("UPLOAD_INVALID", message, { id });
}
