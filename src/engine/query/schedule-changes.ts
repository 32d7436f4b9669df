import { templateHash } from "../../core/schedule/runs.ts";
import type { TaskTemplate } from "../../core/spec/schedule-definition.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { NamedIndex } from "../replica/named-index.ts";

export interface ScheduleChangesDeps {
  readonly ports: EnginePorts;
  readonly named: NamedIndex;
}

/** A list may have a thousand runs of one schedule. */
const hashes = new WeakMap<TaskTemplate, string>();

/** False if the schedule is gone, or if the run has no hash of its template. */
export function hasScheduleChanged({ ports, named }: ScheduleChangesDeps, spec: TaskSpec): boolean {
  const task = spec.schedule && named.get("schedule", spec.schedule.name)?.definition.task;
  if (task === undefined || spec.templateHash === undefined) return false;
  const current = hashes.get(task) ?? templateHash(ports.hash, task);
  hashes.set(task, current);
  return current !== spec.templateHash;
}
