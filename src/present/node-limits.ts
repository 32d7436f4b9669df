import type { AutoSlots } from "../core/membership/health.ts";
import type { NodeView } from "../core/membership/node-view.ts";
import type { AnnouncedEnforcement } from "../core/resources/enforcement.ts";

const methodTexts: ReadonlyMap<string, string> = new Map([
  ["cgroup2", "enforced by cgroup v2"],
  ["cgroup1", "enforced by cgroup v1"],
  ["polling", "enforced by polling"],
  ["none", "not enforced"],
]);

/** `memory: enforced by polling; cpus and pids: not enforced, because …`. */
export function enforcementText(enforcement: AnnouncedEnforcement): string {
  const { reason } = enforcement;
  const list = new Intl.ListFormat("en-GB");
  const byMethod = Map.groupBy(["memory", "cpus", "pids"] as const, (name) => enforcement[name]);
  const text = [...byMethod]
    .map(([method, names]) => `${list.format(names)}: ${methodTexts.get(method) ?? method}`)
    .join("; ");
  return reason === undefined ? text : `${text}, because ${reason}`;
}

/** `2 now, between 1 and 8: the load is 6.2`. */
export function autoSlotsText({ min, max, current, reason }: AutoSlots): string {
  return `${current} now, between ${min} and ${max}${reason && `: ${reason}`}`;
}

/** `0 of 16`, or `0 of 16 (+3 of 4 for GPU tasks)`. */
export function freeSlotsText({ slots, gpuSlots }: NodeView): string {
  const forGpus = gpuSlots ? ` (+${gpuSlots.free} of ${gpuSlots.total} for GPU tasks)` : "";
  return `${slots.free} of ${slots.total}${forGpus}`;
}

/** Includes the GPU slots, so that every running task counts as a busy slot. */
export function allSlots({ slots, gpuSlots = { total: 0, free: 0 } }: NodeView): NodeView["slots"] {
  return { total: slots.total + gpuSlots.total, free: slots.free + gpuSlots.free };
}
