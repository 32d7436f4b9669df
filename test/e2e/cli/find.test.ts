/**
 * Goal: users find tasks by name, label and time, and no list or action drops tasks or filters.
 * Method: the real CLI and REST against one real node without slots.
 *
 * @module-tag smoke
 */
import { afterAll, beforeAll, expect, test } from "vitest";

import { createCli, short } from "../../support/cli.ts";
import { startTestNode } from "../../support/node.ts";
import { shell } from "../../support/shell.ts";

let node;
let cli;

beforeAll(async () => {
  node = await startTestNode({ args: ["--slots", "0"] });
  cli = createCli(node.url);
});

afterAll(() => node.dispose());

const submit = async (fields) => (await node.submit({ type: "bash_task", ...fields })).id;
const cancel = (id) => node.request("PUT", `/task/${id}/cancel`);
const get = async (path) => (await node.request("GET", path)).json();
const bulk = async (action, filter) =>
  (await node.request("POST", "/task/bulk", { action, filter })).json();
const piped = (line) => shell(line, { BLANKET_URL: node.url });
const lines = (text) => text.trim().split("\n");

test("filters select the same tasks in listings and actions", async () => {
  const id = await submit({ name: "train", labels: { team: "a,b", run: "1" } });
  const other = await submit({ labels: { team: "a" } });
  const labels = ["--label", "team=a,b", "--label", "run"];
  expect(await cli.output("ps", "-q", ...labels, "--since", "yesterday")).toBe(`${id}\n`);
  expect(await cli.output("ls", "tasks", "--search", "TRAIN")).toMatch(/ NAME\n.* train\n$/);
  expect(await cli.output("rm", "all", "-y", "--until", "1h")).toBe("");
  expect(await cli.output("cancel", "all", "-y", "--node", "elsewhere")).toBe("");
  expect(await cli.output("pause", "all", "-yq", "--name", "train")).toBe(`${id}\n`);
  expect(await get("/task/?label=team&label=run=1&count=1")).toBe(1);
  expect(await bulk("cancel", { label: ["team=a"], since: 0 })).toMatchObject({ done: 1 });
  expect((await node.task(other)).state).toBe("STOPPED");
});

test("a filter that cannot apply is refused", async () => {
  for (const line of ["rm train --label x", "ls workers --name x", "rm worker all --since 1h"]) {
    expect(await cli.blanket(...line.split(" "))).toMatchObject({ code: 2, out: "" });
  }
  for (const filter of [{ name: "" }, { label: [] }, { label: [""] }, { until: "" }]) {
    expect(await bulk("remove", filter)).toHaveProperty("code");
  }
  expect(await get("/task/?name=")).toMatchObject({ code: "QUERY_INVALID" });
});

test("names and keys work in place of ids", async () => {
  for (const name of ["a b/c?#%é", "export"]) {
    const id = await submit({ name });
    expect(JSON.parse(await cli.output("show", name, "--json")).id).toBe(id);
    expect((await piped(`echo '${name}' | blanket cancel - -q`)).out).toBe(`${id}\n`);
  }
  const id = await submit({ key: "k".repeat(500), name: "unique" });
  expect((await get(`/task/${"k".repeat(500)}`)).id).toBe(id);
  expect(await cli.output("completion", "--line", "blanket show uni")).toMatch(/^unique\t/);
  const twins = [await submit({ name: "twin" }), await submit({ name: "twin" })];
  const { code, err } = await cli.blanket("rm", "twin");
  expect(code).toBe(2);
  for (const twin of twins) expect(err).toContain(short(twin));
});

test("filters apply to ids from stdin", async () => {
  const [ended, waiting, unlisted] = [await submit(), await submit(), await submit()];
  await Promise.all([ended, unlisted].map(cancel));
  const { code, out, err } = await piped(
    `printf '%s\\n' ${short(ended)} ${waiting} nope | blanket rm - -q -s STOPPED`,
  );
  expect([code, out]).toEqual([4, `${ended}\n`]);
  expect(err).toContain("skipped 1 task");
  expect((await node.task(waiting)).state).toBe("WAITING");
  expect((await node.task(unlisted)).state).toBe("STOPPED");
});

