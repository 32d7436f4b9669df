/**
 * A cluster of the release is upgraded node by node while tasks arrive through every node. The
 * tasks record their own runs in a file, so the count does not rely on what the nodes report.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import type { TaskView } from "../../src/core/task/task-view.ts";
import { eventually } from "../support/eventually.ts";
import type { TestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { current, release, withinMs } from "./support/builds.ts";
import { startLoad } from "./support/load.ts";
import { listTasks, script, waitForFile } from "./support/requests.ts";
import { expectNoRejectedData, names, startReleaseCluster } from "./support/upgrade.ts";

const slots = 4;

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
  const { nodes, replace } = await startReleaseCluster(release, ["--slots", String(slots)]);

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
    await replace(index, build, signal);
    await load.untilFullRound();
  }
  await load.stop();
  writeFileSync(gate, "");

  const tasks = await untilAllAgreeOnEnd(nodes);
  const runs = readFileSync(runsFile, "utf8").trimEnd().split("\n");
  const ranIds = runs.map((line) => line.slice(0, line.indexOf(" ")));
  expect(ranIds).toEqual([...new Set(ranIds)]);
  const expected = [...longRuns, ...load.expected.values()];
  expect(runs).toEqual(expect.arrayContaining(expected));
  // This also covers tasks whose response was lost: each ran once and is listed, or did neither.
  const listedIds = tasks.map(({ id }) => id);
  expect(ranIds.toSorted()).toEqual(listedIds.toSorted());
  for (const node of nodes) await expectNoRejectedData(node);
});

function untilAllAgreeOnEnd(nodes: readonly TestNode[]): Promise<readonly TaskView[]> {
  const agreed = async () => {
    const [first = [], ...others] = await Promise.all(nodes.map(listTasks));
    expect(first.filter(({ state }) => state !== "SUCCESS")).toEqual([]);
    for (const tasks of others) expect(tasks).toEqual(first);
    return first;
  };
  return eventually("all nodes list the same tasks, all successful", agreed, withinMs);
}
