import { once } from "node:events";
import { createServer } from "node:net";

import { BlanketError } from "../../core/errors.ts";

export interface NodePorts {
  readonly http: number;
  readonly peers: number;
}

/** Above the default ports, so that a dev node is never mistaken for the user's real node. */
const firstPort = 8_783;
/** Below the ephemeral port range. */
const lastPort = 32_000;

export async function findFreePorts(count: number): Promise<readonly NodePorts[]> {
  const found: NodePorts[] = [];
  for (let port = firstPort; port < lastPort && found.length < count; port += 10) {
    if ((await isFree(port)) && (await isFree(port + 1))) {
      found.push({ http: port, peers: port + 1 });
    }
  }
  if (found.length === count) return found;
  throw new BlanketError(
    "PORT_TAKEN",
    `not enough free ports on this machine for ${count} nodes; start fewer nodes.`,
  );
}

async function isFree(port: number): Promise<boolean> {
  const probe = createServer();
  try {
    probe.listen(port, "127.0.0.1");
    await once(probe, "listening");
  } catch {
    return false;
  }
  probe.close();
  await once(probe, "close");
  return true;
}
