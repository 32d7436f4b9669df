/**
 * Goal: two people share a node without touching each other's work by accident.
 * @module-tag smoke
 */
import { userInfo } from "node:os";

import { execa } from "execa";
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { createClient } from "../../../src/client/client.ts";
import { createCli, launcher } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { needs, skipUnless } from "../../support/needs.ts";
import { startTestNode } from "../../support/node.ts";

let node, cli;
beforeAll(async () => {
  node = await startTestNode({ environment: { BLANKET_LOCAL_ACCESS: "all" } });
  cli = createCli(node.url);
});
afterAll(() => node.dispose());

const waiting = { type: "echo_task", tags: ["nowhere"] };
const refused = { code: "SCOPE_EXCEEDED" };

async function person(user, ...flags) {
  const token = (
    await cli.blanket("token", "create", "--scope", "submit", "--user", user, ...flags)
  ).out.trim();
  const client = createClient({ url: node.url, token });
  return {
    token,
    client,
    submit: async (fields = waiting) => (await client.submit(fields)).task.id,
    blanket: (...args) => cli.blanket(...args, "--token", token),
  };
}

it("keeps `last` to the caller's tasks, and says whose tasks `all` takes", async () => {
  const [one, two] = [await person("one"), await person("two", "--types", "echo_task")];
  const mine = await one.submit();
  expect((await two.blanket("show", "last")).out).toContain(mine);
  for (const command of ["cancel", "approve", "shell"])
    expect((await two.blanket(command, "last")).err).toContain("belongs to one");
  const theirs = await two.submit();
  expect((await one.blanket("cancel", "last", "-q")).out).toBe(`${mine}\n`);
  expect((await two.blanket("ps", "--mine", "-q")).out).toBe(`${theirs}\n`);
  expect(await cli.output("ls", "tasks", "--owner", "one", "-q")).toBe(`${mine}\n`);
  expect(await cli.output("ls", "owners")).toMatch(/^two +0 +1 /m);
  expect(await cli.output("ls", "owners", "--owner", "three")).toBe("no owners\n");
  expect((await one.blanket("cancel", "all", "-y")).err).toContain("belongs to others (1 of two)");
  expect(await cli.output("show", theirs)).toMatch(/owner +two\n[^]*cancelled .* by one /);
  await Promise.all([one.submit(), two.submit()]);
  expect((await one.blanket("ls", "owners", "--mine", "-q")).out).toBe("one\n");
});

it("gives a name that several people use to the caller's own task", async () => {
  const named = { ...waiting, name: "notebook" };
  const ann = await person("ann", "--own");
  const bob = await person("bob", "--types", "echo_task");
  const local = createClient({ url: node.url });
  const group = await node.submit({ ...named, array: { items: ["x"] } });
  const [anns, bobs] = [await ann.submit(named), await bob.submit(named)];
  for (const [client, id] of [
    [local, group.id],
    [ann.client, anns],
    [bob.client, bobs],
  ]) {
    expect((await client.task("notebook")).id).toBe(id);
    const next = { ...waiting, after: ["notebook"] };
    const [{ task: listed }] = await client.submitAll([next]);
    for (const task of [listed, (await client.submit(next)).task])
      expect(task.after).toMatchObject([{ id }]);
  }
  const members = () => local.tasks({ parent: "notebook" });
  expect(await eventually("it has a member", async () => (await members())[0])).toMatchObject({
    parent: group.id,
  });
  const bulk = { action: "cancel", filter: { parent: "notebook" }, dryRun: true };
  expect(await (await node.request("POST", "/task/bulk", bulk)).json()).toMatchObject({
    matched: 1,
  });
  expect((await ann.blanket("cancel", "notebook", "-q")).out).toBe(`${anns}\n`);
  await ann.client.removeTask(anns, true);
  await expect(ann.client.cancelTask("notebook")).rejects.toMatchObject({ code: "ID_AMBIGUOUS" });
  expect((await bob.client.task("notebook")).state).toBe("WAITING");
});

