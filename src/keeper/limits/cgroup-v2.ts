import { mkdirSync } from "node:fs";
import { join } from "node:path";

import type { Reason } from "../../core/causes.ts";
import { machineOutOfMemory, outOfMemory } from "../../core/resources/breach.ts";
import type { RunLimits } from "../../core/resources/enforcement.ts";
import { codeOf } from "../error-code.ts";
import { readProc } from "../process/processes.ts";
import { cpuQuota, pidsMax, readCount, removeCgroup, writeSetting } from "./cgroup-files.ts";
import type { Guard, OnKills } from "./guard.ts";
import { watchKernelKills } from "./oom-kills.ts";

/**
 * systemd cannot start a unit whose cgroup has controllers enabled, so the unit disables them when
 * the node stops, and that erases the limits. The guard sets them again once the node is back. The
 * kernel then no longer counts the memory that the run already had, so `backup` checks it too.
 */
export function createV2Guard(
  cgroup: string,
  limits: RunLimits,
  backup: Guard,
  onKills: OnKills,
): Guard {
  const { memoryBytes } = limits;
  const settings = settingsOf(limits);
  const apply = (): void => applySettings(cgroup, settings);
  const killReason = () => v2KillReason(cgroup, memoryBytes ?? 0);
  const takeTotal = watchKernelKills(cgroup, limits, killReason, onKills);
  // False for an inherited run, whose history is unknown.
  let isUnbroken = false;

  function isLimited(): boolean {
    const [name = "cgroup.type"] = settings[0] ?? [];
    return readProc(join(cgroup, name))?.startsWith("max") === false;
  }

  return {
    create() {
      mkdirSync(cgroup);
      apply();
      isUnbroken = true;
      return [join(cgroup, "cgroup.procs")];
    },
    check() {
      const breach =
        memoryBytes === undefined
          ? undefined
          : takeTotal(readCount(cgroup, "memory.events", "oom_kill") ?? 0);
      if (breach !== undefined) return breach;
      if (!isLimited()) {
        isUnbroken = false;
        codeOf(apply);
      }
      return isUnbroken ? undefined : backup.check();
    },
    counters() {
      const cpuUs = readCount(cgroup, "cpu.stat", "usage_usec");
      return {
        cpuMs: cpuUs === undefined ? undefined : cpuUs / 1e3,
        peakBytes: readCount(cgroup, "memory.peak"),
        limitBytes: memoryBytes,
        cacheBytes: readCount(cgroup, "memory.stat", "file"),
        refusedForks: readCount(cgroup, "pids.events", "max"),
      };
    },
    remove() {
      // Linux 5.14 and later. Unlike signals, it cannot be outrun by forking.
      codeOf(() => writeSetting(cgroup, "cgroup.kill", 1));
      return removeCgroup(cgroup);
    },
  };
}

export function v2KillReason(cgroup: string | undefined, limit: number): Reason {
  const isReached = (readCount(cgroup, "memory.events", "oom") ?? 0) > 0;
  return isReached ? outOfMemory(limit) : machineOutOfMemory(limit);
}

type Setting = readonly [name: string, value: number | string];

function settingsOf({ memoryBytes, milliCpus, pids, oomPolicy }: RunLimits): readonly Setting[] {
  const settings: Setting[] = [];
  if (memoryBytes !== undefined) {
    settings.push(["memory.max", memoryBytes], ["memory.swap.max", 0]);
    settings.push(["memory.oom.group", oomPolicy === undefined ? 1 : 0]);
  }
  if (milliCpus !== undefined) {
    const { quotaUs, periodUs } = cpuQuota(milliCpus);
    settings.push(["cpu.max", `${quotaUs} ${periodUs}`]);
  }
  if (pids !== undefined) settings.push(["pids.max", Math.min(pids, pidsMax)]);
  return settings;
}

function applySettings(cgroup: string, settings: readonly Setting[]): void {
  for (const [name, value] of settings) {
    // A kernel without swap accounting lacks this file.
    if (name === "memory.swap.max") codeOf(() => writeSetting(cgroup, name, value));
    else writeSetting(cgroup, name, value);
  }
}
