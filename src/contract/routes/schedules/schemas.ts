import { Type, type Static } from "typebox";

import { limits } from "../../../core/limits.ts";
import { troubleCauses } from "../../../core/schedule/trouble.ts";
import { scheduleStates, type TemplateView } from "../../../core/schedule/view.ts";
import { catchUpPolicies, overlapPolicies } from "../../../core/spec/schedule-definition.ts";
import type { JsonSchema } from "../../openapi/json-schema.ts";
import { notifySchema } from "../../schema/notify.ts";
import { orNull } from "../../schema/or-null.ts";
import { exampleId, Rfc3339, personFields } from "../shared.ts";
import { SubmitBody } from "../submit.ts";
import { Task } from "../task.ts";

export const closed = { additionalProperties: false } as const;
const duration = (description: string, example: string) =>
  Type.Union([Type.Number(), Type.String()], {
    description: `${description} Seconds, or a duration such as "10m".`,
    examples: [example],
  });
export const time = (description: string) =>
  Type.Union([Type.String(), Type.Number()], {
    description: `${description} RFC 3339 or unix seconds.`,
    examples: ["2026-11-24T10:00:00Z"],
  });

const title = Type.String({
  description: `One line of up to ${limits.scheduleTitleCharactersMax} characters, shown beside the name. Empty means none.`,
  examples: ["Nightly backup"],
});
export const when = Type.String({
  description:
    "A cron expression, `@daily`, `@every 90s`, `@at TIME`, `@reboot`, `@always` or ISO 8601.",
  examples: ["30 2 * * *"],
});
export const timezone = Type.String({
  description: "An IANA time zone. Default: UTC.",
  examples: ["Europe/Berlin"],
});
const overlap = Type.Enum([...overlapPolicies], {
  description: "What happens to a tick while the previous run has not ended. Default: skip.",
});
const catchUp = Type.Enum([...catchUpPolicies], {
  description: "Which ticks still run after no node could start them on time. Default: latest.",
});
const nodes = Type.Union(
  [Type.Integer({ minimum: 1, maximum: limits.fanOutMax }), Type.Literal("all")],
  {
    description: "Each tick makes one run on each of this many eligible nodes, or on all of them.",
  },
);
const keepRuns = Type.Integer({
  minimum: 1,
  maximum: limits.keepRunsMax,
  description: "How many ended runs to keep. The default, 100, counts failed runs separately.",
});
const keepRunsChosen = {
  description: "Makes a `keepRuns` of 100 count all runs, as any other number does.",
};
const source = Type.String({
  maxLength: 1_024,
  description: "Identifies the file that manages the schedule. `apply` and `import` set it.",
});
const paused = Type.Boolean({ description: "Whether ticks are ignored. Default: unchanged." });

const submitted = Type.Omit(Type.Omit(SubmitBody, ["interactive", "here"]), [
  "key",
  "notBefore",
  "expires",
  "after",
  "afterAny",
  "afterFailure",
  "array",
  "command",
]);

const Template = Type.Object(
  {
    ...submitted.properties,
    hasSealedEnvironment: Type.Optional(
      Type.Literal(true, {
        description:
          "Set if it was saved with a `sealedEnvironment`. An edit keeps that; null removes it.",
      }),
    ),
    secretNames: Type.Optional(
      Type.Array(Type.String(), {
        description:
          "The names of the `secrets` that it was saved with. An edit keeps those that it does not replace, or set to null in `environment`.",
      }),
    ),
    cron: Type.Optional(
      Type.Boolean({
        description:
          "Runs `DEFAULT_COMMAND` as cron does: with `SHELL`, and at home unless `cwd` is set.",
      }),
    ),
    cronInput: Type.Optional(
      Type.String({ description: "With `cron`: the standard input, without its final newline." }),
    ),
    cronUser: Type.Optional(
      Type.String({ description: "With `cron`: a run fails if it has another user." }),
    ),
  },
  {
    description:
      "The task of each run, as for `POST /task/`, without `command`, `key`, `notBefore`, `expires`, dependencies and `array`.",
    examples: [{ type: "bash_task", environment: { DEFAULT_COMMAND: "make backup" } }],
  },
);

