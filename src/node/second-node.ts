import { listenedHost, whyNot } from "../adapters/http-fastify/bind.ts";
import { findService } from "../config/find-service.ts";
import type { NodeConfig, NodeOptions } from "../contract/config/config.ts";
import { peerAddressOf, showPeerAddress } from "../contract/config/peer-address.ts";
import { BlanketError } from "../core/errors.ts";
import type { NodeId } from "../core/ids.ts";
import { quoteWord } from "../core/task-type/template.ts";

/** Leaves room for a port suffix within the 63-character limit on node names. */
const nameBytesMax = 56;

/**
 * Extends a "port or data directory in use" error with a command that starts a second node. The
 * command keeps the requested addresses that are free, and appends the HTTP port to the data
 * directory and the name. Beside a service, the advice is to configure that instead.
 */
export async function withSecondNode(
  error: unknown,
  config: NodeConfig,
  options?: NodeOptions,
): Promise<unknown> {
  if (!(error instanceof BlanketError)) return error;
  const why = whyTaken(error, config);
  if (why === undefined) return error;
  const advice = options && adviseOnService(config, options);
  if (advice !== undefined) {
    return new BlanketError(error.code, `${why}. ${advice}`, error.details, error);
  }
  const command = await secondNode(config);
  const details = { ...error.details, command };
  return new BlanketError(
    error.code,
    `${why}; to start a second node, run \`${command}\`.`,
    details,
    error,
  );
}

function adviseOnService(
  config: NodeConfig,
  { flags, environment }: NodeOptions,
): string | undefined {
  const wantsAnother = (flags.data ?? flags.name ?? flags.config) !== undefined;
  // Every unit sets this variable.
  const isService = config.sources["cgroupDelegated"] === "environment";
  const service = wantsAnother || isService ? undefined : findService(environment);
  if (service === undefined) return undefined;
  const file = service.configFile ?? `${service.configDirectory}/blanket.toml`;
  const change =
    flags.http === undefined
      ? "edit"
      : `put \`http = "${showPeerAddress(config.http)}"\` at the top of`;
  return `Blanket is installed as a service here; to change it, ${change} ${file}, and run \`${service.restartCommand}\`.`;
}

function whyTaken({ code, details }: BlanketError, config: NodeConfig): string | undefined {
  if (code === "PORT_TAKEN" && details["port"] !== config.hookListen?.port) {
    const at = showPeerAddress({ host: String(details["host"]), port: Number(details["port"]) });
    return `${at} is already in use, possibly by another node`;
  }
  return code === "STORE_LOCKED" && details["plugin"] === undefined
    ? `the data directory ${config.dataDirectory} is in use, probably by a running node`
    : undefined;
}

async function secondNode(config: NodeConfig): Promise<string> {
  const host = listenedHost(config.http.host);
  const port = await freePort(host, config.http.port);
  const places: [Place, ...Place[]] = [{ host, port }];
  // One at a time, because a probe of IPv6 would find the port taken by the probe of IPv4.
  for (const address of config.listen.map(peerAddressOf)) {
    places.push({ ...address, port: await freePort(address.host, address.port) });
  }
  return commandOf(config, places, `-${port}`, `-${port}`);
}

/** The command that starts the same node under a unique name. */
export function renamedNode(config: NodeConfig, id: NodeId): string {
  const places = [config.http, ...config.listen.map(peerAddressOf)] as const;
  return commandOf(config, places, "", `-${id.slice(-4).toLowerCase()}`);
}

type Place = Parameters<typeof showPeerAddress>[0];

function commandOf(
  { dataDirectory, name, insecure }: NodeConfig,
  [http, ...listen]: readonly [Place, ...Place[]],
  dataEnd: string,
  nameEnd: string,
): string {
  return [
    "blanket node",
    `--http ${shellWord(showPeerAddress(http))}`,
    ...(insecure ? ["--insecure"] : []),
    ...listen.map((place) => `--listen ${shellWord(showPeerAddress(place))}`),
    `--data ${shellWord(dataDirectory)}${dataEnd}`,
    `--name ${name.slice(0, nameBytesMax)}${nameEnd}`,
  ].join(" ");
}

/** A shell takes the brackets of an IPv6 address for a pattern. */
function shellWord(text: string): string {
  return /^[\w./:+-]+$/.test(text) ? text : quoteWord(text);
}

/** Returns `wanted` if it is free, else a nearby free port, else 0 (any port). */
async function freePort(host: string, wanted: number): Promise<number> {
  for (let port = wanted; port <= Math.min(wanted + 100, 65_535); port += 10) {
    if ((await whyNot(host, port)) === undefined) return port;
  }
  return 0;
}
