import { isFinal } from "../../src/core/task/state.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import { viewSince } from "../support/hosts/views.ts";
import { kinds } from "../support/hosts/witness.ts";
import type { TestNode } from "../support/node.ts";

/** Tasks that were accepted, until each node that is there has told their end. */
export interface Ledger {
  /** Submits one to the next node; one that is not accepted is nobody's promise. */
  submit(nodes: readonly TestNode[]): Promise<void>;
  /** Asks all nodes, and crosses out what has ended everywhere; what is too old is lost. */
  audit(nodes: readonly TestNode[], openMsMax: number): Promise<void>;
  counts(): Counts;
}

export interface Counts {
  readonly accepted: number;
  readonly refused: number;
  /** Not seen to have ended yet. */
  readonly open: number;
  readonly lost: readonly string[];
}

export function createLedger(): Ledger {
  /** When each was accepted, in Unix milliseconds. */
  const open = new Map<string, number>();
  const lost: string[] = [];
  let sent = 0;
  let accepted = 0;
  let refused = 0;

  return {
    async submit(nodes) {
      const number = sent;
      sent += 1;
      const node = nodes[number % nodes.length];
      const task = { type: "soak", onLost: kinds[number % kinds.length] };
      // A node that is ended just then does not answer.
      const answer = await node?.request("POST", "/task/", task).catch(() => undefined);
      const told = await answer?.json().catch(() => undefined);
      if (answer?.status !== 201 || told === undefined) {
        refused += 1;
        return;
      }
      accepted += 1;
      open.set((told as TaskView).id, Date.now());
    },
    async audit(nodes, openMsMax) {
      const asked = new Map(open);
      const [oldest] = asked.values();
      if (oldest === undefined) return;
      const ended = new Set(asked.keys());
      // Nodes write down when they took it, which is before it was answered.
      const since = oldest - 60_000;
      for (const node of nodes) {
        const view = await viewSince(node, since);
        for (const id of ended) {
          const state = view.get(id)?.state;
          if (state === undefined || !isFinal(state)) ended.delete(id);
        }
      }
      for (const [id, at] of asked) {
        if (!ended.has(id) && Date.now() - at < openMsMax) continue;
        if (!ended.has(id)) lost.push(id);
        open.delete(id);
      }
    },
    counts: () => ({ accepted, refused, open: open.size, lost }),
  };
}
