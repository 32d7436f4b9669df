/**
 * Goal: mistakes are said in one sentence with the exit code of the contract, and `blanket node`
 * itself starts, stops and refuses as it should.
 * Method: commands against one `blanket node`, against nobody, and nodes of their own.
 *
 * @module-tag smoke
 */
import { readFileSync, writeFileSync } from "node:fs";

import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";

import { createCli, type Cli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { freePort, startTestNode, type TestNode } from "../../support/node.ts";
import { shell, startShell } from "../../support/shell.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

let node: TestNode;
let cli: Cli;

beforeAll(async () => {
  node = await startTestNode({ args: ["--slots", "2", "--name", "rabbit"] });
  cli = createCli(node.url);
});

afterAll(() => node.dispose());

describe("whoever is asked for nothing", () => {
  test("a node that is not there: exit 3, which URL and what to try", async () => {
    const port = await freePort();
    const sentence = `blanket: cannot connect to http://127.0.0.1:${port}. Start a node with \`blanket node\`, or choose another with -u or BLANKET_URL.\n`;
    for (const command of [["ps"], ["show", "1"], ["submit", "bash_task"], ["ls", "nodes"]]) {
      expect(await cli.blanket(...command, "-p", String(port))).toEqual({
        code: 3,
        out: "",
        err: sentence,
      });
    }
  });

  test.each([
    [["frobnicate"], "unknown command frobnicate; run `blanket help` to list the commands"],
    [["shwo", "1"], "unknown command shwo; did you mean show?"],
    [["hlep"], "unknown command hlep; did you mean help?"],
    [["ps", "--sates", "ERROR"], "`blanket ps` has no flag --sates; did you mean --states?"],
    [["ls", "nodes", "-o", "tall"], '--output is "tall"; use one of wide, plain, json, name.'],
    [["show", ""], "ID is empty; if it comes from a shell variable"],
    [["rm", "0e4f", ""], "ID is empty; "],
    [["show"], "`blanket show` requires ID, as in `blanket show 0e4f`."],
    [["ps", "x"], 'unexpected argument "x"'],
    [
      ["logs", "0e4f", "report"],
      'unexpected argument "report"; pass one task, and for one step of a workflow add `--step report`.',
    ],
    [["ps", "-l"], "--limit expects a value, as in `-l N`."],
    [["ls", "what"], "`blanket ls` cannot list what"],
    [["rm"], "`blanket rm` requires ID"],
    [["run", "df", "-h"], "`blanket run` has no flag -h; put -- before"],
    [["constructor"], "unknown command constructor; "],
    [["--slots", "many"], '--slots is "many"'],
  ])("%j is refused with exit 2", async (args, sentence) => {
    const ended = await cli.blanket(...args);
    expect(ended).toMatchObject({ code: 2, out: "" });
    expect(ended.err).toContain(`blanket: ${sentence}`);
    expect(ended.err.trimEnd().split("\n")).toHaveLength(1);
  });

  test("a stack trace comes with DEBUG only", async () => {
    const { child, ended } = cli.start(["show", "zz"], { DEBUG: "1" });
    child.stdin?.end();
    expect((await ended).err).toContain("    at ");
  });

  test("help and version need no node", async () => {
    const { version } = JSON.parse(
      readFileSync(new URL("../../../package.json", import.meta.url), "utf8"),
    ) as { readonly version: string };
    expect(await cli.output("version")).toContain(`blanket ${version} (Node v`);
    expect(await cli.output("--version")).toBe(await cli.output("version"));
    expect(await cli.output("help")).toContain("submit ");
    expect(await cli.output("help", "--all")).toMatch(/^ {2}uncordon +Allow /m);
    expect(await cli.output("help", "submit")).toMatch(/^ +--gitignore +Leave /m);
    expect(await cli.output("-u", "otter", "-h")).toBe(await cli.output("help"));
    expect(await cli.output("submit", "--help")).toContain("`blanket help submit`");
    expect(await cli.output("-n", "2", "--help")).toBe(await cli.output("node", "-h"));
  });
});

test("the three examples of --help work as typed", async () => {
  const [start = "", run = "", list = ""] =
    (await cli.output("--help")).match(/^ {2}blanket .+$/gm) ?? [];
  // Keep the node away from the default port and the user's data.
  const environment = {
    BLANKET_HTTP: String(await freePort()),
    BLANKET_DATA: await tempDirectory(),
    BLANKET_URL: "",
  };
  const started = startShell(`exec ${start}`, environment);
  onTestFinished(async () => {
    started.child.kill();
    await started.ended;
  });
  await eventually("the node is ready", () => started.out().includes("REST "));
  expect(await shell(run, environment)).toMatchObject({ code: 0, out: "hello\n" });
  expect(await shell(list, environment)).toMatchObject({
    code: 0,
    out: expect.stringContaining("SUCCESS"),
  });
});

describe("node", () => {
  test("greets, leaves tasks running at SIGTERM, and finds them again", async () => {
    const one = await startTestNode({ args: ["--slots", "1", "--name", "otter"] });
    onTestFinished(() => one.dispose());
    await eventually("it greets", () => one.output().includes(`REST   ${one.url} `));
    expect(one.output()).toMatch(/blanket \d+\.\d+\.\d+ · node otter · cluster of 1\n/);
    expect(one.output()).toMatch(/\nruns {3}1 slot · 10 task types · tags .*node:otter/);
    const task = await one.submit({
      type: "bash_task",
      environment: { DEFAULT_COMMAND: "exec sleep 600" },
    });
    await one.reaches(task.id, "RUNNING");
    await one.kill("SIGTERM");
    expect(one.process.exitCode).toBe(0);
    expect(one.output()).toContain("1 task will keep running");
    const again = await one.restart(["--slots", "1", "--name", "otter", "--stop-tasks"]);
    onTestFinished(() => again.kill("SIGKILL"));
    await eventually("it tells what it found", () => again.output().includes("found  1 running"));
    expect((await again.task(task.id)).state).toBe("RUNNING");
    await again.kill("SIGINT");
    expect(again.process.exitCode).toBe(0);
    expect(again.output()).toContain("Stopping the node and 1 task.");
  });

  test("a data directory or port that is taken: exit 2 and a command that works", async () => {
    const port = await freePort();
    const taken = await cli.blanket(
      "node",
      "--data",
      node.dataDirectory,
      "--http",
      `127.0.0.1:${port}`,
    );
    expect(taken.code).toBe(2);
    expect(taken.err).toMatch(/blanket node .*--data \S+/);
    const data = await tempDirectory();
    const busy = await cli.blanket("node", "--data", data, "--http", `127.0.0.1:${node.port}`);
    expect(busy.code).toBe(2);
    expect(busy.err).toMatch(/blanket node .*--http 127\.0\.0\.1:\d+ .*--data \S+/);
  });
});

describe("--env-file", () => {
  test("a missing file is Blanket's error, not that of Node.js", async () => {
    expect(await cli.blanket("run", "--env-file", "/no/such.env", "true")).toMatchObject({
      code: 2,
      err: expect.stringMatching(/^blanket: --env-file is "\/no\/such.env"/),
    });
  });

  test("sets the task's variables, and not those of the CLI", async () => {
    const directory = await tempDirectory();
    const [first, second] = [`${directory}/1.env`, `${directory}/2.env`];
    writeFileSync(first, "NODE_OPTIONS=--require=/no/such.js\nA=1\nB=1\nC=1\n");
    writeFileSync(second, "B=2\nC=2\n");
    const flags = ["-e", "C=3", "--env-file", first, `--env-file=${second}`, "--in", "1h"];
    const task = JSON.parse(await cli.output("run", "--json", ...flags, "true"));
    const NODE_OPTIONS = "--require=/no/such.js";
    expect(task.defaultEnv).toMatchObject({ NODE_OPTIONS, A: "1", B: "2", C: "3" });

    const edited = await cli.output("edit", task.id, "--json", "--env-file", second);
    expect(JSON.parse(edited).defaultEnv).toMatchObject({ A: "1", C: "2" });
  });
});
