/** The most that all processes of an attempt may use together. Whole numbers. */
export interface RunLimits {
  readonly milliCpus?: number;
  readonly memoryBytes?: number;
  /** Processes and threads. */
  readonly pids?: number;
  /**
   * With `continue`, only the largest process is killed at `memoryBytes`. With `item`, the command
   * is the runner of a pack, and applies `memoryBytes` and `pids` to each item. An older keeper
   * kills all processes.
   */
  readonly oomPolicy?: "continue" | "item";
}

export const limitMethods = ["cgroup2", "cgroup1", "polling", "none"] as const;
export type LimitMethod = (typeof limitMethods)[number];

/** How a node enforces each limit. */
export interface Enforcement {
  readonly memory: LimitMethod;
  readonly cpus: LimitMethod;
  readonly pids: LimitMethod;
  /** Why cgroups are not used. Absent if they enforce every limit. */
  readonly reason?: string;
}

/** Another node's `Enforcement`. A later version may have other methods. */
export type AnnouncedEnforcement = { readonly [Key in keyof Enforcement]: string };

/** The node setting `enforcement`. `auto` uses cgroups if it can, and polling otherwise. */
export const enforcementModes = ["auto", "polling", "off"] as const;
export type EnforcementMode = (typeof enforcementModes)[number];

/** `Enforcement.reason` if the setting, and not the machine, rules out cgroups. */
export function bySetting(mode: EnforcementMode): string {
  return `enforcement is set to "${mode}"`;
}

/** `Enforcement.reason` if only a setting of the kernel can help. */
export const noMemoryController = "the kernel has no memory controller";
