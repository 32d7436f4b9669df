/**
 * Goal: many tasks are handed in from a file or a pipe, told of as they change, and watched on a
 * terminal that is then as it was.
 * Method: one `blanket node` without slots; the terminal is one that Python opens.
 *
 * @module-tag smoke
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";

import type { TaskView } from "../../../src/core/task/task-view.ts";
import { createCli, launcher, short, type Cli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";
import { shell } from "../../support/shell.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { startOnTerminal } from "../../support/terminal.ts";

let node: TestNode;
let cli: Cli;

beforeAll(async () => {
  node = await startTestNode({ args: ["--slots", "0"] });
  cli = createCli(node.url);
});

afterAll(() => node.dispose());

describe("submit --from", () => {
  test("submits each line of a file, with what the command says beside it", async () => {
    const file = join(await tempDirectory(), "tasks.jsonl");
    const lines = ['{"environment": {"A": 1}}', "", '{"type": "echo_task", "key": "own"}'];
    writeFileSync(file, lines.join("\n"));
    const args = ["submit", "bash_task", "--from", file, "-e", "DEFAULT_COMMAND=true", "-q"];
    const ids = (await cli.output(...args)).trim().split("\n");
    const tasks = await Promise.all(ids.map((id) => node.task(id)));
    expect(tasks).toMatchObject([
      { type: "bash_task", defaultEnv: { A: "1", DEFAULT_COMMAND: "true" } },
      { type: "echo_task", key: "own", defaultEnv: { DEFAULT_COMMAND: "true" } },
    ]);
  });

  test("reports what is refused by its place, and goes on", async () => {
    const lines = `printf '{"type": "echo_task"}\\n7\\n\\n{"type": "nope"}\\n{"type": "echo_task"}'`;
    const { code, out, err } = await shell(`${lines} | blanket submit --from - -q`, {
      BLANKET_URL: node.url,
    });
    expect(out).toMatch(/^[0-9a-f-]{36}\n[0-9a-f-]{36}\n$/);
    expect(err).toMatch(/^blanket: stdin:2: not a JSON object; .*$/m);
    expect(err).toMatch(/^blanket: stdin:4: there is no task type nope.* in \/.*task-types/m);
    expect(code).toBe(2);
  });

  test("reads a pretty-printed array that PowerShell saved", async () => {
    const file = join(await tempDirectory(), "tasks.json");
    const task = { type: "bash_task", onLost: "Rerun", environment: { DEFAULT_COMMAND: "café" } };
    const json = JSON.stringify([task, task], undefined, 2).replaceAll("\n", "\r\n");
    writeFileSync(file, `\uFEFF${json}`, "utf16le");
    const ids = (await cli.output("submit", "--from", file, "-q")).trim().split("\n");
    const expected = { onLost: "rerun", defaultEnv: task.environment };
    expect(await Promise.all(ids.map((id) => node.task(id)))).toMatchObject([expected, expected]);
  });

  test("submits nothing from a file in Latin-1", async () => {
    const file = join(await tempDirectory(), "tasks.jsonl");
    writeFileSync(file, '{}\n{"name": "café"}\n', "latin1");
    expect(
      await shell(`blanket submit echo_task --from ${file}`, { BLANKET_URL: node.url }),
    ).toMatchObject({
      code: 2,
      out: "",
      err: expect.stringMatching(/tasks\.jsonl .*Latin-1/),
    });
  });

  test("resolves references across requests, and reports in the order of the file", async () => {
    const file = join(await tempDirectory(), "tasks.jsonl");
    const fillers = Array.from({ length: 1_000 }, () => ({}));
    const lines = [
      { name: "far-join", after: ["far-end"], afterAny: "key:far-start" },
      { after: "far-broken" },
      ...fillers,
      { name: "far-end" },
      { name: "far-broken", type: "nope" },
      { key: "far-start" },
      { after: "far-end" },
      { after: "far-broken" },
    ];
    writeFileSync(file, lines.map((line) => JSON.stringify(line)).join("\n"));
    const { code, out, err } = await cli.blanket("submit", "echo_task", "--from", file, "-q");
    const ids = out.trim().split("\n");
    expect([code === 0, ids.length]).toEqual([false, 1_004]);
    expect(err.match(/(?<=^blanket: .*jsonl:)\d+(?=: )/gm)).toEqual(["2", "1004", "1007"]);
    const dependencies = async (id = "") => (await node.task(id)).after.map((one) => one.id);
    expect(await dependencies(ids[0])).toEqual([ids[1_001], ids[1_002]]);
    expect(await dependencies(ids[1_003])).toEqual([ids[1_001]]);
  });

  test("submits nothing from a file with a cycle", async () => {
    const file = join(await tempDirectory(), "tasks.jsonl");
    writeFileSync(file, '{}\n{"name": "hen", "after": "egg"}\n{"name": "egg", "after": "hen"}');
    expect(await cli.blanket("submit", "echo_task", "--from", file)).toMatchObject({
      code: 2,
      out: "",
      err: expect.stringMatching(/cycle: .*jsonl:2 .*jsonl:3 /),
    });
  });

  test("takes more than a node takes at once", async () => {
    const { out } = await shell(
      `seq 2500 | sed 's/.*/{"priority": &}/' | blanket submit echo_task --from - -q | sort -u | wc -l`,
      { BLANKET_URL: node.url },
    );
    expect(out.trim()).toBe("2500");
    const newest = await node.request("GET", "/task/?types=echo_task&reverseSort=1&limit=1");
    expect(((await newest.json()) as readonly TaskView[])[0]?.priority).toBeGreaterThan(2_000);
  });

  test("and all of them are cancelled with a word", async () => {
    const count = async () =>
      (await node.request("GET", "/task/?types=echo_task&states=WAITING,BLOCKED&count=1")).json();
    const before = await count();
    const ids = await cli.output("cancel", "all", "-t", "echo_task", "-y", "-q");
    expect([new Set(ids.trim().split("\n")).size, await count()]).toEqual([before, 0]);
    expect(before).toBeGreaterThan(2_500);
  });

  test("a reader that goes away stops neither", async () => {
    const environment = { BLANKET_URL: node.url };
    const count = () => cli.output("ps", "-q", "-t", "echo_task", "-s", "WAITING");
    // Of this length they are sent almost one by one.
    const lines = `printf '{"environment": {"A": "%040000d"}}\\n' {1..100}`;
    await shell(`${lines} | blanket submit echo_task --from - -q | head -n 1`, environment);
    expect((await count()).trim().split("\n")).toHaveLength(100);
    await shell("blanket cancel all -t echo_task -y | head -n 1", environment);
    expect(await count()).toBe("");
  });

  test("a disk that takes no output stops neither, and is told", async () => {
    const environment = { BLANKET_URL: node.url };
    const count = () => cli.output("ps", "-q", "-t", "echo_task", "-s", "WAITING");
    const told = {
      code: 1,
      err: expect.stringMatching(/^blanket: could not write all .*ENOSPC.*\n$/),
    };
    const lines = `printf '{"environment": {"A": "%040000d"}}\n' {1..100}`;
    const submit = `${lines} | blanket submit echo_task --from - -q > /dev/full`;
    expect(await shell(submit, environment)).toMatchObject(told);
    expect((await count()).trim().split("\n")).toHaveLength(100);
    const cancel = "blanket cancel all -t echo_task -y > /dev/full";
    expect(await shell(cancel, environment)).toMatchObject(told);
    expect(await count()).toBe("");
  });

  test("is refused beside what is about one task", async () => {
    const refused = await cli.blanket("submit", "echo_task", "--from", "-", "--wait");
    expect(refused).toMatchObject({ code: 2, out: "" });
    expect(refused.err).toContain("--wait cannot be used with --from;");
  });
});

