// The paths of an installation on a host, and the settings that its node would have.

import { execFile } from "node:child_process";
import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

import { findAccount, type Account } from "../../../config/accounts.ts";
import { findConfigFile } from "../../../config/find-config-file.ts";
import { commandPlaces, userConfigDirectory } from "../../../config/places.ts";
import type { NodeConfig } from "../../../contract/config/config.ts";
import { planService, type ServicePlan } from "../../service/plan-service.ts";
import { stateDirectory, variablesOf } from "../../service/unit-file.ts";
import { failure, type Place } from "../request.ts";

/** The version that runs this code. */
export const ownDirectory = resolve(fileURLToPath(new URL("../../../..", import.meta.url)));

export interface Installation extends Place, ServicePlan {
  /** The link to the version that the service runs. */
  readonly current: string;
  /** The link on the user's PATH. */
  readonly command: string;
  /** Where the node keeps its compiled code. */
  readonly cache: string;
  /** The account of a system service, if it exists. */
  readonly account: Account | undefined;
  /** The node's environment. */
  readonly variables: Readonly<Record<string, string>>;
  readonly config: Pick<
    NodeConfig,
    "name" | "dataDirectory" | "http" | "listen" | "stopTasks" | "localAccess"
  >;
}

/** The file that the node reads, or would read if it existed. */
export function configFileOf({ isSystem }: Place): string {
  if (isSystem) return "/etc/blanket/blanket.toml";
  const places = { ...commandPlaces(process.env), currentDirectory: homedir() };
  const found = findConfigFile({ flags: {}, environment: process.env }, places, () => undefined);
  return found?.path ?? join(userConfigDirectory(process.env, places), "blanket/blanket.toml");
}

/** @throws INSTALL_FAILED if this version does not accept the config file */
export async function readInstallation(place: Place, config?: string): Promise<Installation> {
  const { prefix, isSystem } = place;
  const options = { isUser: !isSystem, runAs: undefined, data: undefined, config };
  const current = join(prefix, "current");
  const plan = await planService(options, process.env, current);
  const { account } = plan.service;
  const variables = variablesOf(plan.service);
  const shown = await run(join(ownDirectory, "bin/blanket"), ["config", "--json"], variables);
  return {
    ...place,
    ...plan,
    current,
    command: isSystem ? "/usr/local/bin/blanket" : join(homedir(), ".local/bin/blanket"),
    cache: join(isSystem ? stateDirectory : homedir(), ".cache/blanket"),
    account: account === undefined ? undefined : await findAccount(account),
    variables,
    config: JSON.parse(shown) as Installation["config"],
  };
}

/** Returns its output. @throws INSTALL_FAILED with its last words */
export async function run(
  program: string,
  words: readonly string[],
  variables = {},
): Promise<string> {
  try {
    const env = { ...process.env, ...variables };
    return (await promisify(execFile)(program, words, { env, timeout: 120_000 })).stdout;
  } catch (error) {
    const { stderr = "", message } = error as Error & { readonly stderr?: string };
    const said = stderr.trim().split("\n").at(-1) || message;
    throw failure(said.startsWith("blanket: ") ? said.slice(9) : `${program}: ${said}`, error);
  }
}
