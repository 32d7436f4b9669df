import { sameData } from "../../core/compare.ts";
import type { JobStatus } from "../../core/driver/job.ts";
import { formatDuration } from "../../core/duration.ts";
import { resourcesText } from "../../core/resources/resources.ts";
import type { DriverListener } from "../../ports/driver.ts";
import type { AdvanceDeps } from "./advance.ts";
import type { Attempt } from "./attempt.ts";
import type { JobRequest, ListedJob } from "./dialect.ts";

type ReportDeps = Pick<AdvanceDeps, "clock" | "controller" | "dialect">;

/** Tells the listener what has changed. */
export function report(deps: ReportDeps, attempt: Attempt, listener: DriverListener): void {
  const { id, attempt: number, seen, verdict, told, claimedAt } = attempt;
  if (attempt.isAcknowledged || told.verdict) return;
  const now = deps.clock.now();
  const plausible = (at: number, earliest: number): number => Math.min(now, Math.max(earliest, at));
  const status = statusOf(deps, attempt);
  const before = told.status ?? { id: "", status: "" };
  if (!sameData(status, before)) {
    told.status = status;
    listener.jobChanged(id, number, status);
  }
  if (seen?.started !== undefined && told.startedAt === undefined) {
    // The engine clears the status at the start.
    told.status = { id: status.id, status: "" };
    told.startedAt = plausible(seen.started.at, claimedAt);
    // The command is not a process of this machine, so it has no pid here.
    listener.started(id, number, 0, told.startedAt);
  }
  if (verdict === undefined) return;
  told.verdict = true;
  if (verdict.kind === "voided") return listener.voided(id, number, verdict.reason);
  const at = plausible(verdict.end.at, told.startedAt ?? claimedAt);
  listener.ended(id, number, { ...verdict.end, at });
}

function statusOf(deps: ReportDeps, attempt: Attempt): JobStatus {
  const { seen, jobIds, jobName, changedAt, told } = attempt;
  const jobs = deps.controller.jobs(jobName, changedAt) ?? [];
  const live = jobs.find(({ phase }) => phase !== "ended");
  const id = seen?.started?.jobId || live?.id || jobIds.at(-1) || told.status?.id || "";
  const job = { id, ...wallTimeOf(live ?? jobs.at(-1)) };
  if (attempt.verdict !== undefined) return { ...job, status: "" };
  const status = statusText(deps, attempt, id, live);
  return { ...job, status, ...(live && { state: stateOf(live) }) };
}

function wallTimeOf(job: ListedJob | undefined): Pick<JobStatus, "wallSeconds"> {
  return job?.wallSeconds === undefined ? {} : { wallSeconds: job.wallSeconds };
}

function stateOf({ phase, advice, isSuspended }: ListedJob): string {
  if (phase === "running") return isSuspended ? "suspended" : "running";
  return advice === undefined ? "queued" : "stalled";
}

function requestText({ wallSeconds, resources, queue, options }: JobRequest): string {
  const parts = [
    wallSeconds ? formatDuration(Math.ceil(wallSeconds / 60) * 60_000) : "",
    resourcesText(resources),
  ];
  const own = options.length > 0 ? `, with your options ${options.join(" ")}` : "";
  return `${parts.filter(Boolean).join(", ") || "no resources"} in ${queue ?? "the default queue"}${own}`;
}

function statusText(
  { controller, dialect: { title } }: ReportDeps,
  { seen, fault, plan }: Attempt,
  id: string,
  live: ListedJob | undefined,
): string {
  if (fault !== undefined) return `cannot use the job's files: ${fault}`;
  if (live?.isSuspended) return `${title} job ${id} is suspended`;
  if (seen?.started !== undefined) return "";
  const problem =
    controller.problem() ?? (id === "" ? plan && controller.refusal(plan.job) : undefined);
  if (problem !== undefined) return `waiting for ${title}: ${problem}`;
  return id === "" ? "" : `${title} job ${id} ${queuedText(live, plan?.job)}`;
}

function queuedText(live: ListedJob | undefined, job: JobRequest | undefined): string {
  if (live?.phase === "running") return "is starting";
  const pending = `is pending${live?.detail ? `: ${live.detail}` : ""}`;
  if (live?.advice === undefined || job === undefined) return pending;
  return `${pending}. It will not start by itself. Blanket asked for ${requestText(job)}; ${live.advice}. To change the task, cancel it and pass the flags to \`blanket retry\`.`;
}
