import { Type } from "typebox";

import { limits } from "../../core/limits.ts";
import { type StatsRange, statsRanges } from "../../core/stats/view.ts";
import type { Route } from "../rest/route.ts";
import { gpuNodeSchema, gpuSchema, taskGpuSchema } from "../schema/gpus.ts";
import { CommaList, exampleId, IdParams } from "./shared.ts";
import { usageProperties } from "./task.ts";

const Durations = Type.Object(
  {
    count: Type.Integer({ examples: [120] }),
    p50: Type.Number({ description: "The median in seconds, accurate to 10%.", examples: [1.5] }),
    p95: Type.Number({ description: "The 95th percentile in seconds.", examples: [12] }),
  },
  { title: "Durations" },
);

const period = {
  submitted: Type.Integer(),
  succeeded: Type.Integer(),
  failed: Type.Integer({ description: "Tasks that ended as ERROR, TIMEDOUT or LOST." }),
  cancelled: Type.Integer({ description: "Tasks that ended as STOPPED." }),
  skipped: Type.Integer({ description: "Tasks that ended as SKIPPED or EXPIRED." }),
  queued: Type.Integer({
    description:
      "Tasks that were due and had not started at the end of the period, including array members that had not been launched.",
  }),
  waited: Type.Union([Durations, Type.Null()], {
    description: "The time from being due to the first start, of tasks without dependencies.",
  }),
  ran: Type.Union([Durations, Type.Null()], {
    description: "The duration of the last attempt of the tasks that ended.",
  }),
};

/** Mirrors `StatsView` in core. */
const Stats = Type.Object(
  {
    range: Type.Enum([...statsRanges] as StatsRange[]),
    type: Type.Union([Type.String(), Type.Null()]),
    bucketSeconds: Type.Integer({ examples: [60] }),
    total: Type.Object(period, { title: "StatsTotal" }),
    buckets: Type.Array(
      Type.Object(
        {
          at: Type.String({ description: "Its start.", examples: ["2026-11-24T10:00:00.000Z"] }),
          ...period,
        },
        { title: "StatsBucket" },
      ),
      { description: "Oldest first. The last one contains the present." },
    ),
  },
  { title: "Stats" },
);

export const showStats = {
  method: "GET",
  path: "/stats",
  scope: "read",
  summary: "Get counts and durations of the cluster's tasks over time.",
  query: Type.Object(
    {
      range: Type.Optional(
        Type.Enum([...statsRanges] as StatsRange[], {
          description: "The period up to now. Default: hour.",
          examples: ["day"],
        }),
      ),
      type: Type.Optional(
        Type.String({
          minLength: 1,
          description: "Only the tasks of this type. `./` stands for all submitted files.",
          examples: ["bash_task"],
        }),
      ),
    },
    { additionalProperties: false },
  ),
  answers: { 200: Stats },
} as const satisfies Route;

const Queue = Type.Object(
  {
    type: Type.String({ examples: ["train"] }),
    tags: Type.Array(Type.String({ examples: ["gpu"] })),
    resources: Type.Record(Type.String(), Type.Number(), { examples: [{ gpus: 1 }] }),
    waiting: Type.Integer({ examples: [12] }),
    next: Type.String({ description: "The id of the task at the front." }),
    problem: Type.Union([Type.String(), Type.Null()], {
      description: "Why no live node could run these tasks, even if it were idle.",
      examples: ["no live node has tag gpu"],
    }),
  },
  { title: "Queue" },
);

const hours = {
  cpuHours: Type.Number({ description: "Run time times requested CPUs, by default 1." }),
  gpuHours: Type.Number({ description: "Run time times requested GPUs." }),
};

export const listOwners = {
  method: "GET",
  path: "/owner/",
  scope: "read",
  summary: "List the owners of the tasks that are kept, with their use of the cluster.",
  answers: {
    200: Type.Array(
      Type.Object(
        {
          name: Type.String({ examples: ["root"] }),
          running: Type.Integer({ description: "Tasks that a node has claimed." }),
          waiting: Type.Integer({
            description: "Other unfinished tasks, and the remaining items of arrays.",
          }),
          ...hours,
        },
        { title: "Owner" },
      ),
    ),
  },
} as const satisfies Route;

const Day = Type.String({ description: "A date in UTC.", examples: ["2026-11-24"] });

export const showHours = {
  method: "GET",
  path: "/owner/hours",
  scope: "read",
  summary: "Get each owner's CPU and GPU hours by day, including those of deleted tasks.",
  query: Type.Object(
    {
      since: Type.Optional(
        Type.String({
          description: "A date or a time. Its whole day in UTC counts. Default: all kept days.",
          examples: ["2026-11-01"],
        }),
      ),
      until: Type.Optional(
        Type.String({
          description: "Only the days that begin before this date or time.",
          examples: ["2026-12-01"],
        }),
      ),
    },
    { additionalProperties: false },
  ),
  answers: {
    200: Type.Object(
      {
        firstDay: Type.Union([Day, Type.Null()], { description: "Null without `since`." }),
        lastDay: Type.Union([Day, Type.Null()], { description: "Null without `until`." }),
        owners: Type.Array(
          Type.Object(
            {
              name: Type.String({ examples: ["ada"] }),
              ...hours,
              days: Type.Array(Type.Object({ day: Day, ...hours }, { title: "DayHours" }), {
                description: "Oldest first, without the days on which nothing of theirs ran.",
              }),
            },
            { title: "OwnerHours" },
          ),
        ),
        gaps: Type.Array(
          Type.Object(
            {
              cause: Type.String({
                description: "older, lost, removed, unreachable, damaged or expired.",
                examples: ["unreachable"],
              }),
              nodes: Type.Array(Type.String({ examples: ["otter"] })),
              lastDay: Day,
              message: Type.String(),
            },
            { title: "HoursGap" },
          ),
          { description: "Why the figures may be too low.", examples: [[]] },
        ),
      },
      { title: "Hours" },
    ),
  },
} as const satisfies Route;

