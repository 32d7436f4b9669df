import Type, { type Static } from "typebox";

import { didYouMean } from "../../core/did-you-mean.ts";
import { adviseOnDuration, parseDuration } from "../../core/duration.ts";
import { limits } from "../../core/limits.ts";
import {
  defaultEvents,
  describeBadChannelName,
  isChannelName,
  notifyEvents,
  type NotifyRule,
} from "../../core/spec/notify-rule.ts";
import { listOf } from "./list-of.ts";

const description = "Which events send a message, and to which channels.";
const afterFailures = Type.Integer({
  minimum: 1,
  maximum: 1_000_000,
  description: "Send `failure` only from this many failures in a row. Default: 1.",
});

/** The field `notify` of a task or a schedule. */
export const notifySchema = Type.Object(
  {
    on: Type.Optional(
      Type.With(listOf(Type.String()), {
        description: `The events to send: ${notifyEvents.join(", ")}. Default: ${defaultEvents.join(", ")}.`,
      }),
    ),
    to: Type.With(listOf(Type.String()), {
      description: "The names of channels in the nodes' configuration.",
    }),
    overdue: Type.Optional(
      Type.Union([Type.Number(), Type.String()], {
        description:
          "Send `overdue` if the task waits or runs longer than this: seconds or a duration.",
      }),
    ),
    afterFailures: Type.Optional(afterFailures),
  },
  {
    additionalProperties: false,
    description,
    examples: [{ on: ["failure", "recovery"], to: ["ops"] }],
  },
);

const { afterFailures: _restName, ...commonKeys } = notifySchema.properties;

/** The same as the `[notify]` table of a type file. */
export const notifyTable = Type.Object(
  { ...commonKeys, after_failures: Type.Optional(afterFailures) },
  { additionalProperties: false, description },
);

export function fromNotifyTable({
  after_failures: count,
  ...rest
}: Static<typeof notifyTable>): Static<typeof notifySchema> {
  return count === undefined ? rest : { ...rest, afterFailures: count };
}

type Note = (key: string, sentence: string) => void;

/** Converts the table to a rule, and calls `note` for each invalid key. */
export function readNotify(given: Static<typeof notifySchema>, note: Note): NotifyRule {
  const to = [...new Set(given.to)];
  for (const name of to) {
    if (!isChannelName(name)) note("notify.to", `notify.to: ${describeBadChannelName(name)}`);
  }
  if (to.length > limits.notifyChannelsMax) {
    note("notify.to", `notify.to has more than ${limits.notifyChannelsMax} channels; remove some.`);
  }
  const events = new Set((given.on ?? defaultEvents).map((word) => readEvent(word, note)));
  if (given.overdue !== undefined) events.add("overdue");
  else if (events.has("overdue")) {
    note("notify.on", 'the event overdue needs a time; set notify.overdue, such as "1h".');
  }
  if (events.size === 0) note("notify.on", "notify.on is empty; list an event, such as failure.");
  const on = notifyEvents.filter((event) => events.has(event));
  const { overdue, afterFailures: count = 1 } = given;
  return {
    on,
    to,
    ...(overdue !== undefined && { overdueMs: readOverdue(overdue, note) }),
    ...(count > 1 && { afterFailures: count }),
  };
}

function readEvent(word: string, note: Note): string {
  const event = word.trim().toLowerCase();
  if (notifyEvents.some((known) => known === event)) return event;
  const meant = didYouMean(event, notifyEvents);
  const advice = meant === undefined ? `use ${notifyEvents.join(", ")}.` : `did you mean ${meant}?`;
  note("notify.on", `notify.on: ${JSON.stringify(word.slice(0, 80))} is not an event; ${advice}`);
  return event;
}

function readOverdue(given: number | string, note: Note): number {
  const ms = parseDuration(given);
  if (ms !== undefined && ms > 0) return ms;
  const advice = ms === undefined ? adviseOnDuration(given) : "it must be longer than 0";
  note("notify.overdue", `notify.overdue is not a valid duration: ${advice}.`);
  return 0;
}
