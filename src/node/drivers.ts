import { userInfo } from "node:os";
import { join } from "node:path";

import type { NodeConfig } from "../contract/config/config.ts";
import type { RunUser } from "../contract/keeper/as-user.ts";
import { batchSystems } from "../core/driver/batch.ts";
import { containerRuntimes } from "../core/driver/choice.ts";
import { orUndefined } from "../core/errors.ts";
import type { NodeId } from "../core/ids.ts";
import { createCrontabDriver } from "../engine/drivers/crontab-driver.ts";
import type { Clock } from "../ports/clock.ts";
import type { Driver } from "../ports/driver.ts";
import type { Log } from "../ports/log.ts";
import type { Runner } from "../ports/runner.ts";
import { findProgram } from "./capabilities.ts";
import { refusedSetting } from "./local/local-users.ts";
import type { Plugins } from "./plugins.ts";
import { openPluginDrivers } from "./plugins/drivers.ts";

export interface DriverContext {
  readonly clock: Clock;
  readonly log: Log;
  readonly runner: Runner;
  readonly config: NodeConfig;
  /** The daemon's own environment. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly plugins: Plugins;
  readonly nodeId: NodeId;
  readonly taskUser: RunUser | undefined;
  /** Registers work for the node's shutdown. Running attempts must survive it. */
  onStop(stop: () => Promise<void>): void;
}

/**
 * Each returns the drivers that this node has of one kind, and loads its adapter only for those.
 */
const openers: readonly ((context: DriverContext) => Promise<readonly Driver[]>)[] = [
  openCrontab,
  openContainers,
  openPluginDrivers,
  openBatchDrivers,
];

export async function openDrivers(context: DriverContext): Promise<readonly Driver[]> {
  return (await Promise.all(openers.map((open) => open(context)))).flat();
}

/** A node without slots is meant to run nothing. */
async function openCrontab(context: DriverContext): Promise<readonly Driver[]> {
  const { runner, config } = context;
  return config.slots === 0 ? [] : [createCrontabDriver(runner, userNameOf(context))];
}

function userNameOf({ config }: DriverContext): string | undefined {
  return config.taskUser ?? orUndefined(() => userInfo().username);
}

/** Finds the runtimes on PATH. */
async function openContainers(context: DriverContext): Promise<readonly Driver[]> {
  const { config, environment, nodeId, taskUser } = context;
  const { runtime: preferred, mounts } = config.container;
  const runtimes = containerRuntimes
    .toSorted((left, right) => Number(right === preferred) - Number(left === preferred))
    .flatMap((name) => {
      const program = findProgram(name, environment["PATH"]);
      return program === undefined ? [] : [{ name, program }];
    });
  if (preferred !== undefined && runtimes[0]?.name !== preferred) {
    context.log.warn("the preferred container runtime is not on PATH", { runtime: preferred });
  }
  if (runtimes.length === 0) return [];
  const adapter = await import("../adapters/driver-container/driver-container.ts");
  const host = {
    nodeId,
    environment,
    taskUser,
    userName: userNameOf(context),
    directory: join(config.dataDirectory, "containers"),
    allowedMounts: mounts,
    enforcesLimits: config.enforcement !== "off",
  };
  return adapter.createContainerDrivers(context, host, runtimes);
}

/** One driver for each batch system that has a table in the config. @throws CONFIG_INVALID */
async function openBatchDrivers(context: DriverContext): Promise<readonly Driver[]> {
  const { clock, log, environment } = context;
  const { taskUser, dataDirectory } = context.config;
  const resultsDirectory = join(dataDirectory, "results");
  const drivers: Driver[] = [];
  for (const system of batchSystems) {
    const config = context.config[system];
    if (config === undefined) continue;
    if (taskUser !== undefined) {
      const why = `the jobs of [${system}] would run as root; start the node as that user instead`;
      throw refusedSetting("task_user", taskUser, why);
    }
    const { openBatchDriver } = await import("../adapters/driver-batch/open.ts");
    const options = { system, config, resultsDirectory, environment };
    const driver = await openBatchDriver({ clock, log }, options);
    context.onStop(async () => driver.close());
    drivers.push(driver);
  }
  return drivers;
}
