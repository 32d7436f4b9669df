// The runs that a person starts, even if the schedule is paused: `schedule run`, and `retry`.

import type { Rights } from "../../core/access/owner.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { shortIdDigits, type TaskId } from "../../core/ids.ts";
import { namedId } from "../../core/named/named.ts";
import { scheduleOwner } from "../../core/older-data/schedule-creator.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { narrowed, withPerson } from "../../core/rights/rights.ts";
import {
  isRetrying,
  lostRunAdvice,
  retryingMsMax,
  whyHeldUp,
  withoutRetries,
} from "../../core/schedule/overlap.ts";
import { pinnedNode, runId, runRecords, runSpec, templateHash } from "../../core/schedule/runs.ts";
import type { Schedule } from "../../core/schedule/schedule.ts";
import { isAlways, type ScheduleDefinition } from "../../core/spec/schedule-definition.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { underRights } from "../access/task-rights.ts";
import { storeOnVoters } from "../files/seed-voters.ts";
import { assertClusterSupports } from "../membership/feature-gate.ts";
import { scheduledSpec } from "../submission/checked-spec.ts";
import { assertQueueNotFull, type Submitter } from "../submission/submit.ts";
import { underTimeoutMax } from "../submission/timeout-max.ts";
import { type AdvancerDeps, cancelOutwaited, clearWay } from "./advance.ts";
import { withDefaultRule } from "./alerts.ts";
import { deliverOutbox } from "./deliver.ts";
import { taskToSubmit } from "./imported-runs.ts";
import { skipsPerNode } from "./overlap.ts";
import type { RunPlannerDeps } from "./plan-runs.ts";

export interface ManualRunDeps extends AdvancerDeps, RunPlannerDeps {
  readonly submitter: Submitter;
}

interface ManualRun {
  readonly name: string;
  readonly spec: TaskSpec;
  readonly scheduledAt: number;
  readonly nodes: readonly string[] | undefined;
}

/** Returns one run, or one for each of the schedule's nodes. */
export async function runNow(
  deps: ManualRunDeps,
  { name, value: schedule }: { readonly name: string; readonly value: Schedule },
  by: string,
  rights?: Rights,
): Promise<readonly TaskRecord[]> {
  const { definition } = schedule;
  if (isAlways(definition)) {
    const advice = schedule.paused
      ? `to start it, run \`blanket schedule resume ${name}\``
      : `to restart it, run \`blanket cancel all --schedule ${name}\``;
    const message = `${name} is an @always schedule, which starts its own runs; ${advice}.`;
    throw new BlanketError("TRANSITION_ILLEGAL", message, { name });
  }
  const checked = await scheduledSpec(deps, taskToSubmit(deps.members, definition), by, schedule);
  const asked = withDefaultRule(deps, schedule, checked);
  const allowed = underRights(asked, narrowed(schedule.rights, rights));
  const spec: TaskSpec = {
    ...withPerson(underTimeoutMax(deps, allowed), schedule),
    owner: scheduleOwner(schedule),
    isManualRun: true,
    templateHash: templateHash(deps.ports.hash, definition.task),
  };
  const scheduledAt = deps.scheduleClock.changeTime(name);
  const nodes = deps.runPlanner.nodesFor(schedule, spec, scheduledAt);
  if (nodes?.length === 0) {
    const message = `no live node can run the task of ${name}; check \`blanket ls nodes\`.`;
    throw new BlanketError("NODE_AWAY", message, { name });
  }
  const start = definition.overlap === "allow" ? submitRuns : decideRuns;
  return start(deps, { name, spec, scheduledAt, nodes });
}

/** Needs no quorum of the schedule's voters. */
async function submitRuns(
  { submitter }: ManualRunDeps,
  { name, spec, scheduledAt, nodes }: ManualRun,
): Promise<readonly TaskRecord[]> {
  const runs = nodes?.map((node) => ({ scheduledAt, node })) ?? [{ scheduledAt }];
  const accepted = runs.map((run) => submitter.submitSpec(runSpec(spec, name, run)));
  return (await Promise.all(accepted)).map(({ record }) => record);
}

/** Puts the runs into the outbox, so that neither a tick nor another request can come between. */
async function decideRuns(deps: ManualRunDeps, run: ManualRun): Promise<readonly TaskRecord[]> {
  const { ports, replica, namedRecords, runHistory, runPlanner } = deps;
  const { name, spec, scheduledAt, nodes } = run;
  assertQueueNotFull(deps);
  assertClusterSupports(deps, spec);
  const { after } = await namedRecords.update("schedule", name, async (before) => {
    const record = await deliverOutbox(deps, name);
    if (before === undefined || record === undefined) return before;
    await requireIdle(deps, name, before);
    const outbox = await runPlanner.planManual(record, spec, scheduledAt, nodes);
    const lastRuns = outbox.runs.map((each) => runId(ports.hash, outbox, each));
    return { ...withoutRetries(before), outbox, lastRuns };
  });
  if (after?.outbox === undefined)
    throw new BlanketError("SCHEDULE_UNKNOWN", `the schedule ${name} was deleted.`, { name });
  cancelOutwaited(deps, name);
  await deliverOutbox(deps, name);
  await runHistory.fetchLatest(after);
  const first = runRecords(ports.hash, name, after.outbox);
  return Promise.all(first.map(async (record) => (await replica.fetch(record.id)) ?? record));
}

