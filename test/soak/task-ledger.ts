import { isFinal } from "../../src/core/task/state.ts";
import { kinds } from "../support/hosts/witness.ts";
import { listSince, trySubmit, type Api } from "./api.ts";
import { openMsMax } from "./verdict.ts";

/** Tracks each accepted single task until every node reports that it has ended. */
export interface TaskLedger {
  /** Submits a task to the next node. Only an accepted task is tracked. */
  submit(nodes: readonly Api[]): Promise<void>;
  audit(nodes: readonly Api[], now: number): Promise<void>;
  counts(): TaskCounts;
}

export interface TaskCounts {
  readonly accepted: number;
  readonly refused: number;
  readonly open: number;
  readonly lost: readonly string[];
}

export function createTaskLedger(): TaskLedger {
  /** When each task was accepted, in Unix milliseconds. */
  const open = new Map<string, number>();
  const lost: string[] = [];
  let sent = 0;
  let accepted = 0;
  let refused = 0;

  return {
    async submit(nodes) {
      const number = sent;
      sent += 1;
      const task = { type: "soak", onLost: kinds[number % kinds.length] };
      const id = await trySubmit(nodes[number % nodes.length], task);
      if (id === undefined) {
        refused += 1;
        return;
      }
      accepted += 1;
      open.set(id, Date.now());
    },
    async audit(nodes, now) {
      const asked = new Map(open);
      const [oldest] = asked.values();
      if (oldest === undefined) return;
      let ended = new Set(asked.keys());
      for (const node of nodes) {
        const tasks = await listSince(node, oldest, "types=soak");
        const endedHere = tasks.filter(({ state }) => isFinal(state)).map(({ id }) => id);
        ended = new Set(endedHere.filter((id) => ended.has(id)));
      }
      for (const [id, at] of asked) {
        if (!ended.has(id) && now - at < openMsMax) continue;
        if (!ended.has(id)) lost.push(id);
        open.delete(id);
      }
    },
    counts: () => ({ accepted, refused, open: open.size, lost }),
  };
}
