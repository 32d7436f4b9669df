import { Compile } from "typebox/compile";

import { BlanketError } from "../../core/errors.ts";
import { isTaskId } from "../../core/ids.ts";
import type { ImportedTaskBody, ExportedTask } from "../../core/task/exported-task.ts";
import { taskRecord } from "../records/task-schemas.ts";
import { ImportBody } from "../routes/export-import.ts";

const shape = Compile(ImportBody);
const recordShape = Compile(taskRecord);

/** What `POST /task/import` is given. @throws FIELD_INVALID for what no export has written */
export function parseImportedTaskBody(body: unknown): ImportedTaskBody {
  if (shape.Check(body) && recordShape.Check(body.record)) {
    const { record, nodes } = body;
    const isEnded = record.decided.value.phase === "CLOSED" && !record.removed;
    if (isEnded && isTaskId(record.id) && record.decided.spec.type !== "") return { record, nodes };
  }
  throw new BlanketError(
    "FIELD_INVALID",
    "this is no ended task of an export; send a line of `GET /task/export` as it is.",
    { field: "record" },
  );
}

const archiveName = /^([0-9a-f-]{36})(?:@(\d{1,7}))?\.tar\.gz$/;

/** The file in an export that holds an attempt's directory: the newest has the id alone. */
export function archiveNameOf(id: string, attempt?: number): string {
  return `${id}${attempt === undefined ? "" : `@${attempt}`}.tar.gz`;
}

/**
 * The file in a node's archive that holds an attempt's directory. A key gives one id to all that it
 * makes, days apart: these have their day in the name.
 */
export function keptArchiveOf(task: ExportedTask, attempt: number): string {
  const { id, key, createdAt } = task;
  const name = key === null ? id : `${id}.${createdAt.slice(0, "2027-01-15".length)}`;
  return archiveNameOf(name, attempt === task.attempt ? undefined : attempt);
}

/** Which attempt of the task a file of that name holds. @throws UPLOAD_INVALID */
export function attemptOfArchive({ record }: ImportedTaskBody, name: string): number {
  const [, id, attempt] = archiveName.exec(name) ?? [];
  const { n } = record.decided.value;
  if (id === record.id) return attempt === undefined ? Math.max(1, n) : Number(attempt);
  throw new BlanketError(
    "UPLOAD_INVALID",
    `${JSON.stringify(name.slice(0, 80))} holds no results of ${record.id}; name the part ${archiveNameOf(record.id)}.`,
    { name },
  );
}
