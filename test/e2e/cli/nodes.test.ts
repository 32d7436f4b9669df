/**
 * Goal: commands about nodes, and about tasks whose node is away, ask and say the right thing.
 * Method: real commands against the REST adapter over a fake cluster of two, whose second node,
 * badger, is dead.
 *
 * @module-tag smoke
 */
import { afterEach, beforeEach, expect, test } from "vitest";

import { createClient } from "../../../src/client/index.ts";
import { BlanketError } from "../../../src/core/errors.ts";
import type { TaskFilter } from "../../../src/core/task/filter.ts";
import { createCli, launcher, type Cli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { expectFailed } from "../../support/refusal.ts";
import { startRest, type Rest } from "../../support/rest.ts";
import { shownTask, shownWorker } from "../../support/shown.ts";
import { startOnTerminal } from "../../support/terminal.ts";

const held = shownTask({ state: "HELD", reason: "badger is away", node: "badger" });

let rest: Rest;
let cli: Cli;

beforeEach(async () => {
  rest = await startRest();
  cli = createCli(rest.url);
  rest.control.put(held);
});

afterEach(() => rest.stop());

test("cordon, uncordon and rm take nodes by name, and one that fails does not hold up others", async () => {
  expect(await cli.output("cordon", "badger")).toBe(
    "badger is cordoned and accepts no new tasks (undo with blanket uncordon badger)\n",
  );
  expect(await cli.output("ls", "nodes")).toMatch(/^badger {2}dead,cordoned /m);
  const ended = await cli.blanket("uncordon", "otter", "badger");
  expect(ended).toMatchObject({ code: 4, out: "badger is accepting tasks again\n" });
  expect(await cli.blanket("rm", "node", "badger")).toMatchObject({
    code: 0,
    out: expect.stringContaining("badger was permanently removed"),
    err: expect.stringContaining("blanket token rotate"),
  });
  expect(await cli.output("ls", "nodes", "-q")).toBe("rabbit\n");
});

test("doctor tells what is wrong, in words and in JSON, and exits with 1", async () => {
  const ended = await cli.blanket("doctor");
  expect(ended).toMatchObject({ code: 1, err: "" });
  expect(ended.out).toMatch(
    /^bad +records +badger has been unreachable for .*\(blanket rm node badger\)$/m,
  );
  const { code, out } = await cli.blanket("doctor", "--json");
  expect(code).toBe(1);
  expect(JSON.parse(out)).toContainEqual({
    about: "types",
    state: "bad",
    text: expect.stringContaining("no such executor"),
  });
});

test("the health report has doctor's findings, each with its subject and command", async () => {
  const client = createClient({ url: rest.url });
  const { node, findings } = await client.healthReport().finally(() => client.close());
  const results = JSON.parse((await cli.blanket("doctor", "--json")).out);
  expect(node).toBe("rabbit");
  expect(findings.map(({ about, severity }) => [about, severity])).toEqual(
    results.map(({ about, state }) => [about, state]),
  );
  expect(findings.find(({ about }) => about === "records")).toMatchObject({
    subject: { kind: "node", name: "badger" },
    command: "blanket rm node badger",
  });
});

test("drain waits until the node runs nothing", async () => {
  const busy = shownWorker({ node: "rabbit", task: held.id });
  const others = shownWorker({ id: "badger-1", node: "badger", task: held.id });
  let workers = [busy, others];
  rest.control.workers = async () => workers;
  rest.control.count = async () => 0;
  const draining = cli.start(["drain", "rabbit"]);
  await eventually("it takes no work", async () => (await rest.control.node("rabbit")).cordoned);
  expect(draining.out()).toBe("");
  workers = [shownWorker({ node: "rabbit" }), others];
  expect(await draining.ended).toMatchObject({
    code: 0,
    out: "rabbit is drained and can be stopped\n",
  });
});

test("drain waits, too, for tasks of a node that tells of no workers", async () => {
  const asked: TaskFilter[] = [];
  rest.control.count = async (filter) => (asked.push(filter) === 1 ? 1 : 0);
  expect(await cli.blanket("drain", "badger")).toMatchObject({
    code: 0,
    err: expect.stringMatching(/^badger is still running 1 task\n.*ps --node badger.*\n$/),
  });
  expect(asked[0]).toEqual({ nodes: ["badger"], states: ["CLAIMED", "RUNNING", "HELD"] });
});

const losses = {
  votes: 5,
  stranded: 2,
  strandedIds: [held.id],
  strandedRecords: 0,
  blocked: 0,
  blockedBy: [],
  pinned: 0,
  filesLost: 3,
  scheduleLosses: [{ kind: "channel", name: "ops", schedules: ["backup", "report"] }],
};
const losesChannel = "the schedules backup, report would lose the channel ops";

test("drain, doctor and rm node report what depends on a node", async () => {
  rest.control.previewRemoval = async () => losses;
  rest.control.count = async () => 0;
  const [drain, evacuation, doctor] = await Promise.all([
    cli.blanket("drain", "badger"),
    cli.blanket("drain", "badger", "--evacuate"),
    cli.blanket("doctor"),
  ]);
  expect(drain.err).toMatch(/votes on 5 .* results of 3 .*--evacuate/);
  for (const { err } of [drain, evacuation]) expect(err).toContain(losesChannel);
  expect(doctor.out).toMatch(
    new RegExp(`^bad +votes +2 tasks stranded.*${held.id.slice(0, 8)}`, "m"),
  );

  const asked = startOnTerminal([launcher, "rm", "node", "badger"], { BLANKET_URL: rest.url });
  await eventually("it asks", () => asked.out().includes("[y/N]"));
  expect(asked.out()).toContain(losesChannel);
  asked.type("n\n");
  expect(await asked.ended).toBe(2);
  expect(await rest.control.nodes()).toHaveLength(2);

  expect(await cli.blanket("rm", "node", "badger")).toMatchObject({
    code: 2,
    err: expect.stringMatching(/would be lost[^]*pass -y/),
  });
  expect(await rest.control.nodes()).toHaveLength(2);

  expect(await cli.blanket("rm", "node", "badger", "-y")).toMatchObject({
    code: 0,
    err: expect.stringMatching(
      /2 unfinished tasks would be stranded.* 3 ended tasks would be lost/,
    ),
  });
});

test("doctor still reports on a node that cannot count stranded tasks yet", async () => {
  rest.control.previewRemoval = () =>
    Promise.reject(new BlanketError("STORE_UNAVAILABLE", "wait."));
  expect(await cli.blanket("doctor")).toMatchObject({
    out: expect.stringContaining("keeper"),
    err: "",
  });
});

test("rm node waits while votes move, and fails if they stop", async () => {
  const remaining = [9, 4, 4];
  rest.control.removeNode = async (id) => ({ id, ...losses, remaining: remaining.shift() ?? 0 });
  expect(await cli.blanket("rm", "node", "badger")).toMatchObject({
    code: 1,
    out: "",
    err: expect.stringContaining("4 votes could not be moved"),
  });
});

test("ls filters nodes and workers by their own states", async () => {
  const [worker] = await rest.control.addWorkers(["gpu"], 1);
  expect(await cli.output("ls", "nodes", "-q", "-s", "alive")).toBe("rabbit\n");
  expect(await cli.output("ls", "workers", "-q", "-s", "IDLE,paused")).toBe(`${worker?.id}\n`);
  expect(await cli.output("ls", "workers", "-q", "-s", "running")).toBe("");
  expectFailed(await cli.blanket("ls", "nodes", "-s", "alife"), 2, "did you mean alive?");
});

test("top prints JSON", async () => {
  expect(JSON.parse(await cli.output("top", "--json"))).toMatchObject({
    nodes: [{ name: "rabbit" }, { name: "badger" }],
    held: { count: 1, tasks: [{ id: held.id }] },
  });
});

test("rm ends all workers only when it is told twice, and takes no flags about tasks", async () => {
  await cli.output("worker", "-d", "-n", "2");
  expectFailed(await cli.blanket("rm", "worker", "all"), 2, "Remove 2 workers?");
  for (const args of [
    ["worker", "all", "-l", "1"],
    ["worker", "all", "-y", "--force"],
  ]) {
    expectFailed(await cli.blanket("rm", ...args), 2, "applies only to tasks, not to a worker");
  }
  expectFailed(await cli.blanket("rm", "node", "badger", "-t", "a"), 2, "not to a node");
  expect(await rest.control.workers()).toHaveLength(2);
  await cli.output("rm", "worker", "all", "-y");
  expect(await rest.control.workers()).toEqual([]);
});

test.each(["cancel", "pause", "resume", "retry", "rm", "wait"])(
  "%s refuses beside ids what narrows all",
  async (command) => {
    const refused = await cli.blanket(command, "0e4f", "-s", "WAITING");
    expectFailed(refused, 2, "--states can be used only with `all`");
    expect(await rest.control.find(held.id)).toEqual(held);
  },
);

test("wait --for RUNNING takes a task that has run since", async () => {
  rest.control.put(shownTask({ state: "SUCCESS", startedAt: "2026-11-24T00:00:00Z" }));
  expect(await cli.output("wait", "0e4f", "--for", "RUNNING")).toContain("succeeded");
});

test("run refuses --exit-code where it does not wait", async () => {
  const refused = await cli.blanket("run", "--exit-code", "--", "true");
  expectFailed(refused, 2, "--exit-code requires --wait, --follow or --get.");
  expect(rest.control.submissions).toEqual([]);
});

test("worker adds to the node that is named", async () => {
  expect(await cli.output("worker", "-d", "--node", "badger")).toMatch(/^1 worker on badger with /);
  expectFailed(await cli.blanket("worker", "-d", "--node", "otter"), 4, "no node is called otter");
});

test("why says what each node lacks", async () => {
  rest.control.put(shownTask());
  expect(await cli.output("why", "0e4f")).toBe(`0e4f61d2 bash_task is waiting: both slots are busy
  rabbit  alive  both slots are busy
The task will start as soon as a node can run it.
`);
});

test("what may make a task run twice is said and asked about first", async () => {
  expect(await cli.output("cancel", "0e4f")).toBe(
    "0e4f61d2 is held: badger is away (to give up on it now: blanket cancel --force 0e4f61d2)\n",
  );
  expectFailed(await cli.blanket("retry", "0e4f"), 5, "has not ended");
  const refused = await cli.blanket("retry", "--force", "0e4f");
  expectFailed(
    refused,
    2,
    "A HELD task may still be running on its node, so a retry could run it twice. Retry 1 task anyway?",
  );
  expect((await rest.control.find(held.id)).state).toBe("HELD");
  expect(await cli.output("retry", "--force", "-y", "0e4f")).toMatch(/^\w{8} is waiting\n$/);
  expect((await rest.control.find(held.id)).state).toBe("LOST");
});

test("cancel gives a held task up only with force", async () => {
  const says = "cannot be stopped from here. Cancel 1 task anyway?";
  expectFailed(await cli.blanket("cancel", "--force", "0e4f"), 2, says);
  expect(await cli.output("cancel", "--force", "-y", "0e4f")).toContain("0e4f61d2 is lost");
});
