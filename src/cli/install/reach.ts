import { once } from "node:events";
import { connect } from "node:net";

import { peerAddressOf, showPeerAddress } from "../../contract/config/peer-address.ts";

const connectMsMax = 5_000;

/** Undefined if one of the peer addresses takes a connection. Otherwise it lists them. */
export async function unreachable(multiaddrs: readonly string[]): Promise<string | undefined> {
  const addresses = multiaddrs.map(peerAddressOf);
  const sockets = addresses.map((address) => connect(address).on("error", () => undefined));
  const signal = AbortSignal.timeout(connectMsMax);
  try {
    await Promise.any(sockets.map((socket) => once(socket, "connect", { signal })));
    return undefined;
  } catch {
    return addresses.map(showPeerAddress).join(" or ");
  } finally {
    for (const socket of sockets) socket.destroy();
  }
}
