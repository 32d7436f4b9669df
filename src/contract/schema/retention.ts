import Type, { type Static } from "typebox";

import { adviseOnDuration, formatDuration, parseDuration } from "../../core/duration.ts";
import { limits } from "../../core/limits.ts";
import { foreverMs, type RetentionRule } from "../../core/spec/retention.ts";

const duration = (description: string) =>
  Type.Optional(
    Type.Unsafe<number | string>({
      type: ["number", "string"],
      minimum: 0,
      description,
      unset: "[by origin](monitoring.md#retention)",
    }),
  );

/** The `[retention]` table of a task type. */
export const retentionSchema = Type.Object(
  {
    success: duration('How long to keep a successful task and its files, or `"forever"`.'),
    error: duration('How long to keep a task that ended in any other state, or `"forever"`.'),
    keep: Type.Optional(
      Type.Enum(["nothing", "archive"], {
        description:
          "With `archive`, the node that has a task's files saves them as a tarball when retention ends.",
        unset: '`"nothing"`',
      }),
    ),
    copies: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: limits.copiesMax,
        description:
          "How many nodes keep a task's logs and results, including the node that ran it.",
        unset: "1",
      }),
    ),
    max_bytes: Type.Optional(
      Type.Integer({
        minimum: 1,
        holds: "size",
        description:
          "Limit, per node, on the files of ended tasks. The oldest tasks' files are deleted first, and never the newest's.",
        unset: "no limit",
      }),
    ),
  },
  {
    additionalProperties: false,
    description: "How long to keep ended tasks, and how much disk space they may use.",
  },
);

/** The `[retention]` table of a node's configuration. It supplies the keys that a type omits. */
export const nodeRetentionSchema = Type.Object(
  {
    ...retentionSchema.properties,
    archive_max_bytes: Type.Optional(
      Type.Integer({
        minimum: 1,
        holds: "size",
        description: "Limit on the tasks archived on this node. The oldest are deleted first.",
        unset: "no limit",
      }),
    ),
  },
  {
    additionalProperties: false,
    description: "Retention settings for task types that do not set their own.",
    unset: "see below",
  },
);

/** Converts the table to a rule, and calls `note` for each invalid key. */
export function readRetention(
  { success, error, keep, copies, max_bytes: bytesMax }: Static<typeof retentionSchema>,
  note: (key: string, sentence: string) => void,
): RetentionRule {
  const successMs = readStay("retention.success", success, note);
  const errorMs = readStay("retention.error", error, note);
  return {
    ...(successMs === undefined ? {} : { successMs }),
    ...(errorMs === undefined ? {} : { errorMs }),
    ...(keep === undefined ? {} : { keep }),
    ...(copies === undefined ? {} : { copies }),
    ...(bytesMax === undefined ? {} : { bytesMax }),
  };
}

function readStay(
  key: string,
  given: number | string | undefined,
  note: (key: string, sentence: string) => void,
): number | undefined {
  if (typeof given === "string" && given.trim().toLowerCase() === "forever") return foreverMs;
  const ms = given === undefined ? undefined : parseDuration(given);
  if (given === undefined || (ms !== undefined && ms >= limits.retentionMsMin)) return ms;
  const least = formatDuration(limits.retentionMsMin);
  const advice = ms === undefined ? `: ${adviseOnDuration(given)}` : ', such as "30d"';
  note(key, `${key} must be "forever" or a duration of at least ${least}${advice}.`);
  return undefined;
}
