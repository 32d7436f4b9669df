/**
 * Goal: ordinary shell idioms lose no output.
 * Method: one real node, used through the command line and REST.
 */
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, test } from "vitest";

import { createCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { startTestNode, type TestNode } from "../support/node.ts";
import { bashTask } from "../support/tasks.ts";

let node: TestNode;

beforeAll(async () => {
  node = await startTestNode({ environment: { BLANKET_SLOTS: "4" } });
});
afterAll(() => node.dispose());

const text = async (path: string) => (await fetch(node.url + path)).text();
const stdoutOf = (id: string) => text(`/results/${id}/blanket.stdout.log`);
const resultsOf = (id: string) => join(node.dataDirectory, "results", id);

async function run(script: string, state: "SUCCESS" | "ERROR" = "SUCCESS") {
  const { id } = await node.submit(bashTask(script));
  return node.reaches(id, state);
}

describe.concurrent("a task", () => {
  needs("gzip");

  test("says in `show` that leftover processes had to be killed", async ({ expect }) => {
    const { id, reason } = await run("sleep 600 & exit 3", "ERROR");
    expect(reason).toMatch(/^Killed 1 process .*\(sleep\)/);
    expect(await createCli(node.url).output("show", id)).toContain(reason);
  });

  test("can open its stdout and stderr by name", async ({ expect }) => {
    const { id } = await run(
      "seq 1000; echo summary > /dev/stdout; echo a >&2; echo b | tee /dev/stderr > /proc/self/fd/1",
    );
    expect(await stdoutOf(id)).toBe(`${execFileSync("seq", ["1000"]).toString()}summary\nb\n`);
    expect(await text(`/results/${id}/blanket.stderr.log`)).toBe("a\nb\n");
  });

  test("has no secret that a search of its log confirms", async ({ expect }) => {
    const script = 'echo "frog $API_TOKEN $BLANKET_TASK_TOKEN"; echo "$BLANKET_TASK_TOKEN" > token';
    const environment = { API_TOKEN: "hunter2-Hunter2-hunter2" };
    const { id } = await node.submit(bashTask(script, { environment }));
    await node.reaches(id, "SUCCESS");
    const token = readFileSync(join(resultsOf(id), "token"), "utf8").trim();
    const find = (wanted: string) =>
      text(`/task/${id}/log/find?text=${encodeURIComponent(wanted)}`);
    expect(await find("FROG")).toContain('"total":1,');
    for (const secret of ["frog h", token.slice(-8)])
      expect(await find(secret)).toContain('"total":0,');
  });

  test("sends its log without overwritten progress, if asked to", async ({ expect }) => {
    const { id } = await run(String.raw`printf '\r%s' $(seq 1000 1999) done; echo`);
    expect(await text(`/task/${id}/log/bytes?skipOverwritten=true`)).toContain(
      `event: skip\nid: 5000-0\ndata: {"stream":"stdout","sizeBytes":5000}\n\nevent: stdout\nid: 5006-0\ndata: ${btoa("\rdone\n")}`,
    );
    expect(await text(`/task/${id}/log/bytes`)).not.toContain("event: skip");
  });

  test("keeps the output of process substitutions", async ({ expect }) => {
    const teed = await run(
      "exec > >(sleep 0.1; tee run.txt) 2>&1; echo important; exit 1",
      "ERROR",
    );
    expect([await stdoutOf(teed.id), teed.reason]).toEqual([
      "important\n",
      "the command exited with code 1",
    ]);
    const { id, reason } = await run("seq 300000 | tee >(gzip > n.gz) | wc -l");
    const lines = execFileSync("sh", ["-c", "gunzip < n.gz | wc -l"], { cwd: resultsOf(id) });
    expect([lines.toString(), await stdoutOf(id), reason]).toEqual(["300000\n", "300000\n", null]);
  });

  test("can clean its directory, and its log is served during and after the run", async ({
    expect,
  }) => {
    const clean = "echo x > own.log; gzip *.log; find . -mindepth 1 -delete";
    const wait = "until [ -e go ]; do sleep 0.02; done";
    const { id } = await node.submit(
      bashTask(`echo one; ${clean}; echo two; ${wait}; rm -f *.log`),
    );
    await eventually("the log is served", async () => (await stdoutOf(id)) === "one\ntwo\n");
    const fetched = join(node.dataDirectory, "fetched");
    await createCli(node.url).output("get", id, fetched);
    expect(readFileSync(join(fetched, "blanket.stdout.log"), "utf8")).toBe("one\ntwo\n");
    expect(existsSync(join(resultsOf(id), "blanket.stdout.log"))).toBe(false);
    writeFileSync(join(resultsOf(id), "go"), "");
    await node.reaches(id, "SUCCESS");
    expect(readdirSync(resultsOf(id))).toEqual(["blanket.stderr.log", "blanket.stdout.log", "go"]);
    expect(await stdoutOf(id)).toBe("one\ntwo\n");
  });
});
