import type { TaskId } from "../../core/ids.ts";
import type { Needs } from "../../core/placement/eligible.ts";
import type { Outcome } from "../../core/register/value.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Prepared, StartHooks, StartingAttempt } from "../execution/start-hooks.ts";
import type { SlotGroup, Worker, Workers } from "../execution/workers.ts";

interface ClaimAheadDeps {
  readonly ports: Pick<EnginePorts, "clock">;
  readonly workers: Workers;
  readonly startHooks: StartHooks;
}

/**
 * Claims tasks before a slot is free, so that slots do not idle while claims are decided. That pays
 * only for very short tasks. For others, it would keep work from nodes that could start it sooner.
 * @see docs/protocol.md#claiming-ahead
 */
export interface ClaimAhead {
  /** Report each attempt of this node before its worker is freed. */
  observe(record: TaskRecord, attempt: number, outcome: Outcome): void;
  /** Whether the group may claim one more task, if `allows` accepts the next in line. */
  hasRoom(group: SlotGroup): boolean;
  allows(needs: Needs, queued: number): boolean;
  /** A worker to claim the task with. It gets the group's next free slot. */
  standIn(group: SlotGroup, id: TaskId): Worker | undefined;
  /** Gives free slots to the tasks that were claimed ahead, oldest first. */
  assignSlots(): void;
  reset(): void;
}

/** It takes this many successes in a row, of one type and each this short, and as long a queue. */
const streakMin = 32;
const shortMs = 25;
/** One claim for each slot, up to this many. */
const claimsMax = 8;
/** If long tasks have taken all slots, the claim is released after this time. */
const slotWaitMs = 500;
/** A task that requires one of these holds more than a slot while it is claimed. */
const exclusiveFeatures: readonly string[] = ["pool", "gangs"];

interface Claim {
  readonly id: TaskId;
  readonly group: SlotGroup;
  slot?: Worker;
  wake?: () => void;
}

interface State {
  readonly deps: ClaimAheadDeps;
  /** Claims without a slot, by their stand-in, oldest first. */
  readonly waiting: Map<Worker, Claim>;
  streak: { readonly type: string; count: number } | undefined;
}

export function createClaimAhead(deps: ClaimAheadDeps): ClaimAhead {
  const state: State = { deps, waiting: new Map(), streak: undefined };
  const { waiting } = state;
  deps.startHooks.add((starting) => awaitSlot(state, starting));
  return {
    observe({ decided: { spec }, started }, attempt, { kind, at }) {
      const isShort = kind === "success" && at - (started[attempt]?.at ?? 0) <= shortMs;
      if (!isShort) state.streak = undefined;
      else if (state.streak?.type === spec.type) state.streak.count += 1;
      else state.streak = { type: spec.type, count: 1 };
    },
    hasRoom: ({ isExternal, driver, members, free }) =>
      (state.streak?.count ?? 0) >= streakMin &&
      waiting.size < Math.min(members.size, claimsMax) &&
      free.size === 0 &&
      !isExternal &&
      driver === undefined,
    allows: ({ type, driver, requires = [] }, queued) =>
      type === state.streak?.type &&
      queued >= streakMin &&
      driver === undefined &&
      !requires.some((feature) => exclusiveFeatures.includes(feature)),
    standIn: (group, id) => standIn(state, { id, group }),
    assignSlots() {
      for (const [worker, claim] of waiting) {
        const [slot] = claim.group.free;
        if (slot === undefined) continue;
        waiting.delete(worker);
        deps.workers.occupy(slot, claim.id);
        claim.slot = slot;
        claim.wake?.();
      }
    },
    reset() {
      waiting.clear();
      state.streak = undefined;
    },
  };
}

function standIn({ deps: { workers }, waiting }: State, claim: Claim): Worker | undefined {
  const likely = [...claim.group.members].find(workers.acceptsTasks);
  if (likely === undefined) return undefined;
  const worker: Worker = {
    ...likely,
    standIn: {
      slot: () => claim.slot,
      release() {
        waiting.delete(worker);
        if (claim.slot !== undefined) workers.release(claim.slot, claim.id);
      },
    },
  };
  waiting.set(worker, claim);
  return worker;
}

function awaitSlot(
  state: State,
  { worker, signal }: StartingAttempt,
): Promise<Prepared> | undefined {
  const claim = state.waiting.get(worker);
  if (claim === undefined) return undefined;
  const { promise, resolve } = Promise.withResolvers<Prepared>();
  const wake = (): void => {
    cancel();
    resolve({ kind: claim.slot === undefined ? "unstarted" : "ready" });
  };
  const cancel = state.deps.ports.clock.after(slotWaitMs, () => {
    state.streak = undefined;
    wake();
  });
  claim.wake = wake;
  const aborted = signal();
  if (aborted.aborted) wake();
  else aborted.addEventListener("abort", wake);
  return promise;
}
