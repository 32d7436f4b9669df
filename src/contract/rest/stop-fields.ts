import { Type } from "typebox";

import { adviseOnDuration, parseDuration } from "../../core/duration.ts";
import { limits } from "../../core/limits.ts";
import { checkpointPathProblem } from "../../core/spec/checkpoint-option.ts";
import { invalid } from "../schema/text-checks.ts";

/** The options that say how a task is stopped, and what it keeps for its next attempt. */
export const stopFields = {
  killGrace: {
    field: "killGraceMs",
    body: Type.Union([Type.Number(), Type.String()], { examples: ["2m"] }),
    description:
      'The time between SIGTERM and SIGKILL after a timeout, a cancel or a preemption: seconds or a duration such as "2m". Overrides the type\'s. Only an admin can set more than 10 minutes.',
    onNull: "restores the type's",
    view: Type.Union([Type.Number(), Type.Null()], {
      description: "The seconds between SIGTERM and SIGKILL. Null if the task's type decides.",
    }),
    parse: parseKillGrace,
  },
  checkpointPaths: {
    field: "checkpointPaths",
    body: Type.Unsafe<readonly string[]>(
      Type.Array(Type.String(), { maxItems: limits.checkpointPathsMax, examples: [["ckpt/"]] }),
    ),
    description:
      "Files, directories or globs in the task's directory. They are saved when an attempt ends without success, and the next attempt or a retry gets them on any node. Replaces the type's `checkpoint_paths`.",
    onNull: "saves none",
    view: Type.Unsafe<readonly string[]>(
      Type.Array(Type.String(), {
        description: "The files, directories or globs that are saved for the next attempt.",
        examples: [[]],
      }),
    ),
    parse: (given: readonly string[]) => [...new Set(given.map(parseCheckpointPath))],
  },
} as const;

function parseKillGrace(given: number | string): number {
  const ms = parseDuration(given);
  if (ms !== undefined) return ms;
  throw invalid(
    "killGrace",
    `killGrace is ${JSON.stringify(given).slice(0, 80)}, which is not a valid duration; ${adviseOnDuration(given)}.`,
  );
}

function parseCheckpointPath(given: string): string {
  const problem = checkpointPathProblem(given);
  if (problem === undefined) return given;
  const path = JSON.stringify(given.slice(0, 80));
  throw invalid("checkpointPaths", `the checkpoint path ${path} ${problem}.`);
}