it("keeps an --own token from the tasks and schedules of others", async () => {
  const { client, token, submit } = await person("student", "--own", "--max-priority", "0");
  const { id } = await node.submit({ ...waiting, labels: { set: "own" } });
  const schedule = { when: "@daily", task: waiting };
  await node.request("PUT", "/schedule/theirs", schedule);
  const send = async (method, path, body = {}) => {
    const headers = { authorization: `Bearer ${token}` };
    const request = { method, headers, body: JSON.stringify(body) };
    return (await fetch(node.url + path, request)).json();
  };
  const { paths } = await (await node.request("GET", "/openapi.json")).json();
  const changes = Object.entries(paths)
    .filter(([path]) => path.startsWith("/task/{id}"))
    .flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => [method.toUpperCase(), path]),
    )
    .filter(([method]) => method !== "GET");
  expect(changes.length).toBeGreaterThan(10);
  for (const [method, path] of changes)
    expect(await send(method, path.replace("{id}", id))).toMatchObject(refused);
  for (const act of [
    () => client.openStream("exec", id, { command: "true" }),
    () => client.setSchedule("theirs", schedule),
    () => client.editSchedule("theirs", { paused: true }),
    () => client.runSchedule("theirs"),
    () => client.removeSchedule("theirs"),
    () => client.setSchedule("urgent", { ...schedule, task: { ...waiting, priority: 1 } }),
  ])
    await expect(act()).rejects.toMatchObject(refused);
  await submit({ ...waiting, labels: { set: "own" } });
  const bulk = await send("POST", "/task/bulk", { action: "remove", filter: { label: "set=own" } });
  expect(bulk).toMatchObject({ matched: 2, others: 1, done: 1, failures: [{ id, ...refused }] });
});

it("gives a schedule's runs, and the tasks that they submit, to its creator", async () => {
  const { client, blanket } = await person("nightly");
  const environment = { DEFAULT_COMMAND: `'${launcher}' submit echo_task --name child` };
  await client.setSchedule("parent", {
    when: "@every 1s",
    paused: true,
    task: { type: "bash_task", environment },
  });
  await cli.blanket("schedule", "resume", "parent");
  const child = await eventually(
    "a run submits",
    async () => (await client.tasks({ name: "child" }))[0],
  );
  expect(child).toMatchObject({ owner: "nightly", submittedBy: "local" });
  expect((await blanket("schedule", "ls", "--mine", "-q")).out).toBe("parent\n");
  await client.removeSchedule("parent");
});

it("holds a task to its token's limits, and `token rm --stop` finds its work", async () => {
  const { token } = await person("pupil", "--name", "pupil", "--own", "--max-priority", "0");
  const script = `blanket whoami --json; blanket run -q --priority 9 -- true; echo $?
    blanket submit echo_task -q -t nowhere; blanket schedule add kid @yearly -- true >&2`;
  const [, caller, code, child] = /^([^]*\})\n(\d+)\n(\S+)\n$/.exec(
    (await cli.blanket("run", "--token", token, "--follow", "--", script)).out,
  );
  expect(JSON.parse(caller)).toMatchObject({ name: "pupil", scope: "submit", own: true });
  expect(code).toBe("5");
  expect((await cli.blanket("doctor")).out).toMatch(/ access  .*task_user/);
  const work = JSON.parse((await cli.blanket("token", "rm", "pupil", "--stop", "--json")).out);
  expect(work).toMatchObject({ schedules: ["kid"], tasks: [child] });
  await node.reaches(child, "STOPPED");
});

it("gives a limited token no more rights in a task that it enters", async () => {
  const { token } = await person("tutor", "--max-priority", "5");
  const id = await cli.sleeping();
  const entered = await cli.blanket("exec", "--token", token, id, "--", "blanket", "token");
  expect(entered).toMatchObject({ code: 5, out: "" });
  await cli.blanket("cancel", id);
});

describe("local callers", () => {
  needs("curl");
  skipUnless(process.getuid() === 0, "needs root");

  it("own their tasks by their Unix user", async () => {
    const curl = async (path, ...args) =>
      JSON.parse(
        (
          await execa("curl", ["-s", "--noproxy", "*", node.url + path, ...args], {
            uid: 65_534,
            cwd: "/",
          })
        ).stdout,
      );
    const task = await curl("/task/", "-d", JSON.stringify(waiting));
    expect(task).toMatchObject({ owner: "nobody", submittedBy: "local" });
    expect((await node.submit(waiting)).owner).toBe(userInfo().username);
    expect(await curl("/task/?mine=true")).toMatchObject([{ id: task.id }]);
  });
});
