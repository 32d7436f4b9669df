import type { TaskRecord } from "../record/record.ts";
import { toResourcesView } from "../resources/resources.ts";

/** The run time of a task's attempts, times its CPUs (1 if it asks for none) and its GPUs. */
export interface ReservedTime {
  readonly cpuMs: number;
  readonly gpuMs: number;
}

/** A running attempt counts until `now`. One that was lost has no known end, and does not count. */
export function reservedTime(
  { decided, started, ended, late, forced }: TaskRecord,
  now = 0,
): ReservedTime {
  const { spec, value } = decided;
  let ms = 0;
  for (const [key, { at }] of Object.entries(started)) {
    const n = Number(key);
    const last = n === value.n ? value : undefined;
    const end = late[n] ?? ended[n] ?? (last?.phase === "CLOSED" ? last.outcome : undefined);
    if (end !== undefined) ms += end.kind === "lost" ? 0 : Math.max(0, end.at - at);
    else if (last?.phase === "CLAIMED" && !forced) ms += Math.max(0, now - at);
  }
  return timesResources(ms, spec);
}

function timesResources(ms: number, { resources }: TaskRecord["decided"]["spec"]): ReservedTime {
  const { cpus = 1, gpus = 0 } = resources ? toResourcesView(resources) : {};
  return { cpuMs: Math.round(ms * cpus), gpuMs: Math.round(ms * gpus) };
}
