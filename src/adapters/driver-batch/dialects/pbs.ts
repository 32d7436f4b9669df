import { amountOf, millicoresPerCpu } from "../../../core/resources/resources.ts";
import {
  type Argv,
  type CommandResult,
  type Dialect,
  type JobRequest,
  type ListedJob,
  type Listing,
  messageOf,
  type Notices,
  type PartialListing,
  readWallTime,
  type Submission,
} from "../dialect.ts";
import { optional, qsubOptionsProblem, valuesOf } from "./qsub-options.ts";

type Variant = "torque" | "openpbs";

const allowed = {
  "-a": 1,
  "-A": 1,
  "-h": 0,
  "-l": 1,
  "-m": 1,
  "-M": 1,
  "-n": 0,
  "-p": 1,
  "-P": 1,
  "-q": 1,
  "-W": 1,
};

export const pbs: Dialect = {
  name: "pbs",
  title: "PBS",
  jobIdVariable: "PBS_JOBID",
  optionVariables: /^PBS_(?:DPREFIX|QSTAT_\w+)$/,
  // TORQUE's manual allows 15 characters, starting with a letter.
  jobName: (id, _attempt, token) => `b${id.slice(0, 6)}${token}`,
  optionsProblem,
  submit: (job) => submit("torque", job),
  readSubmission,
  // `qstat -f` alone would print every job of the site.
  list: (user) => ["qselect", "-u", user],
  readListing: readSelection,
  readNotices,
  cancel: (jobs) => ["qdel", ...jobs.map(({ id }) => id)],
  // The variants differ only in how a job is submitted. PBS Professional counts as OpenPBS.
  variantFor: (job) => ({
    ask: ["qstat", "--version"],
    read: ({ stdout, stderr }) =>
      submit(/\bpbs_version\b/.test(stdout + stderr) ? "openpbs" : "torque", job),
  }),
};

function optionsProblem(options: readonly string[]): string | undefined {
  const waits = valuesOf("-W", options).find((value) =>
    /(?:^|,)\s*(?:block|interactive)\s*=/i.test(value),
  );
  if (waits !== undefined) return `the qsub option -W ${waits} is not allowed: qsub would wait`;
  return qsubOptionsProblem(allowed, options);
}

function submit(variant: Variant, job: JobRequest): Argv {
  const { requests, options } = hardwareOf(variant, job);
  const limits = [
    ...requests,
    ...(job.wallSeconds === undefined ? [] : [`walltime=${clockText(job.wallSeconds)}`]),
  ];
  return [
    "qsub",
    ...optional("-m", valuesOf("-m", job.options).length === 0 ? "n" : undefined),
    ...optional("-q", job.queue),
    ...optional("-A", job.account),
    ...optional("-l", limits.join(",")),
    ...options,
    ...optional("-N", job.name),
    ...optional("-r", "n"),
    ...optional("-S", shellOf(variant, job)),
    ...optional("-j", "oe"),
    ...optional("-o", job.output),
    job.script,
  ];
}

/**
 * TORQUE kills all of a job as soon as its shell ends, and TERM ends /bin/sh at once. With the
 * script as the shell, the command gets the site's `kill_delay`. `-S` takes a list of PATH@HOST,
 * so it cannot name every path.
 */
