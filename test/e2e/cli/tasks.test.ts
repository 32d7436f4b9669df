/**
 * Goal: commands that make and change tasks do so, in the words, streams and exit codes of the
 * contract.
 * Method: one `blanket node` with two slots; every command is a process of its own.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, test } from "vitest";

import type { TaskView } from "../../../src/core/task/task-view.ts";
import { createCli, launcher, short, type Cli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";
import { tempDirectory } from "../../support/temp-directory.ts";
import { startOnTerminal } from "../../support/terminal.ts";

let node: TestNode;
let cli: Cli;

beforeAll(async () => {
  node = await startTestNode({ args: ["--slots", "2", "--name", "rabbit"] });
  cli = createCli(node.url);
});

afterAll(() => node.dispose());

describe("submit", () => {
  test("says what became of it, with a reason where it waits", async () => {
    const line = await cli.output("submit", "bash_task", "-e", "DEFAULT_COMMAND=true");
    expect(line).toMatch(/^[0-9a-f]{8} is (?:starting|running) on rabbit\n$/);
    for (const flag of ["--tags", "-t"]) {
      const waits = await cli.output("submit", "bash_task", flag, "gpu");
      expect(waits).toMatch(
        /^([0-9a-f]{8}) is waiting: no live node has tag gpu \(blanket why \1\)\n$/,
      );
    }
    expect(await cli.output("submit", "bash_task", "--in", "100m")).toMatch(
      / starts in (?:100m|99m)\n$/,
    );
  });

  test("waits, and a failed task is a failed command", async () => {
    const good = await cli.output("submit", "bash_task", "-e", "DEFAULT_COMMAND=true", "--wait");
    expect(good).toMatch(/ succeeded on rabbit after \d/);
    const bad = await cli.blanket("submit", "bash_task", "-e", "DEFAULT_COMMAND=exit 7", "--wait");
    expect(bad.code).toBe(1);
    expect(bad.err).toMatch(
      /^blanket: [0-9a-f]{8} failed on rabbit after .*: exit 7; see its output with `blanket logs/,
    );
    const args = ["submit", "bash_task", "-e", "DEFAULT_COMMAND=exit 7", "--wait", "--exit-code"];
    expect((await cli.blanket(...args)).code).toBe(7);
  });

  test("takes the original's form, files and a key", async () => {
    const directory = await tempDirectory();
    const file = join(directory, "data.csv");
    writeFileSync(file, "a;b\n");
    const command = "cat in/x.csv; echo $frogs";
    const variables = JSON.stringify({ frogs: 5, DEFAULT_COMMAND: command });
    const upload = `${file}:in/x.csv`;
    const id = await cli.submitted("-t", "bash_task", "-e", variables, "-f", upload, "--wait");
    expect(await cli.output("logs", id)).toBe("a;b\n5\n");
    const keyed = ["bash_task", "--key", "once", "-e", "DEFAULT_COMMAND=true"];
    const first = await cli.submitted(...keyed);
    expect(await cli.submitted(...keyed)).toBe(first);
    const other = await cli.blanket("submit", "bash_task", "--key", "once", "--priority", "3");
    expect(other).toMatchObject({ code: 5, out: "" });
    expect(other.err).toContain("the key once was already used");
  });

  test("--json prints the task", async () => {
    const task = JSON.parse(await cli.output("submit", "echo_task", "--json")) as TaskView;
    expect(task).toMatchObject({ type: "echo_task" });
    const ended = JSON.parse(
      await cli.output("submit", "echo_task", "--json", "--wait"),
    ) as TaskView;
    expect(ended.state).toBe("SUCCESS");
  });

  test.each([
    [["bash_taks"], "did you mean bash_task?"],
    [[], "missing task type"],
    [["bash_task", "--type", "echo_task"], "are different task types"],
    [["bash_task", "-e", "{"], "-e starts with { but is not valid JSON"],
    [["bash_task", "-e", '{"a": {"b": 1}}'], "environment.a"],
    [["bash_task", "--prority", "1"], "has no flag --prority; did you mean --priority?"],
    [["bash_task", "-f", "/no/such/file"], "cannot upload /no/such/file (no such file)"],
    [["bash_task", "-f", "/dev/null:../x"], "cannot upload"],
    [["bash_task", "--at", "never"], '--at is "never"'],
  ])("%j is refused with exit 2", async (args, sentence) => {
    const ended = await cli.blanket("submit", ...args);
    expect(ended).toMatchObject({ code: 2, out: "" });
    expect(ended.err).toMatch(/^blanket: .+\n$/);
    expect(ended.err).toContain(sentence);
  });
});

test("a schedule starts a run on request, whose files get saves", async () => {
  await cli.output("schedule", "add", "yearly", "@yearly", "--", "echo frogs > count");
  const run = await cli.output("schedule", "run", "yearly", "--wait", "--json");
  const saved = join(await tempDirectory(), "saved");
  await cli.output("get", JSON.parse(run).id, saved);
  expect(readFileSync(join(saved, "count"), "utf8")).toBe("frogs\n");
  await cli.output("schedule", "rm", "yearly");
});

describe("run", () => {
  test("follows: the task's streams are the command's, and its end decides", async () => {
    const words = ["sh", "-c", "echo 'to  out'; echo to err >&2; exit 4"];
    const ended = await cli.blanket("run", "--follow", "--", ...words);
    expect(ended).toMatchObject({ code: 1, out: "to  out\n" });
    expect(ended.err).toMatch(
      /^[0-9a-f]{8} is (?:starting|running) on rabbit\nto err\nblanket: .*: exit 4;/,
    );
    expect((await cli.blanket("run", "--follow", "--exit-code", "-q", "--", "exit 9")).code).toBe(
      9,
    );
  });

  test("Ctrl-C ends the watching, not the task", async () => {
    const started = cli.start(["run", "--follow", "--", "echo there; exec sleep 600"]);
    await eventually("it prints", () => started.out().includes("there"));
    started.child.kill("SIGINT");
    const ended = await started.ended;
    expect(ended.code).toBe(130);
    const [, id = ""] =
      /\n([0-9a-f]{8}) was not cancelled; follow it with `blanket logs -f/.exec(ended.err) ?? [];
    await node.reaches(id, "RUNNING");
    await cli.output("cancel", id);
  });

  test("asks for -- where flags of the command came before it", async () => {
    expect(await cli.blanket("run", "ls", "-l")).toMatchObject({
      code: 2,
      err: "blanket: `blanket run` has no flag -l; put -- before the command that you want to run.\n",
    });
  });
});

describe("changes", () => {
  test("cancel ends a running task", async () => {
    const id = await cli.sleeping();
    await node.reaches(id, "RUNNING");
    expect(await cli.output("cancel", short(id))).toMatch(
      /^[0-9a-f]{8} was stopped on rabbit after /,
    );
    expect(await cli.blanket("cancel", id)).toMatchObject({ code: 5 });
  });

  test("pause keeps a task, resume lets it go", async () => {
    const id = await cli.submitted("bash_task", "--tags", "gpu");
    expect(await cli.output("pause", id)).toBe(`${short(id)} is paused\n`);
    expect(await cli.output("resume", id)).toContain("is waiting: no live node has tag gpu");
    expect((await cli.blanket("resume", id)).code).toBe(5);
    await cli.output("rm", id);
  });

  test("retry makes a new task", async () => {
    const id = await cli.submitted("echo_task", "--wait");
    const again = (await cli.output("retry", id, "-q")).trim();
    expect(again).not.toBe(id);
    expect((await node.task(again)).retryOf).toBe(id);
    await cli.output("wait", again);
  });

  test("rm removes; ids come from stdin, last and all", async () => {
    const running = await cli.sleeping();
    await node.reaches(running, "RUNNING");
    expect(await cli.output("rm", short(running))).toMatch(
      /^[0-9a-f]{8} stopped on rabbit after .* and removed\n$/,
    );
    const ids = [
      await cli.submitted("echo_task", "--wait"),
      await cli.submitted("echo_task", "--wait"),
    ];
    const removing = cli.start(["rm", "-", "-q"]);
    removing.child.stdin?.end(`${ids.join("\n")}\n`);
    expect((await removing.ended).out).toBe(`${ids.join("\n")}\n`);
    const last = await cli.submitted("sleep_task", "--in", "1h");
    expect(await cli.output("rm", "last")).toBe(`${short(last)} removed\n`);
    expect(await cli.blanket("rm", "all")).toMatchObject({ code: 2 });
    await cli.output("rm", "all", "-t", "echo_task", "-yq");
    expect(await cli.output("ps", "-aq", "-t", "echo_task")).toBe("");
  });

  test("one id that fails does not hold up the others, and decides the exit code", async () => {
    const id = await cli.submitted("sleep_task", "--in", "1h");
    const ended = await cli.blanket("rm", "zz", id);
    expect(ended).toMatchObject({ code: 4, out: `${short(id)} removed\n` });
    expect(ended.err).toMatch(/^blanket: no task has the id, name or key "zz/);
  });
});

describe("wait", () => {
  test("waits for the end, for a state, or for so long", async () => {
    const id = await cli.sleeping();
    expect(await cli.output("wait", id, "--for", "RUNNING")).toContain("is running on rabbit");
    expect(await cli.blanket("wait", id, "--timeout", "0.1")).toMatchObject({ code: 1 });
    const waiting = cli.blanket("wait", id);
    await cli.output("cancel", id);
    expect(await waiting).toMatchObject({ code: 1, out: "" });
    const good = await cli.submitted("echo_task");
    expect(await cli.output("wait", good, "last")).toContain(`${short(good)} succeeded on rabbit`);
  });

  test("ends a reason that is a sentence with one full stop", async () => {
    const id = await cli.output("run", "-q", "--cwd", "/nowhere/at/all", "--", "true");
    const { code, err } = await cli.blanket("wait", id.trim(), "--for", "RUNNING");
    expect([code, err]).toEqual([1, expect.stringMatching(/ does not exist .*[^.]\.\n$/)]);
  });
});

describe("the next step", () => {
  test.each([
    ["stop", /did you mean cancel\?/],
    ["kill", /did you mean cancel( or signal)?\?/],
    ["status", /did you mean show or ps\?/],
  ])("for `blanket %s`", async (command, advice) => {
    expect(await cli.blanket(command, "0e4f")).toMatchObject({
      code: 2,
      err: expect.stringMatching(advice),
    });
  });

  test("for a script in place of a type", async () => {
    const { err } = await cli.blanket("submit", "package.json");
    expect(err).toContain("`blanket run -f package.json -- ./package.json`");
    expect((await cli.blanket("submit", "nothing.sh")).err).not.toContain("blanket run");
  });

  test("for a local file that was not sent", async () => {
    const run = async (...words) => (await cli.blanket("run", "--wait", ...words)).err;
    expect(await run("cat package.json")).toContain("`-f package.json`");
    expect(await run("-f", "package.json", "false ./package.json > README.md")).not.toMatch(/`-f/);
  });

  test("for an array with a failed member", async () => {
    const command = "[ {} = 1 ] || { printf 'first\\nbad item\\n\\n' >&2; exit 1; }";
    const { err } = await cli.blanket("run", "--wait", "--array", "1-2", command);
    expect(err).toMatch(/`blanket logs \w+ --failed`/);
    expect(err).toMatch(/exit 1\n +bad item\n/);
  });
});

test("on a terminal, Ctrl-C during --wait says that the task goes on", async () => {
  const argv = [launcher, "-u", node.url, "run", "--wait", "-t", "nowhere", "--", "true"];
  const terminal = startOnTerminal(argv, { TERM: "dumb" });
  const [, id] = await eventually(
    "it waits",
    () => /blanket why (\w+)/.exec(terminal.out()) ?? false,
  );
  terminal.type("\u0003");
  await terminal.ended;
  expect(terminal.out()).toContain(`blanket cancel ${id}`);
  expect(terminal.out()).not.toContain("\u001B");
  expect(await cli.output("show", id)).toContain("WAITING");
  await cli.output("cancel", id);
});
