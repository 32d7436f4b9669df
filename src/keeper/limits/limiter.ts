import { chmodSync } from "node:fs";
import { dirname, join } from "node:path";

import { cgroupMode, type CgroupPaths } from "../../contract/keeper/own-cgroups.ts";
import type { ProcessStat } from "../../contract/proc/stat.ts";
import type { Enforcement, EnforcementMode, RunLimits } from "../../core/resources/enforcement.ts";
import { errorCode } from "../error-code.ts";
import { readProc } from "../process/processes.ts";
import type { Run } from "../run.ts";
import { createV1Guard } from "./cgroup-v1.ts";
import { createV2Guard } from "./cgroup-v2.ts";
import { detectMeans, type Means, pollingOnly } from "./detect.ts";
import type { Confinement, Guard, OnKills } from "./guard.ts";
import { takeKills } from "./oom-kills.ts";
import { createPollingGuard } from "./polling.ts";

/** Chooses how each run's limits are enforced. */
export interface Limiter {
  /** A daemon has connected. Reports the enforcement to it. */
  configure(mode: EnforcementMode): void;
  /**
   * Creates nothing, so that the result can be journaled first. Undefined if enforcement is off.
   */
  plan(limits: RunLimits, name: string): Confinement | undefined;
  /**
   * Creates the run's cgroups, and returns the files through which its command enters them. If that
   * fails, the run is polled instead, and gets a new `confinement`.
   */
  confine(run: Run): readonly string[];
  /** Takes over a run that an earlier keeper confined. */
  inherit(run: Run): void;
}

export interface LimiterDeps {
  readonly members: (run: Run) => readonly ProcessStat[];
  readonly report: (enforcement: Enforcement) => void;
}

export function createLimiter({ members, report }: LimiterDeps): Limiter {
  let mode: EnforcementMode = "auto";
  let means: Means | undefined;
  let reported = "";

  function publish({ enforcement }: Means): void {
    const text = JSON.stringify(enforcement);
    if (text !== reported) report(enforcement);
    reported = text;
  }

  function attach(run: Run): void {
    if (run.confinement === undefined) return;
    const onKills: OnKills = (kills) => takeKills(run, kills);
    // The runner of a pack polls its items itself.
    run.guards =
      run.confinement.limits.oomPolicy === "item"
        ? guardsOf(withRunner(run.confinement), () => [], onKills)
        : guardsOf(run.confinement, () => members(run), onKills);
  }

  return {
    configure(next) {
      mode = next;
      reported = "";
      publish((means = detectMeans(mode)));
    },
    plan(limits, name) {
      if (mode === "off") return undefined;
      // An obstacle can go away, for example when an earlier keeper leaves the cgroup.
      if (means === undefined || means.enforcement.reason !== undefined) means = detectMeans(mode);
      return { limits, cgroups: cgroupsFor(limits, means.parents, name) };
    },
    confine(run) {
      const { confinement } = run;
      if (confinement === undefined || means === undefined) return [];
      attach(run);
      try {
        const entries = run.guards.flatMap((guard) => guard.create());
        // The keeper's umask may be private.
        for (const entry of entries) chmodSync(dirname(entry), cgroupMode);
        return entries;
      } catch (error) {
        for (const guard of run.guards) guard.remove();
        means = pollingOnly(`cannot set up a cgroup for a task (${errorCode(error)})`);
        run.confinement = { ...confinement, cgroups: {} };
        attach(run);
        return [];
      } finally {
        publish(means);
      }
    },
    inherit: attach,
  };
}

/** The room for the runner in the cgroups of a pack. */
const runnerBytes = 64_000_000;
const runnerThreads = 8;

function withRunner({ limits, cgroups }: Confinement): Confinement {
  const { memoryBytes, pids } = limits;
  const raised = {
    ...(memoryBytes !== undefined && { memoryBytes: memoryBytes + runnerBytes }),
    ...(pids !== undefined && { pids: pids + runnerThreads }),
  };
  return { limits: { ...limits, ...raised }, cgroups };
}

/**
 * In v1 a run joins only the hierarchies that its limits need, and the one that counts CPU time.
 */
function cgroupsFor(limits: RunLimits, parents: CgroupPaths, name: string): CgroupPaths {
  const unused = [
    ...(limits.memoryBytes === undefined ? ["memory"] : []),
    ...(limits.milliCpus === undefined ? ["cpu"] : []),
    ...(limits.pids === undefined ? ["pids"] : []),
  ];
  const used = Object.entries(parents).filter(([controller]) => !unused.includes(controller));
  return Object.fromEntries(used.map(([controller, path]) => [controller, join(path, name)]));
}

/** The kernel gets the limits that it has a controller for, and polling the rest. */
function guardsOf(
  confinement: Confinement,
  members: () => readonly ProcessStat[],
  onKills: OnKills,
): Guard[] {
  const { limits, cgroups } = confinement;
  const { unified } = cgroups;
  const offered = unified === undefined ? Object.keys(cgroups) : controllersOf(dirname(unified));
  const pick = (isOffered: boolean): RunLimits =>
    Object.fromEntries(
      Object.entries(limits).filter(
        ([field]) => offered.includes(controllerOf[field] ?? "") === isOffered,
      ),
    );
  const polling = createPollingGuard(pick(false), members, onKills);
  if (unified === undefined) return [createV1Guard(confinement, onKills), polling];
  const backup = createPollingGuard(pick(true), members, onKills);
  return [createV2Guard(unified, pick(true), backup, onKills), polling];
}

const controllerOf: Readonly<Record<string, string>> = {
  memoryBytes: "memory",
  milliCpus: "cpu",
  pids: "pids",
  oomPolicy: "memory",
} satisfies Record<keyof RunLimits, string>;

function controllersOf(cgroup: string): readonly string[] {
  return readProc(join(cgroup, "cgroup.controllers"))?.trim().split(" ") ?? [];
}
