import { BlanketError } from "../../core/errors.ts";
import { hasNul } from "../../core/file-name.ts";
import { isTaskId } from "../../core/ids.ts";
import { exceedsBytes } from "../../core/input/text.ts";
import { limits } from "../../core/limits.ts";
import { partBytesMax } from "../../core/output/upload-path.ts";
import { withoutSummary } from "../../core/record/chain.ts";
import { startingFiles } from "../../core/record/record.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { describeBadPoolName, isPoolName } from "../../core/spec/pool-rule.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { isPoolOfFile } from "../../core/spec/submitted-file.ts";
import {
  unfinishedFormat,
  type ImportedTaskBody,
  type ExportedTask,
} from "../../core/task/exported-task.ts";
import { taskRecord } from "../records/task-schemas.ts";
import { ImportBody } from "../routes/export-import.ts";
import { lazyValidator } from "../schema/compiled-once.ts";
import { parseDriver, parseDriverOption, parseImage } from "./driver-fields.ts";

const shape = lazyValidator(ImportBody);
const recordShape = lazyValidator(taskRecord);

/**
 * Parses the body of `POST /task/import`. `isAll` admits an unfinished task. @throws FIELD_INVALID
 */
export function parseImportedTaskBody(body: unknown, isAll = false): ImportedTaskBody {
  if (shape().Check(body) && recordShape().Check(body.record)) {
    const { nodes, format = 1 } = body;
    const record = withoutSummary(body.record);
    const { value, spec } = record.decided;
    const isValid = !record.removed && isTaskId(record.id) && spec.type !== "";
    checkLengths(spec);
    checkDriver(spec);
    if (isValid && value.phase === "CLOSED" && format === 1)
      return { record, nodes, ...planOf(body) };
    if (
      isValid &&
      value.phase !== "CLOSED" &&
      format === unfinishedFormat &&
      startingFiles(record).every(isSafe)
    ) {
      if (isAll) return { record, nodes };
      throw invalid(
        `task ${record.id} has not ended; use a newer \`blanket import\`, or add all=true to import it paused.`,
      );
    }
  }
  throw invalid(
    "the body is not an exported task that this version can read; send one unmodified line of `GET /task/export`.",
  );
}

function planOf({ plan }: { readonly plan?: string }): Pick<ImportedTaskBody, "plan"> {
  return plan === undefined ? {} : { plan };
}

/** The index keeps these in memory, and the type is also a file name. */
function checkLengths({ name = "", type, key = "", concurrency }: TaskSpec): void {
  if (concurrency && !isPoolName(concurrency.pool) && !isPoolOfFile(concurrency.pool)) {
    throw invalid(describeBadPoolName(concurrency.pool));
  }
  const fields = [
    ["name", name, limits.nameBytesMax],
    ["type", type, limits.typeNameBytesMax],
    ["key", key, limits.keyBytesMax],
  ] as const;
  for (const [field, text, bytesMax] of fields) {
    if (!exceedsBytes(text, bytesMax)) continue;
    throw invalid(
      `the task's ${field} is longer than ${bytesMax} bytes; send an unmodified line of an export.`,
    );
  }
}

/** The task may run later, and a driver then passes these to other programs. */
function checkDriver({ driver, image, driverOptions = {} }: TaskSpec): void {
  if (driver !== undefined) parseDriver(driver);
  if (image !== undefined) parseImage(image);
  for (const option of Object.entries(driverOptions)) parseDriverOption(option);
}

/** The task may run later, and both fields then become parts of paths. */
function isSafe({ path, sha256 }: FileReference): boolean {
  const isInside = !path.startsWith("/") && !path.split("/").includes("..") && !hasNul(path);
  const fits =
    !exceedsBytes(path, limits.uploadPathBytesMax) &&
    !path.split("/").some((part) => exceedsBytes(part, partBytesMax));
  return isInside && fits && isSha256(sha256);
}

export function isSha256(text: string): boolean {
  return /^[0-9a-f]{64}$/.test(text);
}

function invalid(sentence: string): BlanketError {
  return new BlanketError("FIELD_INVALID", sentence, { field: "record" });
}

/** The path of an upload in an export. Tasks with the same content share it. */
export function uploadPathOf(sha256: string): string {
  return `uploads/${sha256}`;
}

const archiveName = /^([0-9a-f-]{36})(?:@(\d{1,7}))?\.tar\.gz$/;

/** The name of an attempt's tarball in an export. The latest attempt has no `@n` suffix. */
export function archiveNameOf(id: string, attempt?: number): string {
  return `${id}${attempt === undefined ? "" : `@${attempt}`}.tar.gz`;
}

/**
 * The name of an attempt's tarball in a node's archive. A reused idempotency key produces the same
 * id again days later, so the names of keyed tasks include the creation date.
 */
export function keptArchiveOf(task: ExportedTask, attempt: number): string {
  const { id, key, createdAt } = task;
  const name = key === null ? id : `${id}.${createdAt.slice(0, "2027-01-15".length)}`;
  return archiveNameOf(name, attempt === task.attempt ? undefined : attempt);
}

/** Returns the attempt number for a tarball's name. @throws UPLOAD_INVALID */
export function attemptOfArchive({ record }: ImportedTaskBody, name: string): number {
  const [, id, attempt] = archiveName.exec(name) ?? [];
  const { n } = record.decided.value;
  if (id === record.id) return attempt === undefined ? Math.max(1, n) : Number(attempt);
  throw new BlanketError(
    "UPLOAD_INVALID",
    `${JSON.stringify(name.slice(0, 80))} is not a results tarball of task ${record.id}; name the part ${archiveNameOf(record.id)}.`,
    { name },
  );
}
