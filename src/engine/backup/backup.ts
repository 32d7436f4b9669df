import {
  backupFormat,
  type BackupHeader,
  type BackupItem,
  checkLabel,
  missing,
  omitted,
} from "../../core/backup/backup.ts";
import { closedAs, currentValue } from "../../core/backup/restored.ts";
import { hexOf, type TaskId } from "../../core/ids.ts";
import { hasNamedValue, valueIn } from "../../core/named/named.ts";
import { referencedFiles } from "../../core/output/referenced-files.ts";
import { withoutSummary } from "../../core/record/chain.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { Cipher } from "../../ports/cipher.ts";
import type { BackupControl, BackupRequest } from "../../ports/control/backup.ts";
import type { Tokens } from "../access/tokens.ts";
import { chunksOf } from "../base/chunks.ts";
import { assertReady, type Session } from "../base/session.ts";
import type { ReadDataDeps } from "../data-sets/read.ts";
import { withCurrentCheckpoint } from "../execution/current-checkpoint.ts";
import { everyNode } from "../files/fetch-blobs.ts";
import type { ResultFilesDeps } from "../files/result-files.ts";
import { lagging } from "../groups/availability.ts";
import type { HoursDeps } from "../hours/sync.ts";
import { ownerNames } from "../query/export-tasks.ts";
import type { Quarantine } from "../replica/quarantine.ts";
import { dataSetItems } from "./data-sets.ts";
import { type BackupFiles, createBackupFiles } from "./files.ts";
import { saveHours } from "./hours.ts";
import { type Snapshot, type SnapshotDeps, takeSnapshot } from "./snapshot.ts";

type BackupDeps = SnapshotDeps &
  HoursDeps &
  ReadDataDeps &
  ResultFilesDeps & {
    readonly session: Session;
    readonly tokens: Tokens;
    readonly quarantine: Quarantine;
  };

/** One backup in progress. */
interface Run {
  readonly deps: BackupDeps;
  readonly request: BackupRequest;
  readonly files: BackupFiles;
  /** The ended records of groups that were retried before they were read. */
  readonly reopened: Map<TaskId, TaskRecord>;
}

/** Records per store read. */
const chunkTasks = 200;
const saltBytes = 16;
/** The kinds of named records that are not copied as they are. */
const uncopiedKinds = new Set(["restore", "data-set", "data-version"]);

export function createBackup(deps: BackupDeps): BackupControl["backup"] {
  const runs = new Set<Run>();
  deps.replica.onPublished(({ record, before }) => {
    if (before?.decided.value.phase !== "CLOSED" || record.decided.value.phase === "CLOSED") return;
    for (const { reopened } of runs) if (!reopened.has(before.id)) reopened.set(before.id, before);
  });

  async function* tracked(run: Run): AsyncGenerator<BackupItem> {
    runs.add(run);
    try {
      yield* items(run);
    } finally {
      runs.delete(run);
    }
  }

  return (request) => {
    assertReady(deps);
    if (deps.session.isSyncing) throw lagging("the cluster's records");
    return tracked({ deps, request, files: createBackupFiles(deps), reopened: new Map() });
  };
}

async function* items(run: Run): AsyncGenerator<BackupItem> {
  const { deps, request } = run;
  const { hours, blob } = await saveHours(deps);
  const snapshot = await takeSnapshot(deps);
  const { cipher, ...lock } = await lockFor(run);
  yield {
    kind: "header",
    format: backupFormat,
    version: deps.options.version.version,
    at: snapshot.at,
    nodes: [...new Set([deps.options.nodeId, ...everyNode(deps)])],
    ...lock,
    hours,
  };
  for (const token of deps.tokens.all()) yield { kind: "token", token };
  for (const ids of chunksOf([...snapshot.ended], chunkTasks)) {
    const found = await deps.ports.store.getMany("task", ids);
    // The others were deleted meanwhile, or are damaged, which is reported below.
    const records = found.flatMap((record) =>
      record === undefined || record.removed ? [] : record,
    );
    yield* taskItems(
      run,
      records.map((record) => run.reopened.get(record.id) ?? record),
    );
  }
  for (const records of chunksOf([...snapshot.unfinished.values()], chunkTasks)) {
    yield* taskItems(
      run,
      records.map((each) => (each.id === request.task ? cancelled(each, snapshot) : each)),
    );
  }
  // Last, because a pool takes back the permits of runs that it does not find.
  for (const record of snapshot.named.filter(hasNamedValue)) yield* namedItems(run, record, cipher);
  yield* dataSetItems(deps, snapshot.named, request.data !== false);
  // At the end, because a node deletes a blob that stays unused for long.
  if (blob !== undefined) yield blob;
  for (const each of snapshot.leftOut) yield { kind: "left-out", ...each };
  yield* run.files.absentResults();
  yield* neverSaved(run);
}

