import type { NodeId } from "../ids.ts";
import { isAlive } from "../membership/precedence.ts";
import type { SeenMember } from "../membership/view.ts";
import type { TaskView } from "../task/task-view.ts";

const opening = "the task has 1 voter instead of 3";
/** Keeps the warning on a line or two in a large cluster. */
const namedMax = 3;

/** Warns about a new task with one voter, `only`, if the cluster has enough members for three. */
export function voterWarnings(only: NodeId, members: readonly SeenMember[]): readonly string[] {
  const possible = members.filter(couldVote);
  if (possible.length < 3) return [];
  const voter = members.find(({ member }) => member.id === only)?.member.name ?? "one node";
  const causes = possible.filter(({ member }) => member.id !== only).flatMap(causeOf);
  const why =
    causes.length > 0
      ? causes.slice(0, namedMax).join(", ")
      : "the others have just joined, responded too slowly or have different clocks";
  return [`${opening} (${why}), so it depends on ${voter} until three nodes can vote`];
}

function couldVote({ status, member }: SeenMember): boolean {
  const isGone = status === "left" || status === "retired";
  return !isGone && member.temporary === undefined && member.leaving !== true;
}

function causeOf(seen: SeenMember): readonly string[] {
  const { name, syncing } = seen.member;
  if (!isAlive(seen) || !seen.isConnected) return [`${name} is unreachable`];
  return syncing ? [`${name} is still syncing`] : [];
}

export function isVoterWarning(warning: string): boolean {
  return warning.startsWith(opening);
}

/** The warnings to show beside a new task. If it waits, its reason already covers most of them. */
export function warningsBeside(task: TaskView, warnings: readonly string[]): readonly string[] {
  const hasReason = task.state === "WAITING" && task.reason !== null && !task.group;
  return hasReason ? warnings.filter(isVoterWarning) : warnings;
}
