import { amountOf, millicoresPerCpu } from "../../../core/resources/resources.ts";
import {
  type Argv,
  type CommandResult,
  type Dialect,
  type JobRequest,
  type ListedJob,
  type Listing,
  messageOf,
  type PartialListing,
  type Submission,
  type Variant,
} from "../dialect.ts";
import { optional, qsubOptionsProblem } from "./qsub-options.ts";

const allowed = {
  "-a": 1,
  "-A": 1,
  "-ac": 1,
  "-ar": 1,
  "-binding": 1,
  "-dl": 1,
  "-h": 0,
  "-hard": 0,
  "-hold_jid": 1,
  "-js": 1,
  "-l": 1,
  "-m": 1,
  "-M": 1,
  "-p": 1,
  "-P": 1,
  "-pe": 2,
  "-q": 1,
  "-R": 1,
  "-soft": 0,
  "-w": 1,
};

/** `qstat -j` prints a page for each job, so only the first few that wait get their reason. */
const explainedJobsMax = 20;

export const sge: Dialect = {
  name: "sge",
  title: "Grid Engine",
  jobIdVariable: "JOB_ID",
  jobName: (id, attempt, token) => `blanket-${id.slice(0, 8)}-${attempt}-${token}`,
  optionsProblem: (options) => qsubOptionsProblem(allowed, options),
  submit: (job) => submit(job, 1),
  variantFor: (job) =>
    amountOf(job.resources, "gpus") > 0 && slotsOf(job) > 1
      ? { ask: ["qconf", "-sc"], read: (result) => submitWithGpus(job, result) }
      : undefined,
  readSubmission,
  // `-s` overrides a filter in the user's ~/.sge_qstat.
  list: (user) => ["qstat", "-xml", "-s", "prs", "-u", user],
  readListing,
  cancel: (jobs) => ["qdel", ...jobs.map(({ id }) => id)],
};

/** The user's own `-pe NAME N` replaces Blanket's. A range counts as its lower end. */
function slotsOf({ resources, options }: JobRequest): number {
  const at = options.lastIndexOf("-pe");
  const own = at < 0 ? undefined : /^\d*/.exec(options[at + 2] ?? "")?.[0];
  return Math.max(1, Number(own ?? Math.ceil(amountOf(resources, "cpus") / millicoresPerCpu)));
}

/**
 * A site counts its GPUs for each slot or for each job. `complexes` is the table that says which.
 */
function submitWithGpus(job: JobRequest, complexes: CommandResult): ReturnType<Variant["read"]> {
  if (complexes.exitCode !== 0) {
    const message = `qconf -sc: ${messageOf(complexes)}`;
    return { kind: temporary.test(message) ? "unanswered" : "rejected", message };
  }
  const rows = complexes.stdout.split("\n").map((line) => line.split(/\s+/));
  const consumable = rows.find((row) => row.slice(0, 2).includes("gpu"))?.[5];
  const slots = consumable === "YES" ? slotsOf(job) : 1;
  const gpus = amountOf(job.resources, "gpus");
  // The shares must add up exactly, and only binary fractions do.
  if (Number.isInteger((gpus * 1_024) / slots)) return submit(job, slots);
  const message = `this site counts GPUs for each slot, and ${gpus} cannot be divided among ${slots} CPUs; ask for a power of two of CPUs, or for a multiple of them in GPUs`;
  return { kind: "rejected", message };
}

function submit(job: JobRequest, gpuShares: number): Argv {
  const slots = slotsOf(job);
  // Not h_vmem: it limits address space, of which Node.js and Java reserve far more than they use.
  // Grid Engine multiplies a consumable by the number of slots.
  const megabytes = Math.ceil(amountOf(job.resources, "memory") / slots / 2 ** 20);
  const gpus = amountOf(job.resources, "gpus") / gpuShares;
  const limits = [
    ...(job.wallSeconds === undefined ? [] : [`h_rt=${Math.ceil(job.wallSeconds)}`]),
    ...(megabytes === 0 ? [] : [`mem_free=${megabytes}M`]),
    ...(gpus === 0 ? [] : [`gpu=${gpus}`]),
  ];
  return [
    "qsub",
    "-terse",
    ...optional("-q", job.queue),
    ...optional("-A", job.account),
    ...optional("-l", limits.join(",")),
    // Each site names its parallel environments, and `smp` is the usual name for a single host.
    ...(slots === 1 || job.options.includes("-pe") ? [] : ["-pe", "smp", String(slots)]),
    ...job.options,
    ...optional("-N", job.name),
    ...optional("-r", "n"),
    ...optional("-b", "n"),
    ...optional("-S", "/bin/sh"),
    ...optional("-j", "y"),
    ...optional("-o", job.output),
    // Otherwise any line of the script that starts with `#$` is an option, even in a string.
    "-C",
    "",
    job.script,
  ];
}

