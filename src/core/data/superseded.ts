// Notices a task that would read an older version than the one that its own pipeline has just put.

import type { TaskRecord } from "../record/record.ts";
import { type DataUse, dataUseText, referenceText } from "../spec/data-use.ts";
import type { DataVersion } from "./data-set.ts";

/** A task, its group, that group's group, and so on. */
type Lineage = readonly TaskRecord[];

/** The nodes' clocks may differ by this much. */
const toleranceMs = 2_000;

/** For `DataVersion.putBy`. */
export function lineageKeys(lineage: Lineage): readonly string[] {
  return lineage.flatMap((record) => [record.id, stepKey(record) ?? []].flat());
}

/** `versions` are those of the data set, newest first. */
export function whySuperseded(
  use: DataUse,
  versions: readonly DataVersion[],
  reader: Lineage,
): string | undefined {
  if (use.chosenBy !== "newest") return undefined;
  const newer = versions.find(
    (each) => each.version > (use.version ?? 0) && reader.some((record) => follows(record, each)),
  );
  if (newer === undefined) return undefined;
  return `it would read ${referenceText(use)}, the newest at its submission, although a task before it has put ${referenceText(newer)}. Retry it with --data ${dataUseText({ name: use.name, path: use.path })}, and pass such files as outputs in future.`;
}

/** Whether it depends on the task that put the version, or is a later step of the same run. */
function follows(record: TaskRecord, { putBy = [], createdAt }: DataVersion): boolean {
  const { after = [], member } = record.decided.spec;
  if (after.some(({ id }) => putBy.includes(id))) return true;
  const step = stepKey(record);
  if (member === undefined || step === undefined || putBy.includes(step)) return false;
  return putBy.includes(member.group) && createdAt < record.createdAt + toleranceMs;
}

function stepKey({ decided }: TaskRecord): string | undefined {
  const { member } = decided.spec;
  return member?.step === undefined ? undefined : `${member.group}/${member.step}`;
}
