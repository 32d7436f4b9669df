/**
 * Goal: every option of a task can be set with `run`, `submit` and `edit`, and takes effect.
 * Method: the real CLI against one real node.
 *
 * @module-tag smoke
 */
import { mkdirSync, realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { groupFieldNames } from "../../../src/contract/rest/group-fields.ts";
import { EditBody } from "../../../src/contract/routes/edit.ts";
import { SubmitBody } from "../../../src/contract/routes/submit.ts";
import { createCli, launcher } from "../../support/cli.ts";
import { startTestNode } from "../../support/node.ts";
import { shell } from "../../support/shell.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

let node;
let cli;

beforeAll(async () => {
  node = await startTestNode();
  cli = createCli(node.url);
  await node.request("PUT", "/pool/db/limit", { limit: 2 });
});

afterAll(() => node.dispose());

it("--output and $BLANKET_OUTPUT decide how a command ends", async () => {
  const script = 'mkdir out && touch out/a.csv && echo "ROWS=3" >> "$BLANKET_OUTPUT"';
  const run = (glob) => cli.blanket("run", "--wait", "--output", glob, "--", "sh", "-c", script);
  expect((await run("out/*.csv")).code).toBe(0);
  const shown = JSON.parse((await cli.blanket("show", "last", "--json")).out);
  expect(shown).toMatchObject({ outputs: ["out/*.csv"], result: { ROWS: "3" } });
  const failed = await run("*.png");
  expect(failed.code).toBe(1);
  expect(failed.err).toContain('no file matches the output "*.png"');
});

async function withInput(input, ...args) {
  const { child, ended } = cli.start(args);
  child.stdin.end(input);
  return ended;
}

async function taskOf(...args) {
  const { code, out, err } = await withInput("input", ...args);
  expect(code, err).toBe(0);
  return JSON.parse(out);
}

describe("every field that REST takes has a flag", () => {
  /** By request field: the flags that set it, and what the task then shows. */
  const fields = {
    environment: [["-e", "DAY=monday"], { defaultEnv: { DAY: "monday" } }],
    tags: [["--tags", "gpu"], { tags: expect.arrayContaining(["gpu"]) }],
    name: [["--name", "nightly build"], { name: "nightly build" }],
    labels: [["--label", "team=data", "--label", "q=a=b"], { labels: { team: "data", q: "a=b" } }],
    priority: [["--priority", "7"], { priority: 7 }],
    notBefore: [["--at", "2090-01-01T00:00:00Z"], { notBefore: "2090-01-01T00:00:00.000Z" }],
    expires: [["--expires", "2091-01-01T00:00:00Z"], { expires: "2091-01-01T00:00:00.000Z" }],
    timeout: [["--timeout", "90m"], { timeout: 5_400 }],
    killGrace: [["--kill-grace", "2m"], { killGrace: 120 }],
    onLost: [["--on-lost", "Rerun"], { onLost: "rerun" }],
    retries: [["--retries", "2"], { retries: 2 }],
    cwd: [["--cwd", "/srv"], { cwd: "/srv" }],
    notify: [
      ["--notify", "ops,dev", "--notify-on", "Failure", "--notify-overdue", "1h"],
      { notify: { on: ["failure", "overdue"], to: ["ops", "dev"], overdue: 3_600 } },
    ],
    outputs: [["--output", "a,b", "--output", "*.csv"], { outputs: ["a,b", "*.csv"] }],
    resources: [
      ["--cpus", "0.5", "--memory", "1GiB", "--pids", "50"],
      { resources: { cpus: 0.5, memory: 2 ** 30, pids: 50 } },
    ],
    oomPolicy: [["--oom-policy", "Continue"], { oomPolicy: "continue" }],
    gpuMemory: [["--gpu-memory", "20G"], { gpuMemory: 20e9 }],
    gpuModel: [
      ["--gpu-model", "H100, L40S", "--gpu-model", "a40"],
      { gpuModel: ["H100", "L40S", "a40"] },
    ],
    preemptible: [["--preemptible"], { preemptible: true }],
    pool: [["--pool", "db"], { pool: "db" }],
    driver: [["--driver", "podman"], { driver: "podman" }],
    image: [["--image", "python:3.12"], { image: "python:3.12" }],
    driverOptions: [["--driver-option", "pull=never"], { driverOptions: { pull: "never" } }],
    stdin: [
      ["--stdin"],
      {
        stdin: "blanket.stdin",
        requires: [
          "cwd",
          "drivers",
          "gpu-cards",
          "kill-grace",
          "notify",
          "oom-policy",
          "outputs",
          "pool",
          "preemptible",
          "resources",
          "stdin",
        ],
      },
    ],
  };
  const flags = Object.values(fields).flatMap(([words]) => words);
  const expected = Object.assign({}, ...Object.values(fields).map(([, shown]) => shown));

  it("and this test knows all of them", () => {
    // The type is an argument. Keys, secrets, files, dependencies and arrays have their own tests.
    const others = ["type", "key", "secrets", "files", "uploads", ...groupFieldNames];
    // So do -i, --here and -d, in test/e2e/streams. The others have the next tests.
    others.push("interactive", "here", "sealedEnvironment", "tty", "ports", "checkpointPaths");
    others.push("data");
    // The command is an argument. A job script comes from a file, and has its own tests.
    others.push("command", "jobScript");
    for (const { properties } of [SubmitBody, EditBody]) {
      const names = Object.keys(properties).filter((name) => !others.includes(name));
      expect(names.toSorted()).toEqual(Object.keys(fields).toSorted());
    }
  });

  it("also a terminal, ports and checkpoint paths, in submit and edit", async () => {
    const words = ["--json", "--in", "1h", "--tty", "--expose", "web,api=8888"];
    words.push("--checkpoint", "ckpt/", "--checkpoint", "*.{pt,json}");
    const { id, ...task } = await taskOf("submit", "bash_task", ...words);
    expect(task).toMatchObject({ tty: true, ports: ["web", "api=8888"], resources: {} });
    expect(task.checkpointPaths).toEqual(["ckpt/", "*.{pt,json}"]);
    const edited = await taskOf("edit", id, "--json", "--expose", "", "--checkpoint", "");
    expect(edited).toMatchObject({ tty: true, ports: [], requires: ["drivers", "streams"] });
  });

  it("also data sets, in run, edit, show and schedules", async () => {
    await cli.blanket("data", "put", "cats", import.meta.filename);
    const { id } = await taskOf("run", "--json", "--in", "1h", "--data", "cats", "--", "true");
    await cli.blanket("edit", id, "--data", "cats:pets");
    expect((await cli.blanket("show", id)).out).toMatch(/^data +cats@1, cats@1:pets$/m);
    expect(await taskOf("edit", id, "--json", "--data", "")).toMatchObject({ data: [] });
    await cli.blanket("schedule", "add", "feed", "@yearly", "--data", "cats", "--", "true");
    await cli.blanket("schedule", "edit", "feed", "--data", "cats@1:pets");
    expect((await cli.blanket("schedule", "show", "feed")).out).toMatch(
      /^data +cats, cats@1:pets$/m,
    );
    const mistaken = await cli.blanket("run", "--data", "./images", "--", "true");
    expect(mistaken.err).toContain("blanket data put");
  });

  it("in run", async () => {
    const task = await taskOf("run", "--json", "--key", "run", ...flags, "--", "true");
    expect(task).toMatchObject({ ...expected, key: "run" });
  });

  it("in submit", async () => {
    const task = await taskOf("submit", "bash_task", "--json", "--key", "submit", ...flags);
    expect(task).toMatchObject({ ...expected, key: "submit" });
  });

  it("in edit, which also clears them", async () => {
    const id = await cli.submitted("bash_task", "--in", "1h", "--label", "old=1");
    const labels = { old: "1", team: "data", q: "a=b" };
    expect(await taskOf("edit", id, "--json", ...flags)).toMatchObject({ ...expected, labels });

    const clear = ["--name", "", "--cwd", "", "--unlabel", "old", "--rm-file", "blanket.stdin"];
    clear.push("--cpus", "", "--memory", "", "--pids", "", "--oom-policy", "", "--kill-grace", "");
    clear.push("--gpus", "", "--gpu-memory", "", "--gpu-model", "", "--no-preemptible");
    clear.push("--pool", "", "--driver", "", "--image", "", "--driver-option", "pull=");
    const cleared = await taskOf("edit", id, "--json", ...clear, "--notify", "", "--output", "");
    expect(cleared).toMatchObject({ name: null, cwd: null, stdin: null, requires: [], files: [] });
    expect(cleared.labels).toEqual({ team: "data", q: "a=b" });
  });
});

describe("stdin", () => {
  it("reaches the task with --stdin", async () => {
    const ended = await withInput("echo hi\n", "run", "--stdin", "--follow", "--", "bash");
    expect(ended).toMatchObject({ code: 0, out: "hi\n" });
  });

  it("is not read without it, so that run works in a `while read` loop", async () => {
    const loop = `printf 'a\\nb\\n' | while read x; do "${launcher}" run -u ${node.url} --follow -- echo $x; done`;
    expect((await shell(loop)).out).toBe("a\nb\n");
  });

  it("must name an uploaded file", async () => {
    const body = JSON.stringify({ type: "bash_task", stdin: "../../cluster.json" });
    const response = await fetch(`${node.url}/task/`, { method: "POST", body });
    expect(response.status).toBe(400);
    expect(await response.text()).toContain("FIELD_INVALID");
  });
});

describe("--cwd", () => {
  it("runs there, with stdin, the true exit code and the uploads in the task's directory", async () => {
    const directory = join(realpathSync(await tempDirectory()), "a $dir");
    mkdirSync(directory);
    writeFileSync(join(directory, "x.txt"), "uploaded\n");
    const command = 'pwd; cat; cat "$BLANKET_APP_TASK_RESULTS_DIRECTORY/y.txt"; exit 7';
    const flags = ["--cwd", directory, "--stdin", "-f", `${directory}/x.txt:y.txt`];
    const ended = await withInput(
      "in\n",
      "run",
      ...flags,
      "--follow",
      "--exit-code",
      "--",
      command,
    );
    expect(ended).toMatchObject({ code: 7, out: `${directory}\nin\nuploaded\n` });
  });

  it("fails with the name of a directory that does not exist", async () => {
    const ended = await cli.blanket("run", "--cwd", "/no/such/place", "--wait", "--", "true");
    expect(ended).toMatchObject({ code: 1, err: expect.stringContaining("/no/such/place") });
    expect(ended.err).not.toMatch(/\.[.;]/);
  });
});

it("--retries runs a failed task again, and --timeout stops it", async () => {
  const flags = ["--retries", "1", "--timeout", "0.2s", "--wait", "--json"];
  const command = 'test "$BLANKET_ATTEMPT" = 2 && sleep 600';
  const { out } = await cli.blanket("run", ...flags, "--", command);
  expect(JSON.parse(out)).toMatchObject({ state: "TIMEDOUT", attempt: 2 });
});

it.each([
  ["--label", "team"],
  ["--label", "a b=1"],
  ["--name", "two\nlines"],
  ["--name", "last"],
  ["--name", "all"],
  ["--on-lost", "retry"],
  ["--retries", "1000"],
  ["--timeout", "soon"],
  ["-e", "DEFAULT_COMMAND=false"],
])("run refuses %s %j", async (flag, value) => {
  expect(await cli.blanket("run", flag, value, "--", "true")).toMatchObject({ code: 2, out: "" });
});
