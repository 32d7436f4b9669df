/** Tasks that a release's keeper started must survive an upgrade of the node. */
import { existsSync, globSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, onTestFinished, test } from "vitest";

import { version } from "../../src/core/version.ts";
import { createCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { keeperPid, killKeeper, type TestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { current, release, releaseAt, releases, startNode, type Build } from "./support/builds.ts";
import { getText, sameTask, script, waitForFile } from "./support/requests.ts";

/** Starts a task that prints a line, blocks until `finish()`, prints another line and exits. */
async function startTask(node: TestNode, exitCode: number) {
  const directory = await tempDirectory();
  const [starts, gate] = [join(directory, "starts"), join(directory, "gate")];
  const lines = [`echo start >> '${starts}'`, "echo before", waitForFile(gate), "echo after"];
  const { id } = await node.submit(script([...lines, `exit ${exitCode}`].join("\n")));
  await node.reaches(id, "RUNNING");
  const output = (from: TestNode) => getText(from, `/task/${id}/log/raw`);
  await eventually("the task has printed", async () => (await output(node)) === "before\n");
  const view = await node.task(id);

  return {
    view,
    starts: () => readFileSync(starts, "utf8"),
    finish: () => writeFileSync(gate, ""),
    async expectEnded(upgraded: TestNode) {
      const state = exitCode === 0 ? "SUCCESS" : "ERROR";
      const ended = await upgraded.reaches(id, "SUCCESS", "ERROR", "LOST");
      expect(ended).toMatchObject({ state, exitCode, attempt: 1, startedAt: view.startedAt });
      expect(await output(upgraded)).toBe("before\nafter\n");
      expect(readFileSync(starts, "utf8")).toBe("start\n");
    },
  };
}

/** While the node is down, only the keeper's journal shows that an exit has been recorded. */
async function untilJournaled({ dataDirectory }: TestNode, exitCode: number): Promise<void> {
  await eventually("the keeper has recorded the exit", () =>
    globSync(join(dataDirectory, "keeper/**"))
      .filter((path) => statSync(path).isFile())
      .some((path) => readFileSync(path, "utf8").includes(`"exitCode":${exitCode}`)),
  );
}

async function startRelease(build: Build): Promise<TestNode> {
  const node = await startNode(build, { args: ["--slots", "3"] });
  onTestFinished(() => node.dispose());
  return node;
}

async function upgrade(node: TestNode): Promise<TestNode> {
  const upgraded = await node.restart(undefined, [current.launcher]);
  onTestFinished(() => upgraded.dispose());
  return upgraded;
}

test.each(["SIGTERM", "SIGKILL"] as const)("the old keeper outlives a %s", async (signal) => {
  const old = await startRelease(release);
  const [endsDuring, succeeds, fails] = await Promise.all([
    startTask(old, 7),
    startTask(old, 0),
    startTask(old, 9),
  ]);
  const keeper = keeperPid(old.dataDirectory);
  await old.kill(signal);
  endsDuring.finish();
  await untilJournaled(old, 7);

  const node = await upgrade(old);
  await endsDuring.expectEnded(node);
  for (const { view } of [succeeds, fails]) {
    expect(await node.reaches(view.id, "RUNNING")).toMatchObject(sameTask(view));
  }
  const startedAfter = await startTask(node, 5);
  expect(keeperPid(node.dataDirectory)).toBe(keeper);
  const { runner } = JSON.parse(await getText(node, "/ops/status/"));
  expect(runner).toMatchObject({ keeperVersion: version, finishing: 1 });

  for (const task of [succeeds, fails, startedAfter]) {
    task.finish();
    await task.expectEnded(node);
  }
  await eventually("only a new keeper is left", () => {
    const isAlone = !existsSync(join(node.dataDirectory, "keeper.2"));
    return isAlone && keeperPid(node.dataDirectory) !== keeper;
  });
});

describe.each(releases)("$version", (build) => {
  test("a new keeper reads the old keeper's journal", async () => {
    const old = await startRelease(build);
    const task = await startTask(old, 7);
    await old.kill("SIGTERM");
    task.finish();
    await untilJournaled(old, 7);
    await killKeeper(old.dataDirectory);

    await task.expectEnded(await upgrade(old));
  });
});

test("a rollback does not start a task of the second keeper again", async () => {
  const old = await startRelease(release);
  const first = await startTask(old, 0);
  await old.kill("SIGTERM");
  const node = await upgrade(old);
  const second = await startTask(node, 0);
  await node.kill("SIGKILL");

  const rolledBack = await node.restart(undefined, [release.launcher]);
  onTestFinished(() => rolledBack.dispose());
  first.finish();
  second.finish();
  await first.expectEnded(rolledBack);
  const { state } = await rolledBack.reaches(second.view.id, "SUCCESS", "LOST");
  expect([state, second.starts()]).toEqual(["SUCCESS", "start\n"]);
});

test("a task under a keeper of 0.4.0 runs through two upgrades", async () => {
  const old = await startRelease(releaseAt("0.4.0"));
  const task = await startTask(old, 3);
  const keeper = keeperPid(old.dataDirectory);
  await old.kill("SIGTERM");
  const between = await old.restart(undefined, [release.launcher]);
  onTestFinished(() => between.dispose());
  await between.kill("SIGTERM");

  const node = await upgrade(between);
  await node.reaches(task.view.id, "RUNNING");
  expect(keeperPid(node.dataDirectory)).toBe(keeper);
  task.finish();
  await task.expectEnded(node);
});

test("a keeper of 0.2.0 refuses a new timeout, but exec and signal work", async () => {
  const old = await startRelease(releaseAt("0.2.0"));
  const command = "trap 'echo signalled' USR1; echo ready; while :; do sleep 0.2; done";
  const { id } = await old.submit(script(command));
  const prints = (node: TestNode, word: string) =>
    eventually(`the task prints ${word}`, async () =>
      (await getText(node, `/task/${id}/log/raw`)).includes(word),
    );
  await prints(old, "ready");
  await old.kill("SIGTERM");

  const node = await upgrade(old);
  await node.reaches(id, "RUNNING");
  const edited = await node.request("PATCH", `/task/${id}`, { timeout: "1h" });
  expect(await edited.json()).toMatchObject({ code: "FEATURE_UNSUPPORTED", details: { id } });
  const { blanket } = createCli(node.url);
  const entered = await blanket("exec", id, "--", "echo $BLANKET_TASK_ID");
  expect(entered).toMatchObject({ code: 0, out: `${id}\n` });
  expect(await blanket("signal", id, "USR1")).toMatchObject({ code: 0 });
  await prints(node, "signalled");
});
