import { restoredReason } from "../../core/backup/backup.ts";
import type { Reason, TaskCause } from "../../core/causes.ts";
import { imageFor } from "../../core/driver/choice.ts";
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
import { isGroup, isGang } from "../../core/spec/kinds.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { typeVersionOf, type TaskFiles, submittedFileOf } from "../../core/spec/submitted-file.ts";
import { runVariables, typeToRun } from "../../core/task-type/run-variables.ts";
import type { TypeEntry } from "../../core/task-type/type-entry.ts";
import { canExpire } from "../../core/task/expiry.ts";
import type { GroupView } from "../../core/task/group-view.ts";
import type { Restraint } from "../../core/task/restraint.ts";
import { whyRetrying } from "../../core/task/retry.ts";
import { isFinal, type TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { toTaskView } from "../../core/task/to-view.ts";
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
import { entryOfTask, fileUnreadField } from "../files/submitted-files.ts";
import { whyAwaitsData, withHealth } from "../health/explain-health.ts";
import type { Health } from "../health/health.ts";
import { causeOfLeaving } from "../health/left-to-others.ts";
import { featuresSomeNodeLacks } from "../membership/feature-gate.ts";
import { hostsOf } from "../membership/hosts.ts";
import type { Members } from "../membership/members.ts";
import type { CleanupIndex } from "../replica/cleanup-index.ts";
import type { DataIndex } from "../replica/data-index.ts";
import type { Replica } from "../replica/replica.ts";
import { withBorrowedNodes } from "./borrowed-nodes.ts";
import { showCleanups, whyCleanupBlocks } from "./cleanups.ts";
import { withDamagedData } from "./damaged-data.ts";
import { gangReason, type GangReasonDeps } from "./gang-reason.ts";
import { type AnnouncedRoom, withKeptRoom } from "./kept-reason.ts";
import { type KeptViewDeps, keptViewOf } from "./kept-view.ts";
import type { MemberStates } from "./member-states.ts";
import { type NoticesDeps, showNotifications } from "./notifications.ts";
import { whyNoPermit } from "./pool-reasons.ts";
import { withPortHolders } from "./port-holders.ts";
import type { ExplainPreemption } from "./preemptions.ts";
import { directoryOf } from "./result-directory.ts";
import { hasScheduleChanged, type ScheduleChangesDeps } from "./schedule-changes.ts";
import { withPortsInEffect } from "./shared-ports.ts";
import type { Stalls } from "./stalls.ts";
import type { StartGate } from "./start-gate.ts";
import { type SubmittersCache, whyHeldBySubmitters } from "./submitters.ts";

interface PresenterDeps extends NoticesDeps, GangReasonDeps, ScheduleChangesDeps, KeptViewDeps {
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

/** Builds the user's view of a task from its record and this node's view of the cluster. */
export interface TaskPresenter {
  stateOf(record: TaskRecord): TaskState;
  show(record: TaskRecord): TaskView;
  /** Like `show`, but looks up each task type only once. */
  showAll(records: readonly TaskRecord[]): readonly TaskView[];
}

type TypeLookup = (name: string) => TypeEntry | undefined;

export function createTaskPresenter(
  services: Omit<PresenterDeps, "submitters" | "lastingRuns">,
): TaskPresenter {
  let rooms: readonly AnnouncedRoom[] | undefined;
  const keptRooms = { ...services.keptRooms, list: () => (rooms ??= services.keptRooms.list()) };
  const deps: PresenterDeps = {
    ...services,
    keptRooms,
    submitters: new Map(),
    lastingRuns: new Map(),
  };
  const { ports } = deps;
  function clearCaches(): void {
    deps.submitters.clear();
    deps.lastingRuns.clear();
    rooms = undefined;
  }
  return {
    stateOf: deps.startGate.stateOf,
    show(record) {
      clearCaches();
      return withDamagedData(deps, record, show(deps, record, ports.types.lookup));
    },
    showAll(records) {
      clearCaches();
      const seen = new Map<string, TypeEntry | undefined>();
      const lookup: TypeLookup = (name) => {
        if (!seen.has(name)) seen.set(name, ports.types.lookup(name));
        return seen.get(name);
      };
      return records.map((record) => withDamagedData(deps, record, show(deps, record, lookup)));
    },
  };
}

function show(deps: PresenterDeps, record: TaskRecord, lookup: TypeLookup): TaskView {
  const { spec } = record.decided;
  const state = deps.startGate.stateOf(record);
  const pinned = typeVersionOf(spec) && entryOfTask(deps.ports, spec);
  const entry = pinned || lookup(spec.type);
  const type = entry?.type && typeToRun(entry.type, spec);
  const { defaults, given } = runVariables(type, spec, deps.options.strictEnvironment);
  const group = groupOf(deps, record, state);
  const view = toTaskView(record, {
    state,
    scheduleChanged: hasScheduleChanged(deps, spec),
    group,
    isUnstarted: group !== undefined && isUnstarted(deps, record, group),
    reason: reasonWithCleanup(deps, record, state, group),
    progress: deps.runs.progress.get(record.id),
    owner: deps.replica.rows.ownerOf(record),
    retriedBy: deps.replica.rows.retriedBy(record.id),
    kept: keptViewOf(deps, record),
    cleanups: showCleanups(deps, record, deps.startGate.stateOf),
    notifications: showNotifications(deps, record),
    resultDirectory: group ? "" : directoryOf(deps, record),
    type: {
      environment: defaults,
      digest: entry?.digest ?? digestElsewhere(deps, spec),
      timeoutMs: type?.timeoutMs ?? 0,
      image: type && imageFor(type, spec),
      ...fileUnreadField(deps.ports, spec),
    },
    variables: given,
    nodeName: (id) => record.imported?.names[id] ?? deps.members.nameOf(id),
    hostOf: (id) => hostsOf(deps, [id, deps.options.nodeId])[0] ?? "",
    closesAt: (id) => deps.members.find(id)?.member.temporary?.closesAt,
    holderName: (id) => (deps.members.isRetired(id) ? undefined : deps.members.nameOf(id)),
  });
  return withPortsInEffect(deps, record, view);
}

function groupOf(
  { memberStates }: PresenterDeps,
  { decided: { spec } }: TaskRecord,
  state: TaskState,
): GroupView | undefined {
  if (!isGroup(spec)) return undefined;
  return groupView(spec, isFinal(state), memberStates.forViews(spec.progress));
}

function isUnstarted(deps: PresenterDeps, { id, decided }: TaskRecord, group: GroupView): boolean {
  const { spec, value } = decided;
  if (spec.progress === undefined || value.n > 0) return false;
  if (isGang(spec)) return canExpire(decided);
  if (group.succeeded + group.failed + group.running > 0) return false;
  if (group.cancelled === 0 && value.phase !== "CLOSED") {
    return deps.memberStates.isIdle(spec.progress);
  }
  // The counts do not say whether a cancelled member ran. A member that is a group has no node.
  const members = deps.replica.rows.membersOf(id);
  const isComplete = spec.workflow === undefined && members.length >= group.cancelled;
  return group.total > 0 && isComplete && !members.findLast(({ node }) => node !== undefined);
}

/** The digest of a type that this node lacks, taken from a live node that has it. */
function digestElsewhere({ members }: PresenterDeps, task: TaskFiles): string {
  const digests = members.others().map((node) => members.find(node)?.member.types[task.type]);
  return digests.find((digest) => digest !== undefined) ?? submittedFileOf(task)?.sha256 ?? "";
}

function reasonWithCleanup(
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
