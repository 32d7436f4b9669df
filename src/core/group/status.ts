import type { GroupStatus } from "../causes.ts";
import type { Decided } from "../record/record.ts";
import type { GroupCounts } from "../task/group-view.ts";
import { describeQuestions } from "./approval.ts";
import { describeCounts } from "./counts.ts";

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
