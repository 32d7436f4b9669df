// Kills for lack of memory that need not end their run: the OOM policy `continue`.

import { closeSync, constants, openSync, readSync } from "node:fs";
import { basename } from "node:path";

import type { Reason } from "../../core/causes.ts";
import { maskText } from "../../core/log/masker.ts";
import { killedExitCode, oomNotice } from "../../core/resources/breach.ts";
import type { RunLimits } from "../../core/resources/enforcement.ts";
import { codeOf } from "../error-code.ts";
import type { Run } from "../run.ts";
import type { OnKills, OomKills, Victim } from "./guard.ts";

/** The `OnKills` of a run. It goes on unless its command was among the victims. */
export function takeKills(run: Run, { reason, count, victims }: OomKills): Reason | undefined {
  if (victims.some(({ pid }) => pid === run.pid)) return reason;
  run.oomKills = { reason, count: count + (run.oomKills?.count ?? 0) };
  // A notice would shift the items' ranges in the log of a pack.
  if (run.confinement?.limits.oomPolicy === "item") return undefined;
  const names = victims.map(({ name, pid }) => `${name} (pid ${pid})`);
  const unknown = count - victims.length;
  if (unknown > 0) names.push(unknown === 1 ? "a process" : `${unknown} processes`);
  const limitBytes = run.confinement?.limits.memoryBytes ?? 0;
  run.output?.notify(maskText(oomNotice(reason.cause, limitBytes, names.join(", ")), run.secrets));
  return undefined;
}

/** The reason if the command has ended by such a kill, or its shell has passed one on. */
export function fatalKill({ oomKills, exit, stopCause }: Run): Reason | undefined {
  const wasKilled = exit?.signal === "SIGKILL" || exit?.exitCode === killedExitCode;
  return wasKilled && stopCause === undefined ? oomKills?.reason : undefined;
}

/**
 * Follows a cgroup's count of kills. The returned function takes its current value, and returns the
 * reason if the run must be killed.
 */
export function watchKernelKills(
  cgroup: string,
  { oomPolicy }: RunLimits,
  reasonOf: () => Reason,
  onKills: OnKills,
): (total: number) => Reason | undefined {
  let seen = 0;
  const named = new Set<number>();
  return (total) => {
    if (oomPolicy === undefined) return total > 0 ? reasonOf() : undefined;
    const count = total - seen;
    seen = total;
    if (count <= 0) return undefined;
    const victims = loggedVictims(cgroup).filter(({ pid }) => !named.has(pid));
    for (const { pid } of victims) named.add(pid);
    return onKills({ reason: reasonOf(), count, victims: victims.slice(-count) });
  };
}

/** The most that the kernel returns for one record of its log. */
const recordBytesMax = 8_192;
const victimRecord = /;oom-kill:.*,task_memcg=([^,]*),task=(.*),pid=(\d+),uid=/;

/**
 * Only the kernel's log names the victims. It limits the rate of these records, and most systems
 * let only root read them.
 */
function loggedVictims(cgroup: string): readonly Victim[] {
  const victims: Victim[] = [];
  const record = Buffer.allocUnsafe(recordBytesMax);
  // The read after the last record fails with EAGAIN.
  codeOf(() => {
    const file = openSync("/dev/kmsg", constants.O_RDONLY | constants.O_NONBLOCK);
    try {
      for (let size; (size = readSync(file, record)) > 0;) {
        const [, path, name = "", pid] =
          victimRecord.exec(record.toString("latin1", 0, size)) ?? [];
        if (path?.split("/").includes(basename(cgroup))) victims.push({ pid: Number(pid), name });
      }
    } finally {
      closeSync(file);
    }
  });
  return victims;
}
