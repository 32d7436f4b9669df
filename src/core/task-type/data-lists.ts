import type { DataUse } from "../spec/data-use.ts";
import type { TaskType } from "./task-type.ts";

/** The value of each key `data` in the type's file. */
export function dataListsIn(type: TaskType): readonly (readonly DataUse[])[] {
  return taskSettingsIn(type).flatMap(({ data }) => (data ? [data] : []));
}

/** The type, its steps and the tasks of its schedules. */
export function taskSettingsIn(type: TaskType) {
  const steps = (type.steps ?? []).map(({ work }) =>
    work.kind === "inline" ? work.type : work.overrides,
  );
  const tasks = (type.schedules ?? []).map(({ definition }) => definition.task);
  return [type, ...steps, ...tasks];
}
