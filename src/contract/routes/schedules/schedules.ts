import { Type, type Static } from "typebox";

import type { Route } from "../../rest/route.ts";
import type { MergePatch } from "../../schema/merge-patch.ts";
import { Rfc3339, taskFaults, ownerFilters } from "../shared.ts";
import { Task } from "../task.ts";
import { closed, NewSchedule, SavedSchedule, Schedule, ScheduleEdit, time } from "./schemas.ts";

const params = Type.Object({
  name: Type.String({ description: "The schedule's name.", examples: ["backup"] }),
});
const changeFaults = ["FEATURE_UNSUPPORTED", "TASK_UNDECIDED"] as const;

export const listSchedules = {
  method: "GET",
  path: "/schedule/",
  query: Type.Object(ownerFilters, closed),
  scope: "read",
  summary: "List schedules, sorted by name.",
  answers: { 200: Type.Array(Schedule) },
} as const satisfies Route;

export const getSchedule = {
  method: "GET",
  path: "/schedule/:name",
  scope: "read",
  summary: "Get a schedule with its next ticks and its latest runs.",
  params,
  answers: { 200: Schedule },
  errors: ["SCHEDULE_UNKNOWN"],
} as const satisfies Route;

export const setSchedule = {
  method: "PUT",
  path: "/schedule/:name",
  scope: "submit",
  summary: "Create or replace a schedule. Sending the same schedule again changes nothing.",
  params,
  query: Type.Object(
    {
      replace: Type.Optional(
        Type.Boolean({
          description: "If false, fail if a different schedule has this name. Default: true.",
        }),
      ),
    },
    closed,
  ),
  body: NewSchedule,
  hasOwnParser: true,
  answers: { 200: SavedSchedule, 201: SavedSchedule },
  errors: ["SCHEDULE_EXISTS", ...taskFaults, ...changeFaults, "NODE_AWAY", "POOL_UNKNOWN"],
} as const satisfies Route;

export const editSchedule = {
  method: "PATCH",
  path: "/schedule/:name",
  scope: "submit",
  summary: "Change, pause or resume a schedule.",
  params,
  headers: Type.Object({
    "If-Match": Type.Optional(
      Type.String({
        description:
          "Change the schedule only if its `revision` is still one of these, each in quotes. `*` accepts any.",
        examples: ["*"],
      }),
    ),
  }),
  body: Type.Unsafe<MergePatch<Static<typeof NewSchedule>>>(ScheduleEdit),
  hasOwnParser: true,
  answers: { 200: SavedSchedule },
  errors: ["SCHEDULE_UNKNOWN", "TASK_CHANGED", ...taskFaults, ...changeFaults, "NODE_AWAY"],
} as const satisfies Route;

export const removeSchedule = {
  method: "DELETE",
  path: "/schedule/:name",
  scope: "submit",
  summary: "Delete a schedule. Its runs remain.",
  params,
  answers: { 200: Schedule },
  errors: ["SCHEDULE_UNKNOWN", ...changeFaults],
} as const satisfies Route;

export const runSchedule = {
  method: "POST",
  path: "/schedule/:name/run",
  scope: "submit",
  summary:
    "Start a run now, even if the schedule is paused, unless that would break its `overlap`.",
  params,
  answers: { 201: Type.Array(Task, { description: "One run, or one for each of its nodes." }) },
  errors: [
    "SCHEDULE_UNKNOWN",
    ...taskFaults,
    ...changeFaults,
    "QUEUE_FULL",
    "NODE_AWAY",
    "TRANSITION_ILLEGAL",
  ],
} as const satisfies Route;

export const BackfillBody = Type.Object(
  {
    from: time("The start of the range, inclusive."),
    to: Type.Optional(time("The end of the range, inclusive. Default: now.")),
    again: Type.Optional(Type.Boolean({ description: "Also run the ticks that have run before." })),
  },
  {
    ...closed,
    title: "Backfill",
    examples: [{ from: "2025-01-01T00:00:00Z", to: "2025-01-03T00:00:00Z" }],
  },
);

export const backfillSchedule = {
  method: "POST",
  path: "/schedule/:name/backfill",
  scope: "submit",
  summary: "Run the ticks of a past range, each once.",
  params,
  query: Type.Object(
    { dryRun: Type.Optional(Type.Boolean({ description: "Report the ticks, but run none." })) },
    closed,
  ),
  body: BackfillBody,
  answers: {
    200: Type.Object({
      queued: Type.Array(Rfc3339, { description: "The ticks that will run, oldest first." }),
      alreadyRun: Type.Integer({
        description: "How many ticks were left out because they have run.",
      }),
    }),
  },
  errors: ["SCHEDULE_UNKNOWN", "QUEUE_FULL", ...changeFaults],
} as const satisfies Route;