export const listGpus = {
  method: "GET",
  path: "/gpus",
  scope: "read",
  summary: "List the GPUs of all nodes, with their current load, memory and users.",
  answers: {
    200: Type.Object(
      {
        gpus: Type.Array(gpuSchema),
        nodes: Type.Array(gpuNodeSchema, { description: "The nodes that have reported." }),
        missingNodes: Type.Array(Type.String(), {
          description: "The nodes with GPUs that are unreachable.",
          examples: [[]],
        }),
      },
      { title: "Gpus" },
    ),
  },
} as const satisfies Route;

export const showCurrentStats = {
  method: "GET",
  path: "/stats/current",
  scope: "read",
  summary: "Count the running, HELD and waiting tasks, and those that no live node can run.",
  answers: {
    200: Type.Object(
      {
        running: Type.Integer({ description: "Tasks that are CLAIMED or RUNNING." }),
        held: Type.Integer(),
        waiting: Type.Integer({ description: "The tasks in all queues." }),
        unrunnable: Type.Integer({ description: "The tasks in the queues that have a problem." }),
        queues: Type.Array(Queue, {
          description:
            "One for each type and set of tags, up to 100. Those with a problem come first, and then the longest.",
        }),
      },
      { title: "CurrentStats" },
    ),
  },
} as const satisfies Route;

export const showRecentFailures = {
  method: "GET",
  path: "/stats/failures",
  scope: "read",
  summary: "Count the failures of the last day that nobody has retried.",
  answers: {
    200: Type.Object(
      {
        since: Type.String({ examples: ["2027-01-07T09:30:00.000Z"] }),
        tasks: Type.Array(
          Type.Object({
            schedule: Type.Union([Type.String({ examples: ["backup"] }), Type.Null()]),
            count: Type.Integer({ examples: [2] }),
            newest: Type.String({ examples: [exampleId] }),
          }),
          { description: "The failed tasks and groups, without members, by schedule." },
        ),
        groups: Type.Array(
          Type.Object({
            id: Type.String({ examples: [exampleId] }),
            failed: Type.Integer({ examples: [7] }),
          }),
          { description: "The unfinished and the cancelled groups in which tasks have failed." },
        ),
      },
      { title: "RecentFailures" },
    ),
  },
} as const satisfies Route;

const measured = (description: string, example: number) =>
  Type.Union([Type.Number(), Type.Null()], {
    description: `${description} Null if it was not measured.`,
    examples: [example],
  });

const TaskUsage = Type.Object(
  {
    id: Type.String({ examples: [exampleId] }),
    attempt: Type.Integer({ examples: [1] }),
    cpus: Type.Number({ description: "The cores in use now.", examples: [1.5] }),
    memoryBytes: Type.Integer({ description: "The memory in use now.", examples: [32_000_000] }),
    ...usageProperties,
  },
  { title: "TaskUsage" },
);

export const showUsage = {
  method: "GET",
  path: "/usage",
  scope: "read",
  isForRestricted: true,
  summary: "Measure the CPU, memory and GPUs that running tasks use now.",
  query: Type.Object(
    {
      ids: {
        ...CommaList,
        description: `The full ids of up to ${limits.usageTasksMax} tasks.`,
        examples: [exampleId],
      },
    },
    { additionalProperties: false },
  ),
  answers: {
    200: Type.Object(
      {
        tasks: Type.Array(TaskUsage, {
          description: "Only the tasks that are running and could be measured.",
        }),
        gpus: Type.Optional(
          Type.Array(taskGpuSchema, {
            description: "The cards of the tasks, if they have any. Unknown figures are absent.",
          }),
        ),
        missingNodes: Type.Array(Type.String(), {
          description: "The nodes that run some of the tasks, and are unreachable.",
          examples: [[]],
        }),
      },
      { title: "Usage" },
    ),
  },
} as const satisfies Route;

const UsagePoint = Type.Object(
  {
    at: Type.String({
      format: "date-time",
      description: "The end of the period.",
      examples: ["2026-01-05T09:30:05.000Z"],
    }),
    durationMs: Type.Integer({ description: "The length of the period.", examples: [5_000] }),
    cpus: measured("The average number of cores in use.", 1.5),
    memoryBytes: measured("The most memory in use.", 32_000_000),
    gpuLoad: measured("The average load of the task's cards, in percent.", 87),
    gpuMemoryBytes: measured("The most memory in use on all of its cards together.", 2_000_000_000),
  },
  { title: "UsagePoint" },
);

const MissingUsage = Type.Object(
  {
    code: Type.String({ examples: ["NODE_AWAY"] }),
    message: Type.String({ examples: ["otter is unreachable."] }),
  },
  { title: "MissingUsage" },
);

const AttemptUsage = Type.Object(
  {
    attempt: Type.Integer({ examples: [1] }),
    node: Type.String({ examples: ["otter"] }),
    points: Type.Array(UsagePoint, { description: "Oldest first." }),
    missing: Type.Union([MissingUsage, Type.Null()], {
      description: "The error that explains why there are no points.",
      examples: [null],
    }),
  },
  { title: "AttemptUsage" },
);

export const showUsageHistory = {
  method: "GET",
  path: "/task/:id/usage",
  scope: "read",
  isForRestricted: true,
  summary: "Get the CPU, memory and GPU use of each of a task's attempts over time.",
  params: IdParams,
  answers: { 200: Type.Object({ attempts: Type.Array(AttemptUsage) }, { title: "UsageHistory" }) },
  errors: ["FILE_UNKNOWN"],
} as const satisfies Route;
