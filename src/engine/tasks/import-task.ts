import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import { outputsOf } from "../../core/output/referenced-files.ts";
import { endedAttemptsOf, holderOf, withoutHoldings } from "../../core/record/holder.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { ImportedTaskBody } from "../../core/task/exported-task.ts";
import type { PackedAttempt } from "../../ports/control/export-import.ts";
import type { OutputsFormat, StoredBlob } from "../../ports/files.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { inSuccesses, readReport, storeResults } from "../execution/collect-pack.ts";
import { storeText } from "../files/blob-text.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { Replica } from "../replica/replica.ts";
import type { Lookup } from "../replication/lookup.ts";
import type { KeyedSubmitter } from "../submission/submit-keyed.ts";

export interface ImportTaskDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly gone: GoneNumbers;
  readonly lookup: Lookup;
  readonly keyedSubmitter: KeyedSubmitter;
}

/** The imported task, or the existing one if `created` is false. */
export interface ImportResult {
  readonly record: TaskRecord;
  readonly created: boolean;
}

/**
 * Imports a finished task and its results, which stay on this node. The task is closed, so no vote
 * is needed in either cluster. The record is stored last, so an interrupted import can be repeated.
 * Importing a known task only adds the results that an earlier import lacked.
 * @throws TASK_GONE, UPLOAD_INVALID, UPLOAD_TOO_LARGE, NODE_SYNCING, STORE_UNAVAILABLE
 */
export function importTask(
  deps: ImportTaskDeps,
  { record, nodes, plan }: ImportedTaskBody,
  archives: AsyncIterable<PackedAttempt>,
): Promise<ImportResult> {
  const { ports, replica, options, keyedSubmitter } = deps;
  const { id } = record;
  return keyedSubmitter.withKeyLock(id, async () => {
    const earlier = await knownRecord(deps, record);
    if (earlier?.imported?.node === options.nodeId) await addResults(deps, earlier, archives);
    const known = earlier ?? (await unpackResults(deps, record, archives));
    if (known !== undefined) return { record: known, created: false };
    if (plan !== undefined) await storePlan(ports, record, plan);
    const imported = { at: ports.clock.now(), node: options.nodeId, names: nodes };
    await repackOutputs(deps, record);
    const stored = { ...withoutHoldings(record), imported };
    try {
      await replica.commit(replica.begin(stored), stored);
    } catch (error) {
      // Keep the files, because the record may have reached the disk despite the error.
      replica.forget(id);
      throw error;
    }
    return { record: stored, created: true };
  });
}

/** An earlier export may have been incomplete, or was read from stdin. */
async function addResults(
  deps: ImportTaskDeps,
  record: TaskRecord,
  archives: AsyncIterable<PackedAttempt>,
): Promise<void> {
  const { files } = deps.ports;
  const attempts = endedAttemptsOf(record);
  const here = await Promise.all(attempts.map((attempt) => files.hasAttempt(record.id, attempt)));
  if (attempts.length === 0 || here.includes(true)) return;
  await unpackAttempts(deps, record.id, archives).catch(async (error: unknown) => {
    await files.remove(record.id);
    throw error;
  });
  await repackOutputs(deps, record);
}

/** Equal files and times give an equal blob, so the tarball supplies new dependents. */
async function repackOutputs({ ports }: ImportTaskDeps, record: TaskRecord) {
  const [{ files }, { id, decided }] = [ports, record];
  const { member, outputs: declared = [] } = decided.spec;
  const [blob, attempt] = [outputsOf(record), decided.value.n];
  if (!(blob ?? member?.pack) || !(await files.hasAttempt(id, attempt))) return;
  const report = member?.pack && (await readReport(ports, { record, attempt }, member.pack.items));
  if (report) await storeResults(ports, report);
  if (blob === undefined) return;
  await packAgain(ports, record, report ? inSuccesses(report, declared) : declared, blob);
}

/** The record does not say which release packed the outputs, so both formats are tried. */
async function packAgain(
  { files }: EnginePorts,
  { id, decided }: TaskRecord,
  outputs: readonly string[],
  blob: StoredBlob,
): Promise<void> {
  const pack = (patterns: readonly string[], format: OutputsFormat) =>
    files
      .packOutputs(id, decided.value.n, patterns, blob.sizeBytes, format)
      .catch((error: unknown) => {
        // The tarball was replaced with one that has other files.
        if (error instanceof BlanketError && error.code !== "STORE_UNAVAILABLE") return undefined;
        throw error;
      });
  const first = await pack(outputs, "dated");
  const absent = first?.kind === "unmatched" ? first.patterns : [];
  const present = outputs.filter((each) => !absent.includes(each));
  const dated = absent.length === 0 ? first : await pack(present, "dated");
  if (dated?.kind !== "packed" || dated.blob.sha256 !== blob.sha256) await pack(present, "undated");
}

async function storePlan(
  ports: EnginePorts,
  { id, decided }: TaskRecord,
  plan: string,
): Promise<void> {
  const { sha256 } = await storeText(ports, plan);
  if (sha256 === decided.spec.workflow?.plan) return;
  const message = `the plan does not belong to ${id}; send an unmodified line of an export.`;
  throw new BlanketError("UPLOAD_INVALID", message, { id });
}

/** @throws TASK_GONE */
export async function knownRecord(
  deps: ImportTaskDeps,
  { id, origin, boot, seq }: TaskRecord,
): Promise<TaskRecord | undefined> {
  const isGone = deps.gone.has({ origin, boot, seq });
  if (isGone || deps.replica.removed.has(id)) {
    throw new BlanketError(
      "TASK_GONE",
      `${id} was removed from this cluster and cannot be restored here; import it into another cluster.`,
      { id },
    );
  }
  return findRecord(deps, id);
}

export async function findRecord(
  { lookup }: ImportTaskDeps,
  id: TaskId,
): Promise<TaskRecord | undefined> {
  try {
    return await lookup.record(id);
  } catch (error) {
    if (error instanceof BlanketError && error.code === "TASK_UNKNOWN") return undefined;
    throw error;
  }
}

/** Unpacks the attempts in order; each one moves the previous one aside. */
async function unpackAttempts(
  { ports: { files }, options }: ImportTaskDeps,
  id: TaskId,
  archives: AsyncIterable<PackedAttempt>,
): Promise<void> {
  const quota = { bytesMax: options.uploadBytesMax, usedBytes: 0 };
  for await (const { attempt, bytes } of archives) {
    await files.prepare({ id, attempt, files: [], include: [], includeFrom: "/" });
    await files.unpack(id, bytes, quota);
  }
}

/**
 * This is slow, and the task's key may create a task on another node in the meantime. That task
 * then wins and is returned.
 */
async function unpackResults(
  deps: ImportTaskDeps,
  record: TaskRecord,
  archives: AsyncIterable<PackedAttempt>,
): Promise<TaskRecord | undefined> {
  const { files } = deps.ports;
  const { id } = record;
  // An interrupted import may have left files behind.
  await files.remove(id);
  try {
    await unpackAttempts(deps, id, archives);
    const existing = await knownRecord(deps, record);
    if (existing !== undefined) await removeUnpacked(deps, id);
    return existing;
  } catch (error) {
    await removeUnpacked(deps, id);
    throw error;
  }
}

/** Removes the unpacked files, unless a task that the key has since created uses the directory. */
async function removeUnpacked(
  { ports, replica, options }: ImportTaskDeps,
  id: TaskId,
): Promise<void> {
  const existing = replica.live(id)?.working ?? (await replica.fetch(id));
  if (existing === undefined || holderOf(existing) !== options.nodeId) await ports.files.remove(id);
}
