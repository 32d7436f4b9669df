// The features that a node needs to read a type's file.

import {
  adoptFeature,
  alwaysFeature,
  checkpointPathsFeature,
  hooksFeature,
  pipelinesFeature,
  shmSizeFeature,
  streamsFeature,
  killGraceFeature,
  oomPolicyFeature,
  optionKeysFeature,
  packsFeature,
  preciseRetriesFeature,
  scheduleTitlesFeature,
} from "../features.ts";
import { featuresOfRule, type NotifyRule } from "../notify/rule.ts";
import { isAlways } from "../schedule/schedule.ts";
import { featuresOfGpus } from "../task/user-fields.ts";
import { hasOptionKeys, type TaskType } from "./task-type.ts";

function featuresOfHooks({ hooks }: TaskType): readonly string[] {
  if (hooks === undefined) return [];
  const hasNot = hooks.some(({ matchNot }) => matchNot);
  return hasNot ? [hooksFeature, preciseRetriesFeature] : [hooksFeature];
}

function featuresOfOptionKeys(type: TaskType): readonly string[] {
  const isInSchedule = type.schedules?.some(({ startsPaused, definition: { task } }) =>
    [startsPaused, task.name, task.oomPolicy, task.tty, task.ports, task.outputs].some(
      (value) => value !== undefined,
    ),
  );
  return [
    ...(isInSchedule || hasOptionKeys(type) ? [optionKeysFeature] : []),
    ...(type.schedules?.some(({ adopts }) => adopts !== undefined) ? [adoptFeature] : []),
  ];
}

/** An older node would find the file invalid. */
export function featuresOfKeys(type: TaskType): readonly string[] {
  const steps = (type.steps ?? []).flatMap(({ work }) => (work.kind === "inline" ? work.type : []));
  const overrides = (type.steps ?? []).flatMap(({ work }) =>
    work.kind === "type" ? work.overrides : [],
  );
  const definitions = (type.schedules ?? []).map(({ definition }) => definition);
  const scheduled = definitions.map(({ task }) => task);
  const hasShmSize = [type, ...steps].some((each) => each.driverTables?.container?.["shm_size"]);
  return [
    ...(type.hasPipelineKeys ? [pipelinesFeature] : []),
    ...(hasShmSize ? [shmSizeFeature] : []),
    ...(type.steps?.some(({ pack }) => pack) ? [packsFeature] : []),
    ...(type.steps?.some(({ condition, uses }) => condition === "no_failure" || uses)
      ? [preciseRetriesFeature]
      : []),
    ...featuresOfHooks(type),
    ...featuresOfOptionKeys(type),
    ...(definitions.some(isAlways) ? [alwaysFeature] : []),
    ...(definitions.some(({ title }) => title) ? [scheduleTitlesFeature] : []),
    ...([type, ...steps].some((each) => (each.tty ?? each.ports) !== undefined)
      ? [streamsFeature]
      : []),
    ...([type, ...steps].some((each) => each.oomPolicy) ? [oomPolicyFeature] : []),
    ...([type, ...steps, ...scheduled].some((each) => each.checkpointPaths)
      ? [checkpointPathsFeature]
      : []),
    ...scheduled.flatMap(({ killGraceMs }) => (killGraceMs === undefined ? [] : killGraceFeature)),
    ...rulesOf(type).flatMap(featuresOfRule),
    ...[type, ...steps, ...overrides, ...scheduled].flatMap(featuresOfGpus),
  ];
}

export function rulesOf(type: TaskType): readonly NotifyRule[] {
  const tasks = (type.schedules ?? []).map(({ definition }) => definition.task);
  return [type, ...tasks].flatMap(({ notify }) => notify ?? []);
}
