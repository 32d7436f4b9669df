// Keeps the runs of `@always` schedules going. @see docs/protocol.md#always

import { sameData } from "../../core/compare.ts";
import { type TaskId, taskIdOf } from "../../core/ids.ts";
import { mayShareNode, restartInMs, withEnds, withStarts } from "../../core/schedule/always.ts";
import { pinnedNode } from "../../core/schedule/runs.ts";
import type { RunNumber, Schedule } from "../../core/schedule/schedule.ts";
import { isAlways } from "../../core/spec/schedule-definition.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Runs } from "../execution/runs.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";
import type { RunPlanner } from "./plan-runs.ts";
import type { RunHistory } from "./run-history.ts";
import type { ScheduleClock } from "./schedule-clock.ts";

export interface RestartDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
  readonly gone: GoneNumbers;
  readonly scheduleClock: ScheduleClock;
  readonly runHistory: RunHistory;
  readonly runPlanner: RunPlanner;
}

/** A node that becomes eligible, or a run that is given up, does not wake the schedule. */
const pollMs = 3_000;

/** When the schedule must be looked at again; undefined while it is paused. */
export function restartDueInMs(
  deps: RestartDeps,
  name: string,
  schedule: Schedule,
): number | undefined {
  const { paused, instances = [] } = schedule;
  if (paused) return undefined;
  if (instances.some(({ run }) => run && lastedMs(deps, run) !== undefined)) return 0;
  const now = deps.scheduleClock.now(name);
  return Math.min(pollMs, ...instances.map((each) => restartInMs(each, now)));
}

/**
 * Records the runs that have ended, and has `start` plan those that are due. Returns the same
 * `schedule` if there is nothing to do.
 */
export async function afterRestarts(
  deps: RestartDeps,
  { name, schedule }: { readonly name: string; readonly schedule: Schedule },
  now: number,
  start: (nodes: { only?: readonly string[]; without?: readonly string[] }) => Promise<Schedule>,
): Promise<Schedule> {
  const { runHistory, runPlanner } = deps;
  const { paused, instances: before = [] } = schedule;
  if (paused) return schedule;
  const lastRuns = before.flatMap(({ run }) => (run ? idOf(deps, run) : []));
  await runHistory.fetchLatest({ lastRuns });
  const current = withEnds(before, now, (run) => lastedMs(deps, run));
  const only = await runPlanner.eligibleNodes(schedule);
  const taken = [
    ...current.filter((each) => restartInMs(each, now) > 0).map(({ node }) => node),
    // These include the runs of an earlier definition, or of an earlier schedule of this name.
    ...runHistory.unended(name).map(({ decided }) => pinnedNode(decided.spec.tags)),
  ];
  const isTaken = (node: string | undefined) => taken.some((other) => mayShareNode(other, node));
  const isDue = !(only ?? [undefined]).every(isTaken);
  const next = isDue ? await start(only ? { only, without: only.filter(isTaken) } : {}) : schedule;
  const instances = withStarts(current, now, next === schedule ? undefined : next.outbox);
  return sameData(instances, before) ? next : { ...next, instances };
}

function idOf({ ports }: RestartDeps, run: RunNumber): TaskId {
  return taskIdOf(ports.hash, { kind: "origin", ...run });
}

/** Undefined unless the run is known to have ended. A run that this node lacks may be running. */
function lastedMs(deps: RestartDeps, run: RunNumber): number | undefined {
  const { replica, gone } = deps;
  const id = idOf(deps, run);
  const row = replica.rows.get(id);
  if (row === undefined) return replica.removed.has(id) || gone.has(run) ? 0 : undefined;
  if (row.finishedAt > 0) return row.finishedAt - row.createdAt;
  return row.record?.forced ? 0 : undefined;
}

export interface GivenUpDeps {
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly runs: Runs;
}

/**
 * Stops this node's attempts that were given up while it was away. Those of other tasks may finish,
 * but these would run beside their replacements for ever.
 */
export function stopGivenUpRuns({ replica, named, runs }: GivenUpDeps): void {
  for (const { id, attempt } of runs.all()) {
    const row = replica.rows.get(id);
    const name = row?.details?.schedule?.name;
    const schedule = name === undefined ? undefined : named.get("schedule", name);
    const isGivenUp = row?.bucket === "SKIPPED" || row?.bucket === "LOST" || row?.record?.forced;
    if (isGivenUp && schedule && isAlways(schedule.definition)) runs.stop(id, attempt);
  }
}
