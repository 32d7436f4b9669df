/**
 * Compares what a running node offers. One node of each version forms a cluster, because the peer
 * gauges have no samples on a single node.
 */
import { readdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { eventually } from "../../support/eventually.ts";
import type { TestNode } from "../../support/node.ts";
import { current, release, startNode, withinMs } from "../support/builds.ts";
import { call, getText, script, waitForFile } from "../support/requests.ts";
import { breakingChanges, removed } from "./compare.ts";
import { describeMetrics, metricsWithoutSamples } from "./metrics.ts";
import { describeOpenApi } from "./openapi.ts";

let oldNode: TestNode;
let newNode: TestNode;

const releaseTypes = join(release.directory, "task-types");

beforeAll(async () => {
  // "." is the node's data directory, into which a test writes a task type.
  const args = ["--types", ".", "--types", releaseTypes];
  oldNode = await startNode(release, { args: [...args, "--name", "old"] });
  const { token } = await call<{ token: string }>(oldNode, "POST", "/cluster/join-token");
  newNode = await startNode(current, { args: [...args, "--name", "new", "--join", token] });
});
afterAll(() => Promise.all([oldNode?.dispose(), newNode?.dispose()]));

test("REST routes, parameters, fields and enum values", async () => {
  const read = async (node: TestNode) => describeOpenApi(await call(node, "GET", "/openapi.json"));
  const before = await read(oldNode);
  expect(before.offered).toContain('GET /task/{id} 200 application/json $.state = "HELD"');
  expect(breakingChanges(before, await read(newNode))).toEqual([]);
});

test("metric names, types and labels", async () => {
  for (const [name, node] of Object.entries({ old: oldNode, new: newNode })) {
    // An ended task and a rejected request give the labelled counters their first samples.
    const { id } = await node.submit(script("true", { tags: [`node:${name}`] }));
    await node.reaches(id, "SUCCESS");
    await node.request("POST", "/task/", {});
  }
  const read = async (node: TestNode) => describeMetrics(await getText(node, "/metrics"));

  // The peer gauges appear after the first probe and the first sync.
  const readComplete = async () => {
    const surface = await read(oldNode);
    expect(metricsWithoutSamples(surface)).toEqual([]);
    return surface;
  };
  const before = await eventually("every old metric has a sample", readComplete, withinMs);
  expect(before).toContain("blanket_peer_rtt_seconds{node}");
  const missing = async () => removed(before, await read(newNode));
  // The release declared this counter as a gauge. Its name and values are the same.
  const corrected = ["TYPE process_cpu_seconds_total gauge"];
  await expect.poll(missing, { timeout: withinMs }).toEqual(corrected);
});

test("the release's task type files are still valid", async () => {
  const files = readdirSync(releaseTypes).filter((file) => file.endsWith(".toml"));
  expect(files).toContain("bash_task.toml");
  for (const file of files) {
    const type = await call(newNode, "GET", `/task_type/${basename(file, ".toml")}`);
    expect(type).toMatchObject({ valid: true, nodes: { new: expect.any(String) } });
  }
});

test("environment variables of a task", async () => {
  const [before, after] = await Promise.all([variables(oldNode, "old"), variables(newNode, "new")]);
  expect(before).toEqual(expect.arrayContaining(["BLANKET_TASK_ID", "BLANKET_CHECKPOINT"]));
  expect(removed(before, after)).toEqual([]);
});

/** Lists the variables of a second attempt, because only that has BLANKET_CHECKPOINT. */
async function variables(node: TestNode, name: string): Promise<readonly string[]> {
  const type = `variables_${name}`;
  const gate = join(node.dataDirectory, "gate");
  const command = `${waitForFile(gate)}; compgen -e; [ $BLANKET_ATTEMPT = 2 ]`;
  const toml = `command = ${JSON.stringify(command)}\nretry = { attempts = 2, delay = 0 }\n`;
  writeFileSync(join(node.dataDirectory, `${type}.toml`), toml);

  const { id } = await eventually("the type is loaded", () => node.submit({ type }));
  await node.reaches(id, "RUNNING");
  await call(node, "PUT", `/task/${id}/checkpoint`, { checkpoint: "half" });
  writeFileSync(gate, "");
  await node.reaches(id, "SUCCESS");
  return (await getText(node, `/task/${id}/log/raw`)).trimEnd().split("\n");
}
