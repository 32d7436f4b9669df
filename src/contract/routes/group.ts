import { Type } from "typebox";

const count = (description: string) => Type.Integer({ description });
const maybeText = (description: string) =>
  Type.Union([Type.String(), Type.Null()], { description });
const maybeInteger = (description: string) =>
  Type.Union([Type.Integer(), Type.Null()], { description });

const Condition = Type.Enum(["success", "failure", "always"]);

const countProperties = {
  total: count("The members of an array, or the steps of a workflow."),
  succeeded: count("Those that succeeded."),
  failed: count("Those that failed, timed out or were lost."),
  cancelled: count("Those that were cancelled."),
  skipped: count("Those that never started, and will not unless the group is retried."),
  running: count("Those that are running."),
  waiting: count("Those that have yet to start, or wait for a retry."),
};

/** The fields of a task that concern groups and dependencies. */
export const groupProperties = {
  group: Type.Union(
    [
      Type.Object({
        kind: Type.Enum(["array", "workflow"]),
        ...countProperties,
        maxParallel: maybeInteger("How many members may run at once."),
        maxFailures: maybeInteger("After how many failures no further member starts."),
      }),
      Type.Null(),
    ],
    { description: "Set if the task is an array or a workflow run.", examples: [null] },
  ),
  parent: maybeText("The group, if this task is one of its members."),
  step: maybeText("For a member of a workflow run: its step."),
  index: maybeInteger("For a member of an array: its `BLANKET_INDEX`."),
  item: maybeText("For a member of an array: its `BLANKET_ITEM`."),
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
