// Installs or repairs the node of this host. @see docs/install.md#over-ssh

import { hash } from "node:crypto";
import { once } from "node:events";
import { existsSync, lstatSync, readFileSync, readlinkSync } from "node:fs";
import { createServer } from "node:net";
import { basename, dirname, join, resolve } from "node:path";

import {
  formatClusterFile,
  parseClusterFile,
  withJoinToken,
  withSeeds,
} from "../../../contract/config/cluster.ts";
import { parseJoinToken } from "../../../contract/config/join-token.ts";
import { isLoopback, peerAddressOf } from "../../../contract/config/peer-address.ts";
import { BlanketError, errnoOf, orUndefined, undefinedIf } from "../../../core/errors.ts";
import type { Hash } from "../../../core/ids.ts";
import { failureText } from "../../present/task-detail.ts";
import { renderUnit, stateDirectory } from "../../service/unit-file.ts";
import { unreachable } from "../reach.ts";
import { failure, type Note, type Outcome, type Place, type Addition } from "../request.ts";
import type { Changes } from "./changes.ts";
import {
  configFileOf,
  type Installation,
  ownDirectory,
  readInstallation,
  run,
} from "./installation.ts";
import { clientOf, peersOf, startNode, untilReady } from "./own-node.ts";
import { daemonOf, keepersEnded } from "./processes.ts";
import { withSettings } from "./settings.ts";
import { isOwnUnit, type Supervisor, supervisorOf, systemctl, whyNoService } from "./supervisor.ts";

type AddRequest = Addition & Place;

const newConfig = "# The settings of this machine's node; see docs/config.md.\n";
const sha256: Hash = (data) => hash("sha256", data, "hex");
const testMsMax = 30_000;

export async function add(request: AddRequest, changes: Changes, note: Note): Promise<Outcome> {
  const site = await configure(request, changes);
  const isNew = !existsSync(site.current);
  const daemon = daemonOf(site);
  const isFirstStart = !existsSync(join(site.config.dataDirectory, "node.key"));
  const isCutOff = await joinCluster(site, request.token, changes);
  if (daemon && !daemon.program.startsWith(`${site.prefix}/`)) {
    throw failure(
      `its node, process ${daemon.pid}, was not installed by \`blanket add\`. Stop it and try again; it keeps its data and its running tasks.`,
    );
  }
  if (isFirstStart) assertNameFree(site, request.names);
  if (daemon === undefined) await assertPortsFree(site);
  changes.link(site.current, basename(ownDirectory));
  const supervisor = supervisorOf(site, await whyNoService(site, true));
  if (supervisor.whyDetached === undefined) await installUnit(site, changes);
  const isIntact = daemon?.program.startsWith(`${ownDirectory}/`) && !changes.any() && !isCutOff;
  if (isIntact) await untilReady(site, []);
  else await restart(site, supervisor, changes, daemon !== undefined);
  // A host with the same name may have joined meanwhile.
  const peers = isFirstStart ? await peersOf(site) : [];
  assertNameFree(
    site,
    peers.flatMap(({ name, state }) => (state === "alive" ? name : [])),
  );
  linkCommand(site, changes, note);
  if (supervisor.whyDetached !== undefined)
    note(
      `the node runs detached and will not survive a reboot, because ${supervisor.whyDetached}.`,
    );
  const node = site.config.name;
  if (isIntact) return { result: "unchanged", node, text: `${node} is already in the cluster` };
  // It may have votes from here on, so nothing is taken back.
  changes.keep();
  return outcomeOf(site, isNew);
}

async function outcomeOf(site: Installation, isNew: boolean): Promise<Outcome> {
  const node = site.config.name;
  const { addresses } = (await clientOf(site).status()).network;
  const outer = addresses.filter((each) => !isLoopback(peerAddressOf(each).host));
  const text = `${node} ${isNew ? "has joined the cluster" : "was restarted"}, ${await test(site)}`;
  return {
    result: isNew ? "added" : "repaired",
    node,
    text,
    ...(outer.length > 0 && { addresses: outer }),
  };
}

/** Writes the config file, and makes the account and the directories that it calls for. */
async function configure(request: AddRequest, changes: Changes): Promise<Installation> {
  const path = configFileOf(request);
  const text = withSettings(
    orUndefined(() => readFileSync(path, "utf8")) ?? newConfig,
    request.settings,
  );
  if (text === undefined) throw failure(`cannot change ${path}; put the settings there yourself.`);
  changes.file(path, text);
  let site = await readInstallation(request, path);
  const { account: name = "" } = site.service;
  if (site.isAccountMissing) {
    await run("useradd", ["--system", "--home-dir", stateDirectory, name]);
    changes.made(() => run("userdel", [name]));
    site = await readInstallation(request, path);
  }
  if (site.isSystem)
    changes.directory(stateDirectory, site.account, name === "root" ? 0o711 : 0o700);
  changes.directory(site.config.dataDirectory, site.account, 0o700);
  if (!site.isSystem) changes.directory(site.cache);
  return site;
}

/**
 * Writes `cluster.json` as a first start with `--join` would, so that the token is in no other
 * file. Returns true if the node runs and has no peer.
 */
