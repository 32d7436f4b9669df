import type { ScheduleView } from "../../core/schedule/view.ts";
import { hasFailed } from "../../core/task/state.ts";
import { counted } from "../../present/count.ts";
import type { Finding } from "./finding.ts";

/** Further names are only counted. */
const namesMax = 10;

/** A failed run is only a note, because it need not be the node's fault. */
export function scheduleFindings(schedules: readonly ScheduleView[] = []): readonly Finding[] {
  if (schedules.length === 0) return [];
  const held = schedules.filter(({ state }) => state === "HELD");
  const stuck = schedules.filter(({ state, reason }) => state === "ACTIVE" && reason !== null);
  const failed = schedules.filter(hasFailedLast);
  const findings = [
    ...findingFor(held, "bad", "HELD without a quorum", "why"),
    ...findingFor(stuck, "bad", "cannot start runs", "why"),
    ...findingFor(failed, "note", "the last run failed", "schedule show"),
  ];
  const text = `${counted(schedules.length, "schedule")}, none held or failing`;
  return findings.length > 0 ? findings : [{ about: "schedules", state: "ok", text }];
}

/** A tick can have a run on each of several nodes. */
function hasFailedLast({ recentRuns }: ScheduleView): boolean {
  const last = recentRuns.find(({ finishedAt }) => finishedAt !== null);
  return recentRuns.some((run) => run.scheduledAt === last?.scheduledAt && hasFailed(run.state));
}

function findingFor(
  schedules: readonly ScheduleView[],
  state: Finding["state"],
  problem: string,
  command: string,
): readonly Finding[] {
  const names = schedules.slice(0, namesMax).map(({ name }) => name);
  if (names.length === 0) return [];
  const more = schedules.length > namesMax ? ` and ${schedules.length - namesMax} more` : "";
  const text = `${problem}: ${names.join(", ")}${more} (blanket ${command} ${names[0]})`;
  return [{ about: "schedules", state, text }];
}