/** The fields other than `task`, which has its own parser. A null field counts as absent. */
export const ScheduleFields = Type.Object(
  {
    title: Type.Optional(title),
    when,
    timezone: Type.Optional(timezone),
    overlap: Type.Optional(overlap),
    catchUp: Type.Optional(catchUp),
    catchUpWindow: Type.Optional(
      duration("Older ticks are not caught up. 0 means no limit. Default: 1h.", "1h"),
    ),
    jitter: Type.Optional(duration("Delays each run by a random time below this.", "30s")),
    startAt: Type.Optional(time("No tick is due before this time.")),
    endAt: Type.Optional(time("No tick is due after this time.")),
    nodes: Type.Optional(nodes),
    keepRuns: Type.Optional(keepRuns),
    keepRunsChosen: Type.Optional(Type.Boolean(keepRunsChosen)),
    source: Type.Optional(source),
    paused: Type.Optional(paused),
  },
  closed,
);

const notify = Type.Optional(Type.With(notifySchema, { description: "Short for `task.notify`." }));

/** Makes each of the properties optional, and lets it be null. */
function clearable<Properties extends Type.TProperties>(properties: Properties) {
  const entries = Object.entries(properties).map(([name, schema]) => {
    const { description, examples } = schema as JsonSchema;
    const choices = [...(Type.IsUnion(schema) ? schema.anyOf : [schema]), Type.Null()];
    const options = {
      ...(description && { description }),
      ...(examples && { examples: [...examples] }),
    };
    return [name, Type.Optional(Type.Union(choices, options))];
  });
  return Object.fromEntries(entries) as {
    [Name in keyof Properties]: Type.TOptional<Type.TUnsafe<Static<Properties[Name]> | null>>;
  };
}

/** An export has these, so that an import keeps the person. */
export const SchedulePerson = Type.Object({
  account: Type.Optional(
    Type.String({
      minLength: 1,
      maxLength: 256,
      description: "The Unix account that the schedule belongs to. Only an admin can set it.",
    }),
  ),
  asTaskUser: personFields.asTaskUser,
});

export const fileAuthor = Type.Object(
  {
    owner: Type.String({ maxLength: 256 }),
    isAdmin: Type.Optional(Type.Literal(true)),
    maxPriority: Type.Optional(Type.Integer()),
  },
  { ...closed, description: "Whose rights a submitted file has. Only an admin can set it." },
);

export const NewSchedule = Type.Object(
  {
    ...clearable(ScheduleFields.properties),
    when,
    task: Template,
    notify,
    ...SchedulePerson.properties,
    fileAuthor: Type.Optional(fileAuthor),
  },
  {
    ...closed,
    title: "NewSchedule",
    examples: [
      {
        when: "30 2 * * *",
        timezone: "Europe/Berlin",
        task: { type: "bash_task", environment: { DEFAULT_COMMAND: "make backup" } },
      },
    ],
  },
);

export const ScheduleEdit = Type.Object(
  {
    ...clearable({ ...ScheduleFields.properties, notify }),
    task: Type.Optional(Type.Object(clearable(Template.properties))),
  },
  {
    ...closed,
    title: "ScheduleEdit",
    description: "A JSON Merge Patch (RFC 7396) of the schedule: null restores a default.",
    examples: [{ paused: true }],
  },
);

const RunSummary = Type.Object({
  id: Type.String({ examples: [exampleId] }),
  state: Task.properties.state,
  scheduledAt: Rfc3339,
  node: orNull(Type.String(), "The node that started it."),
  finishedAt: orNull(Rfc3339, "When it ended."),
  duration: orNull(Type.Number(), "In seconds."),
  isRetried: Type.Boolean({ description: "Whether a manual retry has replaced it." }),
  isInherited: Type.Optional(
    Type.Literal(true, {
      description:
        "It ended before the schedule was created, as the run of a deleted one with this name did.",
    }),
  ),
});

const SkippedTicks = Type.Object({
  kind: Type.Enum(["skipped", "missed"], {
    description: "`skipped` by a policy or a user, or `missed` because no node could start them.",
  }),
  from: Rfc3339,
  to: Rfc3339,
  count: Type.Integer(),
  isEstimate: Type.Boolean({ description: "Whether `count` is only a lower bound." }),
  reason: Type.String({ examples: ["the previous run had not ended"] }),
});

