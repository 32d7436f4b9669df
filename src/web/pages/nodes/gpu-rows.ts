import type { GpusView, GpuView } from "../../../core/gpu/view.ts";
import type { NodeView } from "../../../core/membership/node-view.ts";

/** Such as "25% reserved". Undefined unless tasks have reserved only a part of the card. */
export function sharedText({ state, tasks }: GpuView): string | undefined {
  const percent = Math.round(100 * tasks.reduce((sum, { share }) => sum + share, 0));
  return state === "reserved" && percent > 0 && percent < 100 ? `${percent}% reserved` : undefined;
}

export function gpuCountOf({ resources }: NodeView): number {
  return resources?.total["gpus"] ?? 0;
}

/** The nodes that have GPUs and sent no report. `missingNodes` lacks those that were shut down. */
export function silentGpuNodes(nodes: readonly NodeView[], view: GpusView): readonly NodeView[] {
  const reported = new Set(view.nodes.map(({ name }) => name));
  return nodes
    .filter(({ name }) => !reported.has(name))
    .filter((node) => gpuCountOf(node) > 0 || view.missingNodes.includes(node.name));
}
