import type { NodeId } from "../ids.ts";
import { isAlive } from "../membership/precedence.ts";
import { staysOn } from "../membership/sleep.ts";
import type { SeenMember } from "../membership/view.ts";
import type { TaskView } from "../task/task-view.ts";

const opening = "the task has 1 voter";
/** Keeps the warning on a line or two in a large cluster. */
const namedMax = 3;

/** Warns about a new task with one voter, `only`, if that one sleeps or there could be three. */
export function voterWarnings(only: NodeId, members: readonly SeenMember[]): readonly string[] {
  const voter = members.find(({ member }) => member.id === only)?.member;
  const stayingOn = members.filter(({ member, status }) => status !== "retired" && staysOn(member));
  if (voter?.sleeps === true && stayingOn.length > 0) {
    const names = stayingOn.slice(0, namedMax).map(({ member }) => member.name);
    return [
      `${opening}, ${voter.name}, which sleeps; keep it on until it can hand the task over to ${names.join(" or ")}`,
    ];
  }
  const possible = stayingOn.filter(({ status }) => status !== "left");
  if (possible.length < 3) return [];
  const causes = possible.filter(({ member }) => member.id !== only).flatMap(causeOf);
  const why =
    causes.length > 0
      ? causes.slice(0, namedMax).join(", ")
      : "the others have just joined, responded too slowly or have different clocks";
  return [
    `${opening} instead of 3 (${why}), so it depends on ${voter?.name ?? "one node"} until three nodes can vote`,
  ];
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
