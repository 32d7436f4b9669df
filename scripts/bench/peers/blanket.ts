import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import manifest from "../../../package.json" with { type: "json" };
import { createClient } from "../../../src/client/client.ts";
import { inDirectory, ownSettings, startNode } from "../bench-node.ts";
import { withCluster } from "../cluster/with-cluster.ts";
import { timed } from "../command.ts";
import { connect } from "../keep-alive.ts";
import { blanketEach } from "../latency.ts";
import { median } from "../statistics.ts";
import { submitMany } from "../submit-many.ts";
import { expectCount, untilCounted, type Round, type Tool, type Workload } from "./tool.ts";

/** The longest list that a node accepts. */
const listLength = 1_000;

/** Gives `tasks` copies of a submission to the node at `url`. */
type Submit = (url: string, body: string, tasks: number) => Promise<void>;

const inLists: Submit = (url, body, tasks) =>
  submitMany({ url }, Math.ceil(tasks / listLength), 2, (index) => {
    const length = Math.min(listLength, tasks - index * listLength);
    return `[${Array.from({ length }, () => body).join()}]`;
  });

const oneByOne: Submit = (url, body, tasks) => submitMany({ url }, tasks, 8, () => body);

/** One node that gets its tasks in lists. */
export const oneNode: Tool = {
  name: "one node",
  durability: "syncs each submission, claim and outcome",
  version: () => `Blanket ${manifest.version}`,
  use: (workload, act, checkout) =>
    withOneNode(workload, (url) => act(roundOn([url], workload, inLists)), checkout),
};

/** One node that gets a request for each task. */
export const oneNodeByRequest: Tool = {
  ...oneNode,
  name: "one node, a request for each task",
  use: (workload, act) => withOneNode(workload, (url) => act(roundOn([url], workload, oneByOne))),
};

/** A round returns the median time from one submission to its outcome. */
export const oneNodeLatency: Tool = {
  ...oneNode,
  use: (workload, act, checkout) =>
    withOneNode(workload, (url) => act(latencyOn(url, workload)), checkout),
};

/** Each node has the workload's slots, and the first gets all lists. Runs only no-op tasks. */
export const threeNodes: Tool = {
  ...oneNode,
  name: "three nodes",
  durability: "syncs each submission, claim and outcome on 2 of 3 nodes",
  use: (workload, act, checkout) =>
    withThreeNodes(workload, (urls) => act(roundOn(urls, workload, inLists)), checkout),
};

export const threeNodesLatency: Tool = {
  ...threeNodes,
  use: (workload, act, checkout) =>
    withThreeNodes(workload, ([url = ""]) => act(latencyOn(url, workload)), checkout),
};

/** One array with `pack = "auto"`. */
export const oneNodePacked: Tool = {
  ...oneNode,
  name: "one node, packed",
  durability: "syncs the claim and outcome of each pack",
  use: (workload, act) => withOneNode(workload, (url) => act(sweepOn(url, workload))),
};

export const threeNodesPacked: Tool = {
  ...oneNode,
  name: "three nodes, packed",
  durability: "syncs the claim and outcome of each pack on 2 of 3 nodes",
  use: (workload, act, checkout) =>
    withThreeNodes(workload, ([url = ""]) => act(sweepOn(url, workload)), checkout),
};

/** A sweep that uploads a project of small files, 50 in each directory. */
export function oneNodeWithFiles(count: number, isPacked: boolean): Tool {
  const tool = isPacked ? oneNodePacked : oneNode;
  return {
    ...tool,
    name: `${tool.name}, ${count} files`,
    use: (workload, act) =>
      inDirectory((project) => {
        for (let number = 0; number < count; number += 1) {
          const directory = join(project, `lib${Math.floor(number / 50)}`);
          mkdirSync(directory, { recursive: true });
          writeFileSync(join(directory, `m${number}.py`), `value = ${number}\n`);
        }
        return withOneNode(workload, (url) =>
          act(sweepOn(url, workload, [`${project}:.`], isPacked)),
        );
      }),
  };
}

function latencyOn(url: string, workload: Workload): Round {
  return async (tasks) => median(await blanketEach({ url }, tasks, bodyOf(workload)));
}

function sweepOn(
  url: string,
  { name }: Workload,
  files: readonly string[] = [],
  isPacked = true,
): Round {
  const client = createClient({ url });
  return (tasks) =>
    timed(async () => {
      const array = { range: `1-${tasks}`, ...(isPacked && { pack: "auto" as const }) };
      const { task } = await client.submit({ type: name, array }, files);
      const { group } = await client.wait(task.id);
      expectCount("successful items", group?.succeeded ?? 0, tasks);
    });
}

function withThreeNodes<T>(
  { slots }: Workload,
  act: (urls: readonly string[]) => Promise<T>,
  checkout?: string,
): Promise<T> {
  return withCluster(3, slots, (nodes) => act(nodes.map(({ url }) => url)), checkout);
}

export function withOneNode<T>(
  workload: Workload,
  act: (url: string) => Promise<T>,
  checkout?: string,
): Promise<T> {
  return inDirectory(async (directory) => {
    const type = `command = ${JSON.stringify(workload.command)}\nexecutor = "sh"\n`;
    writeFileSync(join(directory, "types", `${workload.name}.toml`), type);
    const node = await startNode(directory, workload.slots, ownSettings, checkout);
    try {
      return await act(node.url);
    } finally {
      await node.stop();
    }
  });
}

function bodyOf({ name }: Workload): string {
  return JSON.stringify({ type: name });
}

/** Without slots nothing runs, so the round ends when the last submission is accepted. */
function roundOn(urls: readonly string[], workload: Workload, submit: Submit): Round {
  const [first = "", ...others] = urls;
  const state = workload.slots === 0 ? "WAITING" : "SUCCESS";
  let earlier = 0;
  async function untilAllCounted(url: string, tasks: number): Promise<void> {
    const connection = connect(url);
    const ask = () => connection.ask("GET", `/task/?states=${state}&count=true`);
    try {
      await untilCounted(tasks, async () => Number(String(await ask())) - earlier);
    } finally {
      connection.close();
    }
  }
  return async (tasks) => {
    const ms = await timed(async () => {
      await submit(first, bodyOf(workload), tasks);
      await untilAllCounted(first, tasks);
    });
    // Replication that is still going on would slow down the next tool.
    for (const url of others) await untilAllCounted(url, tasks);
    earlier += tasks;
    if (workload.outputBytes > 0) await checkOutput(first, tasks, workload);
    return ms;
  };
}

async function checkOutput(url: string, tasks: number, { outputBytes }: Workload): Promise<void> {
  const page = await fetch(`${url}/task/?reverseSort=true&limit=${tasks}`);
  let bytes = 0;
  for (const { id } of (await page.json()) as readonly { readonly id: string }[]) {
    bytes += (await (await fetch(`${url}/task/${id}/log/raw`)).arrayBuffer()).byteLength;
  }
  expectCount("bytes of output from Blanket", bytes, tasks * outputBytes);
}
