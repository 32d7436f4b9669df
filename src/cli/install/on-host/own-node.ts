// The installed node, through its REST API.

import { readFileSync } from "node:fs";
import { join } from "node:path";

import { type Client, createClient } from "../../../client/client.ts";
import { until } from "../../../client/retry.ts";
import { localUrl } from "../../../config/configured-url.ts";
import { BlanketError } from "../../../core/errors.ts";
import type { NodeView } from "../../../core/membership/node-view.ts";
import { isAsleep, withEffectiveSleep } from "../../../present/sleep.ts";
import { failure } from "../request.ts";
import type { Installation } from "./installation.ts";
import { daemonOf } from "./processes.ts";
import type { Supervisor, WhyExited } from "./supervisor.ts";

type Peers = readonly NodeView[] | "any";

/** A first sync can take long. */
const readyMsMax = 180_000;

export function clientOf({ config }: Installation): Client {
  const url = localUrl(config.http, config.tlsCertificate !== undefined);
  // The certificate names the host, and this calls loopback. Nothing else is called from here.
  if (url.startsWith("https:")) process.env["NODE_TLS_REJECT_UNAUTHORIZED"] = "0";
  const path = join(config.dataDirectory, "local.token");
  const token = config.localAccess === "token" ? readFileSync(path, "utf8").trim() : undefined;
  return createClient({ url, token });
}

export async function selfOf(site: Installation): Promise<NodeView> {
  const nodes = withEffectiveSleep(await clientOf(site).nodes());
  return nodes.find(({ evidence }) => evidence === "self") as NodeView;
}

/** The other permanent nodes. */
export async function peersOf(site: Installation): Promise<readonly NodeView[]> {
  const nodes = withEffectiveSleep(await clientOf(site).nodes());
  return nodes.filter(({ evidence, temporary }) => evidence !== "self" && !temporary);
}

/** @throws INSTALL_FAILED if a restart would end running tasks */
export async function assertKeepsTasks(site: Installation, advice: string): Promise<void> {
  if (site.config.stopTasks && (await clientOf(site).status()).queues.running > 0)
    throw failure(`its config has stop_tasks, so a restart ends its tasks; ${advice}.`);
}

/**
 * Starts the node, and waits until it is ready and in sync with these peers. @throws INSTALL_FAILED
 */
export async function startNode(
  site: Installation,
  supervisor: Supervisor,
  peers: Peers = [],
): Promise<WhyExited> {
  const whyExited = await supervisor.start();
  await untilReady(site, peers, whyExited);
  return whyExited;
}

export async function untilReady(
  site: Installation,
  peers: Peers,
  whyExited?: WhyExited,
): Promise<void> {
  let problem: string | undefined;
  async function isReady(): Promise<boolean> {
    const cause = await whyExited?.();
    if (cause !== undefined) {
      const message = `the node did not start: ${cause}`;
      throw new BlanketError("INSTALL_FAILED", message, { hasExited: true });
    }
    problem = await whyNotReady(site, peers).catch(({ message }: Error) => message);
    return problem === undefined;
  }
  if (await until(isReady, { timeoutMs: readyMsMax })) return;
  throw failure(`the node is not ready: ${problem}`);
}

async function whyNotReady(site: Installation, wanted: Peers): Promise<string | undefined> {
  const daemon = daemonOf(site);
  if (daemon === undefined) return "it has not opened its database";
  // In this order, because one message can show a peer as in sync and tell the node to stop.
  const peers = await peersOf(site).catch((error: Error) => error);
  const { pid, ready, problems } = await clientOf(site).status();
  if (pid !== daemon.pid) return "another node answers at its port";
  if (!ready) return problems.join("; ");
  if (peers instanceof Error) return peers.message;
  const isInSync = ({ id }: NodeView): boolean =>
    peers.some((peer) => peer.id === id && peer.state === "alive" && peer.equalAt !== null);
  // Only a peer can tell a node that it was removed, after which it exits.
  if (wanted === "any")
    return peers.every(isAsleep) || peers.some(isInSync)
      ? undefined
      : "it is in sync with no other node";
  const behind = wanted.filter((peer) => !isInSync(peer)).map(({ name }) => name);
  return behind.length === 0 ? undefined : `it is not in sync with ${behind.join(", ")}`;
}
