// `schedule run`: a run that a person starts, even if the schedule is paused.

import type { Rights } from "../../core/access/owner.ts";
import { BlanketError } from "../../core/errors.ts";
import { shortIdDigits } from "../../core/ids.ts";
import { scheduleOwner } from "../../core/older-data/schedule-creator.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { narrowed, withPerson } from "../../core/rights/rights.ts";
import { lostRunAdvice, whyHeldUp } from "../../core/schedule/overlap.ts";
import { runId, runRecords, runSpec, templateHash } from "../../core/schedule/runs.ts";
import type { Schedule } from "../../core/schedule/schedule.ts";
import { isAlways } from "../../core/spec/schedule-definition.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { underRights } from "../access/task-rights.ts";
import { assertClusterSupports } from "../membership/feature-gate.ts";
import { scheduledSpec } from "../submission/checked-spec.ts";
import { assertQueueNotFull, type Submitter } from "../submission/submit.ts";
import { underTimeoutMax } from "../submission/timeout-max.ts";
import { type AdvancerDeps, cancelOutwaited } from "./advance.ts";
import { withDefaultRule } from "./alerts.ts";
import { deliverOutbox } from "./deliver.ts";
import { taskToSubmit } from "./imported-runs.ts";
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
    if (!(await runHistory.fetchMissing(before.lastRuns))) {
      const message = `this node could not find out whether the last run of ${name} has ended; try again.`;
      throw new BlanketError("NODE_AWAY", message, { name });
    }
    assertIdle(deps, name);
    const outbox = await runPlanner.planManual(record, spec, scheduledAt, nodes);
    const lastRuns = outbox.runs.map((each) => runId(ports.hash, outbox, each));
    return { ...before, outbox, lastRuns };
  });
  if (after?.outbox === undefined)
    throw new BlanketError("SCHEDULE_UNKNOWN", `the schedule ${name} was deleted.`, { name });
  cancelOutwaited(deps, name);
  await deliverOutbox(deps, name);
  await runHistory.fetchMissing(after.lastRuns);
  const first = runRecords(ports.hash, name, after.outbox);
  return Promise.all(first.map(async (record) => (await replica.fetch(record.id)) ?? record));
}

function assertIdle({ runHistory }: ManualRunDeps, name: string): void {
  const [run] = runHistory.unfinished(name);
  if (run === undefined) return;
  const [lost] = runHistory.lost(name);
  const id = run.id.slice(0, shortIdDigits);
  const why = lost
    ? `${whyHeldUp(lost)}. ${lostRunAdvice(lost).join(" ")}`
    : `its run ${id} has not ended; use \`blanket wait ${id}\` or \`blanket cancel ${id}\` first, or set --overlap allow.`;
  const details = { name, run: (lost ?? run).id };
  throw new BlanketError("TRANSITION_ILLEGAL", `${name} must not overlap, and ${why}`, details);
}
