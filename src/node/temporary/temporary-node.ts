import { randomBytes } from "node:crypto";
import { existsSync, readdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { removeTree } from "../../adapters/files-disk/remove-tree.ts";
import type { NodeConfig, TemporaryNode } from "../../contract/config/config.ts";
import { BlanketError } from "../../core/errors.ts";
import type { TemporaryLife } from "../../engine/allocations/temporary-life.ts";

/**
 * Several temporary nodes can share a host, so the defaults differ: free ports and a name with a
 * random suffix. The data directory is always new, and is removed when the node ends.
 * @throws CONFIG_INVALID
 */
export function asTemporary(config: NodeConfig): NodeConfig {
  if (config.join.addresses.length === 0) {
    throw new BlanketError(
      "CONFIG_INVALID",
      "a temporary node needs a cluster to join; pass --join with the token that `blanket token` prints.",
      { setting: "--temporary" },
    );
  }
  const isDefault = (key: keyof NodeConfig): boolean => config.sources[key] === "default";
  const suffix = randomBytes(8).toString("hex");
  const parent = isDefault("dataDirectory") ? tmpdir() : config.dataDirectory;
  return {
    ...config,
    hookListen: undefined,
    dataDirectory: join(parent, `blanket-${suffix}`),
    ...(isDefault("name") && { name: `${config.name.slice(0, 56)}-${suffix.slice(0, 6)}` }),
    ...(isDefault("http") && { http: { ...config.http, port: 0 } }),
    ...(isDefault("listen") && { listen: config.listen.map((each) => each.replace(/\d+$/, "0")) }),
    // It may share its config file with a login node, whose work would not end with it.
    allocations: {},
    channels: {},
    plugins: {},
    slurm: undefined,
    pbs: undefined,
    sge: undefined,
    applyDirectory: undefined,
    storeModule: "level",
    sleeps: false,
    wakeOnLan: false,
    stopTasks: false,
  };
}

export async function removeData({ dataDirectory }: NodeConfig): Promise<void> {
  if (existsSync(dataDirectory)) await removeTree(dataDirectory);
}

/** `over` resolves if the cluster rejects the node. */
export function temporaryNode(
  config: NodeConfig,
  life: TemporaryLife,
  node: { readonly over: Promise<BlanketError>; stop(): Promise<void> },
): TemporaryNode {
  const { name, dataDirectory } = config;
  const kept = `Its results remain in ${join(dataDirectory, "results")}.`;

  async function end(): Promise<string> {
    const outcome = await Promise.race([life.departed, node.over]);
    await node.stop();
    if (outcome instanceof BlanketError) {
      if (hasResults(config)) throw new BlanketError(outcome.code, `${outcome.message} ${kept}`);
      await removeData(config);
      throw outcome;
    }
    const { reason, refusal, unsent } = outcome;
    const left = `${name} has left, because ${reason}`;
    if (unsent !== undefined) {
      const message = `${left}, but could not hand over everything (${unsent}). ${kept}`;
      throw new BlanketError("NODE_AWAY", message);
    }
    await removeData(config);
    if (refusal !== undefined) throw new BlanketError(refusal, `${left}.`);
    return `${left}.`;
  }

  return { terminate: life.terminate, ended: end() };
}

function hasResults({ dataDirectory }: NodeConfig): boolean {
  const results = join(dataDirectory, "results");
  return existsSync(results) && readdirSync(results).length > 0;
}
