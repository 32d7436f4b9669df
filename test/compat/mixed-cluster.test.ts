/**
 * Every node computes the first records of members and cleanups by itself. If two versions compute
 * them differently, all tasks still succeed, and only the count of conflicting records shows it.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { stringify } from "smol-toml";
import { expect, onTestFinished, test } from "vitest";

import { startTestCluster } from "../support/cluster.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { current, release, runCli, runCliJson, withinMs } from "./support/builds.ts";
import { call, callAs, createToken, script, succeeds, untilEnded } from "./support/requests.ts";
import { expectNoRejectedData } from "./support/upgrade.ts";

const poll = { timeout: withinMs };

const pipeline = {
  files_to_include: [["numbers"]],
  steps: {
    list: { command: "cp numbers items", uses: ["numbers"] },
    square: {
      each: { step: "list", file: "items" },
      command: "echo $((BLANKET_ITEM * BLANKET_ITEM)) > area",
      outputs: ["area"],
    },
    sum: { needs: ["square"], command: "[ $(($(cat inputs/square/*/area | paste -sd+))) = 29 ]" },
  },
};
const types = {
  pipeline,
  query: { command: "true", concurrency: { pool: "db", limit: 2 } },
  fragile: { command: "false", labels: { team: "data" }, cleanup: { command: "true" } },
  beat: { command: "true", schedule: [{ name: "beat", when: "@every 1s", overlap: "allow" }] },
};

test("two nodes of the release and one of this version compute the same records", async () => {
  const directory = await tempDirectory();
  const jobs = join(directory, "jobs");
  mkdirSync(jobs);
  for (const [name, keys] of Object.entries(types))
    writeFileSync(join(jobs, `${name}.toml`), stringify(keys));
  writeFileSync(join(jobs, "numbers"), "2\n3\n4\n");
  const config = join(directory, "node.toml");
  writeFileSync(config, 'slots = 4\ntimeout_max = "2h"\n');
  const builds = [release, release, current];
  const nodes = await startTestCluster(
    ["rabbit", "otter", "badger"].map((name, index) => {
      return { name, args: ["--config", config], program: [builds[index].launcher] };
    }),
  );
  onTestFinished(() => Promise.all(nodes.map((node) => node.dispose())));
  const [rabbit, , badger] = nodes;

  await runCliJson(current, ["apply", jobs, "--url", badger.url]);
  const token = await createToken(badger, { name: "student", scope: "submit", own: true });
  for (const node of nodes) {
    await expect.poll(() => call(node, "GET", "/token/"), poll).toHaveLength(1);
    for (const name of Object.keys(types))
      await expect
        .poll(() => call(node, "GET", `/task_type/${name}`), poll)
        .toMatchObject({ name });
  }

  async function runEachKind(node, build) {
    const array = { range: "1-12" };
    const limited = await callAs(token, node, "POST", "/task/", script("true", { array }));
    expect(limited.status).toBe(201);
    const groups = await Promise.all([
      node.submit(script("true", { array })),
      node.submit(script("true", { array: { ...array, pack: 3 } })),
      node.submit(script("true", { gang: 3 })),
      node.submit({ type: "pipeline" }),
      node.submit({ type: "query", array: { range: "1-4" } }),
    ]);
    const failing = await node.submit({ type: "fragile", array: { range: "1-3" } });
    const environment = { BLANKET_URL: node.url };
    for (const args of [
      ["--array", "1-6", "-f", `${jobs}:in`, "--", "cat in/numbers"],
      [join(jobs, "pipeline.toml")],
    ]) {
      const verb = args.length === 1 ? "submit" : "run";
      const { code, err } = await runCli(build, [verb, "--wait", ...args], environment);
      expect(code, err).toBe(0);
    }
    for (const { id } of [limited.body, ...groups]) await succeeds(node, id);
    expect(await untilEnded(node, failing.id)).toMatchObject({ group: { failed: 3 } });
  }
  await Promise.all([runEachKind(rabbit, release), runEachKind(badger, current)]);

  const list = (node) => call(node, "GET", "/task/?members=true&limit=10000");
  const count = async (isCounted) =>
    (await list(badger)).filter((task) => task.state === "SUCCESS" && isCounted(task)).length;
  await expect.poll(() => count(({ cleanupOf }) => cleanupOf), poll).toBe(6);
  await expect.poll(() => count(({ schedule }) => schedule), poll).toBeGreaterThan(2);
  await call(badger, "PATCH", "/schedule/beat", { paused: true });

  // A conflict is counted when a node receives the other version of a record.
  const states = async (node) => (await list(node)).map(({ id, state }) => `${id} ${state}`);
  const versions = async () => new Set((await Promise.all(nodes.map(states))).map(String)).size;
  await expect.poll(versions, poll).toBe(1);
  for (const node of nodes) await expectNoRejectedData(node);
});

