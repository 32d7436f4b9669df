/**
 * Goal: what users of the original Blanket build upon holds on every node of a cluster, also where
 * another one runs the task.
 * Method: three real nodes; the same checks are made of each of them with curl, and the node after
 * it runs what it is asked for.
 *
 * @module-tag smoke
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import type { TaskView } from "../../src/core/task/task-view.ts";
import { startTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import type { TestNode } from "../support/node.ts";
import { shell } from "../support/shell.ts";
import { bashTask } from "../support/tasks.ts";

const names = ["rabbit", "otter", "badger"] as const;

let place: string;
let nodes: readonly TestNode[] = [];

beforeAll(async () => {
  place = mkdtempSync(join(tmpdir(), "blanket-every-"));
  writeFileSync(join(place, "blanket.json"), '{"fruit": "pear"}\n');
  nodes = await startTestCluster(names.map((name) => ({ name })));
});

afterAll(async () => {
  await Promise.all(nodes.map((node) => node.dispose()));
  rmSync(place, { recursive: true, force: true });
});

describe.each([0, 1, 2])("node %i of the cluster", (index) => {
  const runnerName = names[(index + 1) % 3] ?? "";
  const asked = () => nodes[index] as TestNode;
  const runner = () => nodes[(index + 1) % 3] as TestNode;
  /** What runs on the other node alone; `more` are tags without which nobody runs it. */
  const there = (command: string, more: readonly string[] = [], fields = {}) =>
    bashTask(command, { tags: [`node:${runnerName}`, ...more], ...fields });
  const curl = async (args: string) =>
    (await shell(`curl -s ${args}`, { URL: asked().url, PLACE: place })).out;
  const text = async (path: string) => (await asked().request("GET", path)).text();
  const json = async <T>(path: string) => JSON.parse(await text(path)) as T;

  it("shows the fields of a task as they were", async () => {
    const { id } = await asked().submit(there("echo hello", [], { environment: { Frogs: 5 } }));
    const task = await asked().reaches(id, "SUCCESS");
    const now = Date.now() / 1_000;
    expect(task).toMatchObject({
      type: "bash_task",
      timeout: 0,
      progress: expect.any(Number),
      resultDir: join(runner().dataDirectory, "results", id),
      typeDigest: expect.stringMatching(/^[0-9a-f]{64}$/),
      workerId: expect.stringMatching(new RegExp(`^${runnerName}-\\d+$`)),
      defaultEnv: { DEFAULT_COMMAND: "echo hello", Frogs: "5" },
      tags: ["bash", `node:${runnerName}`, "unix"],
    });
    expect(task.pid).toBeGreaterThan(1);
    for (const at of [task.createdTs, task.startedTs, task.lastUpdatedTs]) {
      expect(Number.isInteger(at) && at > now - 600 && at <= now + 5).toBe(true);
    }
  });

  it("takes a task in any of its forms, with files beside it", async () => {
    needs("curl");
    const body = JSON.stringify(there("cat blanket.json"));
    writeFileSync(join(place, "data.json"), body);
    const file = "-F blanket.json=@$PLACE/blanket.json $URL/task/";
    const forms = [`-F 'data=<${place}/data.json' ${file}`, `-F data=@$PLACE/data.json ${file}`];
    for (const args of [
      ...forms,
      "-d @$PLACE/data.json $URL/task",
      "-H 'Content-Type: text/plain' -d @$PLACE/data.json $URL/task/",
    ]) {
      const { id } = JSON.parse(await curl(args)) as TaskView;
      const hasFile = args.includes(file);
      await asked().reaches(id, hasFile ? "SUCCESS" : "ERROR");
      expect(await text(`/results/${id}/blanket.stdout.log`)).toBe(
        hasFile ? '{"fruit": "pear"}\n' : "",
      );
    }
  });

  it("tells states as they come", async () => {
    const [waits, runs, late] = await Promise.all([
      asked().submit(there("true", ["nobody"])),
      asked().submit(there("exec sleep 600")),
      asked().submit(there("exec sleep 600", [], { timeout: 1 })),
    ]);
    await asked().reaches(waits.id, "WAITING");
    await asked().reaches(runs.id, "RUNNING");
    expect(await (await asked().request("PUT", `/task/${runs.id}/cancel`)).json()).toMatchObject({
      id: runs.id,
      state: "STOPPED",
    });
    await asked().reaches(late.id, "TIMEDOUT");
    const removed = await asked().request("DELETE", `/task/${waits.id}`);
    expect([removed.status, await removed.json()]).toEqual([200, { id: waits.id }]);
    expect((await asked().request("GET", `/task/${waits.id}`)).status).toBe(404);
  });

  it("filters, counts, turns and cuts its list", async () => {
    const own = `only:${index}`;
    const ids: string[] = [];
    for (let count = 0; count < 3; count += 1) {
      ids.push((await asked().submit(there("true", [own]))).id);
    }
    const list = async (query: string) =>
      (await json<readonly TaskView[]>(`/task/?requiredTags=${own}&${query}`)).map(({ id }) => id);
    expect(await list("states=WAITING&types=bash_task")).toEqual(ids);
    expect(await list("reverseSort=true&limit=2")).toEqual(ids.toReversed().slice(0, 2));
    expect(await list("offset=1&limit=1")).toEqual(ids.slice(1, 2));
    expect(await list(`maxTags=unix,bash,node:${runnerName},${own}`)).toEqual(ids);
    for (const none of ["states=SUCCESS", "types=echo_task", "maxTags=unix", "createdBefore=5"]) {
      expect(await list(none)).toEqual([]);
    }
    expect(await list("createdAfter=5")).toEqual(ids);
    expect(await text(`/task?requiredTags=${own}&count=true`)).toBe("3");
  });

  it("runs a task with the variables that it had, and gives back all that it leaves", async () => {
    const command = `mkdir out && env | grep ^BLANKET_APP_ | sort > out/env; pwd; echo no >&2`;
    const { id } = await asked().submit(there(command));
    const { resultDir } = await asked().reaches(id, "SUCCESS");
    expect(await text(`/results/${id}/out/env`)).toBe(
      [
        `BLANKET_APP_RESULTS_DIRECTORY=${join(runner().dataDirectory, "results")}`,
        `BLANKET_APP_SERVER_PORT=${runner().port}`,
        `BLANKET_APP_TASK_ID=${id}`,
        `BLANKET_APP_TASK_RESULTS_DIRECTORY=${resultDir}`,
        `BLANKET_APP_WORKER_PID=${runner().process.pid}\n`,
      ].join("\n"),
    );
    const entries = await json<readonly { readonly name: string }[]>(`/results/${id}/`);
    expect(entries.map(({ name }) => name)).toEqual([
      "blanket.stderr.log",
      "blanket.stdout.log",
      "out",
    ]);
    expect(await text(`/results/${id}/blanket.stderr.log`)).toBe("no\n");
    expect(await text(`/task/${id}/log?stream=stdout`)).toContain(`data: ${resultDir}\n`);
  });

  it("lists types, workers and itself", async () => {
    const named = async (path: string, key: string) =>
      (await json<readonly Record<string, unknown>[]>(path)).map((each) => each[key]);
    expect(await named("/task_type/", "name")).toContain("bash_task");
    await eventually("the workers of all are listed", async () => {
      return new Set(await named("/worker/", "node")).size === 3;
    });
    expect(await json("/task_type/bash_task")).toMatchObject({ valid: true });
    expect(await json("/ops/status/")).toMatchObject({ node: names[index] });
  });
});
