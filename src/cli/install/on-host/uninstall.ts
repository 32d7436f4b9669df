// Removes the service and the links. The host's script then deletes the versions.

import { globSync, readFileSync, readlinkSync, rmdirSync, rmSync, symlinkSync } from "node:fs";
import { basename, dirname, join } from "node:path";

import { removeLockedTree } from "../../../archive/locked-tree.ts";
import { orUndefined } from "../../../core/errors.ts";
import { counted } from "../../../present/count.ts";
import { stateDirectory } from "../../service/unit-file.ts";
import { failure, type Note, type Outcome } from "../request.ts";
import { configFileOf, type Installation } from "./installation.ts";
import { restoreLogout } from "./logout.ts";
import { clientOf } from "./own-node.ts";
import { daemonOf, keepersEnded } from "./processes.ts";
import { installedSupervisor, systemctl } from "./supervisor.ts";

export async function uninstall(
  site: Installation,
  isPurged: boolean,
  note: Note,
): Promise<Outcome> {
  const { config, service, unitPath, command } = site;
  const { name: node, dataDirectory } = config;
  if (isPurged) assertMayPurge(site);
  const status =
    daemonOf(site) &&
    (await clientOf(site)
      .status()
      .catch(() => undefined));
  const running = status?.queues.running ?? 0;
  if (running > 0)
    throw failure(
      `${node} is running ${counted(running, "task")}; run \`blanket drain ${node}\` first.`,
    );
  const supervisor = await installedSupervisor(site);
  await supervisor.stop();
  if (!(await keepersEnded(site)))
    throw failure(
      `${node} is stopped, but still has running tasks; try again when they have ended.`,
    );
  if (supervisor.whyDetached === undefined) {
    await systemctl(site, "disable", site.unit);
    rmSync(unitPath);
    await systemctl(site, "daemon-reload");
  }
  await restoreLogout(site, note);
  if (orUndefined(() => readlinkSync(command)) === service.launcher) passCommandOn(site);
  for (const path of [site.cache, site.errorFile]) rmSync(path, { recursive: true, force: true });
  if (isPurged) await purge(site);
  rmSync(site.current);
  const data = isPurged ? "with its data" : `and its data is in ${dataDirectory}`;
  const text = `${node} is uninstalled, ${data}. If it will not return, run \`blanket rm node ${node}\`.`;
  return { result: "removed", node, text };
}

/** A directory that the user chose, in the config or in the unit, may hold other things. */
function assertMayPurge({ config: { dataDirectory }, service, prefix }: Installation): void {
  const isUsual =
    [`${prefix}/data`, `${stateDirectory}/data`].includes(dataDirectory) ||
    /^blanket(?:-|$)/.test(basename(dataDirectory));
  if (isUsual && service.dataDirectory === dataDirectory) return;
  const chooser = service.dataDirectory === undefined ? service.configFile : "its unit";
  throw failure(`${chooser} chooses ${dataDirectory}; omit --purge, and delete it yourself.`);
}

/** The other machines that share the home still need the command. */
function passCommandOn({ command, unit, unitPath, isSystem }: Installation): void {
  rmSync(command);
  const others = isSystem ? [] : globSync(join(dirname(unitPath), "blanket*.service"));
  const launchers = others
    .filter((path) => basename(path) !== `${unit}.service`)
    .flatMap(
      (path) =>
        /^ExecStart="?(\/.*\/current\/bin\/blanket)/m.exec(readFileSync(path, "utf8"))?.[1] ?? [],
    );
  if (launchers[0] !== undefined) symlinkSync(launchers[0], command);
}

async function purge(site: Installation): Promise<void> {
  const { config, cache, isSystem } = site;
  const { configFile } = site.service;
  await removeLockedTree(config.dataDirectory);
  for (const path of isSystem ? [dirname(cache), stateDirectory] : [])
    orUndefined(() => rmdirSync(path));
  // A user's node may read the machine's file.
  if (!configFile?.endsWith(".toml") || configFile.startsWith("/etc/") !== isSystem) return;
  // `--self` may have found it in a project.
  if (configFile !== configFileOf(site)) return;
  rmSync(configFile);
  if (dirname(configFile).endsWith("/blanket")) orUndefined(() => rmdirSync(dirname(configFile)));
}
