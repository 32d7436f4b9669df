import { Type } from "typebox";

import { limits } from "../../core/limits.ts";
import { stepConditions } from "../../core/spec/dependency.ts";
import { taskStates, type TaskState } from "../../core/task/state.ts";
import type { Route } from "../rest/route.ts";
import { IdParams, Rfc3339 } from "./shared.ts";

const count = (description: string) => Type.Integer({ description });
const maybeText = (description: string) =>
  Type.Union([Type.String(), Type.Null()], { description });
const maybeInteger = (description: string) =>
  Type.Union([Type.Integer(), Type.Null()], { description });

const Condition = Type.Enum(["success", "failure", "always"]);
const StepCondition = Type.Enum([...stepConditions]);

const countProperties = {
  total: count("The members of an array, or the steps of a workflow."),
  succeeded: count("Those that succeeded."),
  failed: count("Those that failed, timed out or were lost."),
  cancelled: count("Those that were cancelled."),
  skipped: count("Those that never started, and will not unless the group is retried."),
  running: count("Those that are running."),
  waiting: count("Those that have yet to start, or wait for a retry."),
};

const pack = Type.Optional(
  Type.Union([Type.Integer({ minimum: 1, maximum: limits.packItemsMax }), Type.Enum(["auto"])], {
    description: "How many items each member runs, one after another. Counts are still by item.",
  }),
);

/** The fields of a task that concern groups and dependencies. */
export const groupProperties = {
  group: Type.Union(
    [
      Type.Object({
        kind: Type.Enum(["array", "workflow"]),
        ...countProperties,
        maxParallel: maybeInteger("How many members may run at once."),
        maxFailures: maybeInteger("After how many failures no further member starts."),
        pack,
        batch: Type.Optional(
          Type.Object(
            {
              size: count("The most items that a member gets."),
              items: count("The items of all members."),
            },
            { description: "Set if each member gets several items. Counts are by member." },
          ),
        ),
        columns: Type.Optional(
          Type.Array(Type.String(), {
            description: "The variables that tell apart members with the same `item`.",
          }),
        ),
        data: Type.Optional(
          Type.Array(Type.String(), {
            description: "The data sets of all steps of a workflow, with their versions.",
          }),
        ),
        status: Type.Optional(
          Type.Union(
            [
              Type.Object({
                stopping: Type.Union(
                  [Type.Literal("cancelled"), Type.Literal("timeout"), Type.Null()],
                  { description: "Why it is being stopped." },
                ),
                obstacle: maybeText("Why it does not move, such as the reason of a member."),
              }),
              Type.Null(),
            ],
            {
              description:
                "What `reason` says besides the counts. Null if the group has ended, or its reason has no counts.",
            },
          ),
        ),
        gang: Type.Union(
          [
            Type.Object({
              tries: count("How many times it has created its members."),
              hosts: Type.Array(Type.String(), {
                description: "`BLANKET_HOSTS`, by rank. Empty until the latest try starts.",
              }),
            }),
            Type.Null(),
          ],
          { description: "Set if the array is a gang." },
        ),
      }),
      Type.Null(),
    ],
    { description: "Set if the task is an array or a workflow run.", examples: [null] },
  ),
  parent: maybeText("The group, if this task is one of its members."),
  step: maybeText("For a member of a workflow run: its step."),
  index: maybeInteger("For a member of an array: its `BLANKET_INDEX`, or where a retry moved it."),
  item: maybeText(
    "For a member of an array: its `BLANKET_ITEM`, `pack of N`, or in a batch `FIRST and N more`.",
  ),
  pack: Type.Optional(
    Type.Object(
      {
        size: count("Its items. `index` is that of the first."),
        items: Type.String({
          description:
            "A letter for each item; a number repeats the next letter. `s` succeeded, `k` succeeded in the pack of `retryOf` or before, `f` failed, `t` timed out, `c` cancelled, `l` lost, `.` not known to have started.",
          examples: ["16sf83s"],
        }),
      },
      { description: "Set if the member is a pack of items." },
    ),
  ),
  after: Type.Array(
    Type.Object({
      id: Type.String(),
      on: Condition,
      name: Type.String({ description: "Its directory under `inputs/`." }),
      ended: Type.Boolean(),
    }),
    { description: "The tasks that must end before this one starts.", examples: [[]] },
  ),
  result: Type.Union([Type.Record(Type.String(), Type.String()), Type.Null()], {
    description: "The `NAME=value` lines that the command wrote to `$BLANKET_OUTPUT`.",
    examples: [null],
  }),
};

const dependencies = (when: string) =>
  Type.Optional(
    Type.Union([Type.Array(Type.String()), Type.String()], {
      description: `Start only after ${when}. Ids, or unique id prefixes, names or keys.`,
      examples: [["nightly-build"]],
    }),
  );
