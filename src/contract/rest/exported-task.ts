import { Compile } from "typebox/compile";

import { BlanketError } from "../../core/errors.ts";
import { isTaskId } from "../../core/ids.ts";
import type { ImportedTaskBody, ExportedTask } from "../../core/task/exported-task.ts";
import { taskRecord } from "../records/task-schemas.ts";
import { ImportBody } from "../routes/export-import.ts";

const shape = Compile(ImportBody);
const recordShape = Compile(taskRecord);

/** Parses the body of `POST /task/import`. @throws FIELD_INVALID */
export function parseImportedTaskBody(body: unknown): ImportedTaskBody {
  if (shape.Check(body) && recordShape.Check(body.record)) {
    const { record, nodes } = body;
    const isEnded = record.decided.value.phase === "CLOSED" && !record.removed;
    if (isEnded && isTaskId(record.id) && record.decided.spec.type !== "") return { record, nodes };
  }
  throw new BlanketError(
    "FIELD_INVALID",
    "the body is not an exported, ended task; send one unmodified line of `GET /task/export`.",
    { field: "record" },
  );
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