async function joinCluster(site: Installation, word: string, changes: Changes): Promise<boolean> {
  const { dataDirectory } = site.config;
  const path = join(dataDirectory, "cluster.json");
  const token = parseJoinToken(sha256, word);
  if (token === undefined) throw failure("the join token was damaged on its way; try again.");
  const kept = existsSync(path) ? parseClusterFile(sha256, readFileSync(path, "utf8")) : undefined;
  const joined = withJoinToken(sha256, kept, token);
  if (existsSync(path) && joined.id !== kept?.id) {
    throw failure(
      `it belongs to another cluster, whose data is in ${dataDirectory}; to leave that one, stop its node and move that directory away.`,
    );
  }
  const isRunning = daemonOf(site) !== undefined;
  const peers = isRunning ? await peersOf(site).catch(() => []) : [];
  if (peers.some(({ state }) => state === "alive")) return false;
  const blocked = await unreachable(token.addresses);
  if (blocked !== undefined) {
    const isLocal = token.addresses.every((each) => isLoopback(peerAddressOf(each).host));
    const advice = isLocal
      ? "start your node with --listen 0.0.0.0:8774"
      : "open that port in the firewall, or start your node with --advertise";
    throw failure(`it cannot connect to the cluster's peer port at ${blocked}; ${advice}.`);
  }
  changes.file(path, formatClusterFile(withSeeds(joined, token.addresses)), 0o600, site.account);
  return isRunning;
}

function assertNameFree({ config: { name } }: Installation, names: readonly string[]): void {
  if (names.includes(name))
    throw failure(`the cluster already has a node named ${name}; choose another name with --name.`);
}

async function assertPortsFree({ config, service }: Installation): Promise<void> {
  const wanted = [
    ["http", config.http],
    ...config.listen.map((each) => ["listen", peerAddressOf(each)] as const),
  ] as const;
  for (const [key, { host, port }] of wanted) {
    const server = createServer().listen(port, host);
    const error = await once(server, "listening").then(() => undefined, errnoOf);
    server.close();
    if (error === "EADDRINUSE")
      throw failure(
        `its port ${port} is in use; stop the program that has it, or set \`${key}\` in ${service.configFile} there.`,
      );
  }
}

async function installUnit(site: Installation, changes: Changes): Promise<void> {
  const { unitPath, service } = site;
  const unit = orUndefined(() => readFileSync(unitPath, "utf8"));
  if (unit !== undefined && !isOwnUnit(unit))
    throw failure(`${unitPath} starts another installation; disable and delete it, and try again.`);
  if (unit === undefined) {
    changes.made(() => systemctl(site, "daemon-reload"));
    changes.file(unitPath, renderUnit(service));
    await systemctl(site, "daemon-reload");
  }
  if (await systemctl(site, "is-enabled", "blanket").catch(() => "")) return;
  await systemctl(site, "enable", "blanket");
  changes.made(() => systemctl(site, "disable", "blanket"));
}

async function restart(
  site: Installation,
  supervisor: Supervisor,
  changes: Changes,
  wasRunning: boolean,
): Promise<void> {
  await supervisor.stop();
  if (wasRunning) changes.finally(() => startNode(site, supervisor));
  changes.made(async () => {
    await supervisor.stop();
    if (!wasRunning) await keepersEnded(site);
  });
  // A node that the cluster has removed exits once, and then starts with a new identity.
  await startNode(site, supervisor, "any").catch((error: unknown) => {
    if (!(error instanceof BlanketError && error.details["hasExited"])) throw error;
    return startNode(site, supervisor, "any");
  });
}

function linkCommand(
  { command, service, isSystem }: Installation,
  changes: Changes,
  note: Note,
): void {
  const isOthers =
    lstatSync(command, { throwIfNoEntry: false }) &&
    orUndefined(() => readlinkSync(command)) !== service.launcher;
  if (isOthers) note(`${command} is another program, so the command there is ${service.launcher}.`);
  else changes.link(command, service.launcher);
  const directory = dirname(command);
  const isOnPath = process.env["PATH"]?.split(":").some((each) => resolve(each) === directory);
  // With --system, this is the PATH of sudo.
  if (!isOthers && !isSystem && !isOnPath)
    note(
      `${directory} is not on the PATH of ssh commands there; if \`blanket\` is not found, add it or run ${command}.`,
    );
}

/** @throws INSTALL_FAILED */
async function test(site: Installation): Promise<string> {
  const [client, { name }] = [clientOf(site), site.config];
  const self = (await client.nodes()).find(({ evidence }) => evidence === "self");
  if (!self?.slots.free || self.cordoned) return "and takes no test task now";
  const fields = {
    type: "echo_task",
    name: "add-test",
    tags: [`node:${name}`],
    notify: { to: [] },
  };
  const { id } = (await client.submit(fields)).task;
  const task = await client.wait(id, { timeoutMs: testMsMax }).catch(undefinedIf("WAIT_TIMEOUT"));
  if (task === undefined) {
    const { summary } = await client.why(id);
    await client.cancelTask(id);
    throw failure(`${name} is in the cluster, but its test task did not end: ${summary}`);
  }
  if (task.state === "SUCCESS") return "and has run a test task";
  throw failure(`${name} is in the cluster, but its test task failed: ${failureText(task)}`);
}
