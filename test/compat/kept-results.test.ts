/**
 * Goal: a model that nobody fetched is there after 400 days, also beside a node of the release.
 * Method: real nodes under libfaketime. A task of the release expires, which shows that a node
 * has looked for old tasks.
 */
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, onTestFinished, test } from "vitest";

import { startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { fakeTimeEnvironment } from "../support/hosts/parts.ts";
import { needs } from "../support/needs.ts";
import { startTestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { current, release, runCli } from "./support/builds.ts";
import { getText, script, succeeds } from "./support/requests.ts";
import { expectNoRejectedData } from "./support/upgrade.ts";

const train = "echo weights > model.bin";
const timeout = 300_000;

async function fakeClock() {
  const file = join(await tempDirectory(), "clock");
  function set(offset: string): void {
    writeFileSync(`${file}.new`, offset);
    renameSync(`${file}.new`, file);
  }
  set("+0");
  const variables = Object.entries(fakeTimeEnvironment(file)).map((pair) => pair.join("="));
  return { set, programOf: ({ launcher }) => ["env", ...variables, launcher] };
}

async function ran(node, body: object): Promise<string> {
  const { id } = await node.submit(body);
  await succeeds(node, id);
  return id;
}

async function untilDeleted(node, id: string): Promise<void> {
  const isDeleted = async () => (await node.request("GET", `/task/${id}`)).status === 404;
  await eventually("the old task is deleted", isDeleted, 150_000);
}

describe("after 400 days", () => {
  needs("faketime");

  test("an upgraded node has the model", { timeout }, async () => {
    const { set, programOf } = await fakeClock();
    let node = await startTestNode({ program: programOf(release) });
    onTestFinished(() => node.dispose());
    const old = await ran(node, script(train));
    await node.kill("SIGTERM");
    node = await node.restart([], programOf(current));
    const model = await ran(node, script(train, { outputs: ["model.bin"] }));
    const show = async (id: string) => (await runCli(current, ["show", id, "--url", node.url])).out;
    expect(await show(old)).toMatch(/^kept +until 20\d\d-/m);
    expect(await show(model)).toMatch(/^kept +until it is removed/m);
    set("+400d");
    await untilDeleted(node, old);
    expect(await getText(node, `/results/${model}/model.bin`)).toBe("weights\n");
  });

  test("a node of the release has the models that it ran", { timeout }, async () => {
    const { set, programOf } = await fakeClock();
    const nodes = await startTestCluster([
      { name: "rabbit", args: ["--tags", "old"], program: programOf(release) },
      { name: "otter", program: programOf(current) },
      { name: "badger", program: programOf(release) },
    ]);
    onTestFinished(() => Promise.all(nodes.map((node) => node.dispose())));
    const [rabbit, otter] = nodes;
    const old = await ran(rabbit, script(train));
    const model = await ran(otter, script(train, { tags: ["old"] }));
    const sweep = await ran(otter, script(train, { tags: ["old"], array: { range: "1-2" } }));
    await succeeds(rabbit, sweep);
    for (const node of nodes) await expectNoRejectedData(node);
    // Only the nodes of the release decide what goes.
    await otter.kill("SIGTERM");
    set("+400d");
    await untilDeleted(rabbit, old);
    expect(await getText(rabbit, `/results/${model}/model.bin`)).toBe("weights\n");
    expect((await rabbit.task(sweep)).group.succeeded).toBe(2);
  });
});
