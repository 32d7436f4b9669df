/**
 * Goal: every task type in task-types/ is valid and does what it says, as it is shipped.
 * Method: each is read as a node reads it and run by its real executor in a directory of its own,
 * with nothing in its environment but what the type gives and a node would.
 */
import { spawn } from "node:child_process";
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { afterAll, describe, expect, it } from "vitest";

import { createTomlTypes } from "../../src/adapters/types-toml/types-toml.ts";
import { argvOf } from "../../src/core/task-type/argv.ts";
import { checkSubmission, mergedEnvironment } from "../../src/core/task-type/environment.ts";
import type { TaskType } from "../../src/core/task-type/task-type.ts";
import { renderTemplate } from "../../src/core/task-type/template.ts";
import { baseEnvironment } from "../../src/node/base-environment.ts";
import { createManualClock } from "../doubles/manual-clock.ts";
import { createSilentLog } from "../doubles/silent-log.ts";
import { needs } from "../support/needs.ts";

const shipped = fileURLToPath(new URL("../../task-types", import.meta.url));
const log = createSilentLog();
const types = createTomlTypes({ clock: createManualClock(), log }, { directories: [shipped] });
const root = mkdtempSync(join(tmpdir(), "blanket-shipped-"));

afterAll(() => {
  rmSync(root, { recursive: true, force: true });
});

interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

let runs = 0;

function directory(): string {
  runs += 1;
  const path = join(root, String(runs));
  mkdirSync(path);
  return path;
}

/** `name` is a type, or `WORKFLOW/STEP`. */
function typeOf(name: string): TaskType | undefined {
  const [file = "", step] = name.split("/");
  const type = types.lookup(file)?.type;
  const work = type?.steps?.find((each) => each.name === step)?.work;
  return work?.kind === "inline" ? work.type : type;
}

function run(
  name: string,
  environment: Readonly<Record<string, string>> = {},
  cwd = directory(),
  node: Readonly<Record<string, string>> = {},
): Promise<Ended> {
  const type = typeOf(name);
  if (type === undefined) throw new Error(`${name} does not load`);
  expect(checkSubmission(type, environment)).toEqual([]);
  const merged = mergedEnvironment(type, environment);
  const [program = "", ...args] = argvOf(type.executor, renderTemplate(type.command, merged));
  const base = { PATH: process.env["PATH"] ?? "", HOME: cwd, ...node };
  const child = spawn(program, args, {
    cwd,
    env: { ...base, ...merged },
    stdio: ["ignore", "pipe", "pipe"],
  });
  let stdout = "";
  let stderr = "";
  child.stdout.on("data", (chunk: Buffer) => (stdout += chunk.toString("utf8")));
  child.stderr.on("data", (chunk: Buffer) => (stderr += chunk.toString("utf8")));
  return new Promise((resolve, reject) => {
    child.on("error", reject);
    child.on("close", (code) => resolve({ code, stdout, stderr }));
  });
}

/** The variables with which bash runs `script` before its command. */
function preamble(script: string): Record<string, string> {
  const BASH_ENV = join(directory(), "preamble.sh");
  writeFileSync(BASH_ENV, script);
  return { BASH_ENV };
}

describe("the shipped task types", () => {
  it("are valid, described and documented", () => {
    const entries = types.all();
    expect(entries.map(({ name }) => name)).toEqual(
      expect.arrayContaining([
        "bash_task",
        "deploy_example",
        "echo_task",
        "flaky_task",
        "inbox_example",
        "python_hello",
        "samples_example",
        "sleep_task",
        "sweep_example",
        "workflow_example",
      ]),
    );
    expect(entries.flatMap(({ problems }) => problems)).toEqual([]);
    expect(entries.every(({ type }) => type?.description && type.documentation)).toBe(true);
    expect(log.entries).toEqual([]);
  });

  const plain = types.all().filter(({ type }) => type?.steps === undefined);

  it.each(plain.map(({ name }) => name))("run without any variables: %s", async (name) => {
    if (name === "python_hello") needs("python3");
    const { code, stdout, stderr } = await run(name, {}, undefined, preamble("sleep() { :; }"));
    expect([0, ...(types.lookup(name)?.type?.retry.onExit ?? [])], stderr).toContain(code);
    expect(stdout + stderr).not.toBe("");
  });
});

