import type { MemberSource } from "../../client/follow/members.ts";
import { keeperDriverName } from "../../core/driver/names.ts";
import type { TaskView } from "../../core/task/task-view.ts";

/** With fewer or longer members, packs would save too little to mention. */
const membersMin = 500;
const shortMs = 50;
const sampleSize = 20;

/** Suggests `--pack` for an array that has ended, if most of its last members were very short. */
export async function packHint(
  source: Pick<MemberSource, "tasks">,
  array: TaskView,
): Promise<string | undefined> {
  const { id, group } = array;
  if (group?.kind !== "array" || group.pack || group.succeeded < membersMin) return undefined;
  const query = { parent: id, states: ["SUCCESS"], reverseSort: true, limit: sampleSize } as const;
  const sample = await source.tasks(query).catch(() => []);
  const short = sample.filter(
    (member) =>
      Date.parse(member.finishedAt ?? "") - Date.parse(member.startedAt ?? "") < shortMs &&
      member.files.length === array.files.length &&
      (member.driver ?? keeperDriverName) === keeperDriverName &&
      !(member.group || member.pool || member.tty || member.preemptible),
  );
  if (short.length <= sampleSize / 2) return undefined;
  return `hint: its members took under ${shortMs} ms each; --pack auto runs such items faster.`;
}
