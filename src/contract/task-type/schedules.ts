import Type, { type Static } from "typebox";

import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { scheduleSourceOf } from "../../core/named/applied-type.ts";
import { oomPolicies } from "../../core/resources/oom-policy.ts";
import { checkCheckpointPaths } from "../../core/spec/checkpoint-option.ts";
import { catchUpPolicies, overlapPolicies } from "../../core/spec/schedule-definition.ts";
import { checkSubmission } from "../../core/task-type/environment.ts";
import type { TaskType, TypeSchedule } from "../../core/task-type/task-type.ts";
import { checkScheduleName, isScheduleName, parseSchedule } from "../rest/schedule.ts";
import { fromNotifyTable, notifyTable } from "../schema/notify.ts";
import { gpuKeys } from "./gpu-keys.ts";

const text = (description: string) => Type.Optional(Type.String({ description }));
const integer = (description: string) => Type.Optional(Type.Integer({ description }));
const amount = (description: string) =>
  Type.Optional(Type.Unsafe<number | string>({ type: ["number", "string"], description }));
const pairs = (description: string) =>
  Type.Optional(Type.Unsafe<object>({ type: "object", description }));
const choice = (choices: readonly string[], description: string) =>
  Type.Optional(Type.Enum([...choices], { description }));

// The keys are the REST fields in snake case. The REST parser checks their values.

const timingKeys = {
  when: Type.String({ description: "A cron expression, a macro or an interval. Required." }),
  timezone: text("An IANA time zone. Default: UTC."),
  overlap: choice(overlapPolicies, "What a tick does while a run has not ended. Default: skip."),
  catch_up: choice(catchUpPolicies, "Which missed ticks still run. Default: latest."),
  catch_up_window: amount("Older ticks are not caught up. 0 means no limit. Default: 1h."),
  jitter: amount("Delays each run by a random time below this. Default: 0."),
  start_at: amount("No tick is due before this time."),
  end_at: amount("No tick is due after this time."),
  nodes: amount('Runs each tick on this many eligible nodes, or on "all".'),
  keep_runs: integer("How many ended runs to keep. Default: 100, and failed runs separately."),
};

const taskKeys = {
  environment: pairs("The variables of each run."),
  tags: Type.Optional(Type.Array(Type.String(), { description: "Added to the type's tags." })),
  labels: pairs("Added to the type's labels."),
  priority: integer("Overrides the type's priority."),
  timeout: amount("Overrides the type's timeout."),
  kill_grace: amount("Overrides the type's kill_grace."),
  checkpoint_paths: Type.Optional(
    Type.Array(Type.String({ holds: "path" }), {
      description: "Replaces the type's checkpoint_paths.",
    }),
  ),
  data: Type.Optional(Type.Array(Type.String(), { description: "Added to the type's data sets." })),
  retries: integer("Overrides the type's number of retries."),
  on_lost: choice(["hold", "rerun", "skip"], "Overrides the type's on_lost."),
  notify: Type.Optional(notifyTable),
  resources: pairs("Each key replaces the type's."),
  ...gpuKeys,
  driver: text("Overrides the type's driver."),
  image: text("Overrides the type's image."),
  driver_options: pairs("Each key replaces the one in the type's table for the driver."),
  pool: text("The pool that each run joins, if the type has no [concurrency]."),
  gang: integer("Runs each tick as a gang on this many nodes."),
  cwd: text("Overrides the type's cwd."),
  oom_policy: choice(oomPolicies, "Overrides the type's oom_policy."),
  tty: Type.Optional(Type.Boolean({ description: "Overrides the type's tty." })),
  ports: Type.Optional(Type.Array(Type.String(), { description: "Replaces the type's ports." })),
  outputs: Type.Optional(
    Type.Array(Type.String({ holds: "path" }), { description: "Replaces the type's outputs." }),
  ),
};