describe("events", () => {
  test("are told in lines, and as JSON, until Ctrl-C", async () => {
    const [lines, json] = [["-t", "task:created"], ["--json"]].map((args) =>
      cli.start(["events", ...args]),
    );
    onTestFinished(() => [lines, json].forEach((started) => started?.child.kill("SIGKILL")));
    // They begin with what happens once they have connected.
    await eventually("both tell of a task", async () => {
      await node.submit({ type: "echo_task" });
      const isTold = /^\{"event":"task:created","id":"[0-9a-f-]{36}",/m.test(json?.out() ?? "");
      return (
        isTold && /Z {2}task:created {3}[0-9a-f]{8} echo_task WAITING$/m.test(lines?.out() ?? "")
      );
    });
    lines?.child.kill("SIGINT");
    expect((await lines?.ended)?.code).toBe(130);
  });

  test("that there are not are refused", async () => {
    const refused = await cli.blanket("events", "-t", "task:endet");
    expect(refused).toMatchObject({ code: 2, out: "" });
    expect(refused.err).toContain("did you mean task:ended?");
  });
});

describe("ps --watch", () => {
  test("shows what is new, and gives the terminal back at Ctrl-C", async () => {
    const command = [launcher, "ps", "--watch", "-t", "python_hello"];
    const { out, type, ended } = startOnTerminal(command, { BLANKET_URL: node.url });
    await eventually("a page is drawn", () => out().includes("\u001B[H"));
    const id = await cli.submitted("python_hello", "-e", "frogs=1", "-e", "CATS=2");
    await eventually("the task is shown", () => out().includes(short(id)));
    type("\u0003");
    expect(await ended).toBe(0);
    expect(out().endsWith("\u001B[?25h\u001B[?1049l")).toBe(true);
  });

  test("ends at q, as `top` does", async () => {
    for (const command of ["ps -w", "top"]) {
      const line = [launcher, ...command.split(" ")];
      const { out, type, ended } = startOnTerminal(line, { BLANKET_URL: node.url });
      await eventually("a page is drawn", () => out().includes("0 of 0 slots free on 1 node"));
      type("q");
      expect(await ended).toBe(0);
      expect(out().endsWith("\u001B[?25h\u001B[?1049l")).toBe(true);
    }
  });

  test("is refused where there is no terminal", async () => {
    const refused = await cli.blanket("ps", "-w");
    expect(refused.code).toBe(2);
    expect(refused.err).toContain("in scripts, use `blanket events`.");
  });
});

test.for(["cancel", "rm"])("%s all starts none of the waiting tasks", async (verb) => {
  const busy = await startTestNode({ args: ["--slots", "1"] });
  onTestFinished(() => busy.dispose());
  const witness = join(await tempDirectory(), "starts");
  const task = {
    type: "bash_task",
    environment: { DEFAULT_COMMAND: `echo >>${witness}; sleep 60` },
  };
  await busy.request(
    "POST",
    "/task/",
    Array.from({ length: 200 }, () => task),
  );
  await eventually("the first runs", () => readFileSync(witness, "utf8") !== "");
  const ids = (await createCli(busy.url).output(verb, "all", "-yq")).trim().split("\n");
  expect([ids.length, readFileSync(witness, "utf8")]).toEqual([200, "\n"]);
});