test("a node of the release gives no timeout to a task of this version", async () => {
  const nodes = await startTestCluster([
    { name: "rabbit", program: [release.launcher] },
    { name: "otter", program: [current.launcher] },
    { name: "badger", program: [current.launcher] },
  ]);
  onTestFinished(() => Promise.all(nodes.map((node) => node.dispose())));
  const [rabbit, otter] = nodes;
  const directory = await tempDirectory();
  const steps = {
    own: { command: "true" },
    typed: { type: "bash_task" },
    brief: { command: "true", timeout: 60 },
    sensor: { wait_for: "true" },
  };
  writeFileSync(join(directory, "flow.toml"), stringify({ steps }));
  writeFileSync(join(directory, "fragile.toml"), stringify(types.fragile));
  await runCliJson(current, ["apply", directory, "--url", otter.url]);
  const there = { tags: ["node:rabbit"] };
  const submitted = await Promise.all([
    otter.submit(script("true", { ...there, name: "single" })),
    otter.submit(script("true", { ...there, array: { range: "1-2" } })),
    otter.submit({ type: "flow", ...there }),
    otter.submit({ type: "fragile", ...there, name: "fragile" }),
  ]);
  for (const { id } of submitted) await untilEnded(otter, id);

  const timeoutsOn = async (node) => {
    const tasks = await call(node, "GET", "/task/?members=true&limit=100");
    const ran = tasks.filter(({ startedTs, group }) => startedTs > 0 && !group);
    return ran.map(({ timeout }) => timeout).toSorted((a, b) => a - b);
  };
  // The step `brief`, the cleanup and the sensor have the three limits.
  const expected = [0, 0, 0, 0, 0, 0, 60, 600, 3_600];
  for (const node of [rabbit, otter]) {
    await expect.poll(() => timeoutsOn(node), poll).toEqual(expected);
    await expectNoRejectedData(node);
  }
});

test("a task or schedule with secrets or a shared port is refused beside a live node of the release", async () => {
  const nodes = await startTestCluster([
    { name: "rabbit", program: [release.launcher] },
    { name: "otter", program: [current.launcher] },
    { name: "badger", program: [current.launcher] },
  ]);
  onTestFinished(() => Promise.all(nodes.map((node) => node.dispose())));
  const [rabbit, , badger] = nodes;
  const task = script("true", { secrets: { WORD: "carrot" } });
  for (const response of [
    await badger.request("POST", "/task/", task),
    await badger.request("PUT", "/schedule/tick", { when: "@daily", task }),
  ])
    expect(await response.json()).toMatchObject({ code: "FEATURE_UNSUPPORTED" });
  expect((await rabbit.request("POST", "/task/", task)).status).toBe(400);
  const server = script("true", { ports: ["web:shared"] });
  for (const response of [
    await badger.request("POST", "/task/", server),
    await badger.request("PUT", "/schedule/api", { when: "@always", task: server }),
  ])
    expect(await response.json()).toMatchObject({ code: "FEATURE_UNSUPPORTED" });
  expect((await rabbit.request("POST", "/task/", server)).status).toBe(400);
  // The removal of the task with which the cluster has waited for its voters may be on its way.
  expect(await call(badger, "GET", "/task/?types=bash_task")).toEqual([]);

  // The files of a checkout are accepted, without their commit.
  const words = ["bash_task", "-e", "DEFAULT_COMMAND=true"];
  const files = ["-f", import.meta.filename, "-f", `${import.meta.dirname}/surface`];
  for (const node of [rabbit, badger]) {
    const sent = await runCliJson(current, ["submit", ...words, ...files, "--url", node.url]);
    expect(sent).toMatchObject({ files: expect.any(Array) });
    expect(JSON.stringify(sent)).not.toContain('"commit"');
  }
});
