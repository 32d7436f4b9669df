import {
  killedExitCode,
  outOfMemory,
  pidsLimitReached,
  survivedKills,
} from "../../core/resources/breach.ts";
import type { RunLimits } from "../../core/resources/enforcement.ts";
import type { RunEnd } from "../../core/store/journal.ts";

/** The numbers that the entry script wrote, by `NAME` or `NAME KEY`. */
export type Report = ReadonlyMap<string, number>;

/** The task can write to the report too, so any text is possible. */
export function parseReport(text: string): Report {
  const report = new Map<string, number>();
  for (const line of text.split("\n")) {
    const [, key, digits] = /^(\S+(?: [a-z_]+)?) (\d{1,15})(?: \d+)?$/.exec(line) ?? [];
    if (key !== undefined) report.set(key, Number(digits));
  }
  return report;
}

export interface Evidence {
  readonly runtime: string;
  readonly report: Report;
  /** The limits that the runtime was given. */
  readonly limits: RunLimits;
  /** The end of the attempt's stderr. If the command never started, it is all the runtime's. */
  readonly message: string;
  /** podman's monitor saw an out-of-memory kill. */
  readonly hasOomFile: boolean;
}

/** Turns the end of the runtime's client into the end of the task's command. */
export function outcomeOf(client: RunEnd, evidence: Evidence): RunEnd {
  const { runtime, report, message } = evidence;
  const { cause, at } = client;
  if (!report.has("started")) {
    if (cause !== "exited" || client.signal !== undefined) return client;
    const reason = `${runtime} could not start the command: ${message || "it printed no message."}`;
    const failure = { cause: "unstartable", at, exitCode: client.exitCode || 125 } as const;
    return withReasons(failure, [reason, client.reason]);
  }
  const { how, reason } = commandEnd(client, evidence);
  const isRefused = how.exitCode !== 0 && (figure(report, "refusedForks") ?? 0) > 0;
  const { pids } = evidence.limits;
  const refusal = isRefused && pids !== undefined ? pidsLimitReached(pids) : undefined;
  const breach = how.breach ?? refusal?.cause ?? client.breach;
  return withReasons(
    { ...how, at, ...(breach && { breach }), ...usageOf(client, report), ...unwrittenOf(client) },
    [reason, killsReason(how, evidence), refusal?.text, unenforced(evidence), client.reason],
  );
}

function unwrittenOf({ unwrittenBytes }: RunEnd): Pick<RunEnd, "unwrittenBytes"> {
  return unwrittenBytes === undefined ? {} : { unwrittenBytes };
}

function commandEnd(
  { cause, exitCode, signal, isKilled }: RunEnd,
  evidence: Evidence,
): { readonly how: Omit<RunEnd, "at">; readonly reason?: string } {
  const { runtime, report, limits } = evidence;
  const { memoryBytes } = limits;
  const own = report.get("exit");
  const client = {
    cause,
    ...(exitCode !== undefined && { exitCode }),
    ...(signal !== undefined && { signal }),
    ...(isKilled && { isKilled }),
  };
  if (cause !== "exited") return { how: client };
  if (oomKillsOf(evidence) > 0 && !wentOn(evidence)) {
    const unlimited = { cause: "node-out-of-memory", text: "Killed: out of memory." } as const;
    const kill = memoryBytes === undefined ? unlimited : outOfMemory(memoryBytes);
    return { how: { cause, signal: "SIGKILL", breach: kill.cause }, reason: kill.text };
  }
  if (own === exitCode && signal === undefined) return { how: client };
  const ended = signal === undefined ? `exited with code ${exitCode}` : `was killed by ${signal}`;
  if (own === undefined || own > 255) {
    const reason = `The command's exit status is unknown: ${runtime} ${ended} first.`;
    return { how: { cause: "lost" }, reason };
  }
  const reason = `After the command had ended, ${runtime} ${ended}, so the logs may be incomplete.`;
  return { how: { cause, exitCode: own }, reason };
}

function oomKillsOf({ report, hasOomFile }: Evidence): number {
  return hasOwnCgroup(report) ? Math.max(Number(hasOomFile), figure(report, "oomKills") ?? 0) : 0;
}

/** Whether the OOM policy lets the command's own exit status count after a kill. */
function wentOn({ report, limits }: Evidence): boolean {
  const own = report.get("exit") ?? killedExitCode;
  return limits.oomPolicy === "continue" && own !== killedExitCode;
}

/** Names the kills that did not end the task. They may be why it hung until it was stopped. */
function killsReason({ breach }: Pick<RunEnd, "breach">, evidence: Evidence): string | undefined {
  const kills = oomKillsOf(evidence);
  return kills > 0 && breach === undefined ? survivedKills(kills) : undefined;
}

/** The report's keys for each figure: that of cgroup v2, then that of v1. */
const figures = {
  processesAtStart: ["pids.current", "pids/pids.current"],
  memory: ["memory.max", "memory/memory.limit_in_bytes"],
  cpus: ["cpu.max", "cpu/cpu.cfs_quota_us"],
  pids: ["pids.max", "pids/pids.max"],
  oomKills: ["memory.events oom_kill", "memory/memory.oom_control oom_kill"],
  refusedForks: ["pids.events max", "pids/pids.events max"],
  peakBytes: ["memory.peak", "memory/memory.max_usage_in_bytes"],
  cacheBytes: ["memory.stat file", "memory/memory.stat total_cache"],
} as const;

function figure(report: Report, name: keyof typeof figures): number | undefined {
  const [v2, v1] = figures[name];
  return hasOwnCgroup(report) ? (report.get(v2) ?? report.get(v1)) : undefined;
}

/** If the runtime cannot create cgroups, the container sees one that it shares with the node. */
function hasOwnCgroup(report: Report): boolean {
  return figures.processesAtStart.some((key) => report.get(key) === 1);
}

const cacheShareMax = 0.2;

/** The keeper has figures only if the command was its own descendant. */
function usageOf({ usage }: RunEnd, report: Report): Pick<RunEnd, "usage"> {
  if (usage !== undefined) return { usage };
  const peakBytes = figure(report, "peakBytes");
  const cpuNs = report.get("cpuacct/cpuacct.usage");
  const cpuUs = cpuNs === undefined ? report.get("cpu.stat usage_usec") : cpuNs / 1_000;
  if (cpuUs === undefined || !hasOwnCgroup(report)) return {};
  // The kernel's peak includes the page cache, whose size at that moment is unknown. So the peak
  // means something only if the task has filled little of it. 0 stands for "not measured".
  const [peak = 0, cache = 0] = [peakBytes, figure(report, "cacheBytes")];
  const memoryBytesPeak = cache <= peak * cacheShareMax ? peak - cache : 0;
  return { usage: { cpuMs: Math.round(cpuUs / 1_000), memoryBytesPeak } };
}

function unenforced({ runtime, report, limits }: Evidence): string | undefined {
  const asked = { memory: limits.memoryBytes, cpus: limits.milliCpus, pids: limits.pids };
  const ignored = (["memory", "cpus", "pids"] as const).filter(
    (name) => asked[name] !== undefined && figure(report, name) === undefined,
  );
  if (ignored.length === 0) return undefined;
  return `${runtime} did not enforce the task's limits (${ignored.join(", ")}); that needs root, or cgroup v2 with delegation.`;
}

function withReasons(end: RunEnd, reasons: readonly (string | undefined)[]): RunEnd {
  const reason = reasons.filter(Boolean).join(" ");
  return reason === "" ? end : { ...end, reason };
}
