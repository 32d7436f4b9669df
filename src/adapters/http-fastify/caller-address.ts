import type { IncomingMessage } from "node:http";
import { isIPv6 } from "node:net";

import { isLoopback } from "../../contract/config/peer-address.ts";

/** Where a request comes from. */
export interface Origin {
  readonly address: string;
  /** From a program on the node's own machine, which asks for itself. */
  readonly isLocal: boolean;
}

/**
 * A proxy on the same machine asks from loopback for whoever is behind it: what it passes on is not
 * local, and comes from the address that it has put last. Others could write there what they like,
 * so that only a proxy on this machine is believed.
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

const forwardHeaders = ["x-forwarded-for", "x-forwarded-host", "x-real-ip", "forwarded", "via"];
const addressLengthMax = 64;

/** Who counts as one caller: a single host gets 2^64 addresses of IPv6. */
export function networkOf(address: string): string {
  if (!isIPv6(address)) return address;
  const [start = "", end] = address.split("::");
  const groups = start === "" ? [] : start.split(":");
  const tail = end === undefined || end === "" ? [] : end.split(":");
  const zeros = Array.from({ length: Math.max(0, 8 - groups.length - tail.length) }, () => "0");
  return [...groups, ...(end === undefined ? [] : zeros), ...tail].slice(0, 4).join(":");
}