export const scheduleTables = Type.Array(
  Type.Object(
    {
      name: text("The schedule's name. Default: the type's name, if there is one table."),
      title: text("One line of text that lists show beside the name."),
      tz: text("Short for timezone."),
      task_name: text("The name of each run. Default: the schedule's name."),
      start_paused: Type.Optional(
        Type.Boolean({
          description: "Create the schedule paused. An existing one keeps its state.",
        }),
      ),
      adopt: Type.Optional(
        Type.Boolean({
          description: "Take over an existing schedule of this name, as `apply --adopt` does.",
        }),
      ),
      ...timingKeys,
      ...taskKeys,
    },
    { additionalProperties: false },
  ),
  {
    maxItems: limits.typeSchedulesMax,
    description: "Schedules that `blanket apply` creates, updates and removes.",
  },
);

type Tables = Static<typeof scheduleTables>;
type Note = (key: string, message: string) => void;

/** Checks everything except `when` and the time zone, which need the calendar. */
export function readSchedules(type: TaskType, tables: Tables, note: Note): readonly TypeSchedule[] {
  const names = new Set<string>();
  return tables.flatMap((table, index) => {
    const noteAt: Note = (key, message) => note(`schedule[${index}].${key}`, message);
    const { name = type.name } = table;
    if (table.name === undefined && tables.length > 1) {
      noteAt("name", "each of several [[schedule]] tables needs a name: add one.");
    } else if (names.has(name)) {
      noteAt("name", `two schedules are named ${name}: rename one of them.`);
    }
    names.add(name);
    if (table.tz !== undefined && table.timezone !== undefined) {
      noteAt("tz", "tz is short for timezone: remove one of them.");
    }
    if (table.title?.trim() === "")
      noteAt("title", "title is empty: write one, or remove the key.");
    try {
      const schedule = readSchedule(type, name, table);
      checkFitsType(type, schedule, noteAt);
      const problems = checkSubmission(type, schedule.definition.task.environment);
      for (const { message } of problems) noteAt("environment", message);
      return [schedule];
    } catch (error) {
      if (!(error instanceof BlanketError)) throw error;
      const { field } = error.details;
      const key = typeof field === "string" ? snakeCase(field) : "environment";
      if (key === "name" && isScheduleName(name))
        noteAt("task_name", `task_name: ${error.message}`);
      else noteAt(key, error.message.replaceAll(restNames, snakeCase));
      return [];
    }
  });
}

/** Otherwise, every tick would fail. */
function checkFitsType(type: TaskType, { definition: { task } }: TypeSchedule, note: Note): void {
  if (type.steps !== undefined && task.outputs?.length)
    note("outputs", "a workflow has no files of its own: move outputs into a step.");
  if (task.checkpointPaths ?? task.cwd)
    checkCheckpointPaths(type.steps === undefined ? { ...type, ...task } : task, note);
  if (type.labels && Object.keys({ ...type.labels, ...task.labels }).length > limits.labelsMax)
    note(
      "labels",
      `a task can have at most ${limits.labelsMax} labels, with those of its type: remove some.`,
    );
}

const restNames =
  /\b(?:catchUpWindow|startAt|endAt|keepRuns|gpuMemory|gpuModel|killGrace|checkpointPaths)\b/g;

function readSchedule(type: TaskType, name: string, table: Tables[number]): TypeSchedule {
  const { definition, task } = parseSchedule({
    ...(table.title !== undefined && { title: table.title }),
    ...(table.tz !== undefined && { timezone: table.tz }),
    ...restFieldsOf(table, timingKeys),
    keepRunsChosen: table.keep_runs !== undefined,
    source: scheduleSourceOf(type.name),
    task: {
      type: type.name,
      ...restFieldsOf(table, taskKeys),
      ...(table.task_name !== undefined && { name: table.task_name }),
      ...(table.notify && { notify: fromNotifyTable(table.notify) }),
    },
  });
  return {
    name: checkScheduleName(name),
    definition: { ...definition, task: { ...task, files: [] } },
    ...(table.start_paused !== undefined && { startsPaused: table.start_paused }),
    ...(table.adopt !== undefined && { adopts: table.adopt }),
  };
}

function restFieldsOf(table: object, keys: object): object {
  const given = Object.entries(table).filter(([key]) => Object.hasOwn(keys, key));
  return Object.fromEntries(given.map(([key, value]) => [camelCase(key), value]));
}

function camelCase(key: string): string {
  return key.replaceAll(/_(.)/g, (_whole, letter: string) => letter.toUpperCase());
}

function snakeCase(field: string): string {
  return field.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}
