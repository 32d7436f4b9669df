// Why an unfinished task is in its state, as its view says it.

import { restoredReason } from "../../core/backup/backup.ts";
import type { Reason, TaskCause } from "../../core/causes.ts";
import { jobStatusOf } from "../../core/driver/job.ts";
import { describeFeatures } from "../../core/features.ts";
import { openQuestions } from "../../core/group/approval.ts";
import { groupView } from "../../core/group/counts.ts";
import { describeStatus, groupStatus } from "../../core/group/status.ts";
import { isSaving } from "../../core/output/checkpoint-paths.ts";
import { waitingCause, whyWaiting } from "../../core/placement/why.ts";
import { describePausedType } from "../../core/pool/view.ts";
import { votersOf, type TaskRecord } from "../../core/record/record.ts";
import { describeDependencies, unended } from "../../core/spec/dependency.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { GroupView } from "../../core/task/group-view.ts";
import type { Restraint } from "../../core/task/restraint.ts";
import { whyRetrying } from "../../core/task/retry.ts";
import { isFinal, type TaskState } from "../../core/task/state.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import { whyGivenUp } from "../consensus/take-over.ts";
import type { Runs } from "../execution/runs.ts";
import {
  clusterTypeFault,
  withSleepers,
  isRunnable,
  workerGroups,
} from "../execution/worker-groups.ts";
import type { Workers } from "../execution/workers.ts";
import { whyAwaitsData, withHealth } from "../health/explain-health.ts";
import type { Health } from "../health/health.ts";
import { causeOfLeaving } from "../health/left-to-others.ts";
import { featuresSomeNodeLacks } from "../membership/feature-gate.ts";
import type { Members } from "../membership/members.ts";
import type { CleanupIndex } from "../replica/cleanup-index.ts";
import type { DataIndex } from "../replica/data-index.ts";
import type { Replica } from "../replica/replica.ts";
import { withBorrowedNodes } from "./borrowed-nodes.ts";
import { whyCleanupBlocks } from "./cleanups.ts";
import { gangReason, type GangReasonDeps } from "./gang-reason.ts";
import { withKeptRoom } from "./kept-reason.ts";
import type { KeptViewDeps } from "./kept-view.ts";
import type { MemberStates } from "./member-states.ts";
import type { NoticesDeps } from "./notifications.ts";
import { whyNoPermit } from "./pool-reasons.ts";
import { withPortHolders } from "./port-holders.ts";
import type { ExplainPreemption } from "./preemptions.ts";
import type { ScheduleChangesDeps } from "./schedule-changes.ts";
import type { Stalls } from "./stalls.ts";
import type { StartGate } from "./start-gate.ts";
import { type SubmittersCache, whyHeldBySubmitters } from "./submitters.ts";

export interface PresenterDeps
  extends NoticesDeps, GangReasonDeps, ScheduleChangesDeps, KeptViewDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Pick<Replica, "rows" | "live" | "damaged" | "removed">;
  readonly members: Members;
  readonly workers: Workers;
  readonly runs: Runs;
  readonly health: Health;
  readonly dataIndex: DataIndex;
  readonly startGate: StartGate;
  readonly cleanupIndex: CleanupIndex;
  readonly memberStates: MemberStates;
  readonly stalls: Stalls;
  readonly explainPreemption: ExplainPreemption;
  /** Lasts for one call of `show` or `showAll`. */
  readonly submitters: SubmittersCache;
}

export function groupOf(
  { memberStates }: PresenterDeps,
  { decided: { spec } }: TaskRecord,
  state: TaskState,
): GroupView | undefined {
  if (!isGroup(spec)) return undefined;
  return groupView(spec, isFinal(state), memberStates.forViews(spec.progress));
}

export function reasonWithCleanup(
  deps: PresenterDeps,
  record: TaskRecord,
  state: TaskState,
  group?: GroupView,
): Reason | null {
  const reasonOf = (cleanup: TaskRecord) =>
    reasonWithCleanup(deps, cleanup, deps.startGate.stateOf(cleanup))?.text ?? null;
  const isWaiting = state === "BLOCKED" || state === "WAITING";
  const text = isWaiting ? whyCleanupBlocks(deps, record, reasonOf) : undefined;
  return text === undefined ? reasonFor(deps, record, state, group) : { cause: "cleanup", text };
}

