import { formatDuration } from "../../core/duration.ts";
import type { TaskId } from "../../core/ids.ts";
import { withinCap } from "../../core/placement/gpu-cap.ts";
import {
  onePerGang,
  planId,
  type ReadyQueues,
  scanDepthMax,
  type WaitingTask,
} from "../../core/placement/ready-queue.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { amountText, gpuThousandthsOf, wholeGpu } from "../../core/resources/resources.ts";
import { gangOf } from "../../core/spec/kinds.ts";
import type { Needs } from "../../core/spec/needs.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Runs } from "../execution/runs.ts";
import { type GpuCapDeps, gpuCapOf, gpusLeftFor } from "../membership/gpu-cap.ts";
import type { Gangs } from "../query/gangs.ts";
import type { Replica } from "../replica/replica.ts";
import { cappedGpusOf, type FairShare } from "./fair-share.ts";
import { announcedKeeps, type HostsDeps } from "./hosts.ts";
import { createPreemptedFor, planIdOf } from "./preempted-for.ts";

interface CapDeps extends GpuCapDeps, HostsDeps {
  readonly gangs: Gangs;
  readonly ports: EnginePorts;
  readonly session: Session;
  readonly replica: Replica;
  readonly runs: Runs;
  readonly fairShare: FairShare;
}

interface Queued {
  readonly lists: ReadyQueues["lists"];
  entryOf(id: TaskId): WaitingTask | undefined;
}

type Owned = Pick<WaitingTask, "owner" | "needs" | "gang">;

/** Applies `gpus_per_owner` to waiting tasks. */
export interface GpuCap {
  applies(needs: Needs): boolean;
  /** Whether the owner's running tasks leave too little for this one, or for its whole gang. */
  isReached(task: Owned): boolean;
  /** For a queued task. The owner's earlier tasks count too. */
  admits(task: WaitingTask): boolean;
  /** The same for a task that is in no queue yet. */
  wouldAdmit(task: WaitingTask): boolean;
  /** Whether it admits more of the owner's tasks than fit together, because some are stuck. */
  isOverbooked(task: Owned): boolean;
  /** The waiting tasks for which attempts have just been stopped. It admits them first. */
  preemptedFor(): readonly TaskRecord[];
  /** Undefined unless the cap holds the task back. */
  why(record: TaskRecord): string | undefined;
  /** Call this whenever the queues or the running tasks may differ. */
  update(): void;
  /** Delays the owner's claims briefly, because other nodes may see other tasks as the first. */
  pause(task: Owned): void;
  /** Delays a new task likewise, because an earlier one may still be on its way to this node. */
  queued(task: WaitingTask): void;
  /** Delays claims while a task has left its queue, but does not count yet. */
  withdrawn(id: TaskId): void;
  isPaused(task: WaitingTask): boolean;
  /**
   * The tasks that it holds back, but only just after a capped task has left a place here. The
   * count may yet fall, as other ends arrive.
   */
  mayAdmitSoon(): readonly WaitingTask[];
  /** When to pick again, if a task was paused since the last call. */
  takeRetryMs(): number | undefined;
}

const pauseMs = 250;
/** Another node may be claiming the task that is overtaken, and a disk can make that slow. */
const overtakingPauseMs = 1_000;
const writeMs = 10;
const settleMs = 2_000;
const stuckAfterMs = 3_000;
/** A sync that keeps failing must not idle the node's cards for good. */
const catchUpMsMax = 30_000;

