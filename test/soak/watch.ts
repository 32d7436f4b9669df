import type { TestNode } from "../support/node.ts";
import type { Crew } from "./crew.ts";
import { readVitals, type Vitals } from "./vitals.ts";

/** What the processes of a crew hold on to, each since it was started. */
export interface Watch {
  /** Reads all nodes; none may be ended meanwhile. `hours` have passed since the soak began. */
  sample(hours: number): Promise<void>;
  /** Of the nodes that are there now, by name. */
  samples(): ReadonlyMap<string, readonly Vitals[]>;
}

export function createWatch(crew: Crew): Watch {
  const watched = new WeakMap<TestNode, readonly Vitals[]>();
  return {
    async sample(hours) {
      for (const node of crew.nodes()) {
        watched.set(node, [...(watched.get(node) ?? []), await readVitals(node, hours)]);
      }
    },
    samples: () =>
      new Map(crew.nodes().map((node) => [crew.nameOf(node), watched.get(node) ?? []])),
  };
}
