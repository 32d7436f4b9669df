import type { Network } from "../../src/ports/network.ts";

/** A network on which nobody else is. */
export function createSilentNetwork(): Network {
  return {
    listen: () => undefined,
    start: () => Promise.resolve(),
    stop: () => Promise.resolve(),
    addresses: () => [],
    keepConnected: () => undefined,
    remoteHost: () => undefined,
    localHost: () => undefined,
    relayOf: () => undefined,
    useSecrets: () => undefined,
    abandon: () => undefined,
    send: () => false,
    broadcast: () => undefined,
    request: () => Promise.reject(new Error("nobody is there")),
    status: () => ({
      connected: [],
      seeds: [],
      refusedFrames: 0,
      refusedOf: {},
      refusedHandshakes: 0,
    }),
  };
}
