import { Type } from "typebox";

import { limits } from "../../../core/limits.ts";
import type { Route } from "../../rest/route.ts";
import { Rfc3339 } from "../shared.ts";
import { Schedule, timezone, when } from "./schemas.ts";

const closed = { additionalProperties: false } as const;
const text = (description: string, example: string) =>
  Type.Optional(Type.String({ description, examples: [example] }));
const amount = (description: string) =>
  Type.Optional(Type.Integer({ minimum: 1, maximum: limits.calendarItemsMax, description }));

export const previewSchedule = {
  method: "GET",
  path: "/calendar/preview",
  scope: "read",
  summary: "Get an expression in words, with its next ticks. Stores nothing.",
  query: Type.Object(
    {
      when,
      timezone: Type.Optional(timezone),
      name: text("The schedule's name, from which `H` and `?` get their values.", "backup"),
      startAt: text("No tick is due before this time.", "2026-11-24T10:00:00Z"),
      endAt: text("No tick is due after this time.", "2036-11-24T10:00:00Z"),
      count: amount("How many ticks to list. Default: 5."),
    },
    closed,
  ),
  answers: {
    200: Type.Object({
      description: Schedule.properties.description,
      next: Type.Array(Rfc3339, { description: "Empty if no tick lies ahead." }),
    }),
  },
  errors: ["FIELD_INVALID"],
} as const satisfies Route;

const UpcomingTicks = Type.Object({
  name: Schedule.properties.name,
  ticks: Type.Array(Rfc3339, { description: "The first tick of each step." }),
  isDense: Type.Boolean({ description: "Whether some step has more than one tick." }),
});

export const upcomingTicks = {
  method: "GET",
  path: "/calendar/upcoming",
  scope: "read",
  summary: "List the coming ticks of the schedules that are not paused.",
  query: Type.Object(
    {
      within: text("How far to look ahead. Default: 24h.", "24h"),
      step: text("A schedule lists one tick for each step. Default: `within` / 96.", "15m"),
      limit: amount("How many schedules to list. Default: 50."),
    },
    closed,
  ),
  answers: {
    200: Type.Object({
      from: Rfc3339,
      to: Rfc3339,
      step: Type.Number({ description: "In seconds. Steps begin at its multiples in Unix time." }),
      total: Type.Integer({ description: "How many schedules have a tick in the period." }),
      schedules: Type.Array(UpcomingTicks, { description: "The soonest first." }),
    }),
  },
  errors: ["FIELD_INVALID"],
} as const satisfies Route;
