/**
 * Goal: the results of a task become a data set, through a node that does not have them.
 * Method: two real nodes. Tasks run on badger, and every request goes to rabbit.
 *
 * @module-tag smoke
 */
import { statSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { joinTestCluster } from "../support/cluster.ts";
import { startTestNode, type TestNode } from "../support/node.ts";
import { bashTask } from "../support/tasks.ts";

let rabbit: TestNode;
let badger: TestNode;
beforeAll(async () => {
  rabbit = await startTestNode({ args: ["--name", "rabbit"] });
  badger = await joinTestCluster(rabbit, { name: "badger" });
});
afterAll(() => Promise.all([rabbit?.dispose(), badger?.dispose()]));

async function run(command: string, more = {}, state = "SUCCESS"): Promise<string> {
  const { id } = await rabbit.submit({ ...bashTask(command), tags: ["node:badger"], ...more });
  return (await rabbit.reaches(id, state)).id;
}

/** The last response, which is `done` or an error. */
async function imported(name: string, body: object, node = rabbit) {
  for (;;) {
    const answer = await (await node.request("POST", `/data/${name}/import`, body)).json();
    if (answer.state !== "preparing" && answer.state !== "copying") return answer;
  }
}

async function pathsOf(name: string): Promise<string[]> {
  const { files } = await (await rabbit.request("GET", `/data/${name}/files`)).json();
  return files.map(({ path }) => path);
}

test("a version is made from results, and the next one shares its unchanged files", async () => {
  await run("mkdir model; seq 200000 > model/weights; echo 1 > model/config", { name: "ft" });
  const first = await imported("bert", { task: "ft", path: "./model/" });
  expect(first).toMatchObject({
    state: "done",
    created: true,
    version: { version: 1, files: 2, keepers: ["badger", "rabbit"] },
  });
  expect(await imported("bert", { task: "ft", path: "model" }, badger)).toMatchObject({
    created: false,
  });

  await run('cat "$BLANKET_DATA_IN_BERT/weights" > weights; echo 2 > config', {
    name: "ft",
    data: ["bert:in/bert"],
  });
  const second = await imported("bert", { task: "ft" });
  expect(await pathsOf("bert@2")).toEqual(["config", "weights"]);
  expect(await (await rabbit.request("GET", "/data/bert/file?path=config")).text()).toBe("2\n");
  for (const { dataDirectory } of [rabbit, badger]) {
    const folder = join(dataDirectory, "datasets/bert");
    const inodes = [first, second].map(
      ({ version }) => statSync(join(folder, version.digest, "weights")).ino,
    );
    expect(new Set(inodes).size).toBe(1);
  }
});

test("a task must have succeeded, unless it has ended and the import is forced", async () => {
  const failed = await run("echo half > model; exit 1", {}, "ERROR");
  const running = await run("touch model; sleep 600", {}, "RUNNING");
  for (const body of [{ task: failed }, { task: running, force: true }])
    expect(await imported("half", body)).toMatchObject({ code: "TRANSITION_ILLEGAL" });
  await rabbit.request("PUT", `/task/${running}/cancel`);
  expect(await imported("half", { task: failed, force: true })).toMatchObject({ state: "done" });
});

test("a refusal names its cause, and makes no version", async () => {
  const [task, array] = await Promise.all([
    run("mkdir empty out; ln -s ../.. out/up"),
    run("true", { array: { range: "1-2" } }),
  ]);
  for (const [body, code, details] of [
    [{ task }, "UPLOAD_INVALID", { path: "out/up" }],
    [{ task, path: "empty" }, "FILE_UNKNOWN", { path: "empty" }],
    [{ task, path: "missing" }, "FILE_UNKNOWN", { path: "missing" }],
    [{ task, path: "../x" }, "FIELD_INVALID", { field: "path" }],
    [{ task: array }, "FIELD_INVALID", { field: "task" }],
    [{ task: "nobody" }, "TASK_UNKNOWN", {}],
  ] as const)
    expect(await imported("none", body)).toMatchObject({ code, details });
  expect((await rabbit.request("GET", "/data/none")).status).toBe(404);
});
