// What `add --self` keeps of a node that was started by hand: its flags and its variables.

import { existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

import { findAccount } from "../../../config/accounts.ts";
import type { ConfigView } from "../../../contract/config/config.ts";
import { settingOfKey, valueText } from "../../present/config.ts";
import { type Addition, failure, type Place, type Settings } from "../request.ts";
import type { Layout } from "./installation.ts";
import { daemonOf } from "./processes.ts";

export interface Running {
  readonly layout: Layout;
  /** The config keys that stand for its flags and its own variables. */
  readonly settings: Settings;
}

/** The data directory has the cluster and its secret, and the unit has the others. */
const keptElsewhere = new Set(["join", "secret_file", "cgroup_delegated"]);

/** Undefined if the node that was called is not on this machine. @throws INSTALL_FAILED */
export async function findRunning(request: Addition & Place): Promise<Running | undefined> {
  const { called, isSystem, prefix } = request;
  if (called === undefined) return undefined;
  const { userId } = called as { readonly userId?: number };
  const isSystems = called.cgroupDelegated && existsSync("/etc/systemd/system/blanket.service");
  if (!isSystem && (isSystems || (userId !== undefined && userId !== process.getuid?.())))
    throw failure("its node is a system service, or another user's; pass --system.");
  const daemon = daemonOf({ config: called });
  if (daemon === undefined) return undefined;
  const pairs = readFileSync(`/proc/${daemon.pid}/environ`, "utf8").split("\0");
  const variables = pairs.flatMap((pair) => {
    const [, name, value = ""] = /^(?!BLANKET_)(\w+)=(.*)$/s.exec(pair) ?? [];
    return name === undefined ? [] : [[name, value] as const];
  });
  const { configFile = "", dataDirectory } = called;
  const layout = {
    dataDirectory,
    configFile: statSync(configFile, { throwIfNoEntry: false })?.isFile() ? configFile : undefined,
    variables: Object.fromEntries(variables),
    account: isSystem ? (await findAccount(userId ?? 0))?.name : undefined,
  };
  return { layout, settings: { ...typesOf(called, prefix), ...givenSettings(called) } };
}

function givenSettings(config: ConfigView): Settings {
  const given = Object.entries(settingOfKey).filter(([key, setting]) => {
    const source = config.sources[setting];
    return (source === "flag" || source === "environment") && !keptElsewhere.has(key);
  });
  // The node shows it without the password.
  if (given.some(([key]) => key === "proxy") && config.proxy.includes("@"))
    throw failure("its BLANKET_PROXY has a password; move it to `proxy` in the config file first.");
  const entries = given.map(([key, setting]) => {
    const isText =
      key === "http" || key === "hook_listen" || (key === "slots" && config.slotsMin !== undefined);
    return [key, isText ? valueText(config, setting) : config[setting]];
  });
  return Object.fromEntries(entries) as Settings;
}

/** By default a node reads `./task-types`, and the service has another working directory. */
function typesOf({ sources, typeDirectories: [own = ""] }: ConfigView, prefix: string): Settings {
  const isDefault = (sources["typeDirectories"] ?? "default") === "default";
  return isDefault && existsSync(own) ? { types: [own, join(prefix, "current/task-types")] } : {};
}
