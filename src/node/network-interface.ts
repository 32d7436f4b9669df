import { createSocket } from "node:dgram";
import { lookup } from "node:dns/promises";
import { once } from "node:events";
import { isIP } from "node:net";
import { networkInterfaces } from "node:os";

/** Any port would do, because nothing is sent. */
const discardPort = 9;

/**
 * The interface that has the address `host`. Behind NAT none has it, so this then takes the one
 * from which the machine would reach `peer`.
 * @throws if a name cannot be resolved, or there is no route
 */
export async function interfaceOf(host: string, peer: string): Promise<string> {
  const all = Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) =>
    addresses.map(({ address, internal }) => ({ name, address, internal })),
  );
  const wanted = new Set((await lookup(host, { all: true })).map(({ address }) => address));
  // Many machines resolve their own name to loopback, which is not what the others see.
  const own = all.find(
    ({ address, internal }) => wanted.has(address) && (!internal || isIP(host) > 0),
  );
  if (own !== undefined) return own.name;
  const source = await sourceAddressFor(peer);
  const routed = all.find(({ address }) => address === source);
  if (routed === undefined) throw new Error(`no interface has the address ${host} or ${source}`);
  return routed.name;
}

/** Connecting a UDP socket only looks up the route. */
async function sourceAddressFor(peer: string): Promise<string> {
  const { address, family } = await lookup(peer, { order: "ipv4first" });
  const socket = createSocket(family === 6 ? "udp6" : "udp4");
  try {
    socket.connect(discardPort, address);
    await once(socket, "connect");
    return socket.address().address;
  } finally {
    socket.close();
  }
}
