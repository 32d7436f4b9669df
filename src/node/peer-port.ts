import { hostname } from "node:os";

import { whyNot } from "../adapters/http-fastify/bind.ts";
import type { NodeConfig } from "../contract/config/config.ts";
import { peerAddressOf } from "../contract/config/peer-address.ts";

/**
 * Drops a default listen address whose family the machine lacks. If it lacks both, they stay, and
 * fail with their own error. So does any address that the user has set.
 */
export async function withUsableFamilies(config: NodeConfig, probe = whyNot): Promise<NodeConfig> {
  if (config.sources["listen"] !== "default") return config;
  const errors = await Promise.all(config.listen.map((each) => probe(peerAddressOf(each).host, 0)));
  const listen = config.listen.filter((_address, index) => errors[index] === undefined);
  return listen.length === 0 ? config : { ...config, listen };
}

/** The host name leads to the peer port only if that is open on all of the addresses. */
export function announcedHostName({ listen, advertise }: NodeConfig): string | undefined {
  const isOnAll = listen.some((each) => /^[0.:]+$/.test(peerAddressOf(each).host));
  return isOnAll && advertise.length === 0 ? hostname() : undefined;
}
