import Type, { type Static } from "typebox";

import { formatDuration, parseDuration } from "../../core/duration.ts";
import { limits } from "../../core/limits.ts";
import type { RetentionRule } from "../../core/task/retention.ts";

const duration = (description: string) =>
  Type.Optional(
    Type.Unsafe<number | string>({
      type: ["number", "string"],
      minimum: 0,
      description,
      unset: '`"7d"`',
    }),
  );

/** `[retention]` of a task type. */
export const retentionSchema = Type.Object(
  {
    success: duration("How long a task that succeeded stays with its files."),
    error: duration("The same for one that ended in any other way."),
    keep: Type.Optional(
      Type.Enum(["nothing", "archive"], {
        description:
          "What stays on the node that has a task's files when its time is over: `archive` keeps them packed.",
        unset: '`"nothing"`',
      }),
    ),
    max_bytes: Type.Optional(
      Type.Integer({
        minimum: 1,
        description:
          "Bytes that the files of ended tasks may take on a node; those of the oldest go first.",
        unset: "half of the disk, for all types together",
      }),
    ),
  },
  { additionalProperties: false, description: "How long ended tasks stay, and how much of them." },
);

/** The same in a node's configuration, where a type leaves it out. */
export const nodeRetentionSchema = Type.Object(
  {
    ...retentionSchema.properties,
    archive_max_bytes: Type.Optional(
      Type.Integer({
        minimum: 1,
        description: "Bytes that kept tasks may take on this node; the oldest go first.",
        unset: "a quarter of the disk",
      }),
    ),
  },
  {
    additionalProperties: false,
    description: "How long ended tasks stay whose type says nothing of it, and how much of them.",
    unset: "as below",
  },
);

/** Makes a rule of the table; `note` is told the key and a sentence for what is wrong with it. */
export function readRetention(
  { success, error, keep, max_bytes: bytesMax }: Static<typeof retentionSchema>,
  note: (key: string, sentence: string) => void,
): RetentionRule {
  const successMs = readStay("retention.success", success, note);
  const errorMs = readStay("retention.error", error, note);
  return {
    ...(successMs === undefined ? {} : { successMs }),
    ...(errorMs === undefined ? {} : { errorMs }),
    ...(keep === undefined ? {} : { keep }),
    ...(bytesMax === undefined ? {} : { bytesMax }),
  };
}

function readStay(
  key: string,
  given: number | string | undefined,
  note: (key: string, sentence: string) => void,
): number | undefined {
  const ms = given === undefined ? undefined : parseDuration(given);
  if (given === undefined || (ms !== undefined && ms >= limits.retentionMsMin)) return ms;
  const least = formatDuration(limits.retentionMsMin);
  note(key, `${key} must be a duration of at least ${least}: write one such as "30d".`);
  return undefined;
}
