import type { Client } from "../../../src/client/client.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import { noopType, withNode } from "../bench-node.ts";
import { withCluster } from "../cluster/with-cluster.ts";
import type { BenchContext, Figure, Row } from "../figure.ts";
import { blanketEach } from "../latency.ts";
import { median, percentile } from "../statistics.ts";
import { chain, runToSuccess, withClient } from "./requests.ts";

/** Both times are the keeper's: when a process exited, and when the next one was spawned. */
export const dependents: Figure = {
  id: "dependents",
  title: "From a task's end to the start of its dependent: chains, idle nodes",
  measure: async (context) => [
    ...(await withNode(2, ({ url }) => measure(context, url, "one node", 20))),
    ...(await withCluster(3, 2, ([first]) =>
      measure(context, first?.url ?? "", "three nodes", 60),
    )),
  ],
};

function measure(
  { quick, say }: BenchContext,
  url: string,
  label: string,
  budgetMs: number,
): Promise<readonly Row[]> {
  const length = quick ? 21 : 101;
  const withOutput = 'command = "echo x > x"\nexecutor = "sh"\noutputs = ["x"]';
  return withClient(url, async (client) => {
    say(label);
    // Warms up the JIT compiler.
    await runWorkflow(client, chain(length));
    const plain: Row = {
      what: `${label}, for scale: a plain task from submission to end, p50`,
      value: median(await blanketEach({ url }, length)),
      unit: "ms",
    };
    const chains = {
      step: await runWorkflow(client, chain(length)),
      "step with an output": await runWorkflow(client, chain(length, withOutput)),
      "--after": await runDependents(client, length),
    };
    const rows = Object.entries(chains).flatMap(([kind, tasks]): readonly Row[] => {
      const gaps = gapsMs(tasks, length);
      const what = `${label}, ${kind}`;
      return [
        { what: `${what}: p50`, value: median(gaps), unit: "ms", budget: { atMost: budgetMs } },
        { what: `${what}: p99`, value: percentile(gaps, 99), unit: "ms" },
      ];
    });
    return [...rows, plain];
  });
}

async function runWorkflow(client: Client, toml: string): Promise<readonly TaskView[]> {
  await client.applyTaskType("chain", { toml });
  const { id } = await runToSuccess(client.url, { type: "chain" });
  return client.tasks({ parent: id, limit: 1_000 });
}

async function runDependents(client: Client, length: number): Promise<readonly TaskView[]> {
  const notBefore = new Date(Date.now() + 3_600_000).toISOString();
  // The chain starts when the gate is cancelled, so that all of it exists by then.
  const { task: gate } = await client.submit({ type: noopType, notBefore });
  const { task: first } = await client.submit({ type: noopType, afterAny: [gate.id] });
  const ids = [first.id];
  while (ids.length < length - 1) {
    ids.push((await client.submit({ type: noopType, after: ids.slice(-1) })).task.id);
  }
  const [last] = await Promise.all([
    runToSuccess(client.url, { type: noopType, after: ids.slice(-1) }),
    client.cancelTask(gate.id),
  ]);
  const tasks: TaskView[] = [];
  for (const id of ids) tasks.push(await client.task(id));
  return [...tasks, last];
}

function gapsMs(tasks: readonly TaskView[], length: number): readonly number[] {
  const gaps = tasks
    .slice(1)
    .map(({ startedAt }, index) => timeOf(startedAt) - timeOf(tasks[index]?.finishedAt));
  if (gaps.length !== length - 1 || !gaps.every((gap) => gap >= 0))
    throw new Error(`Expected ${length} tasks in a row, but the gaps are ${gaps.join(", ")} ms.`);
  return gaps;
}

function timeOf(text: string | null | undefined): number {
  return Date.parse(text ?? "");
}
