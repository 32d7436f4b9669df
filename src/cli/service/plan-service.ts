import { existsSync, realpathSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, isAbsolute, join } from "node:path";

import { findAccount, type Account } from "../../config/accounts.ts";
import { findConfigFile } from "../../config/find-config-file.ts";
import { ownDirectory } from "../../config/installed.ts";
import { defaultDataDirectory, userConfigDirectory, type Places } from "../../config/places.ts";
import { readPath } from "../../config/read-setting.ts";
import { findWritable } from "../../config/writable.ts";
import { orUndefined } from "../../core/errors.ts";
import { invalidFlag, usage } from "../flags/read-flag.ts";
import { inheritedVariables } from "./inherited-variables.ts";
import { findDenied, permissions } from "./permissions.ts";
import { stateDirectory, type Service } from "./unit-file.ts";

export interface ServiceOptions {
  readonly isUser: boolean;
  readonly runAs: string | undefined;
  /** The account of an installed service. It stays, unless the config file sets `accounts`. */
  readonly formerAccount?: string | undefined;
  readonly data: string | undefined;
  readonly config: string | undefined;
  /** The data directory, unless the config file sets one. */
  readonly defaultData?: string | undefined;
}

export interface ServicePlan {
  readonly service: Service;
  readonly unitPath: string;
  readonly isAccountMissing: boolean;
  /** The config file sets `accounts`. */
  readonly hasAccounts: boolean;
  readonly taskUser: string | undefined;
  readonly warnings: readonly string[];
}

type Environment = Readonly<Record<string, string | undefined>>;

const root = `${ownDirectory}/`;

/** Variables that are copied to the unit, or that only clients and tasks use. */
const handledVariables = /^BLANKET_(?:DATA|CONFIG|URL|TOKEN|CA|CONTEXT|CONTEXTS_FILE|SSH|DEBUG)$/;

/** Describes the service for this installation. @throws COMMAND_INVALID, CONFIG_INVALID */
export async function planService(
  options: ServiceOptions,
  environment: Environment,
  directory = stableRoot(),
): Promise<ServicePlan> {
  const places: Places = {
    homeDirectory: homedir(),
    currentDirectory: process.cwd(),
    systemDirectory: "/etc",
    userId: process.getuid?.(),
  };
  const { taskUser, hasAccounts, leftOut, ...settings } = {
    launcher: join(directory, "bin/blanket"),
    searchPath: searchPath(environment),
    ...findFiles(options, environment, places),
  };
  const warnings = [...ignoredVariables(environment), ...leftOut];
  if (hasAccounts) assertRunsAsRoot(options);
  if (options.isUser) {
    const unitPath = join(userConfigDirectory(environment, places), "systemd/user/blanket.service");
    const service = { ...settings, account: undefined };
    return { service, unitPath, isAccountMissing: false, hasAccounts, taskUser, warnings };
  }
  const chosen =
    options.runAs ?? options.formerAccount ?? (taskUser === undefined ? undefined : "root");
  const name = hasAccounts ? "root" : await accountName(chosen);
  const account = await findAccount(name);
  const service = { ...settings, account: name };
  return {
    service,
    unitPath: "/etc/systemd/system/blanket.service",
    isAccountMissing: account === undefined,
    hasAccounts,
    taskUser,
    warnings: [...warnings, ...(hasAccounts ? openPaths(service) : deniedPaths(service, account))],
  };
}

function assertRunsAsRoot({ isUser, runAs = "root" }: ServiceOptions): void {
  if (isUser || runAs !== "root")
    throw usage("the config file sets accounts, which needs a system service that runs as root.");
}

/** An installation by `blanket add` has a link that outlasts its versions. */
function stableRoot(): string {
  const current = join(root, "../current");
  return orUndefined(() => `${realpathSync(current)}/`) === root ? current : root;
}

function findFiles(options: ServiceOptions, environment: Environment, places: Places) {
  const flags = options.config === undefined ? {} : { config: options.config };
  const file = findConfigFile({ flags, environment }, places, () => undefined);
  const given = options.data ?? (environment["BLANKET_DATA"] || undefined);
  const fallback = options.isUser
    ? defaultDataDirectory(environment, places)
    : `${stateDirectory}/data`;
  // BLANKET_DATA in the unit would override the config file.
  const implicit =
    file?.values["data"] === undefined ? (options.defaultData ?? fallback) : undefined;
  const settings = file?.values ?? {};
  const { inherited, warnings } = inheritedVariables({ ...options, environment, settings });
  return {
    inherited,
    leftOut: warnings,
    configFile: file?.path,
    taskUser: typeof settings["task_user"] === "string" ? settings["task_user"] : undefined,
    hasAccounts: [settings["accounts"]].flat().some(Boolean),
    dataDirectory:
      given === undefined ? implicit : readPath(given, "--data", places.currentDirectory),
  };
}

/** Defaults to the owner of the installation, who can read it, unless that is root. */
async function accountName(runAs: string | undefined): Promise<string> {
  if (runAs === undefined) {
    const { uid } = statSync(root);
    return (uid === 0 ? undefined : (await findAccount(uid))?.name) ?? "blanket";
  }
  if (/^\w[\w.@-]*$/.test(runAs)) return runAs;
  throw invalidFlag("--run-as", runAs, "use the name of a user account");
}

/** The caller's PATH, so that tasks find the same programs, without the entries that npm adds. */
function searchPath(environment: Environment): readonly string[] {
  const directories = (environment["PATH"] || "/usr/local/bin:/usr/bin:/bin")
    .split(":")
    .filter((path) => isAbsolute(path) && !/\/(?:node_modules\/\.bin|node-gyp-bin)\/?$/.test(path));
  // The launcher finds a Node.js inside the installation without PATH.
  const own = dirname(process.execPath);
  const first = directories.find((path) => existsSync(join(path, "node")));
  const isFound = own.startsWith(root) || first === own;
  return [...new Set([...(isFound ? [] : [own]), ...directories, "/usr/bin", "/bin"])];
}

function ignoredVariables(environment: Environment): readonly string[] {
  const names = Object.keys(environment).filter(
    (name) => name.startsWith("BLANKET_") && environment[name] && !handledVariables.test(name),
  );
  if (names.length === 0) return [];
  return [`the service does not inherit ${names.join(", ")}; put node settings in a config file.`];
}

function deniedPaths(service: Service, account: Account | undefined): readonly string[] {
  const { launcher, configFile, dataDirectory } = service;
  const isManaged = `${dataDirectory}/`.startsWith(`${stateDirectory}/`);
  const needs = [
    ["read", launcher],
    ["read", process.execPath.startsWith(root) ? undefined : process.execPath],
    ["read", configFile],
    ["write", isManaged ? undefined : dataDirectory],
  ] as const;
  return needs.flatMap(([access, path]) => {
    const denied = path === undefined ? undefined : findDenied(account, path, permissions[access]);
    if (denied === undefined) return [];
    return [
      `user ${service.account} cannot ${access} ${path}; change the permissions of ${denied}, or choose another user with --run-as.`,
    ];
  });
}

/** The node runs its programs as root, and finds some of them on the PATH. */
function openPaths({ launcher, configFile, searchPath: directories }: Service): readonly string[] {
  const paths = [launcher, process.execPath, configFile ?? [], directories].flat();
  return [...new Set(paths.flatMap((path) => findWritable(path) ?? []))].map(
    (path) =>
      `a user other than root can change ${path}, and so take over the node; keep the installation, the config file and the PATH out of it.`,
  );
}
