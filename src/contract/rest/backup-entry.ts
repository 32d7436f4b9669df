import Type from "typebox";

import type { BackupEntry } from "../../core/backup/backup.ts";
import { BlanketError } from "../../core/errors.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { unfinishedFormat } from "../../core/task/exported-task.ts";
import { named } from "../records/named-schemas.ts";
import { accessToken } from "../records/token-schema.ts";
import { lazyValidator } from "../schema/compiled-once.ts";
import { parseImportedTaskBody } from "./exported-task.ts";

const shape = lazyValidator(
  Type.Union([
    Type.Object({ kind: Type.Literal("task"), record: Type.Unknown() }),
    Type.Object({ kind: Type.Literal("token"), token: accessToken }),
    Type.Object({ kind: Type.Literal("named"), named }),
  ]),
);

/** Parses one of the `entries` of `POST /restore/entries`. @throws FIELD_INVALID */
export function parseBackupEntry(entry: unknown): BackupEntry {
  if (!shape().Check(entry) || (entry.kind === "named" && !isRestorable(entry.named))) {
    const message =
      "an entry is not a line of a backup that this version can read; send the lines unmodified.";
    throw new BlanketError("FIELD_INVALID", message, { field: "entries" });
  }
  if (entry.kind !== "task") return entry;
  const phase = (entry.record as Partial<TaskRecord> | null)?.decided?.value?.phase;
  const format = phase === "CLOSED" ? 1 : unfinishedFormat;
  return { kind: "task", ...parseImportedTaskBody({ ...entry, format }, true) };
}

/** It has the value of its kind, and no other. */
function isRestorable({ kind, name: _name, ...values }: { kind: string; name: string }): boolean {
  const field = Object.keys(values).join();
  const fields = kind === "schedule" ? [kind, "always", "personal"] : [kind];
  return kind !== "restore" && fields.includes(field);
}
