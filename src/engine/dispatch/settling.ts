// @see docs/protocol.md#placement

import type { TaskId } from "../../core/ids.ts";
import type { Start } from "../../core/placement/plan.ts";
import { planId, type WaitingTask } from "../../core/placement/ready-queue.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import type { Gangs } from "../query/gangs.ts";
import type { GpuCap } from "./gpu-cap.ts";

interface SettlingDeps {
  readonly ports: EnginePorts;
  readonly members: Members;
  readonly gangs: Gangs;
  readonly gpuCap: GpuCap;
}

/**
 * Delays the starts that are right only if the other nodes have the same plan. Attempts often end
 * at once on several nodes, and each node at first knows only of its own.
 */
export interface Settling {
  /**
   * Call this with this node's part of each new plan. Returns the starts ahead of the first that
   * must wait, because a later one could take its place.
   */
  due(starts: readonly Start[]): readonly Start[];
  /** Milliseconds until another start is due, or Infinity. */
  nextIn(): number;
  clear(): void;
}

const settleMs = 250;

export function createSettling({ ports, members, gangs, gpuCap }: SettlingDeps): Settling {
  const { clock } = ports;
  /** Monotonic times. */
  let dueAt = new Map<TaskId, number>();
  let notedAt = 0;

  function dependsOnOthers(task: WaitingTask): boolean {
    if (members.isAlone()) return false;
    if (task.gang === undefined) return gpuCap.isOverbooked(task);
    return gangs.vacanciesOf(task.gang)?.hasBegun !== true;
  }

  return {
    due(starts) {
      notedAt = clock.monotonic();
      const ids = starts.flatMap(({ task }) => (dependsOnOthers(task) ? planId(task) : []));
      dueAt = new Map(ids.map((id) => [id, dueAt.get(id) ?? notedAt + settleMs]));
      const count = starts.findIndex(({ task }) => (dueAt.get(planId(task)) ?? 0) > notedAt);
      return count < 0 ? starts : starts.slice(0, count);
    },
    nextIn() {
      const next = Math.min(...[...dueAt.values()].filter((time) => time > notedAt));
      return Math.max(1, next - clock.monotonic());
    },
    clear: () => dueAt.clear(),
  };
}
