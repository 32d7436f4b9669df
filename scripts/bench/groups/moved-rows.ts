import { writeFileSync } from "node:fs";
import { join } from "node:path";

import type { Client } from "../../../src/client/client.ts";
import { type BenchNode, noopType, withNode } from "../bench-node.ts";
import { timed } from "../command.ts";
import type { Figure, Row } from "../figure.ts";
import { withClient } from "./requests.ts";

const toml = `[steps]
align = { type = "${noopType}", each = { file = "samples.csv" } }
count = { type = "${noopType}", each = { follow = "align" } }
report = { type = "${noopType}", needs = ["count"] }`;

export const movedRows: Figure = {
  id: "moved-rows",
  title: "The retry of a run whose sheet has changed: two arrays and a join, 2 slots",
  measure: ({ quick }) =>
    withNode(2, (node) =>
      withClient(node.url, (client) => measure(node, client, quick ? 300 : 10_000)),
    ),
};

async function measure(node: BenchNode, client: Client, count: number): Promise<readonly Row[]> {
  function sheet(rows: readonly string[]) {
    const path = join(node.directory, "samples.csv");
    writeFileSync(path, `sample,reads\n${rows.map((row) => `${row},${row}.fq\n`).join("")}`);
    return [{ path, destination: "samples.csv" }];
  }
  async function membersAtEnd(id: string): Promise<number> {
    const { state, reason } = await client.wait(id);
    if (state !== "SUCCESS") throw new Error(`${id} is ${state}: ${reason}`);
    return client.countTasks({ parent: id });
  }
  const samples = Array.from({ length: count }, (_, number) => `s${number}`);
  await client.applyTaskType("sheet", { toml });
  const { task } = await client.submit({ type: "sheet" }, sheet(samples));
  const edits = [
    { edit: "one new row at the front", rows: ["new", ...samples], starts: 3 },
    { edit: "reversed", rows: [...samples.toReversed(), "new"], starts: 1 },
  ];
  const figures: Row[] = [];
  for (const { edit, rows, starts } of edits) {
    const before = await membersAtEnd(task.id);
    const files = sheet(rows);
    const ms = await timed(() => client.retryWith(task.id, {}, files));
    const started = (await membersAtEnd(task.id)) - before;
    if (started !== starts) throw new Error(`The retry started ${started} tasks, not ${starts}.`);
    figures.push({
      what: `${count.toLocaleString("en")} rows, ${edit}: planned in`,
      value: ms,
      unit: "ms",
      budget: { atMost: 5_000 },
      note: `${started} started`,
    });
  }
  return figures;
}
