import type { TestNode } from "../support/node.ts";
import type { Crew } from "./crew.ts";
import { readVitals, type Vitals } from "./vitals.ts";

/** Samples the resource use of each node. A restart begins a new series. */
export interface Watch {
  /** No node may be stopped during this call. `hours` is the time since the soak began. */
  sample(hours: number): Promise<void>;
  /** The samples of the current nodes, by name. */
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
