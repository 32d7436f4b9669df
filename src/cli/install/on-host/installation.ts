// The paths of an installation on a host, and the settings that its node would have.

import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";

import { findAccount, type Account } from "../../../config/accounts.ts";
import { findConfigFile } from "../../../config/find-config-file.ts";
import {
  type InstallationRecord,
  ownDirectory,
  readRecord,
  recordName,
} from "../../../config/installed.ts";
import { thisMachine } from "../../../config/machine.ts";
import { commandPlaces, userConfigDirectory } from "../../../config/places.ts";
import type { NodeConfig } from "../../../contract/config/config.ts";
import { orUndefined } from "../../../core/errors.ts";
import { planService, type ServicePlan } from "../../service/plan-service.ts";
import { unitVariables } from "../../service/refresh-unit.ts";
import { stateDirectory, variablesOf } from "../../service/unit-file.ts";
import { failure, type Place } from "../request.ts";
import type { Changes } from "./changes.ts";

/** What has been decided about an installation. The rest has its default. */
export type Layout = {
  readonly [Key in keyof InstallationRecord]?: InstallationRecord[Key] | undefined;
};

export interface Installation extends Place, ServicePlan {
  readonly layout: Layout;
  /** The name of its unit. */
  readonly unit: string;
  /** The contents of the file at `unitPath`. */
  readonly unitText: string | undefined;
  /** It need not exist. */
  readonly configFile: string;
  /** Where the node writes the error that ends it. */
  readonly errorFile: string;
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
    | "name"
    | "dataDirectory"
    | "http"
    | "listen"
    | "sleeps"
    | "wakeOnLan"
    | "stopTasks"
    | "localAccess"
    | "tlsCertificate"
    | "accounts"
    | "taskUser"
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
export async function readInstallation(place: Place, layout: Layout): Promise<Installation> {
  const { prefix, isSystem } = place;
  const { unit = "blanket", configFile = configFileOf(place) } = layout;
  const current = join(prefix, "current");
  const errorFile = join(isSystem ? stateDirectory : prefix, "last-error");
  const plan = await planOf(place, { ...layout, configFile }, current);
  const { id = [], name } = thisMachine();
  // Every machine that shares the home reads the user's units.
  const service = { ...plan.service, errorFile, hosts: isSystem ? [] : [id, name].flat() };
  const unitPath = join(dirname(plan.unitPath), `${unit}.service`);
  const unitText = orUndefined(() => readFileSync(unitPath, "utf8"));
  const isInstalled = existsSync(current) && isOwnUnit(unitText);
  const variables = { ...variablesOf(service), ...(isInstalled && unitVariables(unitText ?? "")) };
  return {
    ...plan,
    prefix,
    isSystem,
    layout,
    service,
    unit,
    unitPath,
    unitText,
    variables,
    configFile,
    errorFile,
    current,
    command: isSystem ? "/usr/local/bin/blanket" : join(homedir(), ".local/bin/blanket"),
    cache: join(isSystem ? stateDirectory : homedir(), ".cache/blanket"),
    account: service.account === undefined ? undefined : await findAccount(service.account),
    config: await configOf(ownDirectory, variables),
  };
}

/** A later login may have other variables, such as a GPU mask, which are not the node's. */
async function planOf({ isSystem }: Place, layout: Layout, current: string): Promise<ServicePlan> {
  const { account: formerAccount, dataDirectory: defaultData, configFile = "" } = layout;
  const config = existsSync(configFile) ? configFile : "/dev/null";
  const { PATH, XDG_CONFIG_HOME, XDG_DATA_HOME } = process.env;
  const environment = { PATH, XDG_DATA_HOME, ...layout.variables, XDG_CONFIG_HOME };
  const options = {
    isUser: !isSystem,
    runAs: undefined,
    formerAccount,
    data: undefined,
    defaultData,
    config,
  };
  const plan = await planService(options, environment, current);
  // Without a file, the node searches for one at each start.
  return config === configFile
    ? plan
    : { ...plan, service: { ...plan.service, configFile: undefined } };
}

/** The settings that the version in `directory` would start with. @throws INSTALL_FAILED */
export async function configOf(directory: string, variables: Installation["variables"]) {
  const shown = await run(join(directory, "bin/blanket"), ["config", "--json"], variables);
  return JSON.parse(shown) as Installation["config"];
}

export function isOwnUnit(unit = ""): boolean {
  return unit.includes("/current/bin/blanket");
}

export function writeRecord(site: Installation, changes: Changes, news: Layout): void {
  const { unit, configFile, service, config } = site;
  const { account, destination, previous } = { ...site.layout, ...news };
  // It may have been recorded since `site` was read.
  const { hasEnabledLingering } = { ...readRecord(site.prefix), ...news };
  const variables = { PATH: service.searchPath.join(":"), ...service.inherited };
  const places = { unit, configFile, dataDirectory: config.dataDirectory };
  const record = {
    format: 1,
    ...places,
    variables,
    account,
    destination,
    previous,
    hasEnabledLingering,
  };
  changes.file(join(site.prefix, recordName), `${JSON.stringify(record, undefined, 2)}\n`);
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
