import { advanceTry, type GangFacts, isStranded } from "../../core/gang/advance.ts";
import { neverStarts } from "../../core/gang/gang.ts";
import type { Seat } from "../../core/gang/seat.ts";
import { countEnds, initialProgress } from "../../core/group/advance.ts";
import { groupOutcome } from "../../core/group/counts.ts";
import { withLaunches } from "../../core/group/launch.ts";
import type { Plan } from "../../core/group/plan.ts";
import { type TaskId, taskIdOf } from "../../core/ids.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import type { GangTry } from "../../core/spec/gang-try.ts";
import { type Progress, stepCodes } from "../../core/spec/progress.ts";
import type { EngineOptions } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import { decideAfterClaim } from "../consensus/after-claim.ts";
import { hostsOf } from "../membership/hosts.ts";
import type { Gangs } from "../query/gangs.ts";
import type { MemberStates } from "../query/member-states.ts";
import type { StartGate } from "../query/start-gate.ts";
import type { CleanupIndex } from "../replica/cleanup-index.ts";
import type { Proposal, ProposeDeps } from "./propose.ts";

export interface GangChangeDeps extends ProposeDeps {
  readonly options: EngineOptions;
  readonly session: Session;
  readonly memberStates: MemberStates;
  readonly startGate: StartGate;
  readonly gangs: Gangs;
  readonly cleanupIndex: CleanupIndex;
}

/** The next change of a gang's register, if any. @see docs/protocol.md#gangs */
export async function nextGangChange(
  deps: GangChangeDeps,
  group: TaskRecord,
  plan: Plan,
): Promise<Proposal | undefined> {
  const { ports, memberStates } = deps;
  const { spec, value } = group.decided;
  const before = spec.progress ?? initialProgress(plan, value.n, ports.clock.now());
  const { gang, round } = before;
  const isCancelled = spec.cancelledIn === value.n;
  // Members stay active until the whole try has ended, so that its outbox can be created again.
  const counted = countEnds(before, memberStates.snapshot(before));
  const haveEnded = counted.active.length === 0;
  if (gang !== undefined) releaseUnreachable(deps, group, gang);
  if (gang === undefined || round < value.n || isCancelled) {
    if (!haveEnded) return undefined;
    if (isCancelled) return ending(deps, group, plan, { ...counted, round: value.n });
    return nextTry(deps, group, counted, { failures: 0 });
  }
  const facts = await factsOf(deps, group, gang);
  const next = advanceTry(gang, facts);
  if (next !== gang) return { spec: { ...spec, progress: withTry(before, next, facts.now) } };
  const notBefore = gang.stop?.againAt;
  if (haveEnded && notBefore !== undefined) {
    return nextTry(deps, group, counted, { failures: gang.failures, notBefore });
  }
  return haveEnded || isStranded(gang, facts) ? ending(deps, group, plan, counted) : undefined;
}

/** The wait for nodes is no part of a gang's run time. */
function withTry(before: Progress, gang: GangTry, now: number): Progress {
  const isFirstStart = gang.number === 1 && gang.go !== before.gang?.go;
  return { ...before, gang, ...(isFirstStart && { startedAt: now }) };
}

async function factsOf(deps: GangChangeDeps, group: TaskRecord, gang: GangTry): Promise<GangFacts> {
  const { ports, members, gangs, startGate } = deps;
  const { retry, onLost } = group.decided.spec;
  const seats = await Promise.all(gang.members.map((id) => fetchSeat(deps, id)));
  return {
    seats,
    standing: startGate.blocker(group)?.kind === "group" ? gangs.standingOf(group.id) : undefined,
    isStalled: gangs.isStalled(group.id),
    policy: { retry, onLost },
    now: Math.round(members.time()),
    random01: ports.random.float(),
    nameOf: members.nameOf,
    hostsOf: (nodes) => hostsOf(deps, nodes),
  };
}

async function fetchSeat({ replica, gangs }: GangChangeDeps, id: TaskId): Promise<Seat> {
  return gangs.seatOf(replica.live(id)?.published ?? (await replica.fetch(id)));
}

/** Frees the members that unreachable nodes had claimed and now cannot start. */
function releaseUnreachable(deps: GangChangeDeps, group: TaskRecord, gang: GangTry): void {
  const { ports, replica, members, decisions } = deps;
  for (const id of gang.members) {
    const task = replica.live(id);
    const value = task?.working.decided.value;
    if (task === undefined || value?.phase !== "CLAIMED" || members.isAlive(value.owner)) continue;
    if (!neverStarts(group.decided, id, value.n) || decisions.isBusy(id)) continue;
    const command = { kind: "release", n: value.n, at: ports.clock.now() } as const;
    decideAfterClaim(deps, task, { command }).catch((error: unknown) =>
      ports.log.debug("could not release a member", { task: id, reason: errorMessage(error) }),
    );
  }
}

async function isCleaningUp(deps: GangChangeDeps, gang: GangTry | undefined): Promise<boolean> {
  const members = await Promise.all((gang?.members ?? []).map((id) => deps.replica.fetch(id)));
  return members.some((member) => member && deps.cleanupIndex.unended(member) !== undefined);
}

/** Launches a new member for every rank, once the cleanups of the earlier ones have ended too. */
async function nextTry(
  deps: GangChangeDeps,
  group: TaskRecord,
  { problems: _problems, ...before }: Progress,
  retry: Pick<GangTry, "failures" | "notBefore">,
): Promise<Proposal | undefined> {
  const { ports, options, session, startGate } = deps;
  if (startGate.blocker(group)?.kind !== "group") return undefined;
  if (await isCleaningUp(deps, before.gang)) return undefined;
  const { spec, value } = group.decided;
  const total = spec.array?.total ?? 0;
  const source = { origin: options.nodeId, boot: session.boot };
  const seq = session.seq + 1;
  session.seq += total;
  const positions = Array.from({ length: total }, (_, rank) => rank);
  const gang: GangTry = {
    ...retry,
    number: (before.gang?.number ?? 0) + 1,
    members: positions.map((rank) =>
      taskIdOf(ports.hash, { kind: "origin", ...source, seq: seq + rank }),
    ),
    refused: positions.map(() => 0),
  };
  const tallies = { 0: { total, next: total, succeeded: 0, failed: 0, cancelled: 0 } };
  const progress = withLaunches(
    { ...before, round: value.n, steps: stepCodes.running, tallies, gang },
    [{ step: 0, seq, positions, ...(before.gang && { replaces: before.gang.members }) }],
    { ...source, voters: votersOf(group), now: ports.clock.now() },
  );
  return { spec: { ...spec, progress } };
}

/** A member on a lost node stays active, so that a retry of the gang waits for it. */
function ending(
  { ports }: GangChangeDeps,
  group: TaskRecord,
  plan: Plan,
  last: Progress,
): Proposal {
  const { outbox: _delivered, ...rest } = last;
  const { gang, tallies } = last;
  const { spec, value } = group.decided;
  const isSuccess = gang?.go && !gang.stop && tallies[0]?.succeeded === gang.members.length;
  const bad = spec.cancelledIn === value.n ? stepCodes.cancelled : stepCodes.failed;
  const progress = {
    ...rest,
    steps: isSuccess ? stepCodes.succeeded : bad,
    ...(gang?.stop && { problems: { 0: gang.stop.reason } }),
  };
  const next = { ...spec, progress };
  return { spec: next, end: { why: "done", outcome: groupOutcome(next, plan, ports.clock.now()) } };
}
