import { enterLeaf, openCgroups } from "../adapters/runner-keeper/cgroup-leaf.ts";
import { createKeeperRunner } from "../adapters/runner-keeper/runner-keeper.ts";
import type { NodeConfig, NodeOptions } from "../contract/config/config.ts";
import type { RunUser } from "../contract/keeper/as-user.ts";
import type { EnginePorts } from "../engine/base/ports.ts";
import type { LocalAccount } from "../ports/accounts.ts";
import { baseEnvironment } from "./base-environment.ts";
import { keeperEntry } from "./programs.ts";

export function createRunner(
  deps: Pick<EnginePorts, "clock" | "log">,
  config: NodeConfig & { readonly isTemporary: boolean },
  environment: NodeOptions["environment"],
  taskUser: Pick<LocalAccount, "name" | "home"> | undefined,
  user: RunUser | undefined,
): EnginePorts["runner"] {
  const { dataDirectory, enforcement, cgroupDelegated, isTemporary } = config;
  if (enforcement === "auto") enterLeaf(deps.log, cgroupDelegated);
  if (user !== undefined) openCgroups();
  return createKeeperRunner(deps, {
    keeperEntry,
    keeperFlags: isTemporary ? ["--temporary"] : [],
    dataDirectory,
    libraryPath: environment["LD_LIBRARY_PATH"],
    inherited: baseEnvironment(environment, [], taskUser),
    user,
    enforcement,
  });
}
