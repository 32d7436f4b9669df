/**
 * Goal: it makes no difference which node of a cluster a command is sent to.
 * Method: three real nodes that joined by token, of which one alone has a tag and a task type; what
 * is submitted to one of them is looked at, changed and ended through the others.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

import { afterAll, beforeAll, expect, test } from "vitest";

import type { NodeView } from "../../src/core/membership/node-view.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import { createCli, short } from "../support/cli.ts";
import { startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { isAlive } from "../support/keeper.ts";
import { needs } from "../support/needs.ts";
import type { TestNode } from "../support/node.ts";
import { expectRefused } from "../support/refusal.ts";
import { shell } from "../support/shell.ts";
import { bashTask } from "../support/tasks.ts";

const paint = `
command = 'echo "$COLOUR" > painted'
[[environment.required]]
name = "COLOUR"
`;

let place: string;
let rabbit: TestNode;
let otter: TestNode;
let badger: TestNode;
let nodes: readonly TestNode[] = [];

beforeAll(async () => {
  place = mkdtempSync(join(tmpdir(), "blanket-cluster-"));
  writeFileSync(join(place, "paint.toml"), paint);
  nodes = [rabbit, otter, badger] = await startTestCluster([
    { name: "rabbit" },
    { name: "otter", args: ["--tags", "gpu", "--types", place] },
    { name: "badger" },
  ]);
});

afterAll(async () => {
  await Promise.all(nodes.map((node) => node.dispose()));
  rmSync(place, { recursive: true, force: true });
});

test("each node lists all three as alive", async () => {
  for (const { url } of nodes) {
    const shown = JSON.parse(await createCli(url).output("ls", "nodes", "--json")) as NodeView[];
    expect(shown.map(({ name, state }) => `${name} ${state}`).toSorted()).toEqual([
      "badger alive",
      "otter alive",
      "rabbit alive",
    ]);
  }
});

test("both logs of a task that has ended are in their order at every node", async () => {
  // Once there is a note, the node has seen stdout go on after stderr.
  const note = "../.$BLANKET_TASK_ID.blanket.order";
  const command = `echo a >&2; until [ -s ${note} ]; do sleep 0.2; echo b; done; echo c; echo d >&2`;
  const { id } = await rabbit.submit(bashTask(command));
  for (const node of nodes) {
    await node.reaches(id, "SUCCESS");
    for (const flag of ["", "-f"]) {
      const { out } = await shell(`blanket logs ${flag} ${id} 2>&1`, { BLANKET_URL: node.url });
      expect(out).toMatch(/^(?:b\n)*a\n(?:b\n)+c\nd\n$/);
    }
    expect(await (await node.request("GET", `/task/${id}/log/tail?n=3`)).text()).toBe("b\nc\nd\n");
  }
  await createCli(rabbit.url).output("rm", id);
});

test.each([0, 1, 2])(
  "the quick start gives the same when it is spread over the nodes (%i)",
  async (first) => {
    needs("curl");
    const [here = rabbit, there = otter, elsewhere = badger] = [
      ...nodes.slice(first),
      ...nodes.slice(0, first),
    ];
    const spec = bashTask("cat blanket.json && echo $PANDAS > made", {
      environment: { PANDAS: "four" },
    });
    writeFileSync(join(place, "data.json"), JSON.stringify(spec));
    writeFileSync(join(place, "blanket.json"), '{"fruit": "pear"}\n');
    const files = `-F data=@${place}/data.json -F blanket.json=@${place}/blanket.json`;
    const submitted = await shell(`curl -s -X POST localhost:${here.port}/task/ ${files}`);
    const { id } = JSON.parse(submitted.out) as TaskView;
    await Promise.all([there, elsewhere].map((node) => node.reaches(id, "SUCCESS")));

    const row = new RegExp(`^${short(id)} +bash_task +SUCCESS `, "m");
    expect(await createCli(there.url).output("ps")).toMatch(row);
    const cli = createCli(elsewhere.url);
    expect(await cli.output("logs", id)).toBe('{"fruit": "pear"}\n');
    expect(await cli.output("show", id)).toContain("SUCCESS");
    const made = await elsewhere.request("GET", `/results/${id}/made`);
    expect(await made.text()).toBe("four\n");
    const archive = await elsewhere.request("GET", `/task/${id}/archive.tar.gz`);
    const unzipped = gunzipSync(await archive.arrayBuffer());
    expect(archive.headers.get("x-blanket-tar-bytes")).toBe(String(unzipped.length));
    const copy = join(place, `copy-${first}`);
    await cli.output("get", id, copy);
    expect(readFileSync(join(copy, "made"), "utf8")).toBe("four\n");

    const newest = "blanket ps -q | tail -n1 | xargs blanket rm";
    const removed = await shell(newest, { BLANKET_URL: elsewhere.url });
    expect(removed).toMatchObject({ code: 0, out: `${short(id)} removed\n` });
    await eventually("no node lists it", async () => {
      const lists = await Promise.all(nodes.map((node) => node.request("GET", "/task/")));
      return (await Promise.all(lists.map((list) => list.text()))).every((text) => text === "[]");
    });
  },
);

test("a task runs on the node that has its tags", async () => {
  const { id } = await badger.submit(bashTask("exit 0", { tags: ["gpu"] }));
  expect(await rabbit.reaches(id, "SUCCESS")).toMatchObject({ node: "otter" });
});

test("a type that one node has can be submitted to any, which lets it check", async () => {
  const refused = await rabbit.request("POST", "/task/", { type: "paint" });
  await expectRefused(refused, { status: 400, code: "VARIABLE_MISSING", says: "COLOUR" });
  const { id } = await badger.submit({ type: "paint", environment: { COLOUR: "green" } });
  expect(await rabbit.reaches(id, "SUCCESS")).toMatchObject({ node: "otter" });
});

test("why names what each node lacks", async () => {
  const cli = createCli(rabbit.url);
  const id = await cli.submitted("paint", "-e", "COLOUR=red", "--tags", "node:badger,unix");
  const why = await cli.output("why", id);
  expect(why).toContain("has the task type paint together with node:badger, unix\n");
  expect(why.match(/^ {2}.*$/gm)?.toSorted()).toEqual([
    "  badger  alive  has no task type paint",
    "  otter   alive  lacks node:badger",
    "  rabbit  alive  has no task type paint",
  ]);
  await cli.output("rm", id);
});

test("a key that is submitted to all nodes at once makes one task, which runs once", async () => {
  const witness = join(place, "keyed");
  const body = bashTask(`echo once >> ${witness}`, { key: "nightly" });
  const answers = await Promise.all(nodes.map((node) => node.request("POST", "/task/", body)));
  expect(answers.filter(({ status }) => status === 201)).toHaveLength(1);
  expect(answers.filter(({ status }) => status === 200)).toHaveLength(2);
  const tasks = (await Promise.all(answers.map((answer) => answer.json()))) as TaskView[];
  const [id = "", ...others] = new Set(tasks.map((task) => task.id));
  expect(others).toEqual([]);
  for (const node of nodes) await node.reaches(id, "SUCCESS");
  expect(readFileSync(witness, "utf8")).toBe("once\n");
});

test("a task is waited for and cancelled through nodes that do not run it", async () => {
  const { id } = await rabbit.submit(bashTask("exec sleep 600", { tags: ["gpu"] }));
  const waiting = createCli(rabbit.url).blanket("wait", id);
  const { node, pid } = await badger.reaches(id, "RUNNING");
  expect(node).toBe("otter");
  const cancelled = await createCli(badger.url).output("cancel", id);
  expect(isAlive(pid)).toBe(false);
  expect(cancelled).toContain(`${short(id)} was stopped on otter after `);
  expect(await waiting).toMatchObject({ code: 1, err: expect.stringContaining("stopped") });
});

test("submit --wait tells the end of a task that runs elsewhere", async () => {
  const command = ["submit", "bash_task", "--tags", "gpu", "-e", "DEFAULT_COMMAND=exit 3"];
  const ended = await createCli(badger.url).blanket(...command, "--wait");
  expect(ended).toMatchObject({ code: 1, err: expect.stringMatching(/failed on otter .*exit 3/) });
});

test("a task that is paused through one node is kept back by all, until another resumes it", async () => {
  const body = bashTask("exit 0", { tags: ["paper"] });
  const [first, second] = [await rabbit.submit(body), await rabbit.submit(body)];
  const paused = await badger.request("PUT", `/task/${first.id}/pause`);
  expect(await paused.json()).toMatchObject({ state: "PAUSED" });
  await otter.request("POST", "/worker/", { tags: ["unix", "bash", "paper"], count: 1 });
  await rabbit.reaches(second.id, "SUCCESS");
  expect(await otter.task(first.id)).toMatchObject({ state: "PAUSED", attempt: 0 });
  expect((await rabbit.request("PUT", `/task/${first.id}/resume`)).status).toBe(200);
  expect(await badger.reaches(first.id, "SUCCESS")).toMatchObject({ node: "otter" });
});

test("an access token that one node makes is good at all, until another takes it back", async () => {
  const made = await createCli(rabbit.url).blanket("token", "create", "--scope", "read", "--json");
  const { token, name, untold } = JSON.parse(made.out) as Record<string, string>;
  expect(untold).toEqual([]);
  const exits = async () => {
    const asked = nodes.map(({ url }) =>
      createCli(url).blanket("ps", "-q", "--token", token ?? ""),
    );
    return (await Promise.all(asked)).map(({ code }) => code);
  };
  expect(await exits()).toEqual([0, 0, 0]);
  await createCli(badger.url).output("token", "rm", name ?? "");
  expect(await exits()).toEqual([5, 5, 5]);
});
