/**
 * Compares what a running node offers. One node of each version forms a cluster, because the peer
 * gauges have no samples on a single node.
 */
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";

import { stringify } from "smol-toml";
import { afterAll, beforeAll, expect, test } from "vitest";

import { eventually } from "../../support/eventually.ts";
import { hookSecret, hookTable } from "../../support/hooks.ts";
import type { TestNode } from "../../support/node.ts";
import { writeNvidiaSmi } from "../../support/nvidia-smi.ts";
import { current, release, startNode, withinMs, type Build } from "../support/builds.ts";
import { call, deliver, getText, script, waitForFile } from "../support/requests.ts";
import { breakingChanges, removed, type Surface } from "./compare.ts";
import { describeMetrics, metricsWithoutSamples } from "./metrics.ts";
import { describeOpenApi } from "./openapi.ts";

let oldNode: TestNode;
let newNode: TestNode;

const releaseTypes = join(release.directory, "task-types");

function start(build: Build, name: string, ...more: readonly string[]): Promise<TestNode> {
  const dataDirectory = mkdtempSync(join(tmpdir(), "blanket-node-"));
  // The plug-in never answers, which is enough to give its gauges a sample.
  const config = {
    channels: { [name]: { kind: "task", type: `message_${name}` } },
    plugins: {
      silent: { kind: "driver", command: ["sh", "-c", "cat > /dev/null; true"], timeout: "1h" },
    },
  };
  writeFileSync(join(dataDirectory, "node.conf"), stringify(config));
  // "." is the node's data directory, into which the tests write task types.
  const args = ["--config", "node.conf", "--types", ".", "--types", releaseTypes];
  writeNvidiaSmi(dataDirectory, { cards: [{}] });
  const environment = { PATH: `${dataDirectory}:${process.env["PATH"]}` };
  return startNode(build, {
    dataDirectory,
    environment,
    args: [...args, "--name", name, ...more],
  });
}

beforeAll(async () => {
  oldNode = await start(release, "old");
  const { token } = await call<{ token: string }>(oldNode, "POST", "/cluster/join-token");
  newNode = await start(current, "new", "--join", token);
});
afterAll(() => Promise.all([oldNode?.dispose(), newNode?.dispose()]));

test("REST routes, parameters, fields and enum values", async () => {
  const read = async (node: TestNode) => describeOpenApi(await call(node, "GET", "/openapi.json"));
  const before = await read(oldNode);
  expect(before.offered).toContain('GET /task/{id} 200 application/json $.state = "HELD"');
  expect(before.offered).toContain("GET /pool/{name} 200 application/json $.limit");
  expect(breakingChanges(before, await read(newNode))).toEqual([]);
});

