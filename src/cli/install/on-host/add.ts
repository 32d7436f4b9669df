// Installs or repairs the node of this host. @see docs/install.md#over-ssh

import { existsSync, lstatSync, readlinkSync, rmSync } from "node:fs";
import { hostname, userInfo } from "node:os";
import { basename, dirname, join, resolve } from "node:path";

import { ownDirectory, readRecord } from "../../../config/installed.ts";
import { networkFileSystemOf } from "../../../config/machine.ts";
import { storedNodeId } from "../../../config/node-id.ts";
import { removedFilePath } from "../../../config/removed-file.ts";
import { isLoopbackAddress } from "../../../contract/config/peer-address.ts";
import { BlanketError, orUndefined } from "../../../core/errors.ts";
import type { Addition, Note, Outcome, Settings, Visit } from "../request.ts";
import { checkAccounts, formerOwner, handToRoot } from "./accounts.ts";
import { assertNameFree, checkHost, checkSleepSettings } from "./add-checks.ts";
import type { Changes } from "./changes.ts";
import { configure, draftConfig } from "./configure.ts";
import { configFileOf, type Installation, run, writeRecord } from "./installation.ts";
import { chooseLayout } from "./layout.ts";
import { protectFromLogout } from "./logout.ts";
import { clientOf, peersOf, startNode, untilReady } from "./own-node.ts";
import { daemonOf, keepersEnded } from "./processes.ts";
import { type Supervisor, supervisorOf, systemctl, whyNoService, writeUnit } from "./supervisor.ts";
import { findRunning, type Running } from "./take-over.ts";
import { runTestTask } from "./test-task.ts";

type AddRequest = Addition & Visit;

export async function add(request: AddRequest, changes: Changes, note: Note): Promise<Outcome> {
  const isNew = !existsSync(join(request.prefix, "current"));
  const running = await findRunning(request);
  const draft = isNew
    ? await firstDraft(request, running, note)
    : await draftConfig(request, { layout: readRecord(request.prefix) ?? {} }, request.settings);
  const clusterFile = await checkHost(draft.site, request, running?.layout.dataDirectory);
  await checkAccounts(draft.site, request.settings);
  checkSleepSettings(draft.site, request);
  if (request.isDryRun) return planOf(draft.site, isNew);

  const site = await configure(draft, changes);
  for (const warning of warningsOf(site, isNew)) note(warning);
  const { name: node, dataDirectory, http } = site.config;
  const formerId = storedNodeId(dataDirectory);
  if (clusterFile)
    changes.file(join(dataDirectory, "cluster.json"), clusterFile, 0o600, site.account);
  const supervisor = await install(site, request, changes, note);
  const isOwn = daemonOf(site)?.program.startsWith(`${ownDirectory}/`);
  const isIntact = isOwn && !changes.any() && clusterFile === undefined;
  await (isIntact ? untilReady(site, []) : restart(site, supervisor, changes, isNew));
  if (formerId === undefined) await assertNameStillFree(site);
  linkCommand(site, changes, isNew ? note : undefined);
  const about = { node, port: http.port };
  if (isIntact) return { ...about, result: "unchanged", text: `${node} is already in the cluster` };
  // It may have votes from here on, so nothing is taken back.
  changes.keep();
  const hasNewId = storedNodeId(dataDirectory) !== formerId;
  const { result, news } = newsOf(request, { isNew, hasNewId, isTakenOver: Boolean(running) });
  const text = `${node} ${news}, ${await runTestTask(site, "add-test")}`;
  return { ...about, result, text, ...(await addressesOf(site, note)) };
}

/** A conversion gives root the PATH of the former service, so its warnings matter again. */
function warningsOf(site: Installation, isNew: boolean): readonly string[] {
  return isNew || site.hasAccounts ? site.warnings : [];
}

async function firstDraft(request: AddRequest, running: Running | undefined, note: Note) {
  const settings = {
    ...(await admitInstaller(request, note)),
    ...running?.settings,
    ...request.settings,
  };
  const draft = await draftConfig(request, await chooseLayout(request, running?.layout), settings);
  notePlaces(draft.site, note);
  return draft;
}

/** A host with the same name may have joined meanwhile. */
async function assertNameStillFree(site: Installation): Promise<void> {
  const alive = (await peersOf(site)).filter(({ state }) => state === "alive");
  assertNameFree(
    site,
    alive.map(({ name }) => name),
  );
}

function newsOf(
  { token }: Addition,
  { isNew, hasNewId, isTakenOver }: Record<"isNew" | "hasNewId" | "isTakenOver", boolean>,
): { readonly result: Outcome["result"]; readonly news: string } {
  if (!isNew)
    return {
      result: "repaired",
      news: hasNewId ? "has joined the cluster again" : "was restarted",
    };
  const stays = hasNewId ? "has founded a cluster" : "is now managed";
  return { result: "added", news: isTakenOver || !token ? stays : "has joined the cluster" };
}