export function createGpuCap(deps: CapDeps, { lists, entryOf }: Queued): GpuCap {
  const { clock } = deps.ports;
  const admitted = new Map<string, readonly WaitingTask[]>();
  const admittedAt = new WeakMap<WaitingTask, number>();
  let leftAt = -Infinity;
  const applies = (needs: Needs): boolean =>
    cappedGpusOf(deps, needs) > 0 && gpuCapOf(deps) !== undefined;
  function isStuck(task: WaitingTask): boolean {
    // Others have waited for its sake, which would be in vain if its owner used up the cap.
    const keeps = [...announcedKeeps(deps).values()];
    if (keeps.some(({ id, hasTurn }) => hasTurn && id === planId(task))) return false;
    const since = admittedAt.get(task) ?? clock.monotonic();
    admittedAt.set(task, since);
    return clock.monotonic() - since >= stuckAfterMs;
  }
  const preemptedFor = createPreemptedFor(deps);
  const admittedOf = (owner: string, queues: ReturnType<Queued["lists"]>) =>
    admittedAmong(deps, owner, firstOf(deps, queues, owner), {
      preemptedFor: preemptedFor(),
      isStuck,
    });
  function firstAdmitted(owner: string): readonly WaitingTask[] {
    const first = admitted.get(owner) ?? admittedOf(owner, lists());
    admitted.set(owner, first);
    return first;
  }
  deps.runs.onFinish((id) => {
    const spec = deps.replica.live(id)?.working.decided.spec;
    if (spec && applies(spec)) leftAt = clock.monotonic();
  });
  const cap: GpuCap = {
    ...createPauses(deps, applies, lists),
    applies,
    preemptedFor,
    isReached: (task) => applies(task.needs) && isOver(deps, task),
    admits(task) {
      const { owner, needs } = task;
      if (!applies(needs)) return true;
      return firstAdmitted(owner).some((each) => planId(each) === planId(task));
    },
    isOverbooked({ owner, needs }) {
      if (!applies(needs)) return false;
      const wanted = firstAdmitted(owner).reduce((sum, each) => sum + amountOf(deps, each), 0);
      return wanted > gpusLeftFor(deps, owner);
    },
    wouldAdmit: (task) =>
      !applies(task.needs) || admittedOf(task.owner, [...lists(), [task]]).includes(task),
    why(record) {
      const task = ownedOf(deps, record);
      const entry = entryOf(record.id);
      cap.update();
      return cap.isReached(task) || (entry && !cap.admits(entry))
        ? describe(deps, task)
        : undefined;
    },
    update() {
      if (admitted.size > 0) admitted.clear();
    },
    mayAdmitSoon: () =>
      clock.monotonic() - leftAt < settleMs
        ? lists().flatMap(([head]) => (head && !cap.admits(head) ? head : []))
        : [],
  };
  return cap;
}

/** A task goes first if others have been stopped for it, also while it waits for a permit. */
function admittedAmong(
  deps: CapDeps,
  owner: string,
  tasks: readonly WaitingTask[],
  {
    preemptedFor,
    isStuck,
  }: { preemptedFor: readonly TaskRecord[]; isStuck: (task: WaitingTask) => boolean },
): readonly WaitingTask[] {
  const owed = preemptedFor.filter((record) => deps.replica.rows.ownerOf(record) === owner);
  const reserved = owed
    .filter((record) => tasks.every((task) => planId(task) !== planIdOf(record)))
    .map((record) => ownedOf(deps, record))
    .filter(({ needs }) => cappedGpusOf(deps, needs) > 0)
    .reduce((sum, task) => sum + amountOf(deps, task), 0);
  return withinCap(tasks, gpusLeftFor(deps, owner) - reserved, {
    amountOf: (each) => amountOf(deps, each),
    isStuck,
    hasBegun: (task) =>
      owed.some((record) => planIdOf(record) === planId(task)) ||
      (task.gang !== undefined && deps.gangs.vacanciesOf(task.gang)?.hasBegun === true),
  });
}

function ownedOf({ replica }: CapDeps, record: TaskRecord): Owned {
  const { spec } = record.decided;
  return { owner: replica.rows.ownerOf(record), needs: spec, gang: gangOf(spec) };
}

function createPauses(
  { ports: { clock }, members, session, replica }: CapDeps,
  applies: GpuCap["applies"],
  lists: Queued["lists"],
): Pick<GpuCap, "pause" | "queued" | "withdrawn" | "isPaused" | "takeRetryMs"> {
  const [ofOwners, ofTasks] = [new Map<string, number>(), new WeakMap<WaitingTask, number>()];
  const isContested = (needs: Needs): boolean => applies(needs) && !members.isAlone();
  /** Claims that are being written, although their tasks have already left the queues. */
  const unstored = new Set<TaskId>();
  let retryMs: number | undefined;
  let catchUpEndsAt: number | undefined;
  let caughtUpAt: number | undefined;
  /**
   * A node that has just started does not know which tasks began while it was down. And until its
   * peers plan with it, they may claim others in place of those that only it can run.
   */
  function catchUpPauseEnd(): number {
    if (members.others().length === 0) return 0;
    if (session.hasMatchedPeer)
      return catchUpEndsAt === undefined
        ? 0
        : (caughtUpAt ??= clock.monotonic()) + overtakingPauseMs;
    catchUpEndsAt ??= clock.monotonic() + catchUpMsMax;
    return Math.min(catchUpEndsAt, clock.monotonic() + pauseMs);
  }
  return {
    pause({ owner, needs }) {
      if (isContested(needs)) ofOwners.set(owner, clock.monotonic() + pauseMs);
    },
    queued(task) {
      if (!isContested(task.needs)) return;
      const isOvertaking = lists()
        .map((list) => list.at(-1))
        .some((last) => last?.owner === task.owner && last.priority < task.priority);
      ofTasks.set(task, clock.monotonic() + (isOvertaking ? overtakingPauseMs : pauseMs));
    },
    withdrawn(id) {
      const task = replica.live(id);
      if (task?.working.decided.value.phase !== "CLAIMED") return;
      if (task.published?.decided.value.phase === "CLAIMED") return;
      if (!isContested(task.working.decided.spec)) return;
      unstored.add(id);
      // The writer reports a failure.
      void Promise.allSettled([task.committed]).then(() => unstored.delete(id));
    },
    isPaused(task) {
      if (!applies(task.needs)) return false;
      const until = Math.max(
        ofOwners.get(task.owner) ?? 0,
        ofTasks.get(task) ?? 0,
        catchUpPauseEnd(),
        unstored.size > 0 || isStoringChange(replica, lists(), isContested)
          ? clock.monotonic() + writeMs
          : 0,
      );
      const leftMs = Math.ceil(until - clock.monotonic());
      if (leftMs > 0) retryMs = Math.min(retryMs ?? leftMs, leftMs);
      else ofOwners.delete(task.owner);
      return leftMs > 0;
    },
    takeRetryMs() {
      const taken = retryMs;
      retryMs = undefined;
      return taken;
    },
  };
}

