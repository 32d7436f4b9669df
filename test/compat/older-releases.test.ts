/** Nodes before the release are refused while they run, and have two ways up (docs/install.md). */
import { expect, onTestFinished, test, vi } from "vitest";

import { baselineRelease } from "../../src/core/features.ts";
import { limits } from "../../src/core/limits.ts";
import { joinTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { current, release, releaseAt, runCli, startNode, withinMs } from "./support/builds.ts";
import { readDefinitions } from "./support/definitions.ts";
import { fill, listAll, runSchedule, totalOf } from "./support/fill.ts";
import { createGates } from "./support/gates.ts";
import {
  addWorker,
  call,
  getText,
  outputOf,
  sameTask,
  script,
  submitWithFiles,
  succeeds,
} from "./support/requests.ts";
import { expectNoRejectedData, names, startReleaseCluster } from "./support/upgrade.ts";

const poll = { timeout: withinMs };
const args = ["--slots", "2"];

const statusOf = (node) => call(node, "GET", "/ops/status/");
const statesOn = async (node) =>
  Object.fromEntries((await call(node, "GET", "/node/")).map(({ name, state }) => [name, state]));

async function untilAllAlive(nodes): Promise<void> {
  const alive = Object.fromEntries(names.map((name) => [name, "alive"]));
  for (const node of nodes) await expect.poll(() => statesOn(node), poll).toEqual(alive);
}

/** Runs this version's `doctor`, which must give the remedy for the node with this name. */
async function expectRemedy({ url }, name: string, { version }): Promise<void> {
  const { code, out } = await runCli(current, ["doctor", "--url", url]);
  expect(code, out).toBe(1);
  expect(out.replaceAll(/\s+/g, " ")).toMatch(
    new RegExp(`${name} runs ${version}, which is too old.*${baselineRelease.commit}`),
  );
  expect(out).not.toContain(`rm node ${name}`);
}

test("0.4.0 is refused, and comes up node by node through the release", async () => {
  const old = releaseAt("0.4.0");
  const { nodes, start, replace } = await startReleaseCluster(old, args);
  const gates = createGates(await tempDirectory());
  const running = await Promise.all(
    names.map((name) => nodes[0].submit(script(gates.hold("long"), { tags: [`node:${name}`] }))),
  );
  await gates.untilStarted("long", names.length);
  await expectRemedy(nodes[1], "otter", old);

  // An operator skips the release on one node, and then follows the advice.
  await nodes[0].kill("SIGTERM");
  await start(0, current);
  await expect.poll(async () => (await statusOf(nodes[0])).refusedNodes, poll).toHaveLength(2);
  expect(await statusOf(nodes[0])).toMatchObject({ peers: [] });
  const cli = (...words) => runCli(current, [...words, "--url", nodes[0].url]);
  await nodes[0].reaches(running[1].id, "HELD");
  // If the silent connection drops, the old node counts as dead until its next hello.
  await vi.waitFor(async () => {
    expect(await call(nodes[0], "GET", "/node/otter")).toMatchObject({ isRefused: true });
    await expectRemedy(nodes[0], "otter", old);
    expect((await cli("ls", "nodes")).out).toMatch(/^otter +too-old /m);
    expect((await cli("why", running[1].id)).err).toContain("otter runs 0.4.0, which is too old");
  }, poll);
  await nodes[0].kill("SIGTERM");
  await start(0, release);

  for (const index of [1, 2]) await replace(index, release, "SIGTERM");
  for (const index of [0, 1, 2]) await replace(index, current, "SIGTERM");
  gates.open("long");
  for (const { id } of running) await succeeds(nodes[0], id);
  expect(gates.starts("long")).toHaveLength(names.length);
  for (const node of nodes) await expectNoRejectedData(node);
});

test("a stopped cluster of 0.2.0 starts on this version with all its data", async () => {
  const old = releaseAt("0.2.0");
  const { nodes, start } = await startReleaseCluster(old, args);
  await call(nodes[0], "PUT", "/secret/PASSWORD", { value: "hunter2" });
  const { workflow, array, repair } = await fill(old, nodes[0]);
  const made = await Promise.all(
    names.map((name) =>
      nodes[0].submit(script(`echo ${name} | tee result`, { tags: [`node:${name}`] })),
    ),
  );
  for (const node of nodes) for (const { id } of made) await succeeds(node, id);
  const later = script("cat sent", { tags: ["later"] });
  const waiting = await submitWithFiles(nodes[1], later, { sent: "uploaded\n" });
  await nodes[0].reaches(waiting.id, "WAITING");
  const read = async (node) => [await readDefinitions(node), await totalOf(node, workflow)];
  const [before, tasks] = [await read(nodes[0]), await listAll(nodes[0])];

  for (const node of nodes) await node.kill("SIGTERM");
  for (const index of nodes.keys()) await start(index, current);
  await untilAllAlive(nodes);

  // The type files ship with the node, and a copy may have been made since.
  const expected = tasks.map(({ typeDigest: _digest, copies: _copies, ...task }) => sameTask(task));
  for (const node of nodes) {
    expect(await statusOf(node)).not.toHaveProperty("refusedNodes");
    expect(await read(node)).toMatchObject(before);
    expect(await listAll(node)).toMatchObject(expected);
    for (const [index, { id }] of made.entries()) {
      expect(await outputOf(node, id)).toBe(`${names[index]}\n`);
      expect(await getText(node, `/results/${id}/result`)).toBe(`${names[index]}\n`);
    }
  }
  await runSchedule(nodes[2]);
  await addWorker(nodes[2], "later");
  expect(await outputOf(nodes[2], waiting.id)).toBe("uploaded\n");
  repair();
  await call(nodes[1], "PUT", `/task/${array.id}/retry`);
  await nodes[1].reaches(array.id, "SUCCESS");
  for (const node of nodes) await expectNoRejectedData(node);
});

test("a member of 0.4.0 that is off reads shortened records after its own upgrade", async () => {
  const { nodes, start } = await startReleaseCluster(releaseAt("0.4.0"), args);
  for (const node of nodes) await node.kill("SIGTERM");
  for (const index of [0, 1]) await start(index, current);
  const { id } = await nodes[0].submit(script("false", { array: { range: "1-1" } }));
  for (let retries = 0; retries <= limits.chainEpochsMax; retries += 1) {
    await nodes[0].reaches(id, "ERROR");
    await call(nodes[0], "PUT", `/task/${id}/retry`);
  }
  const ended = await nodes[0].reaches(id, "ERROR");
  // Only a store with a shortened record has a schema that 0.4.0 refuses.
  await nodes[1].reaches(id, "ERROR");
  await nodes[1].kill("SIGTERM");
  await expect(start(1, releaseAt("0.4.0"))).rejects.toThrow(/newer version of Blanket/);

  for (const index of [1, 2]) await start(index, current);
  await untilAllAlive(nodes);
  await expect.poll(() => nodes[2].task(id), poll).toMatchObject(sameTask(ended));
  await expectNoRejectedData(nodes[2]);
});

test("0.1.0 and this version cannot join each other, and both attempts say why", async () => {
  const old = releaseAt("0.1.0");
  async function tryJoin(founding, joining) {
    const founder = await startNode(founding, { args: ["--name", "founder"] });
    onTestFinished(() => founder.dispose());
    const member = { name: "joiner", program: [joining.launcher], waitsFor: "live" };
    const joiner = await joinTestCluster(founder, member);
    onTestFinished(() => joiner.dispose());
    const [node, refused] = founding === current ? [founder, "joiner"] : [joiner, "founder"];
    await eventually("it is refused", async () => (await statusOf(node)).refusedNodes, withinMs);
    await expectRemedy(node, refused, old);
    expect(await call(node, "GET", "/node/")).toHaveLength(1);
    return statusOf(joiner);
  }
  const [ofOld, ofNew] = await Promise.all([tryJoin(current, old), tryJoin(old, current)]);
  expect(ofOld).toMatchObject({ syncing: true });
  expect(ofNew).toMatchObject({ syncing: true, problems: [expect.stringContaining("0.5.0")] });
});
