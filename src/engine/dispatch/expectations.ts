import type { NodeId, TaskId } from "../../core/ids.ts";
import { lagOf } from "../../core/peer/lag.ts";
import { needsGpus } from "../../core/placement/eligible.ts";
import { type Action, type Plan, type PlanInput } from "../../core/placement/plan.ts";
import { planId, type WaitingTask } from "../../core/placement/ready-queue.ts";
import type { EnginePorts } from "../base/ports.ts";
import { extraMs } from "./claim-order.ts";

/**
 * What the recent plans have expected of each node. A node may be frozen, see the cluster
 * differently or run another version. If it does not do its part, it is passed over for a while.
 */
export interface Expectations {
  /** Call this with each new plan. */
  note(plan: Plan, kept: PlanInput["kept"]): void;
  passedOver(task: WaitingTask): readonly Part[];
  /** The node that is probably claiming the task at this moment. */
  claimant(task: WaitingTask): NodeId | undefined;
  /** Call this when the task has been claimed, so that its next attempt may use every node. */
  forget(id: TaskId): void;
  /** Milliseconds until one of these answers changes for a task that could start. */
  nextIn(): number | undefined;
  clear(): void;
}

export interface Part {
  readonly node: NodeId;
  readonly action: Action;
}

interface Expected extends Part {
  /** Monotonic times. */
  readonly since: number;
  readonly dueAt: number;
  /** Whether the node already kept room for the task. */
  readonly wasKeeping: boolean;
}

/** A wrong place costs more for a gang or a GPU task, so it waits longer for the right one. */
const patienceMs = { start: 500, costlyStart: 2_000, stop: 10_000, keep: 10_000 };
const passedOverMs = 60_000;
const claimMs = 250;

export function createExpectations(clock: EnginePorts["clock"], self: NodeId): Expectations {
  let byTask = new Map<TaskId, readonly Expected[]>();
  const partsOf = (task: WaitingTask) => byTask.get(planId(task)) ?? [];
  let notedAt = 0;
  return {
    note(plan, kept) {
      const now = (notedAt = clock.monotonic());
      const planned = Map.groupBy(partsIn(plan, kept, self), ({ task }) => planId(task));
      const next = new Map<TaskId, readonly Expected[]>();
      for (const id of new Set([...byTask.keys(), ...planned.keys()])) {
        const parts = planned.get(id) ?? [];
        const isKeeping = (node: NodeId): boolean => kept.get(node)?.id === id;
        // A node that begins to keep room is not frozen: this node had an old view of it.
        const open = (byTask.get(id) ?? []).filter(
          ({ node, action, wasKeeping }) => action !== "start" || wasKeeping || !isKeeping(node),
        );
        // A part stays while the plan only moves it to another node, or it would never be due.
        const old = open.filter(({ action, dueAt }) =>
          now < dueAt ? parts.some((part) => part.action === action) : now < dueAt + passedOverMs,
        );
        const added = parts
          .filter((part) => !includesPart(old, part))
          .map(({ task, node, action }) => {
            const ms = patienceFor(task, action);
            const dueAt = now + ms + extraMs(ms, lagOf(clock));
            return { node, action, since: now, dueAt, wasKeeping: isKeeping(node) };
          });
        if (old.length + added.length > 0) next.set(id, [...old, ...added]);
      }
      byTask = next;
    },
    passedOver: (task) => partsOf(task).filter(({ dueAt }) => dueAt <= clock.monotonic()),
    claimant: (task) =>
      partsOf(task).find(
        ({ action, since }) => action === "start" && clock.monotonic() < since + claimMs,
      )?.node,
    forget: (id) => void byTask.delete(id),
    nextIn() {
      if (byTask.size === 0) return undefined;
      const starts = [...byTask.values()].flat().filter(({ action }) => action === "start");
      const times = starts.flatMap(({ since, dueAt }) => [since + claimMs, dueAt]);
      const next = Math.min(...times.filter((time) => time > notedAt));
      return next === Infinity ? undefined : Math.max(1, next - clock.monotonic());
    },
    clear: () => byTask.clear(),
  };
}

function patienceFor({ needs, gang }: WaitingTask, action: Action): number {
  const isCostly = needsGpus(needs) || gang !== undefined;
  return patienceMs[action === "start" && isCostly ? "costlyStart" : action];
}

export function includesPart(parts: readonly Part[], { node, action }: Part): boolean {
  return parts.some((part) => part.node === node && part.action === action);
}

/** What remains to be done. This node can fail only to stop an attempt: one that never starts. */
function partsIn({ starts, keeps }: Plan, kept: PlanInput["kept"], self: NodeId) {
  const parts: (Part & { readonly task: WaitingTask })[] = [];
  for (const { task, node, victims, isReady } of starts) {
    if (victims.length > 0) parts.push({ task, node, action: "stop" });
    else if (isReady && node !== self) parts.push({ task, node, action: "start" });
  }
  for (const [node, { task, id }] of keeps) {
    if (node !== self && kept.get(node)?.id !== id) parts.push({ task, node, action: "keep" });
  }
  return parts;
}
