import { undefinedIf } from "../../core/errors.ts";
import { failedMembers } from "../../core/group/counts.ts";
import { dayMs } from "../../core/hours/sheet.ts";
import type { TaskId } from "../../core/ids.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import type { FailuresView } from "../../core/stats/view.ts";
import { hasFailed, taskStates } from "../../core/task/state.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Listing } from "../query/listing.ts";
import type { MemberStates } from "../query/member-states.ts";
import type { Replica } from "../replica/replica.ts";
import { outermostGroup } from "../replica/root-task.ts";
import type { Row } from "../replica/rows/row.ts";

export interface FailuresDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
  readonly listing: Listing;
  readonly memberStates: MemberStates;
}

const failedStates = taskStates.filter(hasFailed);

/** The failures of the last day that nobody has retried. */
export async function recentFailures(deps: FailuresDeps): Promise<FailuresView> {
  const { ports, replica, listing } = deps;
  // A whole minute, so that a link to the list of these tasks does not change with each request.
  const since = Math.floor(ports.clock.now() / 60_000) * 60_000 - dayMs;
  const ids = await listing.ids({ states: failedStates, finishedAfter: since, retried: false });
  const bySchedule = Map.groupBy(ids, (id) => replica.rows.get(id)?.details?.schedule?.name);
  return {
    since: rfc3339(since),
    tasks: [...bySchedule].flatMap(([schedule = null, all]) =>
      all.slice(0, 1).map((newest) => ({ schedule, count: all.length, newest })),
    ),
    groups: await groupsWithFailures(deps, since),
  };
}

/** A group's own state hides the failures in it while it runs, and for good after a cancel. */
async function groupsWithFailures(deps: FailuresDeps, since: number) {
  const { replica } = deps;
  const { rows } = replica;
  const hidesFailures = (row: Row): boolean =>
    rows.retriedBy(row.id) === undefined &&
    (row.finishedAt === 0 || (row.bucket === "STOPPED" && row.finishedAt >= since));
  const started = rows
    .bucket("claimed")
    .filter(({ record }) => record !== undefined && isGroup(record.decided.spec));
  const cancelled = rows
    .bucket("STOPPED")
    .filter((row) => hidesFailures(row) && rows.membersOf(row.id).length > 0);
  const failedIn = new Map<TaskId, number>();
  for (const row of [...started.toReversed(), ...cancelled.toReversed()]) {
    const root = outermostGroup(replica, row);
    if (!hidesFailures(root)) continue;
    const record = row.record ?? (await replica.fetch(row.id).catch(undefinedIf("RECORD_DAMAGED")));
    if (record === undefined) continue;
    const { spec } = record.decided;
    const failed = failedMembers(
      spec,
      row.finishedAt > 0,
      deps.memberStates.forViews(spec.progress),
    );
    if (failed > 0) failedIn.set(root.id, (failedIn.get(root.id) ?? 0) + failed);
  }
  return Array.from(failedIn, ([id, failed]) => ({ id, failed }));
}
