import { type Requirements, supports } from "../../core/features.ts";
import type { Hash, NodeId } from "../../core/ids.ts";
import { isAlive } from "../../core/membership/precedence.ts";
import type { SeenMember } from "../../core/membership/view.ts";
import { rendezvousOrder } from "../../core/placement/rank.ts";
import { directFirst, targetVoters, type Candidate } from "../../core/placement/target-voters.ts";
import { votersOf, type TaskRecord } from "../../core/record/record.ts";
import type { Clock } from "../../ports/clock.ts";
import { clockOffsetMs, clusterTime } from "./cluster-time.ts";
import type { MemberView } from "./member-view.ts";

/** Which members vote on a record. @see docs/protocol.md#choosing-voters */
export interface VoterChoice {
  /** Whether the node's votes must move: it is leaving, sleeps, or was permanently removed. */
  isDeparting(id: NodeId): boolean;
  /**
   * Chooses a task's voters: this node and two other fit nodes, or only this node if fewer than two
   * others are fit or it is departing. If `holder` is fit, it is the second.
   */
  votersFor(
    id: string,
    required: Requirements,
    without: ReadonlySet<NodeId>,
    holder?: NodeId,
  ): readonly NodeId[];
  /**
   * New voters for a record that loses a voter: three or one, or none if no node can take it. A
   * handoff excludes this node, and nodes whose clock differs from its own.
   */
  successors(record: TaskRecord, options?: { readonly isHandoff: boolean }): readonly NodeId[];
  /** Whether this node may make that other one a record's only voter, although it need not. */
  canVoteAlone(id: NodeId, required: Requirements): boolean;
}

interface Deps {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly hash: Hash;
  readonly view: MemberView;
  isRelayed(id: NodeId): boolean;
}

/** To be chosen as a voter, a node must have been alive this long and have a clock this close. */
const fitAfterMs = 3_000;
const clockOffsetMsMax = 2_000;

export function createVoterChoice(deps: Deps): VoterChoice {
  return {
    isDeparting: (id) => isDeparting(deps, id),
    votersFor: (id, required, without, holder) =>
      votersFor(deps, fitFor(deps, id, required, without), holder),
    successors: (record, options) => successors(deps, record, options?.isHandoff === true),
    canVoteAlone(id, required) {
      const seen = deps.view.byId().get(id);
      if (seen === undefined || !isFit(deps, seen, required)) return false;
      return seen.status === "alive" && !seen.member.cordoned && seen.member.storeless !== true;
    },
  };
}

function isDeparting({ view }: Deps, id: NodeId): boolean {
  const seen = view.byId().get(id);
  return seen?.status === "retired" || seen?.member.leaving === true || view.sleeps(id);
}

function votersFor(
  deps: Deps,
  fit: readonly NodeId[],
  holder: NodeId | undefined,
): readonly NodeId[] {
  const { self } = deps;
  // Its vote moves at once, and a lone voter needs no other node to agree to that.
  if (isDeparting(deps, self)) return [self];
  const [second, third] = fit.toSorted((a, b) => Number(b === holder) - Number(a === holder));
  return second === undefined || third === undefined ? [self] : [self, second, third];
}

/** The other nodes that are fit to vote on the task, in order of preference. */
function fitFor(
  deps: Deps,
  id: string,
  required: Requirements,
  without: ReadonlySet<NodeId>,
): readonly NodeId[] {
  const fit = deps.view
    .present()
    .filter((seen) => isFit(deps, seen, required) && !without.has(seen.member.id));
  return inOrder(deps, id, fit);
}

function inOrder(deps: Deps, id: string, members: readonly SeenMember[]): readonly NodeId[] {
  const nodes = members.map(({ member }) => member.id);
  return directFirst(rendezvousOrder(deps.hash, id, nodes), deps.isRelayed);
}

/** False for this node. */
function isFit(deps: Deps, seen: SeenMember, required: Requirements): boolean {
  const { self, clock } = deps;
  const { member, statusSince, isConnected } = seen;
  if (member.id === self || !canVote(deps, seen, required)) return false;
  const isStable = isAlive(seen) && clock.monotonic() - statusSince >= fitAfterMs;
  const offsetMs = clockOffsetMs(clock, seen);
  const isClockClose = offsetMs !== undefined && Math.abs(offsetMs) <= clockOffsetMsMax;
  return isStable && isConnected && isClockClose;
}

function canVote(deps: Deps, { member }: SeenMember, required: Requirements): boolean {
  return !member.syncing && !isDeparting(deps, member.id) && supports(required, member.features);
}

/**
 * Unlike a voter for a new task, a successor may have joined a moment ago: an operator who replaces
 * a machine does not wait, and the move first checks that the node responds.
 */
function successors(deps: Deps, record: TaskRecord, isHandoff: boolean): readonly NodeId[] {
  const { self, clock, view } = deps;
  const members = [...view.byId().values()];
  const correctOffsetMs = isHandoff ? 0 : clusterTime(clock, members) - clock.now();
  const { spec, value } = record.decided;
  const able = members.filter((seen) => canVote(deps, seen, spec) && canStore(self, seen));
  const candidates = inOrder(deps, record.id, able)
    .map((id): Candidate => {
      const seen = view.byId().get(id);
      const offsetMs = id === self ? 0 : ((seen && clockOffsetMs(clock, seen)) ?? Infinity);
      const isClockClose = Math.abs(offsetMs - correctOffsetMs) <= clockOffsetMsMax;
      return { id, isClockClose, isCordoned: seen?.member.cordoned === true };
    })
    .filter(({ id, isClockClose }) => !isHandoff || (id !== self && isClockClose));
  // A running task depends on its owner anyway, and this node needs no copy of the record.
  const owner = value.phase === "CLAIMED" ? [value.owner] : [];
  return targetVoters(candidates, [...owner, self, ...votersOf(record)]);
}

function canStore(self: NodeId, seen: SeenMember): boolean {
  const { id, storeless } = seen.member;
  return id === self || (isAlive(seen) && seen.isConnected && storeless !== true);
}
