import type { IncomingMessage } from "node:http";
import { isIPv6 } from "node:net";

import { isLoopback } from "../../core/membership/addresses.ts";

export interface Origin {
  readonly address: string;
  /** The request came from this machine and was not forwarded by a proxy. */
  readonly isLocal: boolean;
}

/**
 * A reverse proxy on this machine connects over loopback on behalf of remote clients. Its requests
 * are not local, and their address is the last entry of X-Forwarded-For. Anyone can forge that
 * header, so it is trusted only on loopback connections.
 */
export function originOf({ socket, headers }: IncomingMessage): Origin {
  const address = (socket.remoteAddress ?? "").replace(/^::ffff:/i, "");
  if (!isLoopback(address)) return { address, isLocal: false };
  if (!forwardHeaders.some((name) => headers[name] !== undefined)) {
    return { address, isLocal: true };
  }
  const passedOn = String(headers["x-forwarded-for"] ?? "")
    .split(",")
    .at(-1)
    ?.trim();
  return { address: passedOn?.slice(0, addressLengthMax) || address, isLocal: false };
}

/** Unlike `isLocal`, also true for a task of a node that does not listen on loopback. */
export function isFromOwnMachine(request: IncomingMessage): boolean {
  const { socket, headers } = request;
  if (forwardHeaders.some((name) => headers[name] !== undefined)) return false;
  return originOf(request).isLocal || socket.remoteAddress === socket.localAddress;
}

const forwardHeaders = ["x-forwarded-for", "x-forwarded-host", "x-real-ip", "forwarded", "via"];
const addressLengthMax = 64;

/** The rate-limit key. IPv6 addresses are grouped by /64, since one host can have all of those. */
export function networkOf(address: string): string {
  if (!isIPv6(address)) return address;
  const [start = "", end] = address.split("::");
  const groups = start === "" ? [] : start.split(":");
  const tail = end === undefined || end === "" ? [] : end.split(":");
  const zeros = Array.from({ length: Math.max(0, 8 - groups.length - tail.length) }, () => "0");
  return [...groups, ...(end === undefined ? [] : zeros), ...tail].slice(0, 4).join(":");
}
