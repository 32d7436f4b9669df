import { join } from "node:path";

import {
  joinTestCluster,
  mortalLauncher,
  startTestCluster,
} from "../../../test/support/cluster.ts";
import type { TestNode } from "../../../test/support/node.ts";
import { inDirectory, launcherOf, ownSettings } from "../bench-node.ts";

/** A node that joins 49 others on two slow cores can take over a minute. */
const readyWithinMs = 240_000;

/**
 * Starts that many real nodes on loopback, lets `act` measure them, and ends them: those that are
 * in `nodes` by then. `checkout` selects another build than this one.
 */
export async function withCluster<T>(
  size: number,
  slots: number,
  act: (nodes: TestNode[], growTo: (size: number) => Promise<void>) => Promise<T>,
  checkout?: string,
): Promise<T> {
  return inDirectory(async (directory) => {
    const args = ["--listen", "127.0.0.1:0", ...nodeArgs(directory, slots)];
    const program = [...mortalLauncher.slice(0, -1), launcherOf(checkout)];
    const member = (index: number) => ({ name: `n${index + 1}`, args, program, readyWithinMs });
    const nodes = [
      ...(await startTestCluster(Array.from({ length: size }, (_, index) => member(index)))),
    ];
    // Two at a time: more would starve each other's handshakes of CPU.
    async function growTo(larger: number): Promise<void> {
      while (nodes.length < larger) {
        const joins = [nodes.length, nodes.length + 1]
          .filter((index) => index < larger)
          .map(async (index) =>
            nodes.push(await joinTestCluster(nodes[0] as TestNode, member(index))),
          );
        // If one fails, the other must be in `nodes` before they are all ended.
        await Promise.allSettled(joins);
        await Promise.all(joins);
      }
    }
    try {
      return await act(nodes, growTo);
    } finally {
      await Promise.all(nodes.map((node) => node.dispose()));
    }
  });
}

/** What nodes are told whose task types lie in `directory`. */
export function nodeArgs(directory: string, slots: number): readonly string[] {
  return [...ownSettings, "--slots", `${slots}`, "--types", join(directory, "types")];
}