const Value = Type.Union([Type.String(), Type.Number(), Type.Boolean()]);
const optionalText = (description: string, example: string) =>
  Type.Optional(Type.String({ description, examples: [example] }));
const limit = (description: string) =>
  Type.Optional(Type.Integer({ minimum: 1, maximum: limits.arrayItemsMax, description }));

/** `parseArray` validates it, because its errors name the nested field. */
const ArrayBody = Type.Object(
  {
    range: optionalText("Numbers, such as `1-1000`, `0-100:5` or `1,3,7-9`.", "1-1000"),
    matrix: Type.Optional(
      Type.Record(Type.String(), Type.Array(Value), {
        description: "Variables and their values. Each combination is an item.",
        examples: [{ LR: [0.1, 0.01] }],
      }),
    ),
    items: Type.Optional(Type.Array(Value, { description: "The items themselves." })),
    each: optionalText(
      "The path of an upload with one item on each line. In a .csv or .tsv file, the header names variables.",
      "customers.csv",
    ),
    uploads: optionalText(
      "The path of an upload in the format of `sha256sum`. Each member gets one of the blobs that it lists.",
      "images.sha256",
    ),
    data: optionalText(
      "The path of one of the task's data sets, or a glob below it. Each file is an item.",
      "cats/*.jpg",
    ),
    everyNode: Type.Optional(Type.Boolean({ description: "One member on each eligible node." })),
    maxParallel: limit("How many members may run at once."),
    maxFailures: limit("After how many failures no further member starts."),
    pack,
    batch: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: limits.batchItemsMax,
        description: "How many items the command of each member gets at once.",
      }),
    ),
  },
  {
    additionalProperties: false,
    description:
      "Makes the task a group with one member for each item. Set exactly one of `range`, `matrix`, `items`, `each`, `uploads`, `data` and `everyNode`.",
    examples: [{ range: "1-1000", maxParallel: 20 }],
  },
);

/** The fields of a submission that make it a dependent, an array or a gang. */
export const groupSubmitProperties = {
  after: dependencies("all of these tasks have succeeded"),
  afterAny: dependencies("all of these tasks have ended"),
  afterFailure: dependencies("all of these tasks have ended, and at least one has failed"),
  array: Type.Optional(ArrayBody),
  gang: Type.Optional(
    Type.Integer({
      minimum: 1,
      maximum: limits.fanOutMax,
      description: "Starts one member on each of this many nodes together, or none.",
      examples: [3],
    }),
  ),
};

/** Mirrors `StepView` in core; a test checks that the two match. */
export const Step = Type.Object(
  {
    name: Type.String({ examples: ["resize"] }),
    type: Type.String({ description: "The task type that it runs.", examples: ["thumbnail"] }),
    needs: Type.Array(Type.String(), {
      description: "The steps that must end before it starts.",
      examples: [["list"]],
    }),
    if: StepCondition,
    isArray: Type.Boolean({ description: "Whether it runs once for each of several items." }),
    allowFailure: Type.Boolean({ description: "Whether the run can succeed if it fails." }),
    approval: Type.Union(
      [
        Type.Object({
          question: Type.String({ examples: ["Deploy 1.4.2?"] }),
          askedAt: Rfc3339,
          answer: Type.Union([Type.Enum(["approved", "rejected"]), Type.Null()]),
          by: maybeText("The name of the access token that answered, or `local`."),
          at: Type.Union([Rfc3339, Type.Null()]),
        }),
        Type.Null(),
      ],
      { description: "Set once a step with `approve` has asked its question." },
    ),
    state: Type.Enum([...taskStates] as TaskState[], {
      description: "BLOCKED until the steps that it needs have ended.",
    }),
    reason: maybeText("Why it waits, failed or was skipped."),
    task: maybeText("Its task. Null for an array, and for a step that has not been launched."),
    node: maybeText("The node that claimed its task."),
    counts: Type.Union([Type.Object(countProperties), Type.Null()], {
      description: "Set once an array step has started.",
    }),
    launchedAt: Type.Union([Rfc3339, Type.Null()], {
      description: "When its first task was created.",
    }),
    startedAt: Type.Union([Rfc3339, Type.Null()]),
    finishedAt: Type.Union([Rfc3339, Type.Null()]),
    attempts: Type.Array(
      Type.Object({ startedAt: Rfc3339, finishedAt: Type.Union([Rfc3339, Type.Null()]) }),
      { description: "The times of its task's attempts." },
    ),
  },
  { title: "Step" },
);