function shellOf(variant: Variant, { script, isExecutable }: JobRequest): string {
  return variant === "torque" && isExecutable && !/[\s,@"'\\]/.test(script) ? script : "/bin/sh";
}

/** Blanket's own requests, and the user's options with whatever had to go into them. */
function hardwareOf(
  variant: Variant,
  job: JobRequest,
): { readonly requests: readonly string[]; readonly options: readonly string[] } {
  const { resources, options } = job;
  const cpus = Math.ceil(amountOf(resources, "cpus") / millicoresPerCpu);
  const megabytes = megabytesOf(variant, job);
  const gpus = amountOf(resources, "gpus");
  const memory = megabytes === 0 ? [] : [`mem=${megabytes}mb`];
  const given = valuesOf("-l", options).flatMap((list) => list.split(","));
  const has = (...keys: string[]): boolean => given.some((each) => keys.includes(keyOf(each)));
  const [layout, parts, beside] =
    variant === "openpbs"
      ? ["select", [...counted("ncpus", cpus), ...memory, ...counted("ngpus", gpus)], []]
      : ["nodes", [...counted("ppn", cpus), ...counted("gpus", gpus)], memory];
  if (has("select", "nodes"))
    return { requests: beside, options: options.map((word) => withParts(word, layout, parts)) };
  // OpenPBS refuses these beside a select, and `place` without one.
  if (variant === "openpbs" && has("ncpus", "mem", "ngpus"))
    return { requests: parts.filter((part) => !has(keyOf(part))), options };
  const needsLayout = parts.length > 0 || (variant === "openpbs" && has("place"));
  return {
    requests: [...(needsLayout ? [[`${layout}=1`, ...parts].join(":")] : []), ...beside],
    options,
  };
}

/** Without cgroups, TORQUE makes `mem` a hard `ulimit -d`. Node.js cannot start below 600 MB. */
const torqueNodeMegabytesMin = 1_024;

/** 0 leaves the memory to the site's default. */
function megabytesOf(variant: Variant, { resources, startsNode }: JobRequest): number {
  const megabytes = Math.ceil(amountOf(resources, "memory") / 2 ** 20);
  const hasMinimum = variant === "torque" && startsNode && megabytes > 0;
  return hasMinimum ? Math.max(megabytes, torqueNodeMegabytesMin) : megabytes;
}

function keyOf(request: string): string {
  return request.replace(/=.*/s, "");
}

/** A job has one layout. If the user's has one kind of chunk, it gets the parts that it lacks. */
function withParts(list: string, layout: string, parts: readonly string[]): string {
  const merged = list.split(",").map((request) => {
    if (keyOf(request) !== layout || request.includes("+")) return request;
    return [request, ...parts.filter((part) => !request.includes(`${keyOf(part)}=`))].join(":");
  });
  return merged.join(",");
}

function counted(name: string, count: number): readonly string[] {
  return count === 0 ? [] : [`${name}=${count}`];
}

function clockText(seconds: number): string {
  const whole = Math.ceil(seconds);
  return [Math.floor(whole / 3_600), Math.floor(whole / 60) % 60, whole % 60]
    .map((part) => String(part).padStart(2, "0"))
    .join(":");
}

/** `12.server`, `12[].server` for an array, or only the number if the server hides its name. */
const jobId = /^\d+(?:\[\d*\])?(?:\.\S+)?$/;

/** The server is down or busy, or the user has reached a limit on the number of jobs. */
const temporary = new RegExp(
  [
    "cannot connect to (?:\\w+ )?server",
    "unable to (?:communicate|contact)",
    "connection (?:refused|reset)",
    "communication failure",
    "end of file",
    "timed out",
    "temporarily unavailable",
    "server (?:is )?(?:busy|shutting down)",
    "maximum number of jobs",
    "would exceed .*limit",
    "too busy",
    "no free connections",
    "connection table full",
    "queue is not enabled",
  ].join("|"),
  "i",
);

function readSubmission(result: CommandResult): Submission {
  // A site's submit filter may print its own lines.
  const id = linesOf(result.stdout).findLast((line) => jobId.test(line));
  if (result.exitCode === 0 && id !== undefined) return { kind: "submitted", id };
  const isUnclear = result.exitCode === undefined || result.exitCode === 0;
  // Slurm's qsub wrapper prints its errors on stdout.
  const message = messageOf({ ...result, stderr: `${result.stderr}\n${result.stdout}` });
  return { kind: isUnclear || temporary.test(message) ? "unanswered" : "rejected", message };
}

function readSelection(result: CommandResult): Listing | PartialListing {
  const ids = linesOf(result.stdout);
  if (result.exitCode !== 0 || !ids.every((id) => jobId.test(id))) return unanswered(result);
  if (ids.length === 0) return { kind: "listed", jobs: [] };
  return { kind: "partial", next: ["qstat", "-f", ...ids], read: readStatus };
}

/** A job may end between the two calls. */
const isAboutEndedJob = (line: string): boolean => /unknown job id|job has finished/i.test(line);

function readStatus(result: CommandResult): Listing {
  const complaints = linesOf(result.stderr);
  const hasOnlyEnded = complaints.length > 0 && complaints.every(isAboutEndedJob);
  if (result.exitCode === undefined || (result.exitCode !== 0 && !hasOnlyEnded)) {
    return unanswered(result);
  }
  const records = result.stdout.split(/^Job Id:/m).slice(1);
  const jobs = records.flatMap((record) => readJob(record) ?? []);
  // A job that is missing from the listing counts as ended, so unreadable output is no listing.
  const isReadable = jobs.length === records.length && (jobs.length > 0 || hasOnlyEnded);
  if (isReadable) return { kind: "listed", jobs };
  return { kind: "unanswered", message: "qstat -f printed output in an unknown format" };
}

function readJob(record: string): ListedJob | undefined {
  // Attributes are indented with spaces, and a long value continues after a newline and a tab.
  // Slurm's wrapper indents with a tab and never wraps.
  const unwrapped = /^ +Job_Name = /m.test(record) ? record.replaceAll("\n\t", "") : record;
  const attribute = (key: string): string | undefined =>
    new RegExp(`^[ \\t]+${key} = (.*)$`, "m").exec(unwrapped)?.[1]?.trim();
  const id = unwrapped.split("\n", 1)[0]?.trim() ?? "";
  const [name, state] = [attribute("Job_Name"), attribute("job_state")];
  if (!jobId.test(id) || name === undefined || state === undefined) return undefined;
  const phase = phaseOf(state, attribute("comment") ?? "", attribute("[Ee]xit_status"));
  return { id, name, ...phase, ...readWallTime(attribute("Resource_List\\.walltime")) };
}

const waitingStates = new Map([
  ["Q", ""],
  ["H", "held"],
  ["W", "waiting for its start time"],
  ["T", "moving to another queue"],
]);

/** TORQUE's own exit codes. OpenPBS lists no ended jobs without `-x`, which a site may turn off. */
const exitMeanings = new Map([
  ["-1", "could not start"],
  ["-2", "could not start"],
  ["-10", "over its memory limit"],
  ["-11", "over its wall time"],
  ["-12", "over its CPU time"],
]);

/** From TMomFinalizeChild in TORQUE's start_exec.c, as is the message in `readNotices`. */
const execFailedStatus = "254";

function phaseOf(
  state: string,
  comment: string,
  exitStatus: string | undefined,
): Omit<ListedJob, "id" | "name"> {
  // OpenPBS leaves these in the queue until someone deletes them.
  const isStuck = /too many failed attempts to run/.test(comment) && state === "H";
  if (isStuck) return { phase: "stuck", detail: comment };
  const waiting = waitingStates.get(state);
  const advice = /can never run/i.test(comment) && {
    advice: "change the resources, or choose another queue",
  };
  if (waiting !== undefined) return { phase: "pending", detail: comment || waiting, ...advice };
  if (state === "S" || state === "U") return { phase: "running", detail: "", isSuspended: true };
  // An unknown state counts as running, so that a job is never given up while it may run.
  if (state !== "C" && state !== "F") return { phase: "running", detail: "" };
  return endOf(state, exitStatus);
}

function endOf(state: string, exitStatus: string | undefined): Omit<ListedJob, "id" | "name"> {
  // Such a job never ran, and its comment still says why it was waiting.
  if (exitStatus === undefined) return { phase: "ended", detail: "deleted" };
  const meaning = state === "C" ? exitMeanings.get(exitStatus) : undefined;
  return {
    phase: "ended",
    detail: `exit status ${exitStatus}${meaning === undefined ? "" : ` (${meaning})`}`,
    ...(exitStatus === (state === "C" ? "-11" : "-29") && { isOverTime: true }),
    ...(exitStatus === "0" && { hasEndedCleanly: true }),
    ...(exitStatus === execFailedStatus && { hasExecFailed: true }),
  };
}

const memoryLimits = new Set(["mem", "pmem", "vmem", "pvmem"]);

function readNotices(output: string): Notices {
  const [, detail, limit = ""] = /PBS: job killed: ((\w+) .*exceeded limit.*)/.exec(output) ?? [];
  if (detail === undefined) return { hasExecFailed: output.includes("PBS: exec of shell") };
  return {
    kill: { detail, isOverTime: limit === "walltime", isOverMemory: memoryLimits.has(limit) },
  };
}

function linesOf(text: string): readonly string[] {
  return text
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "");
}

function unanswered(result: CommandResult): Listing {
  return { kind: "unanswered", message: messageOf(result) };
}
