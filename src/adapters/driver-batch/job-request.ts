import type { BatchSystem, JobSettings } from "../../core/driver/batch.ts";
import type { DriverOptions } from "../../core/driver/options.ts";
import { hasControlCharacter } from "../../core/input/text.ts";
import type { DriverRequest } from "../../ports/driver.ts";
import type { Dialect, JobRequest } from "./dialect.ts";

/** Lets the script wait for its lease, end the command and write the outcome. */
const wallMarginSeconds = 60;
/** The limits of sites are multiples of this, so the margin never crosses one. */
const wallStepSeconds = 300;
/** For a job's start, and for writing its outcome. */
const scriptSeconds = 5;

function wallSecondsOf({ timeoutMs, killGraceMs }: DriverRequest, isExact: boolean): number {
  const seconds = Math.ceil(timeoutMs / 1_000);
  const padded = Math.ceil((timeoutMs + killGraceMs) / 1_000) + wallMarginSeconds;
  return isExact
    ? seconds
    : Math.min(padded, Math.ceil(seconds / wallStepSeconds) * wallStepSeconds);
}

/** If the wall time has no room for the grace period, the timeout gives up to a tenth for it. */
export function scriptTimeoutMs(
  dialect: Dialect,
  { timeoutMs, killGraceMs }: DriverRequest,
  { wallSeconds }: JobRequest,
): number {
  if (wallSeconds === undefined || dialect.endsJobsGently) return timeoutMs;
  const latestMs = (wallSeconds - scriptSeconds) * 1_000 - killGraceMs;
  return Math.min(timeoutMs, Math.max(latestMs, 0.9 * timeoutMs));
}

/** Puts the task's settings on top of the node's. A string is the reason why they are not valid. */
export function jobRequest(
  dialect: Dialect,
  defaults: JobSettings,
  request: DriverRequest,
  { name, stateDirectory }: { readonly name: string; readonly stateDirectory: string },
): JobRequest | string {
  const { input, timeoutMs } = request;
  const { exact_time: exact = "false", ...table } = input?.options ?? {};
  if (exact !== "true" && exact !== "false") return "exact_time must be true or false";
  const own = readSettings(dialect.name, table);
  if (typeof own === "string") return own;
  const { queue = defaults.queue, account = defaults.account } = own;
  const options = [...defaults.options, ...own.options];
  const settings = { ...(queue && { queue }), ...(account && { account }), options };
  const problem = settingsProblem(dialect, settings);
  if (problem !== undefined) return problem;
  const wallSeconds = wallSecondsOf(request, exact === "true");
  return {
    name,
    script: `${stateDirectory}/script`,
    output: `${stateDirectory}/output`,
    ...settings,
    ...needsOf(request),
    ...(timeoutMs > 0 && { wallSeconds }),
  };
}

function needsOf({ input }: DriverRequest): Pick<JobRequest, "resources" | "startsNode"> {
  return { resources: input?.resources ?? {}, ...(input?.startsNode && { startsNode: true }) };
}

export function settingsProblem(dialect: Dialect, settings: JobSettings): string | undefined {
  const { queue = "", account = "", options } = settings;
  const odd = [queue, account, ...options].find(hasControlCharacter);
  if (odd !== undefined) return `${JSON.stringify(odd)} contains a control character`;
  return dialect.optionsProblem(options);
}

function readSettings(system: BatchSystem, table: DriverOptions): JobSettings | string {
  const queueKey = system === "slurm" ? "partition" : "queue";
  const { [queueKey]: queue = "", account = "", options = [], ...others } = table;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) {
    const advice = `use ${queueKey}, account, options or exact_time`;
    return `the driver ${system} has no option ${JSON.stringify(unknown)}; ${advice}`;
  }
  if (typeof queue !== "string" || typeof account !== "string") {
    return `${queueKey} and account must be strings`;
  }
  // `--driver-option` gives one string.
  const words = typeof options === "string" ? options.split(/\s+/).filter(Boolean) : options;
  if (!Array.isArray(words) || !words.every((word) => typeof word === "string")) {
    return "options must be a list of strings";
  }
  return { ...(queue && { queue }), ...(account && { account }), options: words };
}
