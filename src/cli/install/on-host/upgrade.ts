// Moves the node of this host to another version, and watches it. @see docs/install.md#upgrade

import { existsSync, readlinkSync } from "node:fs";
import { basename, join } from "node:path";

import { until } from "../../../client/retry.ts";
import { ownDirectory, readRelease } from "../../../config/installed.ts";
import { storedNodeId } from "../../../config/node-id.ts";
import { formatDuration } from "../../../core/duration.ts";
import { buildName, isSameBuild } from "../../../core/membership/build.ts";
import type { NodeView } from "../../../core/membership/node-view.ts";
import { isAsleep } from "../../../present/sleep.ts";
import { failure, type Note, type Outcome, type Upgrade, type Visit } from "../request.ts";
import { isReleaseTooOld, tooOldText, whyClusterTooOld } from "../too-old.ts";
import type { Changes } from "./changes.ts";
import { configOf, type Installation, writeRecord } from "./installation.ts";
import { protectFromLogout } from "./logout.ts";
import { assertKeepsTasks, clientOf, peersOf, selfOf, startNode, untilReady } from "./own-node.ts";
import { daemonOf } from "./processes.ts";
import { installedSupervisor, type WhyExited, writeUnit } from "./supervisor.ts";
import { runTestTask } from "./test-task.ts";

type UpgradeRequest = Upgrade & Visit;

const watchMsDefault = 20_000;
/** A busy node may be suspected for a moment. */
const suspectMsMax = 5_000;

export async function upgrade(
  site: Installation,
  request: UpgradeRequest,
  changes: Changes,
  note: Note,
): Promise<Outcome> {
  const { name: node } = site.config;
  const target = request.isRollback ? previousOf(site, request) : (request.target ?? ownDirectory);
  const [from, to, daemon] = [readlinkSync(site.current), basename(target), daemonOf(site)];
  const isDone = from === to && daemon?.program.startsWith(`${site.prefix}/${to}/`) === true;
  if (!request.isRollback) await checkCluster(site, request);
  const peers = daemon ? await checkNode(site, request, isDone) : [];
  // A machine that sleeps holds no votes, and may go off while this node waits for it.
  const voters = peers.filter(({ sleeps }) => !sleeps);
  const alive = voters.filter(({ state }) => state === "alive");
  if (isDone) return leaveRunning(site, request, alive, { changes, note });
  await checkTarget(site, target, note);
  if (daemon === undefined) note(`${node} is not running, and will be started.`);
  else if (voters.length < 2 && !site.config.sleeps)
    note(
      "the cluster has fewer than three nodes that stay on, so tasks that depend on this one pause while it restarts.",
    );
  if (request.isDryRun)
    return { result: "planned", node, text: `would upgrade ${node} from ${from} to ${to}` };

  const supervisor = await refreshedSupervisor(site, changes, note);
  await supervisor.stop();
  if (daemon) changes.finally(() => startNode(site, supervisor, alive));
  changes.link(site.current, to);
  writeRecord(site, changes, newsOf(site, request, from === to ? site.layout.previous : from));
  changes.made(() => supervisor.stop());
  const proof = await startNode(site, supervisor, alive)
    .then((whyExited) => watch(site, request, whyExited))
    .catch(({ message }: Error) => {
      throw failure(`with ${to}, ${message.replace(/\.$/, "")}. It is back on ${from}.`);
    });
  changes.keep();
  const text = `${node} runs ${to} instead of ${from}, is in sync, ${proof}`;
  return { result: "upgraded", node, text, ...(await viewOf(site)) };
}

async function leaveRunning(
  site: Installation,
  { isDryRun }: Upgrade,
  peers: readonly NodeView[],
  { changes, note }: { readonly changes: Changes; readonly note: Note },
): Promise<Outcome> {
  const { name: node } = site.config;
  const text = `${node} already runs ${readlinkSync(site.current)}`;
  if (isDryRun) return { result: "planned", node, text };
  await refreshedSupervisor(site, changes, note);
  await untilReady(site, peers);
  return { result: "unchanged", node, text, ...(await viewOf(site)) };
}

/** Fixes to the unit reach the host here. */
async function refreshedSupervisor(site: Installation, changes: Changes, note: Note) {
  await protectFromLogout(site, changes, note);
  const supervisor = await installedSupervisor(site);
  if (supervisor.whyDetached === undefined) await writeUnit(site, changes, note);
  return supervisor;
}

function newsOf({ layout }: Installation, request: UpgradeRequest, from: string | undefined) {
  // A second rollback must not lead to the version that the first has left.
  const previous = request.isRollback ? undefined : from;
  return { previous, destination: layout.destination ?? request.destination };
}

function previousOf(
  { layout: { previous }, prefix, current }: Installation,
  { nodeId }: Upgrade,
): string {
  const path = join(prefix, previous ?? "");
  if (previous && previous !== readlinkSync(current) && existsSync(path)) return path;
  // The plan said otherwise, so an interrupted rollback has just ended here.
  if (nodeId !== undefined) return join(prefix, readlinkSync(current));
  throw failure("it has no previous version; pass an older release with --archive instead.");
}

