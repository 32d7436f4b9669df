import { setTimeout as sleep } from "node:timers/promises";

import { Command } from "@oclif/core/command";

import type { Client } from "../../client/client.ts";
import { changeNodes, nodeChangeFlags, nodesArgument } from "../actions/change-nodes.ts";
import { taskCount } from "../actions/task-ids.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { say } from "../terminal/terminal.ts";

/** Between looks at a node whose tasks are waited for. */
const pauseMs = 1_000;

export class Drain extends Command {
  static override summary = "Ready nodes to be stopped: no new work, then wait for their tasks.";
  static override description =
    "Ctrl-C ends the waiting alone: the node takes no new work until `blanket uncordon`.";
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
      ({ name }) => `${name} runs nothing and takes no new work: it can be stopped`,
    );
  }
}

async function untilIdle(client: Client, name: string): Promise<void> {
  let told: number | undefined;
  for (;;) {
    const running = await countRunning(client, name);
    if (running === 0) return;
    if (running !== told) say(`${name} still runs ${taskCount(running)}`);
    told = running;
    await sleep(pauseMs);
  }
}

/**
 * A node that does not answer lists no workers, and the one that is asked may not know its newest
 * task.
 */
async function countRunning(client: Client, name: string): Promise<number> {
  const [known, workers] = await Promise.all([
    client.countTasks({ node: name, states: ["CLAIMED", "RUNNING", "HELD"] }),
    client.workers(),
  ]);
  return Math.max(known, workers.filter(({ node, task }) => node === name && task !== null).length);
}