/**
 * Calls `start`, which stores the retry of `run`, while its schedule can decide no other run.
 * @throws TRANSITION_ILLEGAL if the retry would overlap, NODE_AWAY, TASK_UNDECIDED
 */
export async function retryInTurn<T extends { readonly record: TaskRecord }>(
  deps: ManualRunDeps,
  run: TaskRecord,
  start: () => Promise<T>,
): Promise<T> {
  const name = run.decided.spec.schedule?.name;
  const definition = name === undefined ? name : deps.named.get("schedule", name)?.definition;
  if (name === undefined || definition === undefined || definition.overlap === "allow")
    return start();
  const { after } = await deps.namedRecords.update("schedule", name, async (before) => {
    await deliverOutbox(deps, name);
    if (before === undefined) return before;
    await requireIdle(deps, name, before, (other) => isRival(definition, run, other));
    return { ...before, retryingUntil: deps.scheduleClock.now(name) + retryingMsMax };
  });
  cancelOutwaited(deps, name, run.id);
  // After an error, the retry of a group may still run under the group's id.
  let { id } = run;
  try {
    const started = await start();
    id = started.record.id;
    return started;
  } finally {
    await endTurn(deps, name, after?.retryingUntil, id);
  }
}

/** The runs of one tick on several nodes are meant to run together. */
function isRival(definition: ScheduleDefinition, run: TaskRecord, other: TaskRecord): boolean {
  if (other.id === run.id) return false;
  const own = run.decided.spec;
  const its = other.decided.spec;
  if (pinnedNode(own.tags) === pinnedNode(its.tags)) return true;
  return own.schedule?.at !== its.schedule?.at && !skipsPerNode(definition);
}

/** If the voters cannot decide this, the turn ends by its time limit. */
async function endTurn(deps: AdvancerDeps, name: string, until: number | undefined, id: TaskId) {
  const isUnended = (run: TaskId) => deps.replica.live(run) !== undefined;
  await deps.namedRecords
    .update("schedule", name, async (before) => {
      if (before === undefined) return before;
      await shareRetry(deps, name, id);
      const retriedRuns = [...new Set(before.retriedRuns?.filter(isUnended)).add(id)];
      const isOwnTurn = before.retryingUntil === until;
      return { ...(isOwnTurn ? withoutRetries(before) : before), retriedRuns };
    })
    .catch(undefinedIf("TASK_UNDECIDED"));
}

/** A retry has voters of its own, and a partition may separate them from those of the schedule. */
async function shareRetry(deps: AdvancerDeps, name: string, id: TaskId): Promise<void> {
  const { ports, replica } = deps;
  const schedule = replica.live(namedId(ports.hash, "schedule", name))?.working;
  const retry = replica.live(id)?.published;
  if (schedule && retry) await storeOnVoters(deps, retry, votersOf(schedule));
}

/** Refuses a new run while one that `counts` has not ended. */
async function requireIdle(
  deps: AdvancerDeps,
  name: string,
  schedule: Schedule,
  counts: (run: TaskRecord) => boolean = () => true,
): Promise<void> {
  const { runHistory, scheduleClock } = deps;
  if (isRetrying(schedule, scheduleClock.now(name))) {
    const message = `${name} must not overlap, and the retry of one of its runs is starting; try again when that has ended.`;
    throw new BlanketError("TRANSITION_ILLEGAL", message, { name });
  }
  if (await runHistory.fetchLatest(schedule)) {
    const unfinished = runHistory.unfinished(name);
    const run = unfinished.find(counts);
    if (run !== undefined) throw overlapError(deps, name, run);
    if (await clearWay(deps, name, unfinished, counts)) return;
  }
  const message = `this node could not find out whether the last run of ${name} has ended; try again.`;
  throw new BlanketError("NODE_AWAY", message, { name });
}

function overlapError({ runHistory }: AdvancerDeps, name: string, run: TaskRecord): BlanketError {
  const lost = runHistory.lost(name).find((each) => each.id === run.id);
  const id = run.id.slice(0, shortIdDigits);
  const why = lost
    ? `${whyHeldUp(lost)}. ${lostRunAdvice(lost).join(" ")}`
    : `its run ${id} has not ended; use \`blanket wait ${id}\` or \`blanket cancel ${id}\` first, or set --overlap allow.`;
  const details = { name, run: run.id };
  return new BlanketError("TRANSITION_ILLEGAL", `${name} must not overlap, and ${why}`, details);
}