/** @throws INSTALL_FAILED if a running node is too old, even with `--force` */
async function checkCluster(site: Installation, { obstacle }: Upgrade): Promise<void> {
  const id = storedNodeId(site.config.dataDirectory);
  if (id !== undefined && obstacle?.nodeIds.includes(id)) throw failure(obstacle.text);
  if (daemonOf(site) === undefined) return;
  // `checkNode` reports a node that does not answer.
  const nodes = await clientOf(site)
    .nodes()
    .catch(() => []);
  const problem = whyClusterTooOld(nodes);
  if (problem !== undefined) throw failure(problem);
}

/** Returns the peers of the running node. @throws INSTALL_FAILED */
async function checkNode(site: Installation, request: UpgradeRequest, isDone: boolean) {
  const { isForced, isRollback, nodeId } = request;
  const self = await selfOf(site).catch(({ message }: Error) => {
    // The version that a rollback leaves may be broken.
    if (isForced || isRollback) return undefined;
    throw failure(`its node does not answer; pass --force to restart it (${message})`);
  });
  if (self === undefined) return [];
  if (nodeId !== undefined && self.id !== nodeId)
    throw failure(
      `it runs ${self.name}, which is not the node of the plan; name the hosts yourself.`,
    );
  await checkEarlier(site, request);
  const peers = await peersOf(site);
  if (isDone || isForced) return peers;
  if (!isRollback && !self.sleeps) assertQuorums(peers.filter(({ sleeps }) => !sleeps));
  await assertKeepsTasks(site, "drain it, or pass --force");
  return peers;
}

function assertQuorums(peers: readonly NodeView[]): void {
  const away = peers.filter(({ state }) => state !== "alive").map(({ name }) => name);
  if (peers.length < 2 || away.length === 0) return;
  throw failure(
    `${away.join(", ")} cannot be reached, so some tasks would have no quorum during the restart; start or remove that node first, or pass --force.`,
  );
}

/** @throws INSTALL_FAILED if that version could not run this node */
async function checkTarget(site: Installation, target: string, note: Note): Promise<void> {
  const [installed, wanted, to] = [
    readRelease(site.current),
    readRelease(target),
    basename(target),
  ];
  if (isReleaseTooOld(wanted)) throw failure(`${to} is ${tooOldText}; use a newer release.`);
  const [written, readable] = [installed?.schema ?? 1, wanted?.schema ?? 1];
  if (written > readable)
    throw failure(
      `its data has store schema ${written}, and ${to} reads only ${readable}. To go back, restore a backup from before the upgrade.`,
    );
  if (target === ownDirectory) return;
  await configOf(target, site.variables).catch(({ message }: Error) => {
    throw failure(`${to} does not accept its config: ${message}`);
  });
  if (wanted?.version !== installed?.version)
    note(
      `tasks that need a feature of ${installed?.version} cannot start on it; see the changelog.`,
    );
}

/** Returns the end of a sentence about the node. @throws INSTALL_FAILED */
async function watch(site: Installation, request: UpgradeRequest, whyExited: WhyExited) {
  const { watchMs = watchMsDefault } = request;
  const began = performance.now();
  const test = runTestTask(site, "upgrade-test", watchMs);
  let isTesting = true;
  void test.catch(() => undefined).then(() => (isTesting = false));
  const isOver = (): boolean => !isTesting && performance.now() - began >= watchMs;
  const end = await until(async () => (await whyExited()) ?? isOver());
  if (typeof end === "string") {
    const seconds = Math.ceil((performance.now() - began) / 1_000);
    throw failure(`the node exited ${formatDuration(seconds * 1_000)} after it was ready: ${end}`);
  }
  const proof = await test;
  await untilReady(site, [], whyExited);
  await checkEarlier(site, request);
  return proof;
}

/** @throws INSTALL_FAILED if a node that was upgraded before this one has failed since */
async function checkEarlier(site: Installation, { earlier = [] }: UpgradeRequest): Promise<void> {
  let failed: readonly NodeView[] = [];
  async function areUp(): Promise<boolean> {
    failed = (await peersOf(site)).filter(({ id, state, boot, sleeps }) =>
      earlier.some(
        (each) => each.id === id && ((state !== "alive" && !sleeps) || boot > each.boot),
      ),
    );
    return failed.length === 0;
  }
  if (await until(areUp, { timeoutMs: suspectMsMax })) return;
  const names = failed.map(({ name }) => name).join(", ");
  throw failure(
    `${names} has stopped or restarted since its upgrade; \`blanket upgrade --rollback\` takes it back`,
  );
}

async function viewOf(
  site: Installation,
): Promise<Pick<Outcome, "upgraded" | "others" | "asleep">> {
  const self = await selfOf(site);
  const others = (await peersOf(site)).filter((peer) => !isSameBuild(peer, self));
  return {
    upgraded: { id: self.id, boot: self.boot },
    others: others.map(withBuild),
    asleep: others.filter(isAsleep).map(withBuild),
  };
}

function withBuild(node: NodeView): string {
  return `${node.name} (${buildName(node)})`;
}
