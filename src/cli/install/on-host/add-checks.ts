// What `add` finds out before it changes anything. A dry run ends after these.

import { hash } from "node:crypto";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";

import { storedNodeId } from "../../../config/node-id.ts";
import { wiredInterfaces } from "../../../config/wired-interfaces.ts";
import {
  formatClusterFile,
  parseClusterFile,
  withJoinToken,
  withSeeds,
} from "../../../contract/config/cluster.ts";
import { parseJoinToken } from "../../../contract/config/join-token.ts";
import { isLoopbackAddress, peerAddressOf } from "../../../contract/config/peer-address.ts";
import { errnoOf } from "../../../core/errors.ts";
import type { Hash } from "../../../core/ids.ts";
import { unreachable } from "../reach.ts";
import { type Addition, failure, type Place } from "../request.ts";
import type { Installation } from "./installation.ts";
import { otherOwner } from "./layout.ts";
import { assertKeepsTasks, peersOf } from "./own-node.ts";
import { daemonOf } from "./processes.ts";

const sha256: Hash = (data) => hash("sha256", data, "hex");

/**
 * Returns the `cluster.json` that the node needs, or undefined if it is in touch with its cluster.
 * `runningData` is the data directory of the node that `--self` takes over. @throws INSTALL_FAILED
 */
export async function checkHost(
  site: Installation,
  request: Addition & Place,
  runningData: string | undefined,
): Promise<string | undefined> {
  const { dataDirectory } = site.config;
  const [daemon, id, owner] = [
    daemonOf(site),
    storedNodeId(dataDirectory),
    otherOwner(site, request),
  ];
  if (owner !== undefined)
    throw failure(
      `${dataDirectory} belongs to the machine ${owner}; set another \`data\` in ${site.configFile}. Machines that share a home each need their own machine id.`,
    );
  if (runningData !== undefined && runningData !== dataDirectory)
    throw failure(
      `its service has the data in ${dataDirectory}, and the node that you call is another.`,
    );
  const isCalled = request.members?.some((each) => each.id === id && each.evidence === "self");
  const clusterFile =
    request.token === undefined || isCalled ? undefined : await joined(site, request.token);
  if (daemon && !daemon.program.startsWith(`${site.prefix}/`)) {
    if (runningData === undefined)
      throw failure(
        `its node, process ${daemon.pid}, was not installed by \`blanket add\`. Run \`blanket add --self\` there, or stop it and try again; it keeps its data and its running tasks.`,
      );
    await assertKeepsTasks(site, "drain it first");
  }
  if (id === undefined) assertNameFree(site, request.names);
  if (daemon === undefined) await assertPortsFree(site);
  return clusterFile;
}

/** As a first start with `--join` would write it, so that the token is in no other file. */
async function joined(site: Installation, word: string): Promise<string | undefined> {
  const { dataDirectory } = site.config;
  const path = join(dataDirectory, "cluster.json");
  const token = parseJoinToken(sha256, word);
  if (token === undefined) throw failure("the join token was damaged on its way; try again.");
  const kept = existsSync(path) ? parseClusterFile(sha256, readFileSync(path, "utf8")) : undefined;
  const cluster = withJoinToken(sha256, kept, token);
  if (existsSync(path) && cluster.id !== kept?.id) {
    throw failure(
      `it belongs to another cluster, whose data is in ${dataDirectory}; to leave that one, stop its node and move that directory away.`,
    );
  }
  const peers = daemonOf(site) ? await peersOf(site).catch(() => []) : [];
  if (peers.some(({ state }) => state === "alive")) return undefined;
  const blocked = await unreachable(token.addresses);
  if (blocked === undefined) return formatClusterFile(withSeeds(cluster, token.addresses));
  const isLocal = token.addresses.every(isLoopbackAddress);
  const advice = isLocal
    ? "your node has only a loopback address, so start it with --listen '[::]:8774'"
    : "open that port in the firewall, or start your node with --advertise";
  throw failure(`it cannot connect to the cluster's peer port at ${blocked}; ${advice}.`);
}

export function checkSleepSettings(
  { config, unitPath }: Installation,
  { settings }: Addition,
): void {
  const inForce = { wake_on_lan: config.wakeOnLan, sleeps: config.sleeps };
  for (const [key, isSet] of Object.entries(inForce)) {
    // A variable in the unit wins over the config file.
    if (key in settings && isSet !== (settings[key] === true))
      throw failure(
        `BLANKET_${key.toUpperCase()} in ${unitPath} overrides its config file; remove it there.`,
      );
  }
  if (settings["wake_on_lan"] === true && wiredInterfaces().length === 0)
    throw failure(
      "it has no wired interface with an IPv4 address, and cannot be woken over Wi-Fi or a VPN; plug in a cable, or leave out --wake-on-lan.",
    );
}

export function assertNameFree({ config: { name } }: Installation, names: readonly string[]): void {
  if (names.includes(name))
    throw failure(`the cluster already has a node named ${name}; choose another name with --name.`);
}

async function assertPortsFree({ config, configFile }: Installation): Promise<void> {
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
        `its port ${port} is in use; stop the program that has it, or set \`${key}\` in ${configFile} there.`,
      );
  }
}
