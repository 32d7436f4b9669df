import { runsAs } from "../../core/access/person.ts";
import { allUsesOf } from "../../core/data/pins.ts";
import { BlanketError } from "../../core/errors.ts";
import { isTaskId, idOfKey, type TaskId } from "../../core/ids.ts";
import { type TaskRecord, startingFiles } from "../../core/record/record.ts";
import { isAlwaysRun } from "../../core/schedule/always.ts";
import { type Checkpoint, passedOn } from "../../core/spec/checkpoint.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { importObstacle } from "../../core/task/exported-task.ts";
import type { ImportedUpload } from "../../ports/control/export-import.ts";
import { assertClusterSupports } from "../membership/feature-gate.ts";
import { resolveData, type ResolveDataDeps } from "../submission/resolve-data.ts";
import { assertSpecSize } from "../submission/submission-spec.ts";
import { assertQueueNotFull } from "../submission/submit.ts";
import { findRecord, knownRecord, type ImportResult, type ImportTaskDeps } from "./import-task.ts";

type ImportUnfinishedDeps = ImportTaskDeps & ResolveDataDeps;

/** A task without an idempotency key gets this prefix and its old id as its key. */
const keyPrefix = "import:";

/**
 * Creates a paused copy of a task that had not ended when it was exported. Only its spec and
 * checkpoint are kept: its voters and attempts belong to the other cluster. The copy always has an
 * idempotency key, so concurrent and repeated imports create one task.
 * @throws TASK_GONE, KEY_REUSED, FILE_UNKNOWN, UPLOAD_INVALID, FEATURE_UNSUPPORTED, TASK_UNDECIDED
 */
export async function importUnfinished(
  deps: ImportUnfinishedDeps,
  record: TaskRecord,
  uploads: AsyncIterable<ImportedUpload>,
): Promise<ImportResult> {
  const key = record.decided.spec.key ?? keyPrefix + record.id;
  const spec = { ...record.decided.spec, key };
  const id = idOfKey(deps.ports.hash, key, spec.account);
  const known =
    (await knownRecord(deps, record)) ??
    (await knownRecord(deps, { ...record, id })) ??
    (await originalOf(deps, key));
  if (known !== undefined) return { record: requireSame(id, spec, known), created: false };
  assertImportable(record);
  assertQueueNotFull(deps);
  assertClusterSupports(deps, spec);
  assertSpecSize(spec);
  // Otherwise it would wait for files that no node here has.
  await resolveData(deps, allUsesOf(spec), runsAs(spec));
  await storeUploads(deps, startingFiles(record), uploads);
  const checkpoint = record.checkpoint && passedOn(withoutPrevious(record.checkpoint));
  const result = await deps.keyedSubmitter.submitPaused(id, spec, checkpoint);
  return { record: requireSame(id, spec, result.record), created: result.created };
}

/** An export has only the files that the next attempt starts with. */
function withoutPrevious({ previous: _previous, ...checkpoint }: Checkpoint): Checkpoint {
  return checkpoint;
}

function assertImportable({ id, decided }: TaskRecord): void {
  // The schedule may be imported later, so its absence proves nothing.
  if (isAlwaysRun(decided.spec)) {
    const schedule = decided.spec.schedule?.name;
    const message = `the task is a run of the @always schedule ${schedule}, so a copy would run beside the next one; import or add that schedule instead.`;
    throw new BlanketError("FEATURE_UNSUPPORTED", message, { id, schedule });
  }
  const obstacle = importObstacle(decided.spec);
  if (obstacle === undefined) return;
  throw new BlanketError(
    "FEATURE_UNSUPPORTED",
    `the task ${obstacle}, so it cannot be imported; export it again when it has ended, or submit it again here.`,
    { id },
  );
}

/** Finds the original when a copy is imported back into the cluster that it came from. */
async function originalOf(deps: ImportTaskDeps, key: string): Promise<TaskRecord | undefined> {
  const id = key.slice(keyPrefix.length);
  return key.startsWith(keyPrefix) && isTaskId(id) ? findRecord(deps, id) : undefined;
}

/** This cluster may have used the same key for a different task. */
function requireSame(id: TaskId, { key, givenHash }: TaskSpec, known: TaskRecord): TaskRecord {
  if (known.id !== id || known.decided.spec.givenHash === givenHash) return known;
  throw new BlanketError(
    "KEY_REUSED",
    `the key ${key ?? ""} belongs to a different task here, ${id}; remove that task, or import into another cluster.`,
    { id, key },
  );
}

async function storeUploads(
  { ports: { files }, options }: ImportTaskDeps,
  references: readonly FileReference[],
  uploads: AsyncIterable<ImportedUpload>,
): Promise<void> {
  const wanted = new Map(references.map((file) => [file.sha256, file]));
  for await (const { sha256, bytes } of uploads) {
    const file = wanted.get(sha256);
    const stored =
      file && (await files.storeBlob(bytes, Math.min(file.sizeBytes, options.uploadBytesMax)));
    if (stored?.sha256 === sha256) continue;
    throw new BlanketError(
      "UPLOAD_INVALID",
      `the upload ${JSON.stringify(sha256.slice(0, 80))} is damaged or does not belong to the task; name each part after the SHA-256 of its content.`,
    );
  }
  const missing = [];
  for (const file of wanted.values())
    if ((await files.keepBlob(file.sha256)) === undefined) missing.push(file);
  if (missing.length === 0) return;
  throw new BlanketError(
    "FILE_UNKNOWN",
    `the task's uploads are missing, starting with ${JSON.stringify(missing[0]?.path)}; import the whole directory that \`blanket export --all\` wrote.`,
    { missing: missing.map(({ sha256 }) => sha256) },
  );
}
