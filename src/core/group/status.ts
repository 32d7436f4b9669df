import type { GroupStatus } from "../task/causes.ts";
import type { Decided } from "../task/record.ts";
import { describeQuestions } from "./approval.ts";
import { describeCounts } from "./counts.ts";
import type { GroupCounts, GroupView } from "./view.ts";

/** `delay` is why its members do not move, if they do not. */
export function groupStatus({ spec, value }: Decided, delay: string | undefined): GroupStatus {
  const questions = describeQuestions(spec);
  const obstacles = [questions && `waiting for approval: ${questions}`, delay].filter(Boolean);
  return {
    stopping: spec.cancelledIn === value.n ? "cancelled" : (spec.progress?.teardown ?? null),
    obstacle: obstacles.length === 0 ? null : obstacles.join("; "),
  };
}

const stoppingWords = { cancelled: "cancelling: ", timeout: "stopping at its run_timeout: " };

/** The reason of an unfinished group. */
export function describeStatus(counts: GroupCounts, { stopping, obstacle }: GroupStatus): string {
  const start = stopping === null ? "" : stoppingWords[stopping];
  return `${start}${describeCounts(counts)}${obstacle === null ? "" : `; ${obstacle}`}`;
}

/** Nodes before 0.5.0 send only this sentence. Do not change it when you reword the reason. */
const olderReason =
  /^(?:(cancelling: )|(stopping at its run_timeout: ))?(?:no items|\d+ \w+(?:, \d+ \w+)*)(?:; (.+))?$/s;

/** The status in the view of an unfinished group, from a node of any version. */
export function statusOf(group: GroupView, reason: string | null): GroupStatus | null {
  if (group.status !== undefined) return group.status;
  const [whole, cancelled, timeout, obstacle = null] = olderReason.exec(reason ?? "") ?? [];
  if (whole === undefined) return null;
  if (cancelled) return { stopping: "cancelled", obstacle };
  return { stopping: timeout ? "timeout" : null, obstacle };
}
