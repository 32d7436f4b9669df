import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import { valueIn } from "../../core/named/named.ts";
import { traitsOf } from "../../core/record/kind.ts";
import { votersOf, type TaskRecord, startingFiles } from "../../core/record/record.ts";
import { quorum } from "../../core/register/value.ts";
import { sleep } from "../../core/sleep.ts";
import { needsOf } from "../../core/spec/needs.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { KeySpace } from "../consensus/key-space.ts";
import type { Runs } from "../execution/runs.ts";
import type { Members } from "../membership/members.ts";
import type { PendingSubmissions } from "../replica/pending-submissions.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import { moveVoters } from "../replication/move-voters.ts";
import type { KeySpaceRepair } from "../submission/key-space-repair.ts";

interface HandoffDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly pendingSubmissions: PendingSubmissions;
  readonly members: Members;
  readonly decisions: Decisions;
  readonly keySpace: KeySpace;
  readonly runs: Runs;
  readonly keySpaceRepair: KeySpaceRepair;
}

const pollEveryMs = 20;
const retryEveryMs = 500;

/** When the handoff gives up. The rest waits until this node returns. */
interface Deadline {
  isPast(): boolean;
}

/**
 * Runs before this node stops. Waits for its unstarted claims to be released, then moves the
 * records that could not be decided without it to other nodes.
 */
export async function handOff(deps: HandoffDeps): Promise<void> {
  const { members, session } = deps;
  if (session.storeProblem !== undefined) return;
  if (members.others().length > 0) await handOffInTime(deps);
  if (members.sleeps(deps.options.nodeId)) warnOfHeldTasks(deps);
  else warnOfHeldSchedules(deps);
}

async function handOffInTime(deps: HandoffDeps): Promise<void> {
  const { ports, runs } = deps;
  const deadline = createDeadline(deps);
  while (runs.all().some(({ launched }) => !launched) && !deadline.isPast()) {
    await sleep(ports.clock, pollEveryMs);
  }
  let isDone = false;
  const work = handOffAll(deps, deadline).finally(() => (isDone = true));
  const isOver = (): boolean => isDone || deadline.isPast();
  while (!isOver()) await Promise.race([work, sleep(ports.clock, pollEveryMs)]);
}

function warnOfHeldTasks(deps: HandoffDeps): void {
  const held = [...deps.replica.liveTasks()].filter((task) => needsHandoff(deps, task));
  if (held.length === 0) return;
  deps.ports.log.warn(
    "could not hand over everything to a machine that stays on; the rest is held until this node is back",
    { records: held.length },
  );
}

/** The owner of a desktop may not know that the schedules of another machine depend on it. */
function warnOfHeldSchedules({ members, options, ports, replica }: HandoffDeps): void {
  if (members.others().every(members.isDeparting)) return;
  const needsThisNode = (voters: readonly NodeId[]): boolean =>
    voters.includes(options.nodeId) &&
    voters.filter(members.isAlive).length === quorum(voters.length);
  const held = [...replica.liveTasks()].filter(
    ({ working }) => valueIn(working, "schedule") && needsThisNode(votersOf(working)),
  );
  if (held.length === 0) return;
  ports.log.warn(
    "schedules stop until this node is back; if this machine is often off, set `sleeps = true` in its config",
    { schedules: held.length },
  );
}

function createDeadline({ ports: { clock }, session }: HandoffDeps): Deadline {
  const ms = session.isCordoned ? limits.drainedHandoffMsMax : limits.handoffMsMax;
  const at = clock.monotonic() + ms;
  return { isPast: () => clock.monotonic() >= at };
}

async function handOffAll(deps: HandoffDeps, deadline: Deadline): Promise<void> {
  // Until the key space has moved, new keyed tasks get this node as a voter.
  await Promise.all([handOffKeys(deps), handOffRecords(deps, deadline)]);
  while (!deadline.isPast() && (await handOffRecords(deps, deadline)));
}