describe("bash_task", () => {
  it("shows its environment by default, and never the task's token", async () => {
    const given = { PANDAS: "four", Frogs: "5", CATS: "2" };
    const { stdout } = await run("bash_task", given, undefined, { BLANKET_TASK_TOKEN: "hidden" });
    expect(stdout.split("\n")).toEqual(
      expect.arrayContaining(["PANDAS=four", "Frogs=5", "CATS=2"]),
    );
    expect(stdout).not.toContain("hidden");
  });

  it("runs the command that it is given, with its variables and exit code", async () => {
    const command = 'cd ~ && echo "in $(pwd): $A"; exit 3';
    const { code, stdout } = await run("bash_task", { DEFAULT_COMMAND: command, A: "it's $HOME" });
    expect(stdout).toMatch(/^in \/.*: it's \$HOME\n$/);
    expect(code).toBe(3);
  });
});

describe("echo_task", () => {
  it("prints any message and executes none", async () => {
    const message = 'it\'s "$(touch owned)" `touch owned`\n; touch owned \\';
    const { stdout } = await run("echo_task", { MESSAGE: message });
    expect(stdout).toBe(`${message}\n`);
  });
});

describe("python_hello", () => {
  it("greets, names its variables and prints what was uploaded, but not its logs", async () => {
    needs("python3");
    const cwd = directory();
    writeFileSync(join(cwd, "blanket.json"), '{"wool": "é"}');
    writeFileSync(join(cwd, "blanket.stdout.log"), "own log");
    const { code, stdout, stderr } = await run("python_hello", { frogs: "5", NAME: "otter" }, cwd);
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
    expect(stdout).toContain("Hello, otter, from Python ");
    expect(stdout).toMatch(/My environment: .*frogs/);
    expect(stdout).toContain('My file blanket.json:\n{"wool": "é"}');
    expect(stdout).not.toContain("own log");
  });

  it.each(["python", "python3"])("runs where only %s is there", async (program) => {
    const bin = directory();
    const script = join(bin, program);
    writeFileSync(script, `#!/bin/sh\necho "${program} runs"\n`, { mode: 0o755 });
    symlinkSync("/bin/sh", join(bin, "sh"));
    const { code, stdout } = await run("python_hello", {}, undefined, { PATH: bin });
    expect({ code, stdout }).toEqual({ code: 0, stdout: `${program} runs\n` });
  });

  it("says what is missing where there is no Python", async () => {
    const bin = directory();
    symlinkSync("/bin/sh", join(bin, "sh"));
    const { code, stderr } = await run("python_hello", {}, undefined, { PATH: bin });
    expect(code).toBe(127);
    expect(stderr).toContain("Neither python3 nor python is on PATH");
  });
});

describe("sleep_task", () => {
  it("leaves its latest progress in the file", async () => {
    const cwd = directory();
    const file = join(cwd, "progress");
    // SECONDS counts ticks of the wall clock, so it may be 1 at once. Unset, it counts as 0.
    const node = { BLANKET_PROGRESS_FILE: file, ...preamble("unset SECONDS") };
    const { code, stdout } = await run("sleep_task", { SECONDS_TO_SLEEP: "1" }, cwd, node);
    expect(code).toBe(0);
    expect(stdout).toBe("0 % 1 s left\n100 % slept 1 s\n");
    expect(readFileSync(file, "utf8")).toBe("100 slept 1 s\n");
  });

  it("takes 0 and numbers that look octal, and no others", async () => {
    expect((await run("sleep_task", { SECONDS_TO_SLEEP: "00" })).stdout).toBe("100 % slept 0 s\n");
    expect((await run("sleep_task", { SECONDS_TO_SLEEP: "-08" })).code).toBe(2);
  });
});

describe("flaky_task", () => {
  it("fails always, never, and with the code that is tried again", async () => {
    const never = await run("flaky_task", { FAIL_PERCENT: "0" });
    const always = await run("flaky_task", { FAIL_PERCENT: "100" }, undefined, {
      BLANKET_ATTEMPT: "3",
    });
    expect(never).toMatchObject({ code: 0, stdout: "attempt 1 succeeded\n" });
    expect(always).toMatchObject({ code: 75, stderr: "attempt 3 failed\n" });
    expect(types.lookup("flaky_task")?.type?.retry).toMatchObject({ attempts: 5, onExit: [75] });
  });
});

/** Runs a step in `cwd`, and returns what it wrote to `$BLANKET_OUTPUT`. */
async function runStep(name: string, cwd: string, variables = {}): Promise<string> {
  const output = join(directory(), "output");
  mkdirSync(cwd, { recursive: true });
  writeFileSync(output, "");
  const { PATH } = baseEnvironment(process.env, []);
  const { code, stderr } = await run(name, {}, cwd, { ...variables, PATH, BLANKET_OUTPUT: output });
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  return readFileSync(output, "utf8");
}

describe("the commands of the workflows", () => {
  it("sweep_example picks the lowest loss", async () => {
    const cwd = directory();
    for (const [index, RATE] of ["0.01", "0.3", "0.1"].entries()) {
      await runStep("sweep_example/try", join(cwd, `inputs/try/${index}`), { RATE, START: "0" });
    }
    expect(await runStep("sweep_example/best", cwd)).toMatch(/^LOSS=.*\nRATE=0.3\nSTART=0\n$/);
  });

  it("workflow_example adds up the parts", async () => {
    const cwd = directory();
    const split = join(cwd, "inputs/split");
    expect(await runStep("workflow_example/split", split)).toBe("PARTS=3\n");
    const parts = readFileSync(join(split, "parts.txt"), "utf8").trim().split("\n");
    for (const [index, part] of parts.entries()) {
      const member = join(cwd, "inputs/count", String(index + 1));
      mkdirSync(join(member, "inputs"), { recursive: true });
      symlinkSync(split, join(member, "inputs/split"));
      await runStep("workflow_example/count", member, { BLANKET_ITEM: part });
    }
    expect(await runStep("workflow_example/total", cwd, { SPLIT_PARTS: "3" })).toBe("WORDS=29\n");
  });
});

describe("inbox_example", () => {
  async function take(INBOX: string, BLANKET_GROUP: string, QUIET_SECONDS = "0") {
    const cwd = directory();
    const ended = await run("inbox_example/take", { INBOX, QUIET_SECONDS }, cwd, { BLANKET_GROUP });
    expect(ended.code, ended.stderr).toBe(0);
    return readFileSync(join(cwd, "files.txt"), "utf8").split("\0").slice(0, -1);
  }

  it("leaves a file that has just changed, even if its modification time is old", async () => {
    const INBOX = directory();
    writeFileSync(join(INBOX, "growing"), "half");
    utimesSync(join(INBOX, "growing"), 1, 1);
    expect((await run("inbox_example/take.wait", { INBOX, QUIET_SECONDS: "3600" })).code).toBe(1);
    expect(await take(INBOX, "a", "3600")).toEqual([]);
    expect((await run("inbox_example/take.wait", { INBOX, QUIET_SECONDS: "0" })).code).toBe(0);
  });

  it("gives each file to one of several runs, and to that run's retry", async () => {
    const inbox = directory();
    for (let i = 0; i < 30; i += 1) writeFileSync(join(inbox, `${i}.csv`), "");
    const [a, b] = await Promise.all([take(inbox, "a"), take(inbox, "b")]);
    expect([...a, ...b]).toHaveLength(30);
    expect(await take(inbox, "a")).toEqual(a);
    expect(await take(inbox, "c")).toEqual([]);
  });
});
