import { isAbsolute } from "node:path";

import { showPeerAddress, type PeerAddress } from "../contract/config/peer-address.ts";
import { BlanketError } from "../core/errors.ts";
import { isLoopback } from "../core/membership/addresses.ts";
import { findConfigFile } from "./find-config-file.ts";
import { commandPlaces } from "./places.ts";
import type { ConfigText } from "./read-config-file.ts";
import { readAddress } from "./read-setting.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Returns the URL of a node started here without flags, or undefined if none is configured.
 *
 * @throws CONFIG_INVALID
 */
export function configuredUrl(environment: Environment): string | undefined {
  const file = findFile(environment);
  const http = environment["BLANKET_HTTP"];
  const address = http ? reachable(readAddress(http, "BLANKET_HTTP")) : addressIn(file);
  if (address === undefined || address.port === 0) return undefined;
  const hasTls = Boolean(environment["BLANKET_TLS_CERT"] || file?.values["tls_cert"]);
  return localUrl(address, hasTls);
}

/** How a program on the node's machine reaches the address that it listens at. */
export function localUrl(http: PeerAddress, hasTls: boolean): string {
  return `${hasTls ? "https" : "http"}://${showPeerAddress(reachable(http))}`;
}

/** Ignores errors in a file that was not named explicitly: only the node may be able to read it. */
function findFile(environment: Environment): ConfigText | undefined {
  try {
    return findConfigFile({ flags: {}, environment }, commandPlaces(environment), () => undefined);
  } catch (error) {
    if (environment["BLANKET_CONFIG"]) throw error;
    return undefined;
  }
}

/** A file in the working directory is untrusted. It must not send the token to another host. */
function addressIn(file: ConfigText | undefined): PeerAddress | undefined {
  const http = file?.values["http"];
  if (file === undefined || (typeof http !== "string" && typeof http !== "number"))
    return undefined;
  const { path } = file;
  const address = reachable(readAddress(String(http), `http in ${path}`));
  const wasFoundHere = !isAbsolute(path);
  if (!wasFoundHere || isLoopback(address.host) || address.host === "localhost") return address;
  throw new BlanketError(
    "CONFIG_INVALID",
    `./${path} sets \`http\` to an address that may be remote, so it is not used automatically; set BLANKET_CONFIG=${path} to use it, or pass -u URL.`,
    { file: path },
  );
}

function reachable({ host, port }: PeerAddress): PeerAddress {
  return { host: host === "0.0.0.0" ? "127.0.0.1" : host === "::" ? "::1" : host, port };
}
