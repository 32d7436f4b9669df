/**
 * Goal: when a node is killed, no tick is lost or doubled, and no runs overlap. `@always` survives
 * a drain.
 * Method: three real nodes run a schedule every second, and each run appends its time to a file.
 * The node that decides the ticks is killed. Lateness is only printed here;
 * test/unit/engine/schedules asserts it in virtual time.
 *
 * @module-tag smoke
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { namedId } from "../../src/core/named/named.ts";
import { rendezvousOrder } from "../../src/core/placement/rank.ts";
import { sha256 } from "../../src/node/sha256.ts";
import { startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { startTestNode } from "../support/node.ts";
import { setWitnessed, witnessed } from "../support/schedule-witness.ts";
import { shell } from "../support/shell.ts";
import { tempDirectory } from "../support/temp-directory.ts";

const names = ["rabbit", "otter", "badger"];

test("a schedule keeps every tick when the node that decides them is killed", async () => {
  const nodes = await startTestCluster(names.map((name) => ({ name })));
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.dispose()));
  });
  const get = async (node, path) => (await node.request("GET", path)).json();
  const members = await get(nodes[0], "/node/");
  const ids = names.map((name) => members.find((member) => member.name === name).id);
  const [first] = rendezvousOrder(sha256, namedId(sha256, "schedule", "beat"), ids);
  const victim = nodes[ids.indexOf(first)];
  const survivor = nodes.find((node) => node !== victim);
  const file = join(await tempDirectory(), "ticks");

  // Runs are pinned to a survivor, because one that is lost with its node would never write.
  const tags = [`node:${names[nodes.indexOf(survivor)]}`];
  const fields = { when: "@every 1s", overlap: "allow", catchUp: "all" };
  await setWitnessed(survivor, "beat", file, { ...fields, paused: true });
  const hasVoters = async () => (await get(survivor, "/schedule/beat")).voters.length === 3;
  await eventually("the schedule has three voters", hasVoters, 60_000);
  await survivor.request("PATCH", "/schedule/beat", { paused: false, task: { tags } });
  await eventually("three ticks have run", () => witnessed(file).length >= 3);
  // At a random point between two ticks, or within one.
  await new Promise((resolve) => setTimeout(resolve, Math.random() * 1_000));
  await victim.kill("SIGKILL");
  const last = Date.now() + 4_000;
  const runs = await eventually("the ticks after the kill have run", async () => {
    const all = await get(survivor, "/task/?schedule=beat");
    const wanted = all.filter(({ scheduledAt }) => Date.parse(scheduledAt) <= last);
    return all.length > wanted.length && wanted.every(({ state }) => state === "SUCCESS") && wanted;
  });

  const ticks = witnessed(file).filter((tick) => tick <= last);
  const length = Math.floor((last - ticks[0]) / 1_000) + 1;
  expect(ticks).toEqual(Array.from({ length }, (_, index) => ticks[0] + index * 1_000));
  expect(runs).toHaveLength(length);
  expect((await get(survivor, "/schedule/beat")).skipped).toEqual([]);
  const lateMs = runs.map((run) => Date.parse(run.startedAt) - Date.parse(run.scheduledAt));
  console.log(`${length} ticks; the latest started after ${Math.max(...lateMs)} ms`);
}, 120_000);

test("@always restarts a failing command, and moves it off a drained node", async () => {
  const nodes = await startTestCluster(names.map((name) => ({ name })));
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.dispose()));
  });
  const environment = { BLANKET_URL: nodes[0].url, PLACE: await tempDirectory() };
  async function output(line: string): Promise<string> {
    const { code, out, err } = await shell(line, environment);
    expect(code, `${line}\n${err}`).toBe(0);
    return out;
  }
  const runs = async () => (await nodes[0].request("GET", "/task/?schedule=web")).json();
  const running = (count: number) =>
    eventually(
      `run ${count} is running`,
      async () => {
        const run = (await runs())[count - 1];
        return run?.state === "RUNNING" && run;
      },
      20_000,
    );

  // It fails twice, and then runs until it is stopped.
  const script = `'echo >> starts; [ $(wc -l < starts) -gt 2 ] && exec sleep 60'`;
  await output(`blanket schedule add web @always --cwd "$PLACE" -- sh -c ${script}`);
  const first = await running(3);
  expect(await output(`blanket drain ${first.node}`)).toContain("is drained");
  const second = await running(4);
  expect(second.node).not.toBe(first.node);
  expect((await runs()).map(({ state }) => state)).toEqual([
    "ERROR",
    "ERROR",
    "STOPPED",
    "RUNNING",
  ]);
  expect(await output("blanket why web")).toContain("is kept running");
  // A copy of the run would be a second server, which the imported schedule does not know.
  const other = await startTestNode();
  onTestFinished(() => other.dispose());
  await output('blanket export --all "$PLACE/export"');
  const imported = await output(`blanket import -u ${other.url} "$PLACE/export" 2>&1`);
  expect(imported).toMatch(/was left out.*schedule web/);
  expect(await (await other.request("GET", "/task/?states=PAUSED")).json()).toEqual([]);
  expect(await output("blanket schedule rm web")).toContain("are not restarted");
  await output(`blanket cancel ${second.id}`);
}, 60_000);

test("a schedule starts no second run while the daemon of the first is stopped", async () => {
  const nodes = await startTestCluster(names.map((name) => ({ name })));
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.dispose()));
  });
  const place = await tempDirectory();
  const starts = () => readFileSync(join(place, "starts"), "utf8").split("\n").slice(0, -1);
  writeFileSync(join(place, "starts"), "");
  const job = `echo $BLANKET_NODE >> ${place}/starts; until [ -e ${place}/go ]; do sleep 0.1; done`;
  const type = (node, line: string) => shell(line, { BLANKET_URL: node.url });
  await type(nodes[0], `blanket schedule add sync '@every 2s' --paused -- '${job}'`);
  const voters = async () =>
    (await (await nodes[0].request("GET", "/schedule/sync")).json()).voters;
  await eventually("it has three voters", async () => (await voters()).length === 3, 60_000);
  await type(nodes[0], "blanket schedule resume sync");
  const owner = names.indexOf(await eventually("a run has started", () => starts()[0]));
  const other = nodes[(owner + 1) % nodes.length];
  await nodes[owner].kill("SIGKILL");

  const cure = /may still be going on \w+.*blanket cancel --force [\da-f]{8}/s;
  const says = async (line: string) => cure.test((await type(other, `${line} 2>&1`)).out);
  await eventually("why explains it", () => says("blanket why sync"), 90_000);
  for (const line of ["blanket schedule show sync", "blanket doctor", "blanket schedule run sync"])
    expect(await says(line), line).toBe(true);
  expect(starts()).toHaveLength(1);

  writeFileSync(join(place, "go"), "");
  nodes[owner] = await nodes[owner].restart();
  await eventually("the schedule goes on", () => starts().length > 1, 60_000);
}, 180_000);
