import { existsSync, openSync, writeSync } from "node:fs";

import { isLive, type ProcessStat } from "../../contract/proc/stat.ts";
import type { Reason } from "../../core/causes.ts";
import { outOfMemory, pidsLimitReached } from "../../core/resources/breach.ts";
import { codeOf } from "../error-code.ts";
import { readCount } from "../limits/cgroup-files.ts";
import { v1KillReason } from "../limits/cgroup-v1.ts";
import { v2KillReason } from "../limits/cgroup-v2.ts";
import type { Confinement } from "../limits/guard.ts";
import { createPollingGuard } from "../limits/polling.ts";
import {
  childrenOf,
  listProcesses,
  readProc,
  readProcess,
  withDescendants,
} from "../process/processes.ts";
import { ownAnonymousBytes } from "../usage/process-memory.ts";

/**
 * Holds each item to the task's limits. The pack's cgroups have room for the runner too, so the
 * kernel stops only a large excess. This needs no right to change them.
 */
export interface ItemLimits {
  /** The kernel will kill the processes from `start` before the runner. */
  asVictim<T>(start: () => T): T;
  /** Returns the reason if the running item must be killed. */
  check(): Reason | undefined;
  /** Each of these reports what the kernel did since it was last asked. */
  takeKill(): Reason | undefined;
  takeRefusedFork(): Reason | undefined;
}

const v1 = { events: "memory.oom_control", anonymous: "total_rss", killReason: v1KillReason };
const v2 = { events: "memory.events", anonymous: "anon", killReason: v2KillReason };

export function createItemLimits({ limits, cgroups }: Confinement): ItemLimits {
  const { memoryBytes = 0, pids = 0 } = limits;
  const { events, anonymous, killReason } = cgroups.unified === undefined ? v1 : v2;
  const memory = memoryBytes > 0 ? (cgroups.unified ?? cgroups.memory) : undefined;
  const forks = pids > 0 ? (cgroups.unified ?? cgroups.pids) : undefined;
  const hasKilled = watchCount(memory, events, "oom_kill");
  const hasRefused = watchCount(forks, "pids.events", "max");
  const takeKill = () => (hasKilled() ? killReason(memory, memoryBytes) : undefined);

  function checkMemory(): Reason | undefined {
    if (memoryBytes === 0) return undefined;
    const bytes = readCount(memory, "memory.stat", anonymous);
    if (bytes === undefined) return poll({ memoryBytes });
    return bytes - ownAnonymousBytes() > memoryBytes ? outOfMemory(memoryBytes) : undefined;
  }

  function checkPids(): Reason | undefined {
    return pids > 0 && readCount(forks, "pids.max") === undefined ? poll({ pids }) : undefined;
  }

  return {
    asVictim: memory === undefined ? (start) => start() : createVictimStarter(),
    check: () => takeKill() ?? checkMemory() ?? checkPids(),
    takeKill,
    takeRefusedFork: () => (hasRefused() ? pidsLimitReached(pids) : undefined),
  };
}

function poll(limits: Confinement["limits"]): Reason | undefined {
  return createPollingGuard(limits, itemProcesses, ({ reason }) => reason).check();
}

/** The result tells whether the count has risen since its last call. */
function watchCount(cgroup: string | undefined, name: string, key: string): () => boolean {
  if (cgroup === undefined) return () => false;
  let count = 0;
  return () => {
    const before = count;
    count = readCount(cgroup, name, key) ?? 0;
    return count > before;
  };
}

/** The child inherits the score, because it could fork before its own was raised. */
function createVictimStarter(): ItemLimits["asVictim"] {
  const path = "/proc/self/oom_score_adj";
  const usual = readProc(path) ?? "0";
  let file: number | undefined;
  const set = (score: string) => codeOf(() => writeSync((file ??= openSync(path, "w")), score));
  return (start) => {
    set("1000");
    try {
      return start();
    } finally {
      set(usual);
    }
  };
}

/** The runner is a subreaper, so the item's processes are its descendants. */
export function itemProcesses(): readonly ProcessStat[] {
  const found = [readProcess(process.pid) ?? []].flat();
  if (!existsSync("/proc/thread-self/children"))
    return withDescendants(found, listProcesses().processes).slice(1).filter(isLive);
  for (const parent of found)
    found.push(...childrenOf(parent).flatMap((pid) => readProcess(pid) ?? []));
  return found.slice(1).filter(isLive);
}
