import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";

import { createClient } from "../../../src/client/client.ts";
import { eventually } from "../../../test/support/eventually.ts";
import type { TestNode } from "../../../test/support/node.ts";
import { launcher } from "../bench-node.ts";
import type { Figure } from "../figure.ts";
import { median } from "../statistics.ts";
import { withCluster } from "./with-cluster.ts";

export const streams: Figure = {
  id: "streams",
  title: "Streams into a task, through another node",
  measure: ({ quick }) =>
    withCluster(3, 1, async (nodes) => {
      const node = nodes[0] as TestNode;
      const server = `net.createServer((to) => to.end(Buffer.alloc(${quick ? 3e7 : 3e8})))
        .listen(process.env.PORT_WEB, "127.0.0.1", () => console.log("open"))`;
      const environment = { DEFAULT_COMMAND: `'${process.execPath}' -e '${server}'` };
      const task = { type: "bash_task", tags: ["node:n2"], tty: true, ports: ["web"], environment };
      const { id } = await node.submit(task);
      const log = async () => (await node.request("GET", `/task/${id}/log`)).text();
      await eventually("the server listens", async () => (await log()).includes("open"));
      const echoMs = median(await echoes(node, id, quick ? 100 : 1_000));
      const rate = median(await downloads(node, id));
      return [
        { what: "echo of a keystroke, p50", value: echoMs, unit: "ms", budget: { atMost: 10 } },
        { what: "MB through `forward`", value: rate, unit: "/s", budget: { atLeast: 50 } },
      ];
    }),
};

/** The terminal itself echoes each key. */
async function echoes({ url }: TestNode, id: string, count: number): Promise<number[]> {
  const link = await createClient({ url }).openStream("attach", id, {});
  const times: number[] = [];
  let since: number | undefined;
  for await (const frame of link.frames) {
    if (frame.kind !== "data") continue;
    if (since !== undefined && times.push(performance.now() - since) === count) break;
    since = performance.now();
    await link.send({ kind: "data", bytes: Buffer.from("x") });
  }
  return times;
}

/** MB/s of three connections, one after another. */
async function downloads({ url }: TestNode, id: string): Promise<number[]> {
  const env = { ...process.env, BLANKET_URL: url };
  const cli = spawn(launcher, ["forward", id], { env, stdio: ["ignore", "pipe", "inherit"] });
  try {
    const port = Number(/:(\d+)/.exec(String(await once(cli.stdout, "data")))?.[1]);
    const rates: number[] = [];
    while (rates.length < 3) {
      const since = performance.now();
      const socket = connect(port, "127.0.0.1").resume();
      await once(socket, "end");
      rates.push(socket.bytesRead / 1_000 / (performance.now() - since));
    }
    return rates;
  } finally {
    cli.kill();
  }
}
