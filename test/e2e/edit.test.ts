/**
 * Goal: until a task is claimed any node of a cluster can edit it, and what runs is what the last
 * accepted edit said; beside a claim exactly one of the two wins.
 * Method: three real nodes; tasks wait for a tag that a worker is given when the edits are made.
 *
 * @module-tag smoke
 */
import { afterAll, beforeAll, expect, test } from "vitest";

import type { TaskView } from "../../src/core/task/task-view.ts";
import { createCli } from "../support/cli.ts";
import { startTestCluster } from "../support/cluster.ts";
import type { TestNode } from "../support/node.ts";
import { bashTask } from "../support/tasks.ts";

let rabbit: TestNode;
let otter: TestNode;
let badger: TestNode;
let nodes: readonly TestNode[] = [];

beforeAll(async () => {
  const members = [{ name: "rabbit" }, { name: "otter" }, { name: "badger" }] as const;
  nodes = [rabbit, otter, badger] = await startTestCluster(members);
});

afterAll(() => Promise.all(nodes.map((node) => node.dispose())));

async function written(id: string): Promise<string> {
  await badger.reaches(id, "SUCCESS");
  const log = await badger.request("GET", `/task/${id}/log/raw`);
  return log.text();
}

function addWorker(tag: string): Promise<Response> {
  return otter.request("POST", "/worker/", { tags: ["unix", "bash", tag], count: 1 });
}

test("edits through several nodes add up, and run on yet another one", async () => {
  const body = bashTask("echo $DAY $MOOD; cat in/data.csv", { tags: ["paper"] });
  const { id } = await rabbit.submit(body);
  const [first, second] = await Promise.all([
    badger.request("PATCH", `/task/${id}`, { environment: { DAY: "monday" } }),
    rabbit.request("PATCH", `/task/${id}`, { environment: { MOOD: "good" } }),
  ]);
  expect([first.status, second.status]).toEqual([200, 200]);
  const put = { method: "PUT", body: "a;b\n" };
  const answer = await fetch(`${badger.url}/task/${id}/files/in/data.csv`, put);
  expect(answer.headers.get("etag")).toBe('"3"');
  await addWorker("paper");
  expect(await rabbit.reaches(id, "SUCCESS")).toMatchObject({ node: "otter", revision: 3 });
  expect(await written(id)).toBe("monday good\na;b\n");
  const file = await rabbit.request("GET", `/task/${id}/files/in/data.csv`);
  expect(await file.text()).toBe("a;b\n");
});

test("a conditional cancel and an edit through different nodes never both apply", async () => {
  const tasks = await Promise.all(
    Array.from({ length: 8 }, () => rabbit.submit(bashTask("true", { tags: ["nobody"] }))),
  );
  const headers = { "if-match": '"0"' };
  for (const { id } of tasks) {
    const [edit, cancel] = await Promise.all([
      fetch(`${otter.url}/task/${id}`, { method: "PATCH", headers, body: '{"priority": 1}' }),
      fetch(`${badger.url}/task/${id}/cancel`, { method: "PUT", headers }),
    ]);
    expect(["200 412", "409 200"]).toContain(`${edit.status} ${cancel.status}`);
  }
});

test("why tells the edit that lets a task run, and it does", async () => {
  const cli = createCli(rabbit.url);
  const id = await cli.submitted("bash_task", "-e", "DEFAULT_COMMAND=true", "--tags", "gold");
  const advice = /^To change its tags: blanket (edit .*)$/m.exec(await cli.output("why", id));
  await createCli(badger.url).output(...(advice?.[1] ?? "").split(" "));
  await rabbit.reaches(id, "SUCCESS");
});

test("beside a claim an edit counts, or is told who claimed the task and when", async () => {
  const body = bashTask("echo $INK", { tags: ["ink"], environment: { INK: "old" } });
  const tasks = await Promise.all(Array.from({ length: 12 }, () => rabbit.submit(body)));
  const claims = addWorker("ink");
  const edits = tasks.map(async ({ id }, index) => {
    const node = nodes[index % nodes.length] ?? rabbit;
    const answer = await node.request("PATCH", `/task/${id}`, { environment: { INK: "new" } });
    if (answer.status === 200) return "new\n";
    const refusal = (await answer.json()) as { error: string; details: Partial<TaskView> };
    expect([answer.status, refusal.details.node]).toEqual([409, "otter"]);
    expect(refusal.error).toMatch(/otter claimed it (?:just now|and started it at 2)/);
    return "old\n";
  });
  await claims;
  const expected = await Promise.all(edits);
  await Promise.all(tasks.map(({ id }) => rabbit.reaches(id, "SUCCESS")));
  expect(await Promise.all(tasks.map(({ id }) => written(id)))).toEqual(expected);
});