/** A claim or an end counts once it is stored. Until then, this node plans from an old view. */
function isStoringChange(
  replica: Replica,
  lists: ReturnType<Queued["lists"]>,
  isCapped: GpuCap["applies"],
): boolean {
  const queued = lists.flatMap((list) =>
    list[0] && isCapped(list[0].needs) ? list.slice(0, scanDepthMax) : [],
  );
  return [...queued, ...replica.rows.bucket("claimed")].some(({ id }) => {
    const { working, published } = replica.live(id) ?? {};
    const isSame = working?.decided.value.phase === published?.decided.value.phase;
    return !isSame && working !== undefined && isCapped(working.decided.spec);
  });
}

/** These two are in thousandths. */
function capOf(deps: CapDeps): number {
  return Math.round((gpuCapOf(deps) ?? Infinity) * wholeGpu);
}

function amountOf({ gangs, replica }: CapDeps, { needs, gang }: Owned): number {
  const size = gang && replica.live(gang)?.working.decided.spec.array?.total;
  const count = (gang && gangs.vacanciesOf(gang)?.members.length) ?? size ?? 1;
  return count * gpuThousandthsOf(needs.resources);
}

function isOver(deps: CapDeps, task: Owned): boolean {
  return amountOf(deps, task) > gpusLeftFor(deps, task.owner);
}

/** The front of each of the owner's queues. A task that can never start holds back no other. */
function firstOf(
  deps: CapDeps,
  lists: ReturnType<ReadyQueues["lists"]>,
  owner: string,
): readonly WaitingTask[] {
  return lists.flatMap((list) => {
    const [head] = list;
    if (head?.owner !== owner) return [];
    const amount = cappedGpusOf(deps, head.needs);
    if (amount === 0 || deps.members.eligible(head.needs).length === 0) return [];
    // The last gang counts in full, however few of its members are among these.
    return onePerGang(list.slice(0, Math.floor(capOf(deps) / amount)));
  });
}

function describe(deps: CapDeps, task: Owned): string {
  const needed = amountOf(deps, task);
  const held = deps.fairShare.gpusOf(task.owner);
  const cap = `gpus_per_owner is ${capOf(deps) / wholeGpu}`;
  if (needed > capOf(deps)) return `needs ${gpusText(needed)}, but ${cap}`;
  if (!isOver(deps, task)) return `${task.owner}'s earlier tasks come first, because ${cap}`;
  const gang = task.gang === undefined ? "" : `the gang needs ${gpusText(needed)}, `;
  return `${gang}${task.owner} holds ${gpusText(held)}, and ${cap}${absenceText(deps, task.owner)}`;
}

/** Names the absent node whose tasks cease to count first. */
function absenceText({ members, fairShare }: CapDeps, owner: string): string {
  const [node] = fairShare
    .absentHoldersOf(owner)
    .toSorted((a, b) => members.expectedForMs(a) - members.expectedForMs(b));
  if (node === undefined) return "";
  const left = formatDuration(members.expectedForMs(node));
  return `; this includes tasks on ${members.nameOf(node)}, which is unreachable, for another ${left}`;
}

function gpusText(thousandths: number): string {
  return amountText("gpus", thousandths / wholeGpu);
}
