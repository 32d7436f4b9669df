import { assert } from "../../core/errors.ts";
import type { MemberState, StateOf } from "../../core/group/member-state.ts";
import { type TaskId, taskIdOf } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import type { LivePack } from "../../core/spec/pack.ts";
import type { Active, Progress } from "../../core/spec/progress.ts";
import { claimableInMs } from "../../core/task/claimable-at.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { ProgressBoard } from "../execution/progress.ts";
import type { Members } from "../membership/members.ts";
import type { GoneNumbers } from "../replica/gone-numbers.ts";
import type { Replica } from "../replica/replica.ts";

interface MemberStatesDeps {
  readonly ports: EnginePorts;
  readonly replica: Replica;
  readonly gone: GoneNumbers;
  readonly members: Members;
}

/** Looks up the active members of groups in this node's replica. */
export interface MemberStates {
  idOf(progress: Progress, member: Active): TaskId;
  /** Whether this node has, or has had, the member's record. */
  hasArrived(progress: Progress, member: Active): boolean;
  /** Each member is looked up once, so the states do not change between calls of the result. */
  snapshot(progress: Progress | undefined): StateOf;
  /** Like `snapshot`, with the items of running packs. No decision may depend on it. */
  forViews(progress: Progress | undefined): StateOf;
  /** How far the current attempt of a running pack is, if its node has said so. */
  livePack(id: TaskId): LivePack | undefined;
  /**
   * An active member whose record is damaged on this node, if the group can do nothing but wait for
   * it: no other member is active, or the group is a gang.
   */
  damagedMember(progress: Progress | undefined): TaskId | undefined;
  /** Whether no member of the group has been claimed or has ended, or its gang has not started. */
  isIdle(progress: Progress): boolean;
}

/** An id is a hash, and a group needs those of all its active members for each change. */
const idsCachedMax = 20 * limits.activeMembersMax;
/** Otherwise the ids of ended members would fill the cache, which takes about 6 MB. */
const idsCachedMsMax = 60_000;

const unseen: MemberState = { kind: "waiting", tries: 0 };

export function createMemberStates(deps: MemberStatesDeps, board: ProgressBoard): MemberStates {
  const { replica, gone } = deps;
  const idOf = cachedIds(deps.ports);

  function stateOf(progress: Progress, member: Active): MemberState {
    const id = idOf(progress, member);
    const row = replica.rows.get(id);
    if (row === undefined) {
      const isDeleted = replica.removed.has(id) || gone.has(numberOf(progress, member));
      return isDeleted ? { kind: "cancelled" } : unseen;
    }
    if (row.finishedAt === 0) return row.record ? unfinishedState(deps, row.record) : unseen;
    const pack = row.details?.member?.pack;
    if (row.bucket === "SUCCESS") return { kind: "succeeded", pack };
    return { kind: row.bucket === "STOPPED" ? "cancelled" : "failed", pack };
  }

  return {
    idOf,
    hasArrived: (progress, member) => stateOf(progress, member) !== unseen,
    snapshot(progress) {
      const states = new Map<TaskId, MemberState>();
      return (member) => {
        if (progress === undefined) return unseen;
        const id = idOf(progress, member);
        const state = states.get(id) ?? stateOf(progress, member);
        states.set(id, state);
        return state;
      };
    },
    forViews: (progress) => (member) => {
      if (progress === undefined) return unseen;
      const state = stateOf(progress, member);
      if (state.kind !== "running") return state;
      const live = livePack(deps, board, idOf(progress, member));
      return live ? { ...state, live } : state;
    },
    livePack: (id) => livePack(deps, board, id),
    damagedMember(progress) {
      if (progress === undefined || replica.damaged.size === 0) return undefined;
      const active = progress.active.map((member) => idOf(progress, member));
      const damaged = active.filter((id) => replica.damaged.has(id));
      return progress.gang || damaged.length === active.length ? damaged[0] : undefined;
    },
    isIdle(progress) {
      if (progress.gang !== undefined) return progress.gang.go === undefined;
      return (
        /^[.r]*$/.test(progress.steps) &&
        Object.values(progress.tallies).every((tally) => tally.succeeded + tally.failed === 0) &&
        progress.active.every((member) => {
          const state = stateOf(progress, member);
          return state.kind === "waiting" && state.tries === 0;
        })
      );
    },
  };
}

function cachedIds({ clock, hash }: EnginePorts): MemberStates["idOf"] {
  const ids = new Map<number, { origin: string; boot: number; id: TaskId }>();
  let clearedAt = clock.monotonic();
  return (progress, member) => {
    const { origin, boot, seq } = numberOf(progress, member);
    const cached = ids.get(seq);
    if (cached?.origin === origin && cached.boot === boot) return cached.id;
    const now = clock.monotonic();
    if (ids.size >= idsCachedMax || now - clearedAt >= idsCachedMsMax) {
      ids.clear();
      clearedAt = now;
    }
    const id = taskIdOf(hash, { kind: "origin", origin, boot, seq });
    ids.set(seq, { origin, boot, id });
    return id;
  };
}

/** Progress is not stored, so nodes agree on it only while the pack's node repeats it. */
function livePack(
  { replica, members }: MemberStatesDeps,
  board: ProgressBoard,
  id: TaskId,
): LivePack | undefined {
  const live = board.get(id)?.pack;
  const record = live && replica.rows.get(id)?.record;
  if (record === undefined || record.forced) return undefined;
  const { value } = record.decided;
  const isCurrent = value.phase === "CLAIMED" && value.n === live?.attempt;
  if (!isCurrent || !members.isAlive(value.owner)) return undefined;
  // Without a quorum, the pack stays claimed after its end.
  return members.whyUndecided(votersOf(record)) === undefined ? live : undefined;
}

function numberOf({ sources }: Progress, [source, seq]: Active) {
  const pair = sources[source];
  assert(pair !== undefined, `a group has no source ${source}`);
  return { origin: pair[0], boot: pair[1], seq };
}

function unfinishedState({ ports, members }: MemberStatesDeps, record: TaskRecord): MemberState {
  if (record.forced) return { kind: "failed" };
  const { value, spec } = record.decided;
  const tries = value.ended ?? 0;
  if (value.phase !== "OPEN" || spec.progress !== undefined) return { kind: "running", tries };
  const isDelayed = claimableInMs(record, { now: ports.clock.now(), time: members.time }) > 0;
  return { kind: isDelayed ? "delayed" : "waiting", tries };
}
