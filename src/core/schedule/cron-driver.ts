import { gpuOptionIn } from "../resources/gpu-options.ts";
import { isAlways, type ScheduleDefinition } from "../spec/schedule-definition.ts";
import { originLabel } from "./imported.ts";
import type { DefinitionView } from "./view.ts";

/** Whether it is an imported job that asks for nothing that the driver `crontab` lacks. */
export function runsAsUnderCron(definition: ScheduleDefinition | DefinitionView): boolean {
  const { task } = definition;
  const isImported = task.labels?.[originLabel] !== undefined && task.type === "bash_task";
  const isPlain =
    (task.driver ?? task.image ?? task.resources ?? task.gang) === undefined &&
    !gpuOptionIn(task) &&
    !task.preemptible;
  return isImported && isPlain && !isAlways(definition);
}
