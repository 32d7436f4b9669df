import { amountOf, millicoresPerCpu } from "../../../core/resources/resources.ts";
import {
  type Argv,
  type CommandResult,
  type Dialect,
  type JobRequest,
  type ListedJob,
  type Listing,
  messageOf,
  readWallTime,
  type Submission,
} from "../dialect.ts";

export const slurm: Dialect = {
  name: "slurm",
  title: "Slurm",
  jobIdVariable: "SLURM_JOB_ID",
  endsJobsGently: true,
  listsCancelledJobs: true,
  optionVariables: /^(?:SBATCH_|SQUEUE_|SCANCEL_|SLURM_CLUSTERS$)/,
  // Otherwise an `srun` in the command inherits `--export=NONE`, and loses the task's variables.
  jobEnvironment: { SLURM_EXPORT_ENV: "ALL" },
  jobName: (id, attempt, token) => `blanket-${id.slice(0, 8)}-${attempt}-${token}`,
  optionsProblem: (options) => options.map(optionProblem).find((problem) => problem !== undefined),
  submit,
  readSubmission,
  list: (user) => [
    "squeue",
    "--noheader",
    "--all",
    "--states=all",
    `--user=${user}`,
    "--format=%i|%T|%l|%j|%r",
  ],
  readListing,
  cancel: (jobs) => ["scancel", ...jobs.map(({ id }) => id)],
};

/** These would rename, repeat, replace or hide the job, or change what sbatch prints. */
const reserved = [
  "array",
  "chdir",
  "clusters",
  "error",
  "export",
  "export-file",
  "gid",
  "help",
  "job-name",
  "open-mode",
  "output",
  "parsable",
  "quiet",
  "requeue",
  "test-only",
  "uid",
  "usage",
  "version",
  "wait",
  "wrap",
];

/** sbatch accepts abbreviations, and takes the first stray word for the job's script. */
function optionProblem(option: string): string | undefined {
  const name = /^--([a-z][a-z-]*)(?:=|$)/.exec(option)?.[1];
  const named = `the sbatch option ${JSON.stringify(option)}`;
  if (name === undefined) return `${named} must be written as --NAME or --NAME=VALUE`;
  const taken = reserved.find((each) => each.startsWith(name));
  return taken && `${named} is not allowed, because Blanket controls --${taken}`;
}

/** Whether an option, which may be abbreviated, has this name. */
function isNamed(option: string, name: string): boolean {
  return `--${name}`.startsWith(option.replace(/=.*/s, ""));
}

/** sbatch reads only the last `--gres`, so all go into one. A later one replaces its namesake. */
function gresOf({ resources, options }: JobRequest): string {
  const gpus = amountOf(resources, "gpus");
  const hasOwnGpus = options.some((option) => option.startsWith("--gpus"));
  const given = options.flatMap((option) =>
    isGres(option) ? option.replace(/^.*?=/, "").split(",") : [],
  );
  const all = [...(gpus > 0 && !hasOwnGpus ? [`gpu:${gpus}`] : []), ...given];
  if (given.includes("none")) return "none";
  return [
    ...new Map(all.map((each) => [each.replace(/^gres:/, "").split(":")[0], each])).values(),
  ].join(",");
}

function isGres(option: string): boolean {
  return isNamed(option, "gres") && option.includes("=");
}

function submit(job: JobRequest): Argv {
  const { resources, wallSeconds } = job;
  const options = job.options.filter((option) => !isGres(option));
  // sbatch refuses two ways of asking for one resource.
  const lacks = (...names: string[]): boolean =>
    !options.some((option) => names.some((name) => isNamed(option, name)));
  const megabytes = Math.ceil(amountOf(resources, "memory") / 2 ** 20);
  const requests = {
    partition: job.queue,
    account: job.account,
    "cpus-per-task":
      lacks("cpus-per-gpu") && Math.ceil(amountOf(resources, "cpus") / millicoresPerCpu),
    mem: lacks("mem-per-cpu", "mem-per-gpu") && megabytes > 0 && `${megabytes}M`,
    gres: gresOf(job),
    time: Math.ceil((wallSeconds ?? 0) / 60),
  };
  return [
    "sbatch",
    ...Object.entries(requests).flatMap(([name, value]) => (value ? [`--${name}=${value}`] : [])),
    ...options,
    // The last use of an option counts. An option without its value swallows only `--parsable`.
    "--parsable",
    `--job-name=${job.name}`,
    "--no-requeue",
    "--export=NONE",
    "--chdir=/",
    "--open-mode=append",
    `--output=${job.output.replaceAll("%", "%%")}`,
    job.script,
  ];
}

