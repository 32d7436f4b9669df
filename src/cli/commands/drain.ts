import { setTimeout as sleep } from "node:timers/promises";

import { Command } from "@oclif/core/command";

import type { Client } from "../../client/client.ts";
import { changeNodes, nodeChangeFlags, nodesArgument } from "../actions/change-nodes.ts";
import { taskCount } from "../actions/task-ids.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { say } from "../terminal/terminal.ts";

/** Poll interval while waiting for a node's tasks. */
const pauseMs = 1_000;

export class Drain extends Command {
  static override summary = "Cordon nodes and wait for their running tasks to end.";
  static override description =
    "Use this before you stop a node for maintenance. Ctrl-C stops the wait, but the node stays cordoned until you run `blanket uncordon`.";
  static override examples = ["blanket drain otter"];
  static override args = { node: nodesArgument };
  static override flags = oclifFlags(nodeChangeFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Drain);
    await changeNodes(
      args.node,
      flags,
      async (client, given) => {
        const node = await client.drainNode(given);
        await untilIdle(client, node.name);
        return node;
      },
      ({ name }) => `${name} is drained and can be stopped`,
    );
  }
}

async function untilIdle(client: Client, name: string): Promise<void> {
  let told: number | undefined;
  for (;;) {
    const running = await countRunning(client, name);
    if (running === 0) return;
    if (running !== told) say(`${name} is still running ${taskCount(running)}`);
    told = running;
    await sleep(pauseMs);
  }
}

/**
 * Checks both sources: an unreachable node lists no workers, and the node that we call may not know
 * about the newest task yet.
 */
async function countRunning(client: Client, name: string): Promise<number> {
  const [known, workers] = await Promise.all([
    client.countTasks({ node: name, states: ["CLAIMED", "RUNNING", "HELD"] }),
    client.workers(),
  ]);
  return Math.max(known, workers.filter(({ node, task }) => node === name && task !== null).length);
}
