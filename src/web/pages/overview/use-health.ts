import type { Answer } from "../../../client/api/endpoint.ts";
import type { NodeView } from "../../../core/membership/node-view.ts";
import type { ScheduleView } from "../../../core/schedule/view.ts";
import { hasFailed } from "../../../core/task/state.ts";
import { api } from "../../api/request.ts";
import { onNodes, onTasks, type Query, useLoader, useQuery } from "../../api/use-query.ts";
import { failedStates, type Failures, type Health } from "./problems.ts";

export interface LiveHealth extends Health {
  readonly nodes: readonly NodeView[];
  readonly status: Answer<"GET /ops/status/"> | undefined;
  /** Every check has a result, or has failed. */
  readonly isLoaded: boolean;
  /** Set if a check failed, so that the lack of problems proves nothing. */
  readonly error: Error | undefined;
}

export function useHealth(): LiveHealth {
  const nodes = useQuery("GET /node/", {}, { on: onNodes, everyMs: 2_000 });
  const status = useQuery("GET /ops/status/", {}, { everyMs: 30_000 });
  const current = useQuery(
    "GET /stats/current",
    {},
    { on: (event) => onTasks(event) || onNodes(event) },
  );
  // Finding a HELD task visits all unfinished ones, so it is done only if there is one.
  const held = useQuery(
    "GET /task/",
    current.data?.held ? { states: "HELD", members: true, limit: 20 } : undefined,
    { on: onNodes },
  );
  const report = useQuery("GET /health/report", {}, { on: onNodes, everyMs: 10_000 });
  const failures = useLoader("failures", loadFailures, {
    on: (event) => "state" in event && hasFailed(event.state),
    everyMs: 10_000,
  });
  const checks: readonly Query<unknown>[] = [nodes, status, current, report, failures];
  return {
    nodes: nodes.data ?? [],
    status: status.data,
    current: current.data,
    firstHeld: held.data?.find(({ group }) => group === null),
    findings: report.data?.findings ?? [],
    failures: failures.data,
    isLoaded: checks.every(({ data, error }) => (data ?? error) !== undefined),
    error: checks.find(({ error }) => error !== undefined)?.error,
  };
}

const dayMs = 86_400_000;
/** Each costs a request. The failures of further schedules are counted with the other tasks. */
const schedulesCountedMax = 5;

async function loadFailures(signal: AbortSignal): Promise<Failures> {
  const since = Math.floor(Date.now() / 60_000) * 60_000 - dayMs;
  const filter = { states: failedStates, finishedAfter: String(since / 1_000), retried: "false" };
  const params = { ...filter, retried: false };
  const countOf = (more = {}) =>
    api("GET /task/?count=true", { ...params, ...more }, undefined, { signal });
  const count = await countOf();
  if (count === 0) return { count, filter, newest: undefined };
  const failed = (await api("GET /schedule/", {}, undefined, { signal }))
    .filter((schedule) => failedAt(schedule) >= since)
    .toSorted((a, b) => failedAt(b) - failedAt(a))
    .slice(0, schedulesCountedMax);
  const counts = await Promise.all(
    failed.map(async (schedule) => ({
      schedule,
      count: await countOf({ schedule: schedule.name }),
    })),
  );
  const schedules = counts.filter((each) => each.count > 0);
  // The ticks of one schedule could fill any page.
  const page = {
    ...params,
    limit: 20,
    reverseSort: true,
    ...(schedules.length > 0 && { automatic: false }),
  };
  const tasks = await api("GET /task/", page, undefined, { signal });
  const newest = tasks.find((task) => !failed.some(({ name }) => name === task.schedule));
  return { count, filter, newest, schedules };
}

function failedAt({ lastFailure }: ScheduleView): number {
  return lastFailure?.finishedAt ? Date.parse(lastFailure.finishedAt) : 0;
}
