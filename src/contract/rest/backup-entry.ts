import Type from "typebox";

import type { BackupEntry, SavedVersion } from "../../core/backup/backup.ts";
import { digestOf, treeOf } from "../../core/data/data-set.ts";
import { BlanketError } from "../../core/errors.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { parseDataReference, referenceText } from "../../core/spec/data-use.ts";
import { unfinishedFormat } from "../../core/task/exported-task.ts";
import { dataVersion, named } from "../records/named-schemas.ts";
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
  if (!shape().Check(entry) || (entry.kind === "named" && !isRestorable(entry.named)))
    throw unreadable("entries");
  if (entry.kind !== "task") return entry;
  const phase = (entry.record as Partial<TaskRecord> | null)?.decided?.value?.phase;
  const format = phase === "CLOSED" ? 1 : unfinishedFormat;
  return { kind: "task", ...parseImportedTaskBody({ ...entry, format }, true) };
}

const versionShape = lazyValidator(
  Type.Object({
    kind: Type.Literal("data-version"),
    version: dataVersion,
    bases: Type.Array(Type.Integer({ minimum: 1 })),
  }),
);

/** Parses the `entry` of `POST /restore/data`. @throws FIELD_INVALID */
export function parseSavedVersion(entry: unknown): SavedVersion {
  if (!versionShape().Check(entry)) throw unreadable("entry");
  const { name, account, tree, manifest } = entry.version;
  // These become paths on disk.
  const isSound =
    tree === treeOf(name, account, digestOf(tree)) && /^[0-9a-f]{64}$/.test(manifest.sha256);
  if (!isSound) throw unreadable("entry");
  parseDataReference(referenceText(entry.version));
  return entry;
}

function unreadable(field: string): BlanketError {
  const message =
    "an entry is not a line of a backup that this version can read; send the lines unmodified.";
  return new BlanketError("FIELD_INVALID", message, { field });
}

/** It has the value of its kind, and no other. */
function isRestorable({ kind, name: _name, ...values }: { kind: string; name: string }): boolean {
  const field = Object.keys(values).join();
  const fields = kind === "schedule" ? [kind, "always", "personal"] : [kind];
  return kind !== "restore" && kind !== "data-version" && fields.includes(field);
}
