import type { NodeId } from "../../../src/core/ids.ts";
import { type Host, hostWith } from "../../../src/core/placement/host.ts";
import type { Resources } from "../../../src/core/resources/resources.ts";
import type { Shape } from "./jobs.ts";

/** Each node has `slots` general slots, and one more for each GPU. */
export function idleHosts(shape: Shape, slots = 0, amounts: Resources = {}): readonly Host[] {
  const gpus = shape.gpusPerNode;
  const cards = Array.from({ length: gpus }, (_, index) => ({ id: String(index) }));
  const idle = { capacity: { ...amounts, gpus }, used: {}, gpus: { cards } };
  return Array.from({ length: shape.nodes }, (_, index) => {
    const tags = new Set<string>();
    const groups = [
      { tags, count: slots },
      { tags, count: gpus, isForGpus: true },
    ];
    return hostWith({ id: `node-${index}` as NodeId, idle, slots: groups }, []);
  });
}
