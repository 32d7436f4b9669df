/** Each is the name of a driver, and of its table in a task type and in a node's config. */
export const batchSystems = ["slurm", "pbs", "sge"] as const;

export type BatchSystem = (typeof batchSystems)[number];

export function isBatchSystem(name: string): name is BatchSystem {
  return batchSystems.some((system) => system === name);
}

/**
 * Marks a task whose directives have been read: `slurm:1a2b3c4d`, with a checksum of them, or
 * `none` if they are to be ignored. As a variable, it reaches members, retries and exports.
 */
export const jobScriptVariable = "BLANKET_JOB_SCRIPT";
export const ignoresDirectives = "none";

export function jobSystemOf(
  environment: Readonly<Record<string, string>>,
): BatchSystem | undefined {
  const [system = ""] = environment[jobScriptVariable]?.split(":") ?? [];
  return isBatchSystem(system) ? system : undefined;
}

/** Where and how a job is submitted. A task's own settings go on top of the node's. */
export interface JobSettings {
  /** Slurm calls it a partition. */
  readonly queue?: string;
  readonly account?: string;
  /** Further arguments of the submit command. */
  readonly options: readonly string[];
}

/** A batch system's table in a node's config. */
export interface BatchConfig extends JobSettings {
  readonly jobsMax: number;
  /** The time between two status calls. */
  readonly pollIntervalMs: number;
}

/** Undefined for a system that the node does not use. */
export type BatchConfigs = Readonly<Record<BatchSystem, BatchConfig | undefined>>;