test("metric names, types and labels", async () => {
  for (const [name, node] of Object.entries({ old: oldNode, new: newNode })) {
    // A message, an ended task and a rejected request give the labelled counters their samples.
    await writeType(node, `message_${name}`, { command: printVariables(node, "message") });
    const notify = { on: ["success"], to: [name] };
    const { id } = await node.submit(script("true", { tags: [`node:${name}`], notify }));
    await node.reaches(id, "SUCCESS");
    await node.request("POST", "/task/", {});
  }
  await call(oldNode, "PUT", "/pool/db/limit", { limit: 1 });
  await call(oldNode, "PUT", "/schedule/hello", { when: "@yearly", task: script("true") });
  await deliverToEach(oldNode, newNode);
  // Nodes send directly until their gossip streams are open, so each try needs a new broadcast.
  const read = async (node: TestNode) => {
    await node.submit(script("true", { tags: ["nobody"] }));
    return describeMetrics(await getText(node, "/metrics"));
  };

  // The peer gauges appear after the first probe and the first sync.
  const readComplete = async () => {
    const surface = await read(oldNode);
    expect(metricsWithoutSamples(surface)).toEqual([]);
    return surface;
  };
  const before = await eventually("every old metric has a sample", readComplete, withinMs);
  expect(before).toContain("blanket_peer_rtt_seconds{node}");
  expect(before).toContain("blanket_pool_holders{pool}");
  const missing = async () => removed(before, await read(newNode)).toSorted();
  // The changelog of 0.6.0 has the upgrade step for these deprecated names.
  const dropped = [
    "TYPE blanket_news_missed_total counter",
    "TYPE blanket_peer_equal_seconds gauge",
    "TYPE blanket_peer_gaps gauge",
    "TYPE blanket_slots_total gauge",
    "blanket_news_missed_total{}",
    "blanket_peer_equal_seconds{node}",
    "blanket_peer_gaps{node}",
    "blanket_slots_total{}",
  ];
  await expect.poll(missing, { timeout: withinMs, interval: 500 }).toEqual(dropped);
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

test("environment variables of members, scheduled runs, cleanups and messages", async () => {
  const [before, after] = await Promise.all([
    roleVariables(oldNode, "old"),
    roleVariables(newNode, "new"),
  ]);
  expect(before).toEqual(
    expect.arrayContaining([
      "array BLANKET_ITEM",
      "array FIRST_COUNT",
      "gang BLANKET_RANK",
      "scheduled BLANKET_SCHEDULED_AT",
      "message NOTIFY_EVENT",
    ]),
  );
  expect(before).toContain("teardown BLANKET_RUN_STATE");
  expect(removed(before, after)).toEqual([]);
});

/** Gives the counter of hook deliveries a sample on both nodes. */
async function deliverToEach(first: TestNode, second: TestNode): Promise<void> {
  await call(first, "PUT", "/secret/GIT_HOOK", { value: hookSecret });
  await call(first, "PUT", "/task_type/build", { toml: `command = "true"${hookTable()}` });
  for (const node of [first, second]) {
    const isAccepted = async () => (await deliver(node, { to: node.url })).status < 300;
    await eventually("the node accepts a delivery", isAccepted, withinMs);
  }
}

/** Only this node has the type, so its tasks run there. */
async function writeType(node: TestNode, type: string, keys: object): Promise<void> {
  writeFileSync(join(node.dataDirectory, `${type}.toml`), stringify(keys));
  const isLoaded = async () =>
    (await call<{ valid: boolean }>(node, "GET", `/task_type/${type}`)).valid;
  await eventually(`the type ${type} is loaded`, isLoaded);
}

/** Lists the variables of a second attempt, because only that has BLANKET_CHECKPOINT. */
async function variables(node: TestNode, name: string): Promise<Surface> {
  const type = `variables_${name}`;
  const gate = join(node.dataDirectory, "gate");
  const command = `${waitForFile(gate)}; compgen -e; [ $BLANKET_ATTEMPT = 2 ]`;
  await writeType(node, type, { command, retry: { attempts: 2, delay: 0 } });

  const { id } = await node.submit({ type });
  await node.reaches(id, "RUNNING");
  await call(node, "PUT", `/task/${id}/checkpoint`, { checkpoint: "half" });
  writeFileSync(gate, "");
  await node.reaches(id, "SUCCESS");
  return (await getText(node, `/task/${id}/log/raw`)).trimEnd().split("\n");
}

/** A command that writes "ROLE VARIABLE" lines. The file appears only when it is complete. */
function printVariables({ dataDirectory }: TestNode, role: string): string {
  return `compgen -e -P '${role} ' > list; mv list '${join(dataDirectory, role)}.variables'`;
}

/** Lists the variables that a task gets for its role, such as being a member of a gang. */
async function roleVariables(node: TestNode, name: string): Promise<Surface> {
  const print = (role: string) => ({ command: printVariables(node, role) });
  const steps = {
    first: { command: 'echo COUNT=1 > "$BLANKET_OUTPUT"' },
    array: { ...print("array"), needs: ["first"], array: "1-1" },
    gang: { ...print("gang"), gang: 1 },
    failing: { command: "false", cleanup: print("cleanup") },
    teardown: { ...print("teardown"), needs: ["failing"], if: "always" },
  };
  await writeType(node, `message_${name}`, print("message"));
  await writeType(node, `scheduled_${name}`, print("scheduled"));
  await writeType(node, `roles_${name}`, { steps });
  await node.submit({ type: `roles_${name}`, notify: { on: ["failure"], to: [name] } });
  await call(node, "PUT", `/schedule/${name}`, {
    when: "@yearly",
    task: { type: `scheduled_${name}` },
  });
  await call(node, "POST", `/schedule/${name}/run`);

  const read = () =>
    ["array", "gang", "cleanup", "teardown", "scheduled", "message"].flatMap((role) =>
      readFileSync(join(node.dataDirectory, `${role}.variables`), "utf8")
        .trimEnd()
        .split("\n"),
    );
  return eventually("every role has listed its variables", read, withinMs);
}