/** An undrained node keeps the key space. If it never returns, its removal causes a takeover. */
async function handOffKeys(deps: HandoffDeps): Promise<void> {
  if (!mayStayAway(deps)) return;
  const record = deps.replica.live(deps.keySpace.id)?.working;
  const to = record && dependsOnThisNode(deps, record) ? successorsOf(deps, record) : [];
  if (to.length > 0) await deps.keySpaceRepair.moveTo(to);
}

/** Returns whether another pass could move more. A change in progress defers a record. */
async function handOffRecords(deps: HandoffDeps, deadline: Deadline): Promise<boolean> {
  const { replica, decisions, ports, session } = deps;
  const tasks = [...replica.liveTasks()].filter((task) => needsHandoff(deps, task));
  // Copying files can be slow, so tasks without files go first.
  const ordered = tasks.toSorted((a, b) => fileCount(a) - fileCount(b));
  const results = await mapConcurrent(ordered, limits.voteMovesMax, async (task) => {
    return !deadline.isPast() && needsHandoff(deps, task) && handOffRecord(deps, task);
  });
  if (results.includes(true)) return true;
  const isDeferred = tasks.some(({ id }) => decisions.isBusy(id));
  // A drained node may be leaving for good, so it waits for a successor that is only slow.
  const isOwed = (task: LiveTask): boolean =>
    needsHandoff(deps, task) && successorsOf(deps, task.working).length > 0;
  if (!isDeferred && !(session.isCordoned && tasks.some(isOwed))) return false;
  await sleep(ports.clock, isDeferred ? pollEveryMs : retryEveryMs);
  return true;
}

/** A node that is drained or sleeps may be gone for long. Any other is probably restarting. */
function mayStayAway({ session, members, options }: HandoffDeps): boolean {
  return session.isCordoned || members.sleeps(options.nodeId);
}

function needsHandoff(deps: HandoffDeps, { id, working }: LiveTask): boolean {
  if (working.removed || deps.pendingSubmissions.has(id)) return false;
  if (!dependsOnThisNode(deps, working)) return false;
  const { value } = working.decided;
  const { failsOver, isHandedOff } = traitsOf(working);
  if (!mayStayAway(deps))
    return isHandedOff && value.phase === "OPEN" && !runsOnlyHere(deps, working);
  const runsElsewhere = value.phase === "CLAIMED" && value.owner !== deps.options.nodeId;
  return failsOver && (value.phase === "OPEN" || runsElsewhere);
}

/** A handoff would make such a task depend on two machines instead of one. */
function runsOnlyHere({ members, options }: HandoffDeps, { decided }: TaskRecord): boolean {
  const [first, second] = members.eligible(needsOf(decided.spec));
  return first === options.nodeId && second === undefined;
}

/**
 * Whether this node is the only voter, or is drained and completes the quorum. An undrained node
 * does not shrink a quorum, or stopping a whole cluster would leave every vote with the last node.
 */
function dependsOnThisNode(deps: HandoffDeps, record: TaskRecord): boolean {
  const { members, options, session } = deps;
  const voters = votersOf(record);
  if (!voters.includes(options.nodeId)) return false;
  if (voters.length === 1) return true;
  const others = voters.filter((id) => id !== options.nodeId && members.isAlive(id));
  return session.isCordoned && others.length === 1 && members.others().some(acceptsTasks(members));
}

function acceptsTasks(members: Members): (id: NodeId) => boolean {
  return (id) => members.find(id)?.member.cordoned === false;
}

function fileCount({ working }: LiveTask): number {
  return startingFiles(working).length;
}

function successorsOf({ members }: HandoffDeps, record: TaskRecord): readonly NodeId[] {
  return members.successors(record, { isHandoff: true });
}

/** The record stays here if its successor does not store it in time. */
async function handOffRecord(deps: HandoffDeps, task: LiveTask): Promise<boolean> {
  try {
    return await moveVoters(deps, task, successorsOf(deps, task.working));
  } catch (error) {
    deps.ports.log.warn("could not hand over a task", {
      task: task.id,
      reason: errorMessage(error),
    });
    return false;
  }
}
