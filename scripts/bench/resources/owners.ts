import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { setTimeout as delay } from "node:timers/promises";

import { execa } from "execa";

import type { TaskId } from "../../../src/core/ids.ts";
import { compareShares } from "../../../src/core/placement/fair-share.ts";
import { createReadyQueues } from "../../../src/core/placement/ready-queue.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import { noopType, withNode } from "../bench-node.ts";
import { withCluster } from "../cluster/with-cluster.ts";
import type { Figure, Row } from "../figure.ts";
import { cpuMs } from "../process-facts.ts";
import { median } from "../statistics.ts";

export const owners: Figure = {
  id: "owners",
  title: "Fair share between owners",
  measure: async ({ quick }) => [
    ...[1, 200].flatMap((count) => [1_000, 100_000].map((waiting) => picks(count, waiting))),
    ...(await twoPeople(quick ? 3 : 10)),
    ...(await localCallers(quick ? 50 : 200)),
  ],
};

/** Each pick takes a task from its queue, and its owner submits another. */
function picks(count: number, waiting: number): Row {
  const names = Array.from({ length: count }, (_, index) => `owner-${index}`);
  const shares = {
    running: new Map(names.map((name) => [name, 1])),
    lastTurn: new Map<string, number>(),
  };
  const queues = createReadyQueues((a, b) => compareShares(shares, a, b));
  const needs = { type: noopType, tags: [] };
  let createdAt = 0;
  function add(owner = ""): void {
    createdAt += 1;
    queues.add({ id: `${createdAt}` as TaskId, priority: 0, createdAt, needs, owner });
  }
  for (let index = 0; index < waiting; index += 1) add(names[index % count]);
  const timesMs = Array.from({ length: 20_000 }, () => {
    const since = performance.now();
    const task = queues.first(() => true);
    if (task === undefined) throw new Error("No task was picked.");
    queues.remove(task);
    const ms = performance.now() - since;
    shares.lastTurn.set(task.owner, createdAt);
    add(task.owner);
    return ms;
  });
  const what = `1,000 picks, ${waiting} waiting, owners: ${count}`;
  return { what, value: 1_000 * median(timesMs), unit: "ms" };
}

async function call<T>(url: string, body?: object, token?: string): Promise<T> {
  const response = await fetch(url, {
    headers: token === undefined ? {} : { authorization: `Bearer ${token}` },
    ...(body && { method: "POST", body: JSON.stringify(body) }),
  });
  if (!response.ok) throw new Error(`${url} returned ${await response.text()}`);
  return (await response.json()) as T;
}

function twoPeople(rounds: number): Promise<readonly Row[]> {
  return withCluster(3, 2, async (nodes) => {
    const url = nodes[0]?.url;
    const { token } = await call<{ token: string }>(`${url}/token/`, { scope: "submit" });
    const array = {
      type: "bash_task",
      environment: { DEFAULT_COMMAND: "sleep 1" },
      array: { range: "1-5000" },
    };
    const first = await call<TaskView>(`${url}/task/`, array);
    const delaysMs: number[] = [];
    await delay(3_000);
    for (let round = 0; round < rounds; round += 1) {
      await delay((round * 1_000) / rounds);
      const task = await call<TaskView>(`${url}/task/?wait=1m`, { type: noopType }, token);
      if (task.startedAt === null) throw new Error(`Task ${task.id} has no start time.`);
      delaysMs.push(Date.parse(task.startedAt) - Date.parse(task.createdAt));
    }
    const second = await call<TaskView>(`${url}/task/`, array, token);
    const succeeded = ({ id }: TaskView) =>
      call<number>(`${url}/task/?parent=${id}&states=SUCCESS&count=true`);
    const counts = () => Promise.all([succeeded(first), succeeded(second)]);
    await delay(3_000);
    const before = await counts();
    await delay(rounds * 2_000);
    const after = await counts();
    const [one, two] = [after[0] - before[0], after[1] - before[1]];
    const what = "start of a second owner's task";
    return [
      { what: `${what}, p50`, value: median(delaysMs), unit: "ms" },
      { what: `${what}, max`, value: Math.max(...delaysMs), unit: "ms", budget: { atMost: 2_000 } },
      {
        what: "share of their array",
        value: (100 * two) / (one + two),
        unit: "%",
        budget: { atLeast: 45 },
      },
    ];
  });
}

/** Without a token, the node looks up the Unix user of each connection. */
function localCallers(count: number): Promise<readonly Row[]> {
  return withNode(0, async ({ url, pid }) => {
    const { token } = await call<{ token: string }>(`${url}/token/`, { scope: "submit" });
    const curl = ["-sf", "--noproxy", "*", `${url}/task/`, "-d", `{"type":"${noopType}"}`];
    async function cost(what: string, ...args: string[]): Promise<Row> {
      const before = cpuMs(pid);
      for (let index = 0; index < count; index += 1) await execa("curl", [...curl, ...args]);
      return {
        what: `CPU for one curl, ${what}`,
        value: (cpuMs(pid) - before) / count,
        unit: "ms",
      };
    }
    await cost("warm-up");
    const rows = [
      await cost("token", "-H", `Authorization: Bearer ${token}`),
      await cost("no token"),
    ];
    await leaveClosedSockets(50 * count);
    return [...rows, await cost(`no token, ${50 * count} in TIME_WAIT`)];
  });
}

/** Each client has its own address, so that the kernel reuses no socket and no ports run out. */
async function leaveClosedSockets(count: number): Promise<void> {
  const server = createServer((socket) => socket.end()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  for (let index = 0; index < count; index += 1) {
    const localAddress = `127.1.${Math.floor(index / 256)}.${index % 256}`;
    await once(connect({ port, host: "127.0.0.1", localAddress }).resume(), "close");
  }
  server.close();
}
