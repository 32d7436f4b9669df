import { setTimeout as delay } from "node:timers/promises";

import { createClient } from "../../../src/client/client.ts";
import type { EventView } from "../../../src/core/events/event.ts";
import { eventually } from "../../../test/support/eventually.ts";
import type { TestNode } from "../../../test/support/node.ts";
import { noopType } from "../bench-node.ts";

/** Hears what nodes tell, each by itself, as it comes. */
export interface Watch {
  /** When the last of the nodes told such an event for the first time, by `performance.now()`. */
  toldByAll(isMeant: (event: EventView) => boolean): Promise<number>;
  end(): void;
}

/** What one node has told so far; both grow. */
interface Ear {
  readonly told: { readonly at: number; readonly event: EventView }[];
  /** Why it is deaf, where it is. */
  readonly faults: unknown[];
}

/** Longer than any node needs to take another for dead. */
const toldWithinMs = 120_000;

/** Listens to the events of all `nodes`, and resolves once it hears each of them. */
export async function watchNodes(nodes: readonly TestNode[]): Promise<Watch> {
  const stopping = new AbortController();
  const ears = nodes.map(({ url }) => listen(url, stopping.signal));

  function toldByAll(isMeant: (event: EventView) => boolean): Promise<number> {
    return eventually(
      "all nodes have reported the event",
      () => {
        const [cause] = ears.flatMap(({ faults }) => faults);
        if (cause !== undefined) throw new Error("the event stream of a node failed", { cause });
        const firsts = ears.map(({ told }) => told.find(({ event }) => isMeant(event))?.at);
        return firsts.every((at) => at !== undefined) && Math.max(...firsts);
      },
      toldWithinMs,
    );
  }

  // A stream that has no event yet does not say that it is there: something has to happen.
  while (ears.some(({ told, faults }) => told.length + faults.length === 0)) {
    await nodes[0]?.submit({ type: noopType });
    // Without a pause, this loop floods a large cluster with tasks.
    await delay(20 * nodes.length);
  }
  await toldByAll(() => true);
  return { toldByAll, end: () => stopping.abort() };
}

function listen(url: string, signal: AbortSignal): Ear {
  const ear: Ear = { told: [], faults: [] };
  const client = createClient({ url });
  const hear = async () => {
    for await (const event of client.events("task:created,node", signal)) {
      ear.told.push({ at: performance.now(), event });
    }
  };
  hear()
    .catch((error: unknown) => ear.faults.push(error))
    .finally(client.close);
  return ear;
}