function reasonFor(
  deps: PresenterDeps,
  record: TaskRecord,
  state: TaskState,
  group?: GroupView,
): Reason | null {
  if (state === "HELD") return deps.startGate.heldReason(record) ?? null;
  const { spec, value } = record.decided;
  if (state === "LOST" && value.phase !== "CLOSED") return whyGivenUp(deps, record);
  if (state === "SCHEDULED") return whyScheduled(deps, record, group);
  if (state === "BLOCKED") {
    const text = `waiting for ${describeDependencies(unended(spec))}`;
    return { cause: "dependency", text: deps.stalls.explain(record.id, text) };
  }
  if (isFinal(state)) return null;
  if (value.phase === "OPEN" && value.restored === "active")
    return { cause: "restored", text: restoredReason };
  const own = state === "RUNNING" ? whileRunning(deps, record) : undefined;
  if (own !== undefined) return own;
  const text = jobStatusOf(record.job, value);
  return deps.explainPreemption(
    record,
    text ? { cause: "driver", text } : whyUnfinished(deps, record, state, group),
  );
}

function whileRunning({ runs }: PresenterDeps, record: TaskRecord): Reason | undefined {
  if (isSaving(record)) return { cause: "saving-checkpoint", text: "saving its checkpoint" };
  const { failure } = runs.progress.get(record.id) ?? {};
  if (failure?.attempt !== record.decided.value.n) return undefined;
  return { cause: "command-failed", text: `it will fail: ${failure.text}` };
}

function whyScheduled(deps: PresenterDeps, record: TaskRecord, group?: GroupView): Reason | null {
  const { spec, value } = record.decided;
  if (spec.hours) {
    const { from, to, timezone } = spec.hours;
    return { cause: "hours", text: `it starts only from ${from}:00 to ${to}:00 (${timezone})` };
  }
  return value.n > 0 && !group ? whyDelayed(deps, record) : null;
}

/** A member of a paused group is restrained without being WAITING. */
function blockerToShow({ startGate }: PresenterDeps, record: TaskRecord, state: TaskState) {
  return state === "WAITING" || record.decided.spec.member ? startGate.blocker(record) : undefined;
}

function whyUnfinished(
  deps: PresenterDeps,
  record: TaskRecord,
  state: TaskState,
  group?: GroupView,
): Reason | null {
  const { spec } = record.decided;
  const blocker = blockerToShow(deps, record, state);
  const kind = blocker?.kind;
  if (kind === "type-paused" && !group) return { cause: kind, text: describePausedType(spec.type) };
  const noData = state === "WAITING" ? whyAwaitsData(deps, record, blocker) : undefined;
  if (noData !== undefined) return withCap(deps, record, noData);
  const inGang = gangReason(deps, record);
  if (inGang !== undefined) return { cause: "gang", text: deps.stalls.explain(record.id, inGang) };
  if (blocker?.kind === "restrained" && !isOrHasHeldAttempt(deps, record))
    return whyRestrained(deps, spec, blocker.why);
  if (group && kind !== "no-permit") return groupReason(deps, record, state, group);
  return state === "WAITING" ? whyQueued(deps, record, kind === "no-permit") : null;
}

function whyQueued(deps: PresenterDeps, record: TaskRecord, awaitsPermit: boolean): Reason | null {
  const { spec } = record.decided;
  // During its claim, its own reservation would seem to be in its way.
  if (spec.resources && deps.workers.list().some(({ task }) => task === record.id)) return null;
  const lacksPermit = awaitsPermit && (isGroup(spec) || isRunnable(deps, needsOf(spec)));
  const reason = lacksPermit ? whyNoPermit(deps, spec) : whyUnclaimed(deps, record);
  return withCap(deps, record, withSubmitters(deps, record, reason));
}

/** The cap comes first if the task would wait for it even with a free card. */
function withCap(deps: PresenterDeps, record: TaskRecord, reason: Reason | null): Reason | null {
  if (reason !== null && !busyCauses.has(reason.cause)) return reason;
  const text = deps.gpuCap.why(record);
  return text === undefined ? reason : { cause: "gpu-cap", text };
}

const busyCauses = new Set<TaskCause>(["slots-busy", "resources-busy", "pool", "data"]);

function withSubmitters(deps: PresenterDeps, record: TaskRecord, reason: Reason | null) {
  if (reason === null || !busyCauses.has(reason.cause)) return reason;
  return whyHeldBySubmitters(deps, record, deps.submitters) ?? reason;
}

const restraints: Readonly<Record<Restraint, Reason>> = {
  paused: { cause: "group-paused", text: "its group is paused" },
  cancelled: { cause: "group-cancelled", text: "its group is being cancelled" },
  full: {
    cause: "max-parallel",
    text: "waiting for a place, because its group limits how many members run at once",
  },
  gang: { cause: "gang", text: "waiting for its gang" },
};

