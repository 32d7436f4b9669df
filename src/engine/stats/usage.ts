import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { RpcResponse } from "../../core/peer/rpc.ts";
import type {
  RunUsage,
  TaskGpuView,
  TaskUsageView,
  UsageView,
} from "../../core/task/usage-view.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Runs } from "../execution/runs.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import type { GpuWatch } from "./gpu-watch.ts";
import type { UsageMeter } from "./usage-meter.ts";

interface LocalDeps {
  readonly ports: Pick<EnginePorts, "clock">;
  readonly runs: Runs;
  readonly usageMeter: UsageMeter;
  readonly gpuWatch: GpuWatch;
}

type NodeUsage = Extract<RpcResponse, { kind: "usage" }>;

export interface UsageDeps extends LocalDeps {
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly members: Members;
}

/** Short, because a viewer asks again in a moment and should not wait for one slow node. */
const timeoutMs = 1_500;

/** Live usage is not replicated, so this sends one request to each node that runs such a task. */
export async function gatherUsage(deps: UsageDeps, ids: readonly TaskId[]): Promise<UsageView> {
  const claimed = [...new Set(ids)].flatMap((id) => {
    const value = deps.replica.rows.get(id)?.record?.decided.value;
    return value?.phase === "CLAIMED" ? [{ id, owner: value.owner }] : [];
  });
  const answers = await Promise.all(
    [...Map.groupBy(claimed, ({ owner }) => owner)].map(async ([node, tasks]) => ({
      node,
      usage: await askOwner(
        deps,
        node,
        tasks.map(({ id }) => id),
      ),
    })),
  );
  const gpus = answers.flatMap(({ usage }) => usage?.gpus ?? []);
  return {
    tasks: answers.flatMap(({ usage }) => usage?.runs.map(viewOf) ?? []),
    ...(gpus.length > 0 && { gpus }),
    missingNodes: answers.flatMap(({ node, usage }) => (usage ? [] : deps.members.nameOf(node))),
  };
}

async function askOwner(
  deps: UsageDeps,
  node: NodeId,
  ids: readonly TaskId[],
): Promise<NodeUsage | undefined> {
  const { options, members } = deps;
  if (node === options.nodeId) return localUsage(deps, ids);
  if (!members.isAlive(node)) return undefined;
  const response = await members.rpc.call(node, { kind: "usage", ids }, timeoutMs);
  return response?.kind === "usage" ? response : undefined;
}

export async function localUsage(deps: LocalDeps, ids: readonly TaskId[]): Promise<NodeUsage> {
  const runs = await deps.usageMeter(ids);
  const gpus = ids.flatMap((id) => cardsOf(deps, id));
  return { kind: "usage", runs, ...(gpus.length > 0 && { gpus }) };
}

function cardsOf({ ports, runs, gpuWatch }: LocalDeps, task: TaskId): readonly TaskGpuView[] {
  const attempt = runs.ofTask(task).at(-1)?.attempt;
  if (attempt === undefined) return [];
  const now = ports.clock.monotonic();
  return gpuWatch.useOf(task, attempt).map((use) => {
    const idleSince = gpuWatch.cards().find(({ id }) => id === use.id)?.idleSince ?? now;
    const idleMs = Math.round(now - idleSince);
    return { task, attempt, ...use, ...(idleMs >= limits.gpuIdleMs && { idleMs }) };
  });
}

function viewOf(run: RunUsage): TaskUsageView {
  const { id, attempt, milliCpus, memoryBytes, cpuMs, memoryBytesPeak } = run;
  return { id, attempt, cpus: milliCpus / 1_000, memoryBytes, cpuMs, memoryBytesPeak };
}