async function lockFor({
  deps,
  request,
}: Run): Promise<Pick<BackupHeader, "lock"> & { cipher?: Cipher }> {
  const { ports, named } = deps;
  const isWanted = request.secrets !== false && named.all("secret").length > 0;
  if (!isWanted || request.passphrase === undefined) return {};
  const salt = hexOf(ports.random.bytes(saltBytes));
  const cipher = await ports.cipher.withPassphrase(request.passphrase, salt);
  return { cipher, lock: { salt, check: cipher.encrypt(checkLabel, "") } };
}

/** Restored as lost, the backup's own task would count as a failure, or overwrite the backup. */
function cancelled(record: TaskRecord, { at }: Snapshot): TaskRecord {
  const before = currentValue(record);
  if (before.phase !== "CLAIMED") return record;
  const value = closedAs(before, { kind: "stopped", at, reason: "it was taking the backup" });
  return { ...record, decided: { ...record.decided, value }, started: {} };
}

async function* taskItems(run: Run, found: readonly TaskRecord[]): AsyncGenerator<BackupItem> {
  const records: TaskRecord[] = [];
  for (const each of found) {
    const record = each.checkpoint ? await withCurrentCheckpoint(run.deps, each) : each;
    if (referencedFiles(record).length > 0) yield* run.files.blobsOf(record);
    records.push(record);
  }
  for (const record of records)
    yield { kind: "task", record: withoutSummary(record), nodes: ownerNames(run.deps, record) };
  if (run.request.results === false) return;
  yield* run.files.resultsOf(records.filter(({ decided }) => decided.value.phase === "CLOSED"));
}

async function* namedItems(
  run: Run,
  record: TaskRecord,
  cipher?: Cipher,
): AsyncGenerator<BackupItem> {
  const { named } = record.decided.spec;
  if (valueIn(record, "restore")?.phase === "loading")
    yield missing(
      "the rest of an unfinished restore of this cluster: run `blanket restore FILE` again",
    );
  if (named === undefined || uncopiedKinds.has(named.kind)) return;
  const secret = valueIn(record, "secret");
  if (secret === undefined) {
    yield* run.files.blobsOf(record);
    return yield { kind: "named", named };
  }
  const { name } = named;
  if (run.request.secrets === false) return yield omitted(`the secret ${name}, as requested`);
  if (cipher === undefined) return yield missing(`the secret ${name}: no passphrase was given`);
  const text = run.deps.ports.cipher.decrypt(name, secret.value);
  if (text === undefined) return yield missing(`the secret ${name}: this node lacks its key`);
  const locked = { ...named, secret: { ...secret, value: cipher.encrypt(name, text) } };
  yield { kind: "named", named: locked };
}

function* neverSaved({ deps, request }: Run): Generator<BackupItem> {
  const { ports, replica, quarantine, options } = deps;
  for (const id of new Set([...replica.damaged, ...quarantine.ids()])) {
    yield missing(`the record ${id}: ${options.name} cannot read it; back up from another node`);
  }
  if (ports.store.status().corrupted)
    yield missing(`any records in the damaged store of ${options.name}`);
  yield omitted(
    request.results === false
      ? "logs and result files, as requested"
      : "the logs and result files of unfinished tasks",
  );
  yield omitted("where and when the earlier attempts of unfinished tasks ran");
  yield omitted(
    "each node's own files: its configuration with channels and plug-ins, its task type files and its archive",
  );
  yield omitted("the nodes, their added workers and the cluster secret");
}
