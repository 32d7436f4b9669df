import { mkdirSync } from "node:fs";
import { join } from "node:path";

import type { Reason } from "../../core/causes.ts";
import { machineOutOfMemory, outOfMemory } from "../../core/resources/breach.ts";
import { codeOf, errorCode } from "../error-code.ts";
import { cpuQuota, pidsMax, readCount, removeCgroup, writeSetting } from "./cgroup-files.ts";
import type { Confinement, Guard, OnKills } from "./guard.ts";
import { watchKernelKills } from "./oom-kills.ts";

/** The peak stops short of the limit by the size of the allocation that failed. */
const reachedShare = 0.9;

/** Each controller has a hierarchy of its own, unless two are mounted together. */
export function createV1Guard({ limits, cgroups }: Confinement, onKills: OnKills): Guard {
  const { memoryBytes, milliCpus, pids } = limits;
  const { memory, cpu, cpuacct } = cgroups;
  const directories = [...new Set(Object.values(cgroups))];
  const killReason = () => v1KillReason(memory, memoryBytes ?? 0);
  const takeTotal = watchKernelKills(memory ?? "", limits, killReason, onKills);

  return {
    create() {
      for (const directory of directories) mkdirSync(directory);
      if (memory !== undefined && memoryBytes !== undefined) limitMemory(memory, memoryBytes);
      if (cpu !== undefined && milliCpus !== undefined) limitCpu(cpu, milliCpus);
      if (cgroups.pids !== undefined && pids !== undefined) {
        writeSetting(cgroups.pids, "pids.max", Math.min(pids, pidsMax));
      }
      // `cgroup.procs` would take a machine-wide lock. A thread that moves itself needs none.
      return directories.map((directory) => join(directory, "tasks"));
    },
    // The kernel kills only the largest process, so the keeper has to end the rest.
    check: () => takeTotal(readCount(memory, "memory.oom_control", "oom_kill") ?? 0),
    counters() {
      const cpuNs = readCount(cpuacct, "cpuacct.usage");
      return {
        cpuMs: cpuNs === undefined ? undefined : cpuNs / 1e6,
        peakBytes: peakBytes(memory),
        limitBytes: memory === undefined ? undefined : memoryBytes,
        cacheBytes: readCount(memory, "memory.stat", "total_cache"),
        refusedForks: readCount(cgroups.pids, "pids.events", "max"),
      };
    },
    remove: () => directories.map(removeCgroup).every(Boolean),
  };
}

export function v1KillReason(cgroup: string | undefined, limit: number): Reason {
  const peak = readCount(cgroup, "memory.memsw.max_usage_in_bytes") ?? peakBytes(cgroup) ?? 0;
  const isReached = peak >= reachedShare * limit || limit - peak < 1_000_000;
  return isReached ? outOfMemory(limit) : machineOutOfMemory(limit);
}

function peakBytes(cgroup: string | undefined): number | undefined {
  return readCount(cgroup, "memory.max_usage_in_bytes");
}

function limitMemory(cgroup: string, bytes: number): void {
  writeSetting(cgroup, "memory.limit_in_bytes", bytes);
  // Without swap accounting, the only way to keep the task out of swap is its swappiness.
  if (codeOf(() => writeSetting(cgroup, "memory.memsw.limit_in_bytes", bytes)) !== undefined) {
    writeSetting(cgroup, "memory.swappiness", 0);
  }
  // This is inherited. It would make the task hang at its limit, or fail a system call with
  // ENOMEM without any trace in the cgroup.
  if (readCount(cgroup, "memory.oom_control", "oom_kill_disable") === 1) {
    writeSetting(cgroup, "memory.oom_control", 0);
  }
}

function limitCpu(cgroup: string, milliCpus: number): void {
  const { quotaUs, periodUs } = cpuQuota(milliCpus);
  writeSetting(cgroup, "cpu.cfs_period_us", periodUs);
  try {
    writeSetting(cgroup, "cpu.cfs_quota_us", quotaUs);
  } catch (error) {
    // A parent has a lower quota, which applies instead.
    if (errorCode(error) !== "EINVAL") throw error;
  }
}
