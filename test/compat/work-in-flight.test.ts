/**
 * A cluster of the release is upgraded node by node while a schedule ticks, a pool is full, and
 * arrays and a workflow are under way. One wave of each is held across every restart, and the next
 * wave starts after it. So work passes through each mix of the two versions. More features
 * share this upgrade; see support/features-in-flight.ts.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { stringify } from "smol-toml";
import { expect, test } from "vitest";

import type { PoolView } from "../../src/core/pool/view.ts";
import type { ScheduleView } from "../../src/core/schedule/view.ts";
import type { TaskTypeView } from "../../src/core/task-type/type-view.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import { eventually } from "../support/eventually.ts";
import type { TestNode } from "../support/node.ts";
import { witnessed } from "../support/schedule-witness.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { current, release, runCliJson, withinMs, type Build } from "./support/builds.ts";
import { readDefinitions } from "./support/definitions.ts";
import { startFeatures } from "./support/features-in-flight.ts";
import { createGates, type Gates } from "./support/gates.ts";
import { withLicense } from "./support/preemption.ts";
import { usePython } from "./support/python.ts";
import { call, getText, script, succeeds } from "./support/requests.ts";
import { expectNoRejectedData, names, startReleaseCluster } from "./support/upgrade.ts";

usePython();

const poolLimit = 2;
const maxParallel = 3;
const tickMs = 1_000;
const poll = { timeout: withinMs };
/** The many steps add up to over four minutes on a busy machine. Each wait has its own limit. */
const timeout = 420_000;

/** `steps` is the number of the workflow's tasks that have started when the wave is held. */
const waves = [
  { steps: 1, upgrade: { index: 0, signal: "SIGTERM" } },
  { steps: 4, upgrade: { index: 1, signal: "SIGKILL" } },
  { steps: 5, upgrade: { index: 2, signal: "SIGTERM" } },
  { steps: 6 },
] as const;

function writeTypes(directory: string, gates: Gates): string {
  const step = (command: string) => `set -e\n${gates.hold("workflow")}\n${command}`;
  const types = {
    beat: {
      command: `echo "$BLANKET_SCHEDULED_AT" >> '${directory}/'"$BLANKET_SCHEDULE"`,
      schedule: [
        { name: "beat", when: "@every 1s", overlap: "allow", catch_up: "all", keep_runs: 1_000 },
      ],
    },
    login: {
      command: 'bash login.sh "$PASSWORD"',
      secrets: ["PASSWORD"],
      files_to_include: [["login.sh"]],
    },
    session: { command: `${gates.hold("session")}\necho "$PASSWORD"`, secrets: ["PASSWORD"] },
    query: { command: gates.hold("pool"), concurrency: { pool: "db", limit: 5 } },
    squares: {
      steps: {
        seed: {
          command: 'seq 2 4 > numbers; echo UNIT=m2 > "$BLANKET_OUTPUT"',
          outputs: ["numbers"],
        },
        list: { needs: ["seed"], command: step("cp inputs/seed/numbers items") },
        square: {
          each: { step: "list", file: "items" },
          command: step("echo $((BLANKET_ITEM * BLANKET_ITEM)) > area"),
          outputs: ["area"],
        },
        sum: {
          needs: ["square"],
          command: step(
            'echo AREA=$(($(cat inputs/square/*/area | paste -sd+))) > "$BLANKET_OUTPUT"',
          ),
        },
        report: {
          needs: ["seed", "sum"],
          command: step("echo $(cat inputs/seed/numbers): $SUM_AREA $SEED_UNIT"),
        },
      },
    },
  };
  const jobs = join(directory, "jobs");
  mkdirSync(jobs);
  for (const [name, keys] of Object.entries(types)) {
    writeFileSync(join(jobs, `${name}.toml`), stringify(keys));
  }
  // Logs mask a secret, so this prints it in upper case.
  writeFileSync(join(jobs, "login.sh"), 'echo "${1^^}"\n');
  return jobs;
}

