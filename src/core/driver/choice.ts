// Which driver runs a task, and with which options. @see docs/task-type-keys.md#choosing-a-driver

import { crontabDriverName, keeperDriverName } from "./names.ts";
import type { DriverOptions } from "./options.ts";

export const containerDriverName = "container";
export const containerRuntimes = ["podman", "docker", "apptainer"] as const;
export const containerOptionNames = [
  "image",
  "pull",
  "network",
  "mounts",
  "user",
  "shm_size",
  "runtime",
];
export const batchDriverNames = ["slurm", "pbs", "sge"] as const;

export const builtInDriverNames: readonly string[] = [
  keeperDriverName,
  crontabDriverName,
  containerDriverName,
  ...containerRuntimes,
  ...batchDriverNames,
];

export const driverTableNames = ["container", ...batchDriverNames, "driver_options"] as const;
export type DriverTableName = (typeof driverTableNames)[number];
export type DriverTables = { readonly [Name in DriverTableName]?: DriverOptions };

/** The keys of a type or a step that concern its driver. */
export interface TypeDriver {
  /** Absent if any worker may run the command. */
  readonly driver?: string;
  readonly driverTables?: DriverTables;
}

/** The options of a task that concern its driver. */
export interface TaskDriver {
  /** In a spec: the task's own, or else the one that its image or its type implies. */
  readonly driver?: string;
  /** Replaces the image in the type's `[container]` table. */
  readonly image?: string;
  /** Each key replaces the one in the type's table for the driver. Absent if there are none. */
  readonly driverOptions?: Readonly<Record<string, string>>;
}

export const driverNameAdvice = "use up to 64 letters, digits, _ and -, such as slurm";

export function isDriverName(name: string): boolean {
  return /^[A-Za-z0-9][\w-]{0,63}$/.test(name);
}

/** The table that configures a driver. Undefined for those that have no options. */
export function tableOf(driver: string | undefined): DriverTableName | undefined {
  if (driver === undefined || driver === keeperDriverName || driver === crontabDriverName)
    return undefined;
  if (driver === containerDriverName || isRuntime(driver)) return "container";
  return batchDriverNames.find((name) => name === driver) ?? "driver_options";
}

export function isBatchDriver(driver: string | undefined): boolean {
  return batchDriverNames.some((name) => name === driver);
}

function isRuntime(name: unknown): name is string {
  return containerRuntimes.some((runtime) => runtime === name);
}

/** The name that a task's spec gets. Undefined if any worker may run the task. */
export function chooseDriver(type: TypeDriver, task: TaskDriver): string | undefined {
  const wantsImage = task.image !== undefined && tableOf(type.driver) === undefined;
  const named = task.driver ?? (wantsImage ? containerDriverName : type.driver);
  if (tableOf(named) !== "container" || isRuntime(task.driver)) return named;
  const runtime = task.driverOptions?.["runtime"] ?? type.driverTables?.container?.["runtime"];
  return isRuntime(runtime) ? runtime : named;
}

/** The driver of a task that sets none, from a valid type file's document. A workflow has none. */
export function declaredDriver(document: object): string | undefined {
  const { driver, container, steps } = document as TypeDriver & DriverTables & { steps?: object };
  if (steps !== undefined) return undefined;
  if (container === undefined) return driver;
  return chooseDriver({ driver: driver ?? containerDriverName, driverTables: { container } }, {});
}

/** What the driver gets: the type's table, with the task's own options on top. */
export function optionsFor({ driverTables }: TypeDriver, task: TaskDriver): DriverOptions {
  const table = tableOf(task.driver);
  return {
    ...(table && driverTables?.[table]),
    ...task.driverOptions,
    ...(task.image !== undefined && { image: task.image }),
    ...(isRuntime(task.driver) && { runtime: task.driver }),
  };
}

/** The image that the task runs in, if it has one. */
export function imageFor(type: TypeDriver, task: TaskDriver): string | undefined {
  if (tableOf(task.driver) !== "container") return task.image;
  const { image } = optionsFor(type, task);
  return typeof image === "string" ? image : undefined;
}

/** The three options, without the other properties of `source`. */
export function pickTaskDriver({ driver, image, driverOptions }: TaskDriver): TaskDriver {
  return {
    ...(driver !== undefined && { driver }),
    ...(image !== undefined && { image }),
    ...(driverOptions && { driverOptions }),
  };
}

export function isInContainer({ driver }: TaskDriver): boolean {
  return tableOf(driver) === "container";
}
