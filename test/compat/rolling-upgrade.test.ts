/**
 * A cluster of the release is upgraded node by node while tasks arrive through every node. The
 * tasks record their own runs in a file, so the count does not rely on what the nodes report.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import type { NodeView } from "../../src/core/membership/node-view.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import { startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import type { TestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { current, release, withinMs, type Build } from "./support/builds.ts";
import { startLoad } from "./support/load.ts";
import { call, getText, listTasks, script, waitForFile } from "./support/requests.ts";

const names = ["rabbit", "otter", "badger"];
const slots = 4;
const args = ["--slots", String(slots)];

/** The second step rolls the first node back, as an operator would after a bad upgrade. */
const steps = [
  { index: 0, build: current, signal: "SIGTERM" },
  { index: 0, build: release, signal: "SIGKILL" },
  { index: 1, build: current, signal: "SIGKILL" },
  { index: 2, build: current, signal: "SIGTERM" },
  { index: 0, build: current, signal: "SIGTERM" },
] as const;

test("a rolling upgrade with a rollback under load drops no task and runs none twice", async () => {
  const directory = await tempDirectory();
  const [runsFile, gate] = [join(directory, "runs"), join(directory, "gate")];
  const members = names.map((name) => ({ name, args, program: [release.launcher] }));
  const nodes = [...(await startTestCluster(members))];
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.dispose()))));

  // One task on each node runs through the whole upgrade.
  const longRuns = await Promise.all(
    nodes.map(async (node, index) => {
      const command = `echo "$BLANKET_TASK_ID long" >> '${runsFile}'; ${waitForFile(gate)}`;
      const { id } = await node.submit(script(command, { tags: [`node:${names[index]}`] }));
      await node.reaches(id, "RUNNING");
      return `${id} long`;
    }),
  );

  const load = startLoad([...nodes], names, runsFile);
  onTestFinished(() => load.stop());
  await load.untilFullRound();
  for (const { index, build, signal } of steps) {
    const node = nodes[index] as TestNode;
    await expectNoRejectedData(node);
    await node.kill(signal);
    nodes[index] = await node.restart(args, [build.launcher]);
    await untilSeenRunning(nodes, names[index] as string, build);
    await load.untilFullRound();
  }
  await load.stop();
  writeFileSync(gate, "");

  const tasks = await untilAllAgreeOnEnd(nodes);
  const runs = readFileSync(runsFile, "utf8").trimEnd().split("\n");
  const ranIds = runs.map((line) => line.slice(0, line.indexOf(" ")));
  expect(ranIds).toEqual([...new Set(ranIds)]);
  // The rollback loses the tasks that rabbit's second keeper had. They may or may not have run.
  const lost = tasks.filter(({ state }) => state === "LOST");
  expect(lost.filter(({ node }) => node !== "rabbit")).toEqual([]);
  // A slot may be reused before the end of its previous task is on disk.
  expect(lost.length).toBeLessThanOrEqual(2 * slots);
  const isKept = (line: string) => !lost.some(({ id }) => line.startsWith(id));
  const expected = [...longRuns, ...[...load.expected.values()].filter(isKept)];
  expect(runs).toEqual(expect.arrayContaining(expected));
  // This also covers tasks whose response was lost: each ran once and is listed, or did neither.
  const listedIds = tasks.map(({ id }) => id);
  expect(ranIds.filter(isKept).toSorted()).toEqual(listedIds.filter(isKept).toSorted());
  for (const node of nodes) await expectNoRejectedData(node);
});

async function untilSeenRunning(nodes: readonly TestNode[], name: string, { version }: Build) {
  for (const node of nodes) {
    const isSeen = async () => {
      const members = await call<NodeView[]>(node, "GET", "/node/");
      const isUpdated = members.some((one) => one.name === name && one.version === version);
      return isUpdated && members.every(({ state }) => state === "alive");
    };
    await eventually(
      `${node.url} sees all nodes alive and ${name} on ${version}`,
      isSeen,
      withinMs,
    );
  }
}

function untilAllAgreeOnEnd(nodes: readonly TestNode[]): Promise<readonly TaskView[]> {
  const agreed = async () => {
    const [first = [], ...others] = await Promise.all(nodes.map(listTasks));
    expect(first.filter(({ state }) => state !== "SUCCESS" && state !== "LOST")).toEqual([]);
    for (const tasks of others) expect(tasks).toEqual(first);
    return first;
  };
  return eventually("all nodes list the same tasks, all successful or lost", agreed, withinMs);
}

/** These counters rise if one version cannot read the other's messages or records. */
async function expectNoRejectedData(node: TestNode): Promise<void> {
  const lines = (await getText(node, "/metrics")).split("\n");
  const counters = [
    "frames_refused",
    "records_damaged",
    "records_conflicting",
    "records_quarantined",
  ];
  for (const name of counters.map((counter) => `blanket_${counter}_total`)) {
    expect(lines.find((line) => line.startsWith(`${name} `))).toBe(`${name} 0`);
  }
}
