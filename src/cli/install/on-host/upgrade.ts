// Moves the node of this host to the version that runs this code. @see docs/install.md#upgrade

import { readlinkSync } from "node:fs";
import { basename } from "node:path";

import type { NodeView } from "../../../core/membership/node-view.ts";
import { failure, type Note, type Outcome } from "../request.ts";
import type { Changes } from "./changes.ts";
import { type Installation, ownDirectory } from "./installation.ts";
import { clientOf, peersOf, startNode, untilReady } from "./own-node.ts";
import { daemonOf } from "./processes.ts";
import { installedSupervisor } from "./supervisor.ts";

export async function upgrade(
  site: Installation,
  { isForced, isDryRun }: { readonly isForced: boolean; readonly isDryRun: boolean },
  changes: Changes,
  note: Note,
): Promise<Outcome> {
  const { name: node } = site.config;
  const [from, to, daemon] = [readlinkSync(site.current), basename(ownDirectory), daemonOf(site)];
  const peers = daemon
    ? await peersOf(site).catch((error: unknown) => unlessForced(isForced, error))
    : [];
  const alive = peers.filter(({ state }) => state === "alive");
  if (!isDryRun && from === to && daemon?.program.startsWith(`${ownDirectory}/`)) {
    await untilReady(site, alive);
    return { result: "unchanged", node, text: `${node} already runs ${to}` };
  }
  if (daemon && !isForced) await assertMayStop(site, peers);
  if (daemon === undefined) note(`${node} is not running, and will be started.`);
  else if (peers.length < 2)
    note(
      "the cluster has fewer than three nodes, so tasks that depend on this one pause while it restarts.",
    );
  if (isDryRun) return { result: "planned", node, text: `would upgrade ${node} from ${from}` };

  const supervisor = await installedSupervisor(site);
  await supervisor.stop();
  if (daemon) changes.finally(() => startNode(site, supervisor, alive));
  changes.link(site.current, to);
  changes.made(() => supervisor.stop());
  await startNode(site, supervisor, alive).catch(({ message }: Error) => {
    throw failure(`with ${to}, ${message.replace(/\.$/, "")}. It is back on ${from}.`);
  });
  return {
    result: "upgraded",
    node,
    text: `${node} runs ${to} instead of ${from}, and is in sync`,
  };
}

function unlessForced(isForced: boolean, error: unknown): readonly NodeView[] {
  if (isForced) return [];
  throw failure(
    `its node does not answer; pass --force to restart it (${(error as Error).message})`,
  );
}

async function assertMayStop(site: Installation, peers: readonly NodeView[]): Promise<void> {
  const away = peers.filter(({ state }) => state !== "alive").map(({ name }) => name);
  if (peers.length >= 2 && away.length > 0) {
    throw failure(
      `${away.join(", ")} cannot be reached, so some tasks would have no quorum during the restart; start or remove that node first, or pass --force.`,
    );
  }
  if (site.config.stopTasks && (await clientOf(site).status()).queues.running > 0)
    throw failure(
      "its config has stop_tasks, so a restart ends its tasks; drain it, or pass --force.",
    );
}