test("a retried task names its retry, and is not retried again by `all`", async () => {
  const [first, second] = [await submit({ name: "r" }), await submit({ name: "r" })];
  await Promise.all([first, second].map(cancel));
  const retry = (await cli.output("retry", first, "-q")).trim();
  expect(await cli.output("show", first)).toMatch(new RegExp(`^retried by +${retry}$`, "m"));
  const { out, err } = await cli.blanket("retry", "all", "--name", "r", "-y", "--json");
  expect(JSON.parse(out).retryOf).toBe(second);
  expect(err).toContain("skipped 1 task");
  expect(await bulk("retry", { name: "r" })).toMatchObject({ done: 0, skipped: 2 });
  expect(await cli.blanket("wait", first, second, retry, "--timeout", "1ms")).toMatchObject({
    code: 1,
    err: expect.stringMatching(/\n3 tasks: 2 stopped, 1 not seen to end\n$/),
  });
});

test("waiting for a label counts tasks that have already ended, and a typo is reported", async () => {
  await cancel(await submit({ labels: { batch: "1" } }));
  expect(await cli.blanket("wait", "all", "--label", "batch=1")).toMatchObject({
    code: 1,
    err: expect.stringContaining("was stopped"),
  });
  const err = expect.stringContaining("no task matches the filter");
  expect(await cli.blanket("wait", "all", "--label", "batch=2")).toMatchObject({ code: 4, err });
  expect(await cli.blanket("rm", "all", "--label", "batch=2")).toMatchObject({ code: 0, err });
});

test("more tasks than fit in a page are all listed and all cancelled", async () => {
  await piped("yes '{}' | head -n 1100 | blanket submit echo_task --from - -q");
  const ids = lines(await cli.output("ps", "-q", "-t", "echo_task"));
  expect([ids.length, new Set(ids).size]).toEqual([1_100, 1_100]);
  for (const command of [["ps"], ["ls", "tasks"]]) {
    const tasks = JSON.parse(await cli.output(...command, "--json", "-t", "echo_task"));
    expect(tasks.map(({ id }) => id)).toEqual(ids);
  }
  expect(lines(await cli.output("ls", "tasks", "-t", "echo_task"))).toHaveLength(1_101);
  expect(await cli.output("ps")).toContain("showing the newest 500");
  expect((await cli.blanket("ls", "tasks", "-l", "2")).err).toContain("showing the newest 2");
  await piped("blanket ps -q -t echo_task | xargs blanket cancel -q");
  expect(await get("/task/?types=echo_task&states=WAITING&count=1")).toBe(0);
});

test("a name means its only unfinished task, except to `rm`", async () => {
  await cancel(await submit({ name: "again" }));
  const id = await submit({ name: "again" });
  for (const words of [["show"], ["edit", "--priority", "1"]])
    expect(JSON.parse((await cli.blanket(...words, "again", "--json")).out)).toMatchObject({ id });
  expect(await cli.blanket("rm", "again")).toMatchObject({ code: 2 });
  expect(await cli.blanket("cancel", "again", "-q")).toMatchObject({
    out: `${id}\n`,
    err: expect.stringContaining(short(id)),
  });
});

test("a name means the newest of its ended tasks, but only to commands that read", async () => {
  await cancel(await submit({ name: "often" }));
  const id = await submit({ name: "often" });
  await cancel(id);
  for (const words of [["show"], ["why"], ["logs"], ["wait"]])
    expect((await cli.blanket(...words, "often")).err).toContain(`the newest, ${short(id)}`);
  for (const command of ["rm", "retry"])
    expect(await cli.blanket(command, "often")).toMatchObject({ code: 2 });
});