/** The master is down or busy, or the user or the cluster has reached its number of jobs. */
const temporary =
  /commlib error|unable to (?:contact|send message to) qmaster|failed receiving gdi|jobs are allowed per|try again later/i;

function readSubmission(result: CommandResult): Submission {
  // Warnings and a site's submission verifier may print lines before the id.
  const id = [...result.stdout.matchAll(/^\d+$/gm)].at(-1)?.[0];
  if (result.exitCode === 0 && id !== undefined) return { kind: "submitted", id };
  const message = messageOf(result).replace(/; Exiting\.$/, "");
  const isUnclear = result.exitCode === undefined || result.exitCode === 0;
  return { kind: isUnclear || temporary.test(message) ? "unanswered" : "rejected", message };
}

function readListing(result: CommandResult): Listing | PartialListing {
  if (result.exitCode !== 0) return { kind: "unanswered", message: messageOf(result) };
  const records = result.stdout.split(/<job_list\b/).slice(1);
  const jobs = records.flatMap((record) => readJob(record) ?? []);
  // A job that is missing from the listing counts as ended, so unreadable output is no listing.
  if (jobs.length !== records.length || !/<\/job_info>\s*$/.test(result.stdout)) {
    return { kind: "unanswered", message: "qstat -xml printed output in an unknown format" };
  }
  const ours = jobs.filter(({ name }) => name.startsWith("blanket-"));
  const unexplained = ["stuck", "pending"]
    .flatMap((phase) => ours.filter((job) => job.phase === phase))
    .slice(0, explainedJobsMax);
  if (unexplained.length === 0) return { kind: "listed", jobs };
  return {
    kind: "partial",
    next: ["qstat", "-j", unexplained.map(({ id }) => id).join(",")],
    read: ({ stdout }) => ({ kind: "listed", jobs: withReasons(jobs, stdout) }),
  };
}

function readJob(record: string): ListedJob | undefined {
  // Entities stay as they are, because Blanket's own job names have none.
  const [id, name, state] = ["JB_job_number", "JB_name", "state"].map(
    (tag) => new RegExp(`<${tag}>([^<]+)</${tag}>`).exec(record)?.[1],
  );
  if (id === undefined || name === undefined || state === undefined) return undefined;
  if (!/[qw]/.test(state))
    return {
      id,
      name,
      phase: "running",
      detail: "",
      ...(/[sST]/.test(state) && { isSuspended: true }),
    };
  if (state.includes("E")) return { id, name, phase: "stuck", detail: `error state ${state}` };
  return { id, name, phase: "pending", detail: state.includes("h") ? "held" : "" };
}

/** Adds the reasons from the output of `qstat -j`, if it has any. */
function withReasons(jobs: readonly ListedJob[], report: string): readonly ListedJob[] {
  const pages = new Map(
    report.split(/^=+$/m).map((page) => [/^job_number:\s+(\d+)/m.exec(page)?.[1], page]),
  );
  return jobs.map((job) => {
    const page = pages.get(job.id) ?? "";
    const error = /^error reason\s+\d+:\s+(?:.*? \[\d+:\d+\]: )?(?:error: )?(.+)/m.exec(page)?.[1];
    if (job.phase === "stuck") return error ? { ...job, detail: error } : job;
    // The last line is about the job. Those before it are about each queue or host.
    // "(Collecting of scheduler job information is turned off)" is not a reason.
    const lines = (/^scheduling info:([^]*)/m.exec(page)?.[1] ?? "")
      .split("\n")
      .map((line) => line.trim())
      .filter((line) => line !== "" && !line.startsWith("(Collecting"));
    if (lines.length === 0) return job;
    // These name a fixed value of a queue or a host, which no job's end changes.
    const places = lines.filter((line) => !line.includes(" in PE "));
    const isLasting =
      places.length > 0 &&
      places.every((line) => /offers only [qhg]f:|because of cluster queue/.test(line));
    const advice = "lower the timeout or the resources, or choose another queue";
    return { ...job, detail: lines.slice(-2).join("; "), ...(isLasting && { advice }) };
  });
}