function planOf(
  { config: { name: node }, current, prefix, isSystem }: Installation,
  isNew: boolean,
): Outcome {
  const plan = isNew
    ? `install a ${isSystem ? "system" : "user"} service`
    : `check and repair ${readlinkSync(current)}`;
  return { result: "planned", node, text: `would ${plan} in ${prefix}` };
}

/** A system service admits only its own user and root. A user with sudo has root's rights. */
async function admitInstaller(request: AddRequest, note: Note): Promise<Settings> {
  const { SUDO_USER: user = "root" } = process.env;
  if (!request.isSystem || user === "root" || request.called) return {};
  const group = (await run("id", ["-gn", "--", user])).trim();
  // Any other group may have more members.
  if (group === user && !existsSync(configFileOf(request))) return { local_group: group };
  note(
    `to let ${user} call the node without a token, set local_group in ${configFileOf(request)}.`,
  );
  return {};
}

function notePlaces(
  { unit, configFile, config: { dataDirectory } }: Installation,
  note: Note,
): void {
  if (unit !== "blanket")
    note(`its unit is ${unit}, its config ${configFile}, and its data ${dataDirectory}.`);
  const kind = networkFileSystemOf(dataDirectory);
  if (kind !== undefined)
    note(
      `${dataDirectory} is on ${kind}, where the node is slow and stops with the file server; --prefix chooses a local disk.`,
    );
}

async function install(site: Installation, request: AddRequest, changes: Changes, note: Note) {
  changes.link(site.current, basename(ownDirectory));
  const own =
    site.layout.destination ?? `${process.env["SUDO_USER"] ?? userInfo().username}@${hostname()}`;
  await protectFromLogout(site, changes, note);
  writeRecord(site, changes, { destination: request.destination ?? own });
  const supervisor = supervisorOf(site, await whyNoService(site));
  if (supervisor.whyDetached !== undefined) {
    note(
      `the node runs detached and will not survive a reboot, because ${supervisor.whyDetached}.`,
    );
    return supervisor;
  }
  await writeUnit(site, changes, note);
  if (await systemctl(site, "is-enabled", site.unit).catch(() => "")) return supervisor;
  await systemctl(site, "enable", site.unit);
  changes.made(() => systemctl(site, "disable", site.unit));
  return supervisor;
}

async function restart(
  site: Installation,
  supervisor: Supervisor,
  changes: Changes,
  isNew: boolean,
) {
  const wasRunning = daemonOf(site) !== undefined;
  // systemd may change the owner when it stops the unit.
  const owner = formerOwner(site);
  await supervisor.stop();
  if (wasRunning)
    changes.finally(() => {
      // A unit from `service install` has been put back, and can start it.
      if (isNew && site.unitText === undefined)
        throw new Error("the node that ran there is stopped; start it again.");
      return startNode(site, supervisor);
    });
  if (owner) await handToRoot(site, owner, changes);
  // Running `add` is the consent that a removed node waits for.
  const removed = removedFilePath(site.config.dataDirectory);
  changes.remove(removed);
  changes.made(async () => {
    await supervisor.stop();
    if (!wasRunning) await keepersEnded(site);
  });
  // A node that only now learns of its removal exits once, and then starts with a new identity.
  await startNode(site, supervisor, "any").catch(async (error: unknown) => {
    if (!(error instanceof BlanketError && error.details["hasExited"])) throw error;
    await supervisor.stop();
    rmSync(removed, { force: true });
    return startNode(site, supervisor, "any");
  });
}

/** `note` is given at the first installation only. */
function linkCommand({ command, service, isSystem }: Installation, changes: Changes, note?: Note) {
  const isTaken = lstatSync(command, { throwIfNoEntry: false }) !== undefined;
  // Machines that share a home share the command too.
  const isBlanket = orUndefined(() => readlinkSync(command))?.endsWith("/current/bin/blanket");
  if (isTaken && !(isBlanket && existsSync(command)))
    note?.(`${command} is another program, so the command there is ${service.launcher}.`);
  if (isTaken) return;
  changes.link(command, service.launcher);
  const directory = dirname(command);
  const isOnPath = process.env["PATH"]?.split(":").some((each) => resolve(each) === directory);
  // With --system, this is the PATH of sudo.
  if (!isSystem && !isOnPath)
    note?.(
      `${directory} is not on the PATH there; if \`blanket\` is not found, add it or run ${command}.`,
    );
}

async function addressesOf(site: Installation, note: Note): Promise<Pick<Outcome, "addresses">> {
  const { addresses } = (await clientOf(site).status()).network;
  const outer = addresses.filter((each) => !isLoopbackAddress(each));
  if (outer.length > 0) return { addresses: outer };
  note(
    `it has no address but loopback, so other nodes reach it only through a relay; check \`listen\` in ${site.configFile}.`,
  );
  return {};
}
