/**
 * Goal: a failed command or a killed background job fails its task, however it was submitted.
 * Method: the scripts of docs/shell.md run on a real node.
 *
 * @module-tag smoke
 */
import { readdirSync, writeFileSync } from "node:fs";

import { afterAll, beforeAll, expect, test } from "vitest";

import { createCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { startTestNode } from "../support/node.ts";
import { expectVerdicts } from "../support/shell-cases.ts";
import { tempDirectory } from "../support/temp-directory.ts";

needs("bash", "gzip", "setsid");

let node;
let cli;

beforeAll(async () => {
  node = await startTestNode({ environment: { BLANKET_SLOTS: "20" } });
  cli = createCli(node.url);
});

afterAll(() => node.dispose());

const ended = (id) => node.reaches(id, "SUCCESS", "ERROR");
const submit = (DEFAULT_COMMAND, more = {}) =>
  node.submit({ type: "bash_task", environment: { DEFAULT_COMMAND }, ...more });
const runAll = (submitOne) => (scripts) =>
  Promise.all(scripts.map(async (script, at) => ended((await submitOne(script, at)).id)));

async function fileWith(name, text) {
  const path = `${await tempDirectory()}/${name}`;
  writeFileSync(path, text);
  return path;
}

test("run", () =>
  expectVerdicts(
    expect,
    runAll((script) => submit(script)),
  ));

test("a type", () =>
  expectVerdicts(expect, async (scripts) => {
    const directory = await tempDirectory();
    for (const [at, script] of scripts.entries())
      writeFileSync(`${directory}/type${at}.toml`, `command = ${JSON.stringify(script)}`);
    await cli.output("apply", directory);
    return runAll((_script, at) => node.submit({ type: `type${at}` }))(scripts);
  }));

test("a step", () =>
  expectVerdicts(expect, async (scripts) => {
    const steps = scripts.map(
      (script, at) => `[steps.s${at}]\ncommand = ${JSON.stringify(script)}`,
    );
    const id = await cli.submitted(await fileWith("flow.toml", steps.join("\n")));
    await ended(id);
    const members = JSON.parse(await cli.output("ps", "--group", id, "--json"));
    return scripts.map((_script, at) => members.find(({ step }) => step === `s${at}`));
  }));

test("a schedule", () =>
  expectVerdicts(
    expect,
    runAll(async (DEFAULT_COMMAND, at) => {
      const task = { type: "bash_task", environment: { DEFAULT_COMMAND } };
      await node.request("PUT", `/schedule/job${at}`, { when: "0 0 1 1 *", task });
      const [run] = await (await node.request("POST", `/schedule/job${at}/run`)).json();
      return run;
    }),
  ));

test("a pack", () =>
  expectVerdicts(expect, async (scripts) => {
    const list = await fileWith("commands", scripts.join("\0"));
    const id = (await cli.output("run", "-q", "--each", list, "--pack", "4", "--", "{}")).trim();
    await ended(id);
    const packs = JSON.parse(await cli.output("ps", "--group", id, "--json"));
    const lists = packs.map(async (pack) =>
      (await node.request("GET", `/task/${pack.id}/items`)).json(),
    );
    return (await Promise.all(lists)).flat().toSorted((a, b) => a.index - b.index);
  }));

test("a type that names its shell or its strictness keeps its own exit code", async () => {
  const directory = await tempDirectory();
  const types = {
    lax: "strict_shell = false",
    posix: 'executor = "sh"',
    named: 'executor = "bash"',
  };
  for (const [name, line] of Object.entries(types))
    writeFileSync(`${directory}/${name}.toml`, `${line}\ncommand = "false; true"`);
  await cli.output("apply", directory);
  const tasks = await runAll((type) => node.submit({ type }))(Object.keys(types));
  expect(tasks.map(({ state }) => state)).toEqual(["SUCCESS", "SUCCESS", "ERROR"]);
});

test("the dependent of a failed pipeline does not run", async () => {
  const { id } = await submit("false | tee log");
  const dependent = await submit("true", { after: [id] });
  await node.reaches(dependent.id, "SKIPPED");
  expect(await node.task(id)).toMatchObject({ exitCode: 1, cause: "exit-code" });
});

test("--here names the failure, because the terminal shows none", async () => {
  const { code, err } = await cli.blanket("run", "--here", "--", "false; true");
  expect({ code, err }).toEqual({
    code: 1,
    err: expect.stringContaining("false failed on line 1"),
  });
});

test("a failure shows while the task runs, also after a restart", async () => {
  const release = `${await tempDirectory()}/release`;
  const { id } = await submit(`cat missing\nuntil [ -e ${release} ]; do sleep 0.1; done`);
  const following = cli.start(["logs", "--follow", id]);
  let told = "";
  following.child.stderr.on("data", (text) => (told += text));
  await eventually("--follow tells of it", () => told.includes("cat failed on line 1"));
  following.child.kill();
  await node.kill("SIGKILL");
  node = await node.restart();
  await eventually("ps shows it", async () =>
    (await cli.output("ps")).includes("it will fail: cat"),
  );
  expect(await node.task(id)).toMatchObject({ state: "RUNNING", cause: "command-failed" });
  writeFileSync(release, "");
  expect(await ended(id)).toMatchObject({ state: "ERROR", exitCode: 1 });
});

test("killed jobs use no retry, and the files stay without the shell's report", async () => {
  const directory = await tempDirectory();
  const command = "echo 1 > kept; sleep 60 &";
  const { code, err } = await cli.blanket(
    "run",
    "--retries=2",
    "--name=jobs",
    "--get",
    directory,
    "--",
    command,
  );
  expect(code).toBe(1);
  expect(err).toMatch(/"wait".*"kill/s);
  const task = JSON.parse(await cli.output("show", "jobs", "--json"));
  expect(task).toMatchObject({ cause: "background-jobs", exitCode: null, attempts: { length: 1 } });
  expect(readdirSync(directory).filter((name) => !name.startsWith("blanket."))).toEqual(["kept"]);
});

test("work in a detached terminal is a background job, and a daemon is none", async () => {
  needs("tmux");
  const tmux = await submit(`tmux -S ${await tempDirectory()}/s new -d 'tail -f /dev/null'`);
  const daemon = await submit("setsid -f tail -f /dev/null");
  const reason = expect.stringMatching(/tail.*tmux or screen/);
  expect(await ended(tmux.id)).toMatchObject({ state: "ERROR", cause: "background-jobs", reason });
  expect(await ended(daemon.id)).toMatchObject({ state: "SUCCESS" });
});

test("--get says that a task with a working directory has its results there", async () => {
  const cwd = await tempDirectory();
  const place = await tempDirectory();
  const ran = await cli.blanket("run", "--name=there", "--cwd", cwd, "--get", place, "--", "true");
  const got = await cli.blanket("get", "there", await tempDirectory());
  for (const { code, err } of [ran, got])
    expect({ code, err }).toEqual({ code: 0, err: expect.stringContaining(`ran in ${cwd}`) });
});
