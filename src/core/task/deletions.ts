// What a quota or a shortage has deleted of a task, for its view and for errors.

import type { NodeId } from "../ids.ts";
import { type Deletion, deletionsOf } from "../record/holder.ts";
import type { TaskRecord } from "../record/record.ts";
import { rfc3339 } from "../rfc3339.ts";

export interface DeletionView extends Omit<Deletion, "at"> {
  readonly node: string;
  readonly at: string;
}

type NameOf = (node: NodeId) => string;

export function deletionViews(record: TaskRecord, nameOf: NameOf): readonly DeletionView[] {
  return deletionsOf(record).map(({ node, what, why, at, paths }) =>
    Object.assign({ node: nameOf(node), what, why, at: rfc3339(at) }, paths && { paths }),
  );
}

/** The field of a view, which is absent if nothing was deleted. */
export function deletionsField(record: TaskRecord, nameOf: NameOf) {
  const deletions = deletionViews(record, nameOf);
  return deletions.length === 0 ? {} : { deletions };
}

const causeTexts: Readonly<Record<Deletion["why"], string>> = {
  quota: "to stay within max_bytes in [retention]",
  shortage: "because it was short of disk space",
};

export function deletionText(deletion: DeletionView): string {
  const { node, why, at } = deletion;
  const time = `${at.slice(0, 10)} at ${at.slice(11, 16)} UTC`;
  return `${node} deleted ${partText(deletion)} on ${time}, ${causeTexts[why]}`;
}

function partText({ what, paths = [] }: DeletionView): string {
  switch (what) {
    case "files":
      return "the task's logs and results";
    case "uploads":
      return "its copy of the task's uploads";
    case "environments":
      return `the virtual ${paths.length === 1 ? "environment" : "environments"} ${paths.join(", ")}`;
  }
}

/** The latest deletion of that part on any node, as a clause. Undefined if there was none. */
export function whyDeleted(
  record: TaskRecord,
  part: Deletion["what"],
  nameOf: NameOf,
): string | undefined {
  const latest = deletionViews(record, nameOf).findLast(({ what }) => what === part);
  return latest && deletionText(latest);
}