export const listSteps = {
  method: "GET",
  path: "/task/:id/steps",
  scope: "read",
  isForRestricted: true,
  summary: "List the steps of a workflow run. Any other task has none.",
  params: IdParams,
  answers: { 200: Type.Array(Step) },
  errors: ["NODE_AWAY"],
} as const satisfies Route;

const itemNotes = {
  moved: Type.Optional(
    Type.Object({
      count: count("The kept members whose item has another index now."),
      first: Type.Array(Type.Object({ from: Type.Integer(), to: Type.Integer() })),
    }),
  ),
  usesIndex: Type.Optional(
    Type.Boolean({ description: "Moved members run again, as the step may read `BLANKET_INDEX`." }),
  ),
  columns: Type.Optional(
    Type.Array(Type.String(), { description: "Added or removed, so every row runs again." }),
  ),
};

/** Mirrors `StepRetryView` in core. */
export const StepRetry = Type.Object(
  {
    name: Type.String({ description: "Empty for an array.", examples: ["resize"] }),
    if: StepCondition,
    action: Type.Enum(["run", "keep", "drop"], {
      description: "`drop` is for a step that the workflow no longer has.",
    }),
    why: Type.Union(
      [Type.Enum(["unfinished", "new", "changed", "requested", "lost", "stale"]), Type.Null()],
      {
        description: "Why it runs. `unfinished` did not succeed; `stale` follows a step that runs.",
      },
    ),
    members: Type.Union(
      [Type.Object({ total: Type.Integer(), kept: Type.Integer(), ...itemNotes }), Type.Null()],
      {
        description: "Set for an array that keeps its successful members.",
      },
    ),
    resumes: Type.Boolean({ description: "It is a nested run that keeps its successful steps." }),
    changes: Type.Optional(
      Type.Array(
        Type.Object({
          kind: Type.Enum(["file", "variable", "key", "unknown"]),
          name: Type.String(),
        }),
        { description: "Set if `why` is `changed`: the first of the things that have changed." },
      ),
    ),
    isPrecaution: Type.Optional(
      Type.Boolean({ description: "It has no `uses`, and names none of `changes`." }),
    ),
    sharesItems: Type.Optional(
      Type.Literal(true, {
        description: "Its items are files, and without `uses` each member gets all of them.",
      }),
    ),
  },
  { title: "StepRetry" },
);

/** Mirrors `MembersView` in core; a test checks that the two match. */
export const Members = Type.Object(
  {
    total: count("The size of the array. 0 for an array step that has not started."),
    members: Type.Array(
      Type.Object({
        index: count("Its `BLANKET_INDEX`."),
        state: Type.Enum([...taskStates] as TaskState[], {
          description: "WAITING or SKIPPED if it has not been launched.",
        }),
        task: maybeText("Its task. Null until it is launched."),
        item: Type.Optional(Type.String({ description: "With `items`: its `BLANKET_ITEM`." })),
        variables: Type.Optional(
          Type.Record(Type.String(), Type.String(), {
            description: "With `items`: the columns of its row. Secret values are masked.",
          }),
        ),
        batch: Type.Optional(
          Type.Array(
            Type.Object({
              item: Type.String(),
              variables: Type.Record(Type.String(), Type.String()),
            }),
            { description: "With `items`, for a batch: each of its items, with its columns." },
          ),
        ),
        result: Type.Optional(
          Type.Record(Type.String(), Type.String(), {
            description: "With `results`, once it has ended: what it wrote to `$BLANKET_OUTPUT`.",
          }),
        ),
      }),
    ),
    parts: Type.Array(Type.Object(countProperties), {
      description: `The counts of the whole array, in up to ${limits.arrayPartsMax} consecutive parts. Each but the last is a multiple of \`limit\` long.`,
    }),
  },
  { title: "Members" },
);

export const listMembers = {
  method: "GET",
  path: "/task/:id/members",
  scope: "read",
  isForRestricted: true,
  summary: "List the states of an array's members, including those not launched yet.",
  params: IdParams,
  query: Type.Object(
    {
      step: Type.Optional(Type.String({ description: "The array step, for a workflow run." })),
      offset: Type.Optional(
        Type.Integer({
          minimum: 0,
          maximum: limits.arrayItemsMax,
          description: "The number of members to skip.",
        }),
      ),
      limit: Type.Optional(
        Type.Integer({
          minimum: 1,
          maximum: limits.memberStatesMax,
          description: `The page size. Default: ${limits.memberStatesMax}.`,
        }),
      ),
      items: Type.Optional(Type.Boolean({ description: "Add each member's item and columns." })),
      results: Type.Optional(Type.Boolean({ description: "Add each member's result." })),
    },
    { additionalProperties: false },
  ),
  answers: { 200: Members },
  errors: ["NODE_AWAY"],
} as const satisfies Route;