test("the work of the release survives an upgrade", { timeout }, async () => {
  const directory = await tempDirectory();
  const gates = createGates(directory);
  const jobs = writeTypes(directory, gates);
  const flags = ["--slots", "18", ...(await withLicense())];
  const { nodes, replace } = await startReleaseCluster(release, flags);
  // A node keeps its port when it restarts, so requests through this one stay valid.
  const rabbit = nodes[0] as TestNode;
  const cli = (build: Build, args: readonly string[], stdin?: string) =>
    runCliJson(build, args, { BLANKET_URL: rabbit.url }, stdin);
  const ticks = (schedule: string) => witnessed(join(directory, schedule));

  await cli(release, ["secret", "set", "PASSWORD"], "hunter2");
  await cli(release, ["apply", jobs]);
  await cli(release, ["pool", "set", "db", String(poolLimit)]);
  const paused = { when: "@every 1s", paused: true, task: { type: "beat" } };
  await call(rabbit, "PUT", "/schedule/dormant", paused);
  const features = await startFeatures({ nodes, gates, directory });
  const definitions = await readDefinitions(rabbit);
  await expectLogins(nodes, "HUNTER2");

  // One member on each node runs through the whole upgrade.
  const holders = async () =>
    Object.keys((await call<TaskTypeView>(rabbit, "GET", "/task_type/session")).nodes);
  await expect.poll(holders, poll).toHaveLength(names.length);
  const sessions = await rabbit.submit({ type: "session", array: { everyNode: true } });
  const range = `1-${waves.length * maxParallel}`;
  const array = await rabbit.submit(script(gates.hold("array"), { array: { range, maxParallel } }));
  const dependent = await rabbit.submit(script("true", { after: [array.id] }));
  const workflow = await rabbit.submit({ type: "squares" });
  // Permits go out by age, so the node that restarts has the holders.
  const queries: TaskView[] = [];
  for (let count = 0; count < waves.length * poolLimit; count++) {
    const name = names[Math.floor(count / poolLimit) % names.length];
    queries.push(await rabbit.submit({ type: "query", tags: [`node:${name}`] }));
  }
  await gates.untilStarted("session", names.length);
  await eventually("the first tick has run", () => ticks("beat").length > 0, withinMs);

  for (const [wave, { steps, ...rest }] of waves.entries()) {
    const started = {
      pool: (wave + 1) * poolLimit,
      array: (wave + 1) * maxParallel,
      workflow: steps,
    };
    for (const [kind, count] of Object.entries(started)) await gates.untilStarted(kind, count);
    for (const feature of features) await feature.untilHeld?.(wave);
    if ("upgrade" in rest) await replace(rest.upgrade.index, current, rest.upgrade.signal);

    const now = Date.now();
    await eventually("the schedule ticks", () => ticks("beat").some((at) => at > now), withinMs);
    const waiting = queries.length - started.pool;
    await expectPool(nodes, { held: poolLimit, waiting });
    expect(await rabbit.task(dependent.id)).toMatchObject({ attempt: 0 });
    await Promise.all(features.map((feature) => feature.check(wave)));
    for (const [kind, count] of Object.entries(started)) {
      expect(gates.starts(kind), kind).toHaveLength(count);
      gates.open(kind);
    }
  }
  gates.open("session");

  for (const node of nodes) {
    for (const { id } of [sessions, array, dependent, workflow, ...queries])
      await succeeds(node, id);
  }
  const members = ({ id }: TaskView) => call<TaskView[]>(rabbit, "GET", `/task/?parent=${id}`);
  const steps = await members(workflow);
  const held = {
    session: await members(sessions),
    array: await members(array),
    workflow: steps.filter(({ step }) => step !== "seed"),
    pool: queries,
  };
  for (const [kind, tasks] of Object.entries(held)) {
    expect(gates.starts(kind).toSorted(), kind).toEqual(tasks.map(({ id }) => id).toSorted());
  }
  expect([gates.peak("pool"), gates.peak("array")]).toEqual([poolLimit, maxParallel]);
  await expectPool(nodes, { held: 0, waiting: 0 });
  const report = steps.find(({ step }) => step === "report") as TaskView;
  expect(await getText(rabbit, `/task/${report.id}/log/raw`)).toBe("2 3 4: 29 m2\n");
  // The release's keepers still masked the secret.
  for (const { id } of held.session)
    expect(await getText(rabbit, `/task/${id}/log/raw`)).toBe("***\n");

  // The definitions are intact, and can be used and changed.
  for (const node of nodes) expect(await readDefinitions(node)).toMatchObject(definitions);
  expect(JSON.stringify(await cli(current, ["apply", jobs])).match(/(?<="result":")\w+/g)).toEqual(
    // Five types and one schedule.
    Array.from({ length: 6 }, () => "unchanged"),
  );
  await expectLogins(nodes, "HUNTER2");
  await cli(current, ["secret", "set", "PASSWORD"], "carrot");
  await expectLogins([rabbit], "CARROT");
  await cli(current, ["pool", "reset", "db"]);
  const more = await rabbit.submit({ type: "query", array: { range: "1-5" } });
  await gates.untilStarted("pool", queries.length + 5);
  gates.open("pool");
  await succeeds(rabbit, more.id);
  expect(ticks("dormant")).toEqual([]);
  await cli(current, ["schedule", "resume", "dormant"]);
  await eventually("the resumed schedule ticks", () => ticks("dormant").length > 0, withinMs);

  await Promise.all(features.map((feature) => feature.finish()));
  await expectEveryTickOnce(rabbit, () => ticks("beat"));
  for (const node of nodes) await expectNoRejectedData(node);
});

/** Each node runs an applied type, which needs its included file and the secret. */
async function expectLogins(nodes: readonly TestNode[], password: string): Promise<void> {
  for (const [index, node] of nodes.entries()) {
    const hasType = async () => (await node.request("GET", "/task_type/login")).ok;
    await eventually("the node has the type", hasType, withinMs);
    const { id } = await node.submit({ type: "login", tags: [`node:${names[index]}`] });
    await succeeds(node, id);
    expect(await getText(node, `/task/${id}/log/raw`)).toBe(`${password}\n`);
  }
}

async function expectPool(nodes: readonly TestNode[], expected: object): Promise<void> {
  for (const node of nodes) {
    const read = async () => {
      const { holders, waiting } = await call<PoolView>(node, "GET", "/pool/db");
      return { held: holders.length, waiting };
    };
    await expect.poll(read, poll).toEqual(expected);
  }
}

async function expectEveryTickOnce(node: TestNode, ticks: () => readonly number[]): Promise<void> {
  const [first = 0] = ticks();
  const count = Math.floor((Date.now() - first) / tickMs);
  const due = Array.from({ length: count }, (_, index) => first + index * tickMs);
  await expect.poll(() => due.filter((at) => !ticks().includes(at)), poll).toEqual([]);

  // Before the pause, which skips a tick that has just become due.
  expect((await call<ScheduleView>(node, "GET", "/schedule/beat")).skipped).toEqual([]);
  await call(node, "PATCH", "/schedule/beat", { paused: true });
  // A second run of a tick could still be waiting.
  for (const { id } of await call<TaskView[]>(node, "GET", "/task/?schedule=beat")) {
    await succeeds(node, id);
  }
  const all = ticks();
  expect(all).toEqual([...new Set(all)]);
}
