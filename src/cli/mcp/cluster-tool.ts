import { currentState, type GpuView } from "../../core/gpu/view.ts";
import { referenceText } from "../../core/spec/data-use.ts";
import { gpuNotes } from "../present/gpus.ts";
import { compact, firstLines, inputOf, type Tool, whole } from "./tool.ts";

export const cluster: Tool<{ offset?: number }> = {
  name: "cluster",
  description: "Show the free GPUs and the data sets.",
  annotations: { readOnlyHint: true },
  inputSchema: inputOf({ offset: whole("The lines to skip.") }),
  async run({ client }, { offset = 0 }) {
    const [view, sets] = await Promise.all([client.gpus(), client.dataSets()]);
    const lines = [
      ...orNone(gpuLines(view.gpus), "GPUs"),
      ...gpuNotes(view).map((note) => `[${note}]`),
      ...orNone(
        sets.flatMap(({ versions }) =>
          versions.map((one) =>
            compact({ data: referenceText(one), files: one.files, bytes: one.bytes }),
          ),
        ),
        "data sets",
      ),
    ];
    return firstLines(lines.slice(offset), (shown) => `pass the offset ${offset + shown}`);
  },
};

function orNone(lines: readonly string[], what: string): readonly string[] {
  return lines.length > 0 ? lines : [`[no ${what}]`];
}

/** One line for the equal cards of each node. */
function gpuLines(gpus: readonly GpuView[]): readonly string[] {
  const kinds = Map.groupBy(gpus, (gpu) => JSON.stringify(kindOf(gpu)));
  return [...kinds.values()].map((cards) =>
    compact({
      ...kindOf(cards[0] as GpuView),
      gpus: cards.length,
      free: cards.filter(isFree).length,
    }),
  );
}

function isFree(gpu: GpuView): boolean {
  return currentState(gpu) === "free" && gpu.keptFor === undefined;
}

function kindOf({ node, model, memoryBytesTotal: bytes }: GpuView): object {
  // Rounded down, so that a task that asks for this size fits the card.
  const gpuMemory = bytes === null ? null : `${Math.floor(bytes / 1e8) / 10}GB`;
  return { node, gpuModel: model, gpuMemory };
}
