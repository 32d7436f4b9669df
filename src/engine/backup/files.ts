// The uploads, outputs and results of a backup, and which of them it must do without.

import {
  type BackupItem,
  earlierBackupReason,
  type LeftOut,
  missing,
  omitted,
  sharedUploads,
} from "../../core/backup/backup.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { shortIdDigits, type TaskId } from "../../core/ids.ts";
import { outputsOf, referencedFiles } from "../../core/output/referenced-files.ts";
import { describeRecord } from "../../core/peer/record-size.ts";
import { endedAttemptsOf, holdersOf } from "../../core/record/holder.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { inputsDirectory } from "../../core/spec/group-files.ts";
import { uploadPrefixChars } from "../../core/task/results.ts";
import { everyNode } from "../files/fetch-blobs.ts";
import { fetchFiles } from "../files/file-lists.ts";
import { namedHolders } from "../files/possible-holders.ts";
import type { ResultFilesDeps } from "../files/result-files.ts";
import { type AttemptRead, packForBackup, withSmallTarballs } from "./results.ts";

/** The files of one backup in progress. */
export interface BackupFiles {
  blobsOf(record: TaskRecord): AsyncGenerator<BackupItem>;
  resultsOf(records: readonly TaskRecord[]): AsyncGenerator<BackupItem>;
  /** One line for each reason for which results are absent. */
  absentResults(): readonly BackupItem[];
}

/** Why files are absent. `what` is only the reason. */
type Absence = { readonly kind: "left-out" } & LeftOut;

const tasksNamedMax = 10;
const deleted = omitted("they were deleted");

export function createBackupFiles(deps: ResultFilesDeps): BackupFiles {
  const seen = { done: new Set<string>(), saved: new Set<string>(), backups: new Set<string>() };
  const absent = new Map<string, { readonly why: Absence; readonly ids: Set<TaskId> }>();

  function note(id: TaskId, why: Absence): void {
    const ids = absent.get(why.what)?.ids ?? new Set();
    absent.set(why.what, { why, ids: ids.add(id) });
  }

  return {
    blobsOf: (record) => blobItems(deps, seen, record),
    async *resultsOf(records) {
      const reads = records.flatMap((record) => readsOf(record, seen.saved));
      const byId = new Map(records.map((record) => [record.id, record]));
      for await (const [read, small] of withSmallTarballs(deps, reads)) {
        const { id, attempt } = read;
        try {
          const bytes = small ?? (await packForBackup(deps, read));
          if (bytes === undefined) note(id, deleted);
          else
            yield { kind: "results", id, attempt, bytes, ...(read.have && { namesInputs: true }) };
        } catch (error) {
          if (!(error instanceof BlanketError)) throw error;
          if (error.code === "TASK_UNKNOWN") continue;
          // The record knows of a deletion even while the node is away.
          const record = byId.get(id);
          const isDeleted = record !== undefined && holdersOf(record, attempt).length === 0;
          note(id, isDeleted ? deleted : absenceOf(deps, error));
        }
      }
    },
    absentResults: () =>
      Array.from(absent.values(), ({ why, ids }) => about(resultsText(ids), why)),
  };
}

/** A tarball only names the files of the uploads that are `saved`. */
function readsOf(record: TaskRecord, saved: ReadonlySet<string>): readonly AttemptRead[] {
  const have = sharedUploads(record.decided.spec)
    .filter(({ sha256 }) => saved.has(sha256))
    .map(({ sha256 }) => sha256.slice(0, uploadPrefixChars));
  const task = { id: record.id, ...(have.length > 0 && { have }) };
  return endedAttemptsOf(record).map((attempt) => ({ ...task, attempt }));
}

export function about(subject: string, why: Absence): Absence {
  return { ...why, what: `${subject}: ${why.what}` };
}

function resultsText(ids: ReadonlySet<TaskId>): string {
  const named = [...ids].slice(0, tasksNamedMax).map((id) => id.slice(0, shortIdDigits));
  const list = [...named, ...(ids.size > named.length ? ["…"] : [])].join(", ");
  return `the results of ${ids.size} ${ids.size === 1 ? "task" : "tasks"} (${list})`;
}

function absenceOf(deps: ResultFilesDeps, { code, details, message }: BlanketError): Absence {
  const names = [details["nodes"] ?? details["node"]].flat().map(String);
  if (code === "NODE_AWAY") return onlyOn(deps, names);
  if (code !== "FILES_GONE") return missing(message);
  return omitted(`${names.join(", ")} was removed from the cluster, and no other node has a copy`);
}

/** A machine that sleeps is expected to be off, so it does not fail the backup. */
export function onlyOn(
  { members }: Pick<ResultFilesDeps, "members">,
  names: readonly string[],
): Absence {
  const asleep = new Set(members.asleep().map(({ member }) => member.name));
  const unreachable = names.filter((name) => !asleep.has(name));
  if (unreachable.length > 0) return missing(`${unreachable.join(", ")} could not be reached`);
  const verb = names.length === 1 ? "is" : "are";
  return { ...omitted(`${names.join(", ")} ${verb} asleep`), isAsleep: true };
}

/** An upload need not be a valid tar file, and a read error is reported when the blob is saved. */
const unjudged = undefinedIf("UPLOAD_INVALID", "STORE_UNAVAILABLE");

interface SeenBlobs {
  /** The hashes of the blobs that were written or reported. */
  readonly done: Set<string>;
  /** Those that were written. */
  readonly saved: Set<string>;
  /** The hashes of outputs with a backup. They are written only if unfinished work needs them. */
  readonly backups: Set<string>;
}

async function* blobItems(
  deps: ResultFilesDeps,
  { done, saved, backups }: SeenBlobs,
  record: TaskRecord,
): AsyncGenerator<BackupItem> {
  const { ports, members } = deps;
  const isNeeded = record.decided.value.phase !== "CLOSED";
  const isNew = ({ sha256 }: FileReference) =>
    !done.has(sha256) && (isNeeded || !backups.has(sha256));
  const wanted = referencedFiles(record).filter(isNew);
  const holders = [...everyNode(deps), ...namedHolders(record)];
  const { expanded, unreachable } = await fetchFiles(deps, wanted, holders);
  for (const file of [...wanted, ...expanded]) {
    if (!isNew(file)) continue;
    const { path, sha256 } = file;
    const subject = `the file ${path} of ${describeRecord(record)}`;
    const sizeBytes = await ports.files.keepBlob(sha256);
    const isOld = sizeBytes !== undefined && !isNeeded && isOutputs(record, file);
    if (isOld && (await ports.files.holdsBackup(sha256).catch(unjudged))) {
      backups.add(sha256);
      yield omitted(`${subject}: ${earlierBackupReason}`);
      continue;
    }
    done.add(sha256);
    if (sizeBytes !== undefined) {
      saved.add(sha256);
      yield { kind: "blob", sha256, sizeBytes, bytes: ports.files.readBlob(sha256) };
    } else if (unreachable.length > 0)
      yield about(subject, onlyOn(deps, unreachable.map(members.nameOf)));
    else yield (isNeeded ? missing : omitted)(`${subject}: no node has it any longer`);
  }
}

/** Whether the blob has the declared outputs of this task, or of one that it depends on. */
function isOutputs(record: TaskRecord, { path, sha256, unpack }: FileReference): boolean {
  const isInput = unpack === true && path.startsWith(`${inputsDirectory}/`);
  return isInput || sha256 === outputsOf(record)?.sha256;
}
