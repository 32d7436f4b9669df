import { accessSync, constants, realpathSync } from "node:fs";
import { basename, dirname, join } from "node:path";

import {
  type CgroupPaths,
  type Controller,
  controllers,
  leafName,
  parseOwnCgroups,
} from "../../contract/keeper/own-cgroups.ts";
import {
  bySetting,
  type Enforcement,
  type EnforcementMode,
  type LimitMethod,
  noMemoryController,
} from "../../core/resources/enforcement.ts";
import { codeOf } from "../error-code.ts";
import { readProc } from "../process/processes.ts";
import { writeSetting } from "./cgroup-files.ts";

/** The means that this keeper has to enforce limits. */
export interface Means {
  readonly enforcement: Enforcement;
  /** The cgroups in which the runs' groups are created. */
  readonly parents: CgroupPaths;
}

const limiting = ["memory", "cpu", "pids"] as const;

/** In v2 this also enables the controllers, if the daemon has moved into a leaf. */
export function detectMeans(mode: EnforcementMode): Means {
  const reason = bySetting(mode);
  if (mode === "off") {
    return { enforcement: { memory: "none", cpus: "none", pids: "none", reason }, parents: {} };
  }
  if (mode === "polling") return pollingOnly(reason);
  if (isEnvFromBusyBox()) return pollingOnly("cgroups need env from coreutils, not from BusyBox");
  const means = detectCgroups();
  if (means.enforcement.memory !== "polling" || !lacksMemoryController(readProc)) return means;
  return { ...means, enforcement: { ...means.enforcement, reason: noMemoryController } };
}

/** Raspberry Pi OS disables it by default. False if that cannot be told. */
export function lacksMemoryController(read: (path: string) => string | undefined): boolean {
  const enabled = /^memory\s.*(\d)$/m.exec(read("/proc/cgroups") ?? "")?.[1];
  if (enabled !== undefined) return enabled === "0";
  // That file omits a controller without v1 support. Only the machine's root cgroup has no type.
  if (read("/sys/fs/cgroup/cgroup.type") !== undefined) return false;
  return read("/sys/fs/cgroup/cgroup.controllers")?.includes("memory") === false;
}

function detectCgroups(): Means {
  const { unified, ...v1 } = parseOwnCgroups(
    readProc("/proc/self/cgroup") ?? "",
    readProc("/proc/self/mountinfo") ?? "",
  );
  if (v1.memory === undefined && unified !== undefined) return detectV2(unified);
  return Object.keys(v1).length > 0 ? detectV1(v1) : pollingOnly("no cgroups are mounted");
}

export function pollingOnly(reason: string): Means {
  return { enforcement: enforcementBy("none", [], reason), parents: {} };
}

/** A command enters its cgroups through `env -S`. */
function isEnvFromBusyBox(): boolean {
  let path = "";
  codeOf(() => (path = realpathSync("/usr/bin/env")));
  return basename(path) === "busybox";
}

function detectV1(own: CgroupPaths): Means {
  const parents: Partial<Record<Controller, string>> = {};
  let reason: string | undefined;
  for (const name of controllers) {
    const path = own[name];
    const code = path === undefined ? undefined : codeOf(() => accessSync(path, constants.W_OK));
    if (path !== undefined && code === undefined) parents[name] = path;
    else if (name === "cpuacct") continue;
    else if (path === undefined) reason ??= `the cgroup controller ${name} is not mounted`;
    else reason ??= `cannot create a cgroup in ${path} (${code})`;
  }
  return { enforcement: enforcementBy("cgroup1", Object.keys(parents), reason), parents };
}

function detectV2(own: string): Means {
  if (basename(own) !== leafName) return pollingOnly(`the cgroup ${own} is not delegated`);
  const parent = dirname(own);
  const offered = readProc(join(parent, "cgroup.controllers"))?.trim().split(" ") ?? [];
  const usable = limiting.filter((name) => offered.includes(name));
  const missing = limiting.filter((name) => !usable.includes(name));
  const reason = `the cgroup ${parent} has no controller for ${missing.join(", ")}`;
  if (usable.length === 0) return pollingOnly(reason);
  const enable = usable.map((name) => `+${name}`).join(" ");
  const code = codeOf(() => writeSetting(parent, "cgroup.subtree_control", enable));
  if (code === "EBUSY") return pollingOnly(`other processes are in the cgroup ${parent}`);
  if (code !== undefined) return pollingOnly(`cannot enable controllers in ${parent} (${code})`);
  return {
    enforcement: enforcementBy("cgroup2", usable, missing.length === 0 ? undefined : reason),
    parents: { unified: parent },
  };
}

function enforcementBy(
  method: LimitMethod,
  usable: readonly string[],
  reason: string | undefined,
): Enforcement {
  return {
    memory: usable.includes("memory") ? method : "polling",
    cpus: usable.includes("cpu") ? method : "none",
    pids: usable.includes("pids") ? method : "polling",
    ...(reason === undefined ? {} : { reason }),
  };
}