/** A schedule as it is stored, with its defaults filled in. */
export const Definition = Type.Object({
  name: Type.String({ examples: ["backup"] }),
  title: Type.Optional(title),
  when,
  timezone,
  // A response uses one of the forms that a request may use, such as an array for `tags`.
  task: Type.Unsafe<TemplateView>(Template),
  overlap,
  catchUp,
  catchUpWindow: Type.Number({ description: "In seconds; 0 means no limit." }),
  jitter: Type.Number({ description: "In seconds." }),
  startAt: orNull(Rfc3339, "No tick is due before this time."),
  endAt: orNull(Rfc3339, "No tick is due after this time."),
  nodes: orNull(nodes, "On how many nodes each tick runs, if its runs are pinned."),
  keepRuns,
  keepRunsChosen: Type.Optional(Type.Literal(true, keepRunsChosen)),
  source: orNull(source, "The file that manages the schedule."),
  account: personFields.account,
  asTaskUser: personFields.asTaskUser,
});

/** Mirrors `ScheduleView` in core. */
export const Schedule = Type.Object(
  {
    ...Definition.properties,
    paused: Type.Boolean(),
    state: Type.Enum([...scheduleStates], {
      description: "HELD means that this node reaches no quorum of the schedule's voters.",
    }),
    reason: orNull(Type.String(), "Why the next tick will not start a run."),
    cause: orNull(
      Type.Enum([...troubleCauses]),
      "The kind of that reason, unless it is finished, or a user or a restore has paused it.",
    ),
    advice: Type.Optional(
      Type.Array(Type.String(), { description: "What to do about the reason, in sentences." }),
    ),
    description: Type.String({ description: "`when` in words.", examples: ["at 02:30"] }),
    next: Type.Array(Rfc3339, { description: "The next three ticks, or restarts of `@always`." }),
    recentRuns: Type.Array(RunSummary, { description: "The latest runs, newest first." }),
    outdatedRuns: Type.Optional(
      Type.Array(Type.String({ examples: [exampleId] }), {
        description: "The runs that have not ended, and were made before `task` last changed.",
      }),
    ),
    lastSuccessAt: orNull(Rfc3339, "When a tick last ended in success."),
    lastFailure: orNull(RunSummary, "The newest run that failed. It is kept however old it is."),
    typicalDuration: orNull(Type.Number(), "The median of the recent successful runs, in seconds."),
    queued: Type.Integer({ description: "How many ticks wait for the previous run." }),
    skipped: Type.Array(SkippedTicks, {
      description: "The latest ticks that did not run, newest first.",
    }),
    keptForever: Type.Optional(
      Type.Enum(["all", "success", "error"], {
        description:
          'The runs whose retention is `"forever"`. Only a chosen `keepRuns` deletes them.',
      }),
    ),
    isFileUnread: Type.Optional(
      Type.Literal(true, {
        description:
          "This node could not read its submitted file, so `alerts` may lack that file's rule.",
      }),
    ),
    alerts: Type.Union(
      [
        Type.Object({
          on: Type.Array(Type.String()),
          to: Type.Array(Type.String()),
          overdue: Type.Optional(Type.Number()),
          afterFailures: Type.Optional(Type.Integer()),
          isDefault: Type.Boolean(),
        }),
        Type.Null(),
      ],
      { description: "The rule in effect: its own, its type's or that of the default channels." },
    ),
    notifications: Task.properties.notifications,
    voters: Type.Array(Type.String(), { description: "The nodes that decide its ticks." }),
    createdAt: Rfc3339,
    updatedAt: Rfc3339,
    revision: Type.Integer({
      format: "int64",
      description:
        "Changes with each edit, pause and resume, but not with a run. Send it as `If-Match` with an edit.",
    }),
    owner: Type.String({ description: "Its creator, who also owns its runs.", examples: ["root"] }),
    ...personFields,
    updatedBy: Type.String({ examples: ["local"] }),
  },
  { title: "Schedule" },
);

export const SavedSchedule = Type.Interface(
  [Schedule],
  {
    result: Type.Enum(["created", "changed", "unchanged"]),
    warnings: Type.Array(Type.String(), {
      description: "Reasons why its runs may not start.",
      examples: [[]],
    }),
  },
  { title: "SavedSchedule" },
);
