import type { Reason } from "../../core/causes.ts";
import { shortIdDigits } from "../../core/ids.ts";
import { isPermitted } from "../../core/pool/pool.ts";
import { epochOf } from "../../core/record/chain.ts";
import { votersOf, type TaskRecord } from "../../core/record/record.ts";
import { type Value, initialValue } from "../../core/register/value.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { whyLeased, whyOwnerAway, whyOwnerRemoved } from "../../core/task/lost-owner.ts";
import { permitRule } from "../../core/task/permit-rule.ts";
import { restraintOn } from "../../core/task/restraint.ts";
import { type StartBlocker, type StartFacts, startBlocker } from "../../core/task/start-blocker.ts";
import { type TaskState, taskState } from "../../core/task/state.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import { damagedVote } from "../consensus/decisions.ts";
import { isOnlyVoter } from "../consensus/only-voter.ts";
import { whyNoQuorum } from "../consensus/take-over.ts";
import type { Votes } from "../consensus/votes.ts";
import type { UnrecordedAttempts } from "../execution/unrecorded-attempts.ts";
import type { Members } from "../membership/members.ts";
import type { CleanupIndex } from "../replica/cleanup-index.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { Replica } from "../replica/replica.ts";
import { cleanupBlocker } from "./cleanups.ts";
import type { Gangs } from "./gangs.ts";
import type { MemberStates } from "./member-states.ts";

interface StartGateDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
  readonly votes: Votes;
  readonly unrecorded: UnrecordedAttempts;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly cleanupIndex: CleanupIndex;
  readonly memberStates: MemberStates;
  readonly gangs: Gangs;
}

/** Collects this node's facts about a task and passes them to the pure rules in `startBlocker`. */
export interface StartGate {
  blocker(record: TaskRecord): StartBlocker | undefined;
  /** For a task that is about to be created and has no votes yet. */
  blockerOfNew(spec: TaskSpec): StartBlocker | undefined;
  /** Why no change to the task, not even its outcome, can be decided now; otherwise undefined. */
  heldReason(record: TaskRecord): Reason | undefined;
  stateOf(record: TaskRecord): TaskState;
}

export function createStartGate(deps: StartGateDeps): StartGate {
  const { ports, members, unrecorded } = deps;
  const common = ({ type, hours }: TaskSpec): StartFacts => ({
    hoursInMs: hours && hoursInMs(ports, hours),
    isTypePaused: deps.named.get("pause", type) !== undefined,
    now: ports.clock.now(),
    time: members.time,
    features: deps.options.features,
  });
  const factsOf = (record: TaskRecord): StartFacts => ({
    ...common(record.decided.spec),
    hasPermit: hasPermit(deps, record),
    heldReason:
      record.decided.value.phase === "CLOSED" ? undefined : heldReason(deps, record)?.text,
    isRecovering: unrecorded.has(record.id),
    cleanup: cleanupBlocker(deps, record),
    restraint: restraintOn(record, (id) => deps.replica.live(id)?.published),
    awaitsGang: deps.gangs.holdsBack(record),
  });
  return {
    blocker: (record) => startBlocker(record, factsOf(record)),
    blockerOfNew(spec) {
      const decided = { epoch: 0, value: initialValue(""), spec };
      return startBlocker({ decided, seq: 1, forced: false }, common(spec));
    },
    heldReason: (record) => heldReason(deps, record) ?? whyMemberHolds(deps, record),
    stateOf(record) {
      const { progress } = record.decided.spec;
      const facts = factsOf(record);
      if (progress === undefined) return taskState(record, facts);
      return taskState(record, {
        ...facts,
        heldReason: facts.heldReason ?? whyMemberHolds(deps, record)?.text,
        isIdle: deps.memberStates.isIdle(progress),
      });
    },
  };
}

function hoursInMs(
  { calendar, clock }: EnginePorts,
  { from, to, timezone }: NonNullable<TaskSpec["hours"]>,
): number {
  const minutes = calendar.timetable({
    when: `* ${from}-${to - 1} * * *`,
    timezone,
    seed: "",
    anchor: 0,
  });
  const now = clock.now();
  return (minutes.next(now - 60_000) ?? now) - now;
}

function hasPermit({ named }: StartGateDeps, record: TaskRecord): boolean {
  const rule = permitRule(record.decided.spec);
  const pool = rule && named.get("pool", rule.pool);
  return pool !== undefined && isPermitted(pool, record);
}

function heldReason(deps: StartGateDeps, record: TaskRecord): Reason | undefined {
  const { members, pendingSubmissions } = deps;
  const pending = pendingSubmissions.reasonOf(record);
  if (pending !== undefined) return { cause: "key-undecided", text: pending };
  if (lacksOnlyVote(deps, record)) return { cause: "record-damaged", text: damagedVote };
  const { value } = record.decided;
  const undecided = whyNoQuorum(members, votersOf(record));
  return value.phase === "CLAIMED" ? whyClaimHeld(deps, record, value, undecided) : undecided;
}

/** This is no blocker, because the group must still launch its other members. */
function whyMemberHolds({ memberStates }: StartGateDeps, record: TaskRecord): Reason | undefined {
  const { value, spec } = record.decided;
  const id = value.phase === "OPEN" ? memberStates.damagedMember(spec.progress) : undefined;
  if (id === undefined) return undefined;
  const text = `the record of its member ${id.slice(0, shortIdDigits)} is damaged, and no other node has sent a copy`;
  return { cause: "record-damaged", text };
}

function lacksOnlyVote({ options, votes, replica }: StartGateDeps, record: TaskRecord): boolean {
  const { id } = record;
  if (!isOnlyVoter(options.nodeId, record) || votes.get(id, epochOf(record))) return false;
  // The task may have ended since `record` was read. Its vote is then only on disk.
  return (replica.live(id)?.working.decided.value.phase ?? "CLOSED") !== "CLOSED";
}

/** `undecided` is the reason why the voters have no quorum, if they have none. */
function whyClaimHeld(
  { members, options, session }: StartGateDeps,
  { decided, ended }: TaskRecord,
  { n, owner, stop }: Extract<Value, { phase: "CLAIMED" }>,
  undecided: Reason | undefined,
): Reason | undefined {
  if (owner === options.nodeId && session.storeProblem !== undefined)
    return { cause: "store-failed", text: session.storeProblem };
  const awayMs = members.awayMs(owner);
  if (awayMs === undefined) {
    if (members.isStoreless(owner)) return whyStoreless(members.nameOf(owner));
    return undecided ?? (ended[n] && { cause: "lease", text: whyLeased(n, stop) });
  }
  if (members.find(owner) === undefined) return undecided;
  const node = members.nameOf(owner);
  const { onLost } = decided.spec;
  if (members.isRetired(owner))
    return undecided ?? { cause: "node-removed", text: whyOwnerRemoved(node) };
  // Rerunning or skipping the task needs a quorum, so report the missing quorum first.
  if (undecided && (onLost !== "hold" || undecided.cause === "voters-removed")) return undecided;
  return { cause: "node-unreachable", text: whyOwnerAway({ node, awayMs, onLost, stop }) };
}

function whyStoreless(node: string): Reason {
  const text = `${node} cannot write to its disk; the task's outcome is unknown until it can`;
  return { cause: "store-failed", text };
}
