import { undefinedIf } from "../../core/errors.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { commitsFromGroup } from "../../core/task/commits.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { Replica } from "../replica/replica.ts";

/**
 * Adds the commits that only a member's groups have. They cannot be in its record, because nodes of
 * every version must compute the same one.
 */
export async function withGroupCommits(
  replica: Replica,
  record: TaskRecord,
  view: TaskView,
): Promise<TaskView> {
  const { member, type } = record.decided.spec;
  if (member === undefined) return view;
  const group = await replica.fetch(member.group).catch(undefinedIf("RECORD_DAMAGED"));
  if (group === undefined) return view;
  const own = view.commits ?? [];
  const isMissing = ({ path }: { readonly path: string }) => !own.some((one) => one.path === path);
  const commits = [...commitsFromGroup(record, group).filter(isMissing), ...own];
  const shown = commits.length === 0 ? view : { ...view, commits };
  const { spec: outer } = group.decided;
  const isNested = outer.type === type && member.round === outer.progress?.round;
  return isNested ? withGroupCommits(replica, group, shown) : shown;
}
