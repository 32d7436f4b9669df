import { Type, type Static } from "typebox";

import type { BatchConfig, BatchSystem } from "../../core/driver/batch.ts";
import { adviseOnDuration, parseDuration } from "../../core/duration.ts";

// The `[slurm]`, `[pbs]` and `[sge]` tables of a node's config.

const jobsMaxDefault = 100;
/** Each job costs a few file reads for each poll, on a shared file system. */
const jobsMaxMax = 10_000;
/** squeue(1) asks programs to call it seldom. Starts and ends are read from files, and sooner. */
const pollIntervalMsDefault = 30_000;
const pollIntervalMsMin = 100;

const name = (description: string) =>
  Type.Optional(Type.String({ minLength: 1, description, unset: "the batch system's default" }));

const common = {
  max_jobs: Type.Optional(
    Type.Integer({
      minimum: 1,
      maximum: jobsMaxMax,
      description: "How many jobs the node has queued or running at once.",
      unset: `\`${jobsMaxDefault}\``,
    }),
  ),
  poll_interval: Type.Optional(
    Type.Unsafe<number | string>({
      type: ["number", "string"],
      description: "The time between two status calls. One call covers all jobs.",
      unset: '`"30s"`',
    }),
  ),
  account: name("The account to charge, unless the task names one."),
  options: Type.Optional(
    // `path` keeps a single string with commas in one piece.
    Type.Array(Type.String({ holds: "path" }), {
      description: "Further arguments of the submit command, before those of the task.",
      unset: "none",
    }),
  ),
};

const table = (title: string) => ({
  additionalProperties: false,
  description: `Submit tasks to [${title}](batch-systems.md). An empty table is enough.`,
  unset: "not used",
});

const queue = name("The queue, unless the task names one.");

export const slurmConfigSchema = Type.Object(
  { ...common, partition: name("The partition, unless the task names one.") },
  table("Slurm"),
);
export const pbsConfigSchema = Type.Object({ ...common, queue }, table("TORQUE or OpenPBS"));
export const sgeConfigSchema = Type.Object({ ...common, queue }, table("Grid Engine"));

type Table = Static<typeof slurmConfigSchema> &
  Static<typeof pbsConfigSchema> &
  Static<typeof sgeConfigSchema>;

export function readBatchConfig(
  system: BatchSystem,
  given: Table,
  refuse: (key: string, sentence: string) => never,
): BatchConfig {
  const { max_jobs: jobsMax = jobsMaxDefault, poll_interval: interval, partition, ...rest } = given;
  const pollIntervalMs = interval === undefined ? pollIntervalMsDefault : parseDuration(interval);
  if (pollIntervalMs === undefined || pollIntervalMs < pollIntervalMsMin) {
    const key = `${system}.poll_interval`;
    const advice = pollIntervalMs === undefined ? `: ${adviseOnDuration(interval ?? "")}` : "";
    return refuse(key, `${key} must be a duration of at least ${pollIntervalMsMin}ms${advice}.`);
  }
  return { options: [], ...rest, ...(partition && { queue: partition }), jobsMax, pollIntervalMs };
}
