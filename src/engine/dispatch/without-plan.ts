// The tasks that a node claims without asking the plan. @see docs/protocol.md#claiming

import { needsGpus } from "../../core/placement/eligible.ts";
import type { Keep } from "../../core/placement/plan.ts";
import { isSized, type Queue, type ReadyQueues } from "../../core/placement/ready-queue.ts";
import type { SetAside } from "../../core/placement/set-aside.ts";
import { fitOf, holdFor, withoutHold } from "../../core/resources/room.ts";
import { type Needs, needsKey } from "../../core/spec/needs.ts";
import { isSensor } from "../../core/spec/spec.ts";
import type { Workers } from "../execution/workers.ts";
import { watchRush } from "./rush.ts";
import { hasLargeFiles, type TermsDeps } from "./terms.ts";

interface WithoutPlanDeps extends TermsDeps {
  readonly workers: Workers;
}

export interface WithoutPlan {
  isRush(needs: Needs): boolean;
  /**
   * Whether the choice of a node is left to the ranks. A backlog fills every slot anyway. Only each
   * node itself knows which large files it has, and the checks of a sensor go round.
   */
  goesByRank(queue: Queue): boolean;
  /**
   * Whether such a task can start here now without being in the way of another. `line` is the room
   * that this node keeps.
   */
  isInNobodysWay(needs: Needs, line: readonly Keep[]): boolean;
}

export function createWithoutPlan(
  deps: WithoutPlanDeps,
  queues: ReadyQueues,
  setAside: SetAside,
): WithoutPlan {
  const { members, workers } = deps;
  const isRush = watchRush(deps.ports.clock, deps.replica);
  let others: { readonly slots: number; readonly version: number } | undefined;

  function countSlots(): number {
    const version = members.version();
    if (others?.version !== version) {
      const groups = members.others().flatMap((node) => members.find(node)?.member.groups ?? []);
      others = { version, slots: groups.reduce((sum, { slots }) => sum + slots, 0) };
    }
    return others.slots + workers.total();
  }

  /** Whether all other tasks with resources are set aside, and this one leaves what they keep. */
  function hasNoRival(needs: Needs, line: readonly Keep[]): boolean {
    const key = needsKey(needs);
    const room = withoutHold(workers.ledger.room());
    const holds = line.filter(({ task }) => needsKey(task.needs) !== key);
    const rooms = [room, ...holds.map(({ task }) => ({ ...room, ...holdFor(task.needs) }))];
    if (rooms.some((each) => fitOf(needs, each) !== "now")) return false;
    for (const { front } of queues.all()) {
      const [head] = front;
      if (head && !setAside.has(head) && isSized(head) && needsKey(head.needs) !== key)
        return false;
    }
    return true;
  }

  return {
    isRush,
    goesByRank({ needs, front: [head], size }) {
      if (head?.gang !== undefined) return false;
      const isPlain = needs.resources === undefined;
      if (members.isAlone()) return isPlain;
      if (isRush(needs) || (isPlain && size() > countSlots())) return true;
      const spec = head && deps.replica.live(head.id)?.working.decided.spec;
      if (spec === undefined) return false;
      return isSensor(spec.retry) || (isPlain && hasLargeFiles(deps, spec));
    },
    isInNobodysWay(needs, line) {
      if (needs.preemptible || needsGpus(needs)) return false;
      // The slot that has just become free may be the one for which a gang has waited.
      if (line.some(({ needsSlot, task }) => needsSlot || task.gang !== undefined)) return false;
      return needs.resources === undefined || hasNoRival(needs, line);
    },
  };
}
