import { existsSync } from "node:fs";
import { join } from "node:path";

import { localContext } from "../../client/connect/contexts.ts";
import { isLoopback } from "../../core/membership/addresses.ts";
import { connect } from "../connect/connect.ts";

export interface RunningNode {
  readonly url: string;
  readonly dataDirectory: string;
}

/**
 * The node that is called without a context, if it runs on this machine and responds. Asking it
 * finds a data directory that only its flags or its systemd unit name.
 */
export async function findRunningNode(): Promise<RunningNode | undefined> {
  const client = connect({}, { ...process.env, BLANKET_CONTEXT: localContext });
  try {
    const host = new URL(client.url).hostname.replaceAll(/[[\]]/g, "");
    if (host !== "localhost" && !isLoopback(host)) return undefined;
    const { dataDirectory } = await client.config();
    // A loopback port can also lead into a container or a tunnel.
    const isHere = typeof dataDirectory === "string" && existsSync(dataDirectory);
    return isHere ? { url: client.url, dataDirectory } : undefined;
  } catch {
    return undefined;
  } finally {
    client.close();
  }
}

export function hasNodeData(dataDirectory: string): boolean {
  return existsSync(join(dataDirectory, "cluster.json"));
}