/**
 * The controller is down, busy or cannot authenticate now, a queue is full, or the site is in
 * maintenance.
 */
const passing =
  /Unable to contact|timed out|Zero Bytes|Connection re|temporarily|try again|standby mode|Communication \w+ failure|authentication|MaxSubmit|GrpSubmit|submissions disabled|partition not available/i;

function readSubmission(result: CommandResult): Submission {
  const id = /^(?:Submitted batch job )?(\d+)(?:;.*)?$/m.exec(result.stdout)?.[1];
  if (result.exitCode === 0 && id !== undefined) return { kind: "submitted", id };
  const message = messageOf(result);
  const isUnsure = result.exitCode === undefined || result.exitCode === 0 || passing.test(message);
  return { kind: isUnsure ? "unanswered" : "rejected", message };
}

const waiting = new Set([
  "PENDING",
  "REQUEUED",
  "REQUEUE_HOLD",
  "REQUEUE_FED",
  "RESV_DEL_HOLD",
  "SPECIAL_EXIT",
]);
const hostLost = new Set(["NODE_FAIL", "BOOT_FAIL", "PREEMPTED"]);
const ends = new Set([
  ...hostLost,
  "COMPLETED",
  "FAILED",
  "CANCELLED",
  "TIMEOUT",
  "OUT_OF_MEMORY",
  "DEADLINE",
]);

/** The reasons of squeue(1) that do not pass when other jobs end. */
const lastingReasons: readonly (readonly [RegExp, string])[] = [
  [
    /^PartitionTimeLimit|MaxWallDurationPerJob/,
    "lower the timeout, or choose a partition or QOS with a longer limit",
  ],
  // Until its scheduler has seen the job, Slurm also gives this reason for a time limit.
  [
    /^PartitionConfig/,
    "lower the timeout, change the resources, or choose another partition or QOS",
  ],
  [
    /^(?:PartitionNodeLimit|BadConstraints|MaxMemPerLimit|QOSMin)|Max\w*Per(?:Job|Node)/,
    "change the resources, or choose another partition or QOS",
  ],
  [/^(?:Invalid(?:Account|QOS)|(?:Account|QOS)NotAllowed)/, "choose another account or QOS"],
  [/^DependencyNeverSatisfied/, "remove the option --dependency"],
  [/^JobHeldAdmin|requeued.held/, "ask the site's administrator to release it"],
];

function readListing(result: CommandResult): Listing {
  const jobs = result.stdout.split("\n").flatMap(readLine);
  // The name of a job that is not Blanket's may contain line breaks, so odd lines are skipped.
  const isReadable = jobs.length > 0 || result.stdout.trim() === "";
  if (result.exitCode === 0 && isReadable) return { kind: "listed", jobs };
  return { kind: "unanswered", message: messageOf(result) };
}

function readLine(line: string): readonly ListedJob[] {
  const [, id, state = "", limit, name = "", reason = ""] =
    /^(\d[^|]*)\|([A-Z_]+)\|([^|]*)\|([^|]*)\|?(.*)$/.exec(line) ?? [];
  if (id === undefined) return [];
  return [{ id, name, ...phaseOf(state, reason === "None" ? "" : reason), ...readWallTime(limit) }];
}

function phaseOf(state: string, reason: string): Omit<ListedJob, "id" | "name"> {
  if (waiting.has(state)) {
    const advice = lastingReasons.find(([pattern]) => pattern.test(reason))?.[1];
    return { phase: "pending", detail: reason, ...(advice && { advice }) };
  }
  if (state === "SUSPENDED" || state === "STOPPED")
    return { phase: "running", detail: "", isSuspended: true };
  // A state that a later Slurm adds is not taken for an end.
  if (!ends.has(state)) return { phase: "running", detail: "" };
  return {
    phase: "ended",
    detail: reason === "" ? state : `${state} (${reason})`,
    isOverTime: state === "TIMEOUT",
    isHostLost: hostLost.has(state),
    ...(state === "OUT_OF_MEMORY" && { isOverMemory: true }),
    ...(state === "COMPLETED" && { hasEndedCleanly: true }),
  };
}
