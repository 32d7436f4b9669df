import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";

import { generateKeyPair, privateKeyToProtobuf } from "@libp2p/crypto/keys";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";

import { createSystemClock } from "../../src/adapters/clock-system/clock-system.ts";
import {
  createLibp2pNetwork,
  type Libp2pDeps,
  type Libp2pOptions,
} from "../../src/adapters/network-libp2p/network-libp2p.ts";
import { createSystemRandom } from "../../src/adapters/random-system/random-system.ts";
import type { NodeId } from "../../src/core/ids.ts";
import { createPlainMetrics } from "../doubles/plain-metrics.ts";
import { createSilentLog } from "../doubles/silent-log.ts";
import { peerOn, type TestPeer } from "./peers.ts";

// The adapter loads libp2p lazily, which would count against the first test's timeout.
await import("../../src/adapters/network-libp2p/libp2p-node.ts");

export interface TestIdentity {
  readonly id: NodeId;
  readonly privateKey: Uint8Array;
}

export async function newIdentity(): Promise<TestIdentity> {
  const key = await generateKeyPair("Ed25519");
  return {
    id: peerIdFromPrivateKey(key).toString() as NodeId,
    privateKey: privateKeyToProtobuf(key),
  };
}

/** The secret of the cluster that test peers belong to unless they say otherwise. */
export const testSecret: Uint8Array = new Uint8Array(32).fill(7);

/** A network on real sockets of loopback that has not started. */
export function libp2pPeer(
  { id, privateKey }: TestIdentity,
  options: Partial<Libp2pOptions> = {},
  deps: Partial<Libp2pDeps> = {},
): TestPeer {
  const network = createLibp2pNetwork(
    {
      clock: createSystemClock(),
      log: createSilentLog(),
      metrics: createPlainMetrics(),
      random: createSystemRandom(),
      ...deps,
    },
    {
      privateKey,
      secret: testSecret,
      clusterId: "test",
      listen: ["/ip4/127.0.0.1/tcp/0"],
      advertise: [],
      mdns: false,
      ...options,
    },
  );
  return peerOn(id, network);
}

/** A peer in a process of its own. */
export interface SpawnedPeer {
  readonly id: NodeId;
  readonly addresses: readonly string[];
  kill(): void;
}

/** Starts one that dials `seeds` and answers bulk requests `endlessly`. */
export async function spawnPeer(
  { id, privateKey }: TestIdentity,
  listen: string,
  seeds: readonly string[],
): Promise<SpawnedPeer> {
  const program = fileURLToPath(new URL("mortal-peer.ts", import.meta.url));
  const key = Buffer.from(privateKey).toString("hex");
  const child = spawn(process.execPath, [program, key, listen, ...seeds], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const [line] = (await once(child.stdout, "data")) as [Buffer];
  return {
    id,
    addresses: JSON.parse(line.toString()) as readonly string[],
    kill: () => void child.kill("SIGKILL"),
  };
}