function whyRestrained({ replica }: PresenterDeps, { member }: TaskSpec, why: Restraint): Reason {
  if (member === undefined || !replica.damaged.has(member.group)) return restraints[why];
  return { cause: "record-damaged", text: "the record of its group is damaged on this node" };
}

/** The counts, and why the group does not move if none of its members is running. */
function groupReason(
  deps: PresenterDeps,
  { id, decided }: TaskRecord,
  state: TaskState,
  group: GroupView,
): Reason {
  const { spec } = decided;
  const asks = openQuestions(spec).length > 0;
  const reason = (cause: TaskCause, delay?: string): Reason => {
    const status = groupStatus(decided, delay);
    return { cause: asks ? "approval" : cause, text: describeStatus(group, status), status };
  };
  const unfinished = state === "PAUSED" ? [] : unfinishedMembers(deps, spec);
  const held = unfinished.find((member) => isOrHasHeldAttempt(deps, member));
  const stalled = unfinished.find((member) => isStalled(deps, member));
  const stuck = held ?? stalled ?? (group.running === 0 ? unfinished[0] : undefined);
  if (stuck === undefined) {
    const isTypePaused = deps.named.get("pause", spec.type) !== undefined;
    if (isTypePaused) return reason("type-paused", describePausedType(spec.type));
    return reason(deps.stalls.has(id) ? "files" : "members", deps.stalls.causeOf(id));
  }
  const stuckState = deps.startGate.stateOf(stuck);
  const why = reasonWithCleanup(deps, stuck, stuckState, groupOf(deps, stuck, stuckState));
  if (!why) return reason("members");
  const { step, index } = stuck.decided.spec.member ?? {};
  const name = [step ?? "member", index].filter((part) => part !== undefined).join(" ");
  return reason(why.cause, `${name}: ${why.text}`);
}

function unfinishedMembers(deps: PresenterDeps, { progress }: TaskSpec): readonly TaskRecord[] {
  if (progress === undefined) return [];
  return progress.active
    .flatMap((each) => deps.replica.rows.get(deps.memberStates.idOf(progress, each))?.record ?? [])
    .filter(({ decided }) => decided.value.phase !== "CLOSED");
}

function isOrHasHeldAttempt(deps: PresenterDeps, record: TaskRecord): boolean {
  const { spec, value } = record.decided;
  if (value.phase === "CLAIMED") return deps.startGate.heldReason(record) !== undefined;
  return unfinishedMembers(deps, spec).some((member) => isOrHasHeldAttempt(deps, member));
}

/** Whether the member is a group that lacks a record, data or an approval, or has such a member. */
function isStalled(deps: PresenterDeps, { id, decided: { spec } }: TaskRecord): boolean {
  if (openQuestions(spec).length > 0) return true;
  if (deps.stalls.has(id) || deps.memberStates.damagedMember(spec.progress)) return true;
  return unfinishedMembers(deps, spec).some((member) => isStalled(deps, member));
}

function whyUnclaimed(deps: PresenterDeps, record: TaskRecord): Reason | null {
  const { spec } = record.decided;
  if (isGroup(spec)) return null;
  const needs = needsOf(spec);
  const fault = clusterTypeFault(deps, needs);
  const all = withKeptRoom(deps, record, needs, workerGroups(deps, needs));
  const why = withBorrowedNodes(deps, record, all, (usable) =>
    withHealth(deps, record, usable, (groups) => whyWaiting(needs, fault, groups)),
  );
  if (why === "") return null;
  const cause = causeOfLeaving(deps.members, record) ?? waitingCause(needs, fault, all);
  const features = featuresSomeNodeLacks(deps, needs);
  if (features.length > 0)
    return {
      cause,
      text: `${why} (counting only nodes that support ${describeFeatures(features)})`,
    };
  const text = cause === "resources-busy" ? withPortHolders(deps, spec, all, why) : why;
  return { cause, text: withSleepers(deps, needs, text) };
}

/**
 * Why the next attempt has not started. If the last attempt has no outcome, it was released because
 * its files could not be fetched.
 */
function whyDelayed({ members }: PresenterDeps, record: TaskRecord): Reason {
  const last = record.ended[record.decided.value.n];
  if (last !== undefined) return whyRetrying(record, last);
  const sources = new Set([record.origin, ...votersOf(record)]);
  const unreachable = [...sources].filter(
    (node) => !members.isAlive(node) && !members.isRetired(node),
  );
  const names = unreachable.map(members.nameOf).join(" or ");
  const which = names === "" ? "could not be fetched" : `${names} may have`;
  return { cause: "files", text: `waiting for its files, which ${which}` };
}
