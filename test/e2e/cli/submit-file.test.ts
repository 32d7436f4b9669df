/**
 * Goal: a type's file is submitted, retried and scheduled by its path.
 * @module-tag smoke
 */
import { spawn } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { createCli, type Cli, launcher, observe } from "../../support/cli.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

let node: TestNode;
let cli: Cli;

beforeAll(async () => {
  node = await startTestNode({ args: ["--slots", "2"] });
  cli = createCli(node.url);
});

afterAll(() => node.dispose());

function write(path: string, text: string): string {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text, { mode: 0o755 });
  return path;
}

// Netflix/conductor#3325 and spinje/pflow#225.
test("a retry with the file takes the edit of a script that lies beside it", async () => {
  const directory = await tempDirectory();
  const script = write(join(directory, "bin/go.sh"), "#!/bin/sh\nexit 3\n");
  const flow = write(
    join(directory, "My Flow.toml"),
    `files_to_include = [["bin"]]
    steps.a = { command = "true", uses = [] }
    steps.b = { command = "bin/go.sh", needs = ["a"] }`,
  );
  const failed = await cli.blanket("submit", flow, "--name", "mine", "--wait");
  expect(failed).toMatchObject({ code: 1, err: expect.stringContaining(`-f '${flow}'`) });
  write(script, "#!/bin/sh\necho fixed\n");
  expect((await cli.blanket("retry", "mine", "--dry-run")).err).toContain("last sent");
  expect(await cli.blanket("retry", "mine", "-f", script)).toMatchObject({ code: 2 });
  expect(await cli.blanket("retry", "mine", "-f", flow, "--follow")).toMatchObject({
    code: 0,
    out: expect.stringContaining("fixed"),
    err: expect.stringMatching(/keep +a/),
  });
});

test("a schedule keeps its directory and environment when it gets a new file", async () => {
  const flow = write(join(await tempDirectory(), "flow.toml"), "steps.a.command = 'false'");
  await cli.start(["schedule", "add", "s", "@yearly", flow, "--here"], { PET: "frog" }).ended;
  write(flow, "steps.a.command = 'echo $PET $PWD'");
  await cli.blanket("schedule", "edit", "s", flow);
  const { out } = await cli.blanket("schedule", "run", "s", "--follow");
  expect(out).toContain(`frog ${process.cwd()}`);
});

test("an invalid file gets the errors of validate", async () => {
  const flow = write(join(await tempDirectory(), "flow.toml"), "comand = 'true'");
  const { out } = await cli.blanket("validate", flow);
  expect(out).toContain(`${flow}:1:`);
  expect((await cli.blanket("submit", flow)).err).toContain(out);
});

async function project(flow: string) {
  const cwd = await tempDirectory();
  const env = { ...process.env, BLANKET_URL: node.url };
  write(join(cwd, "flow.toml"), flow);
  return {
    put: (path: string, text = "") => write(join(cwd, path), text),
    run: (line: string) => observe(spawn(launcher, line.split(" "), { cwd, env })).ended,
  };
}

test("a retry names the uploads that it keeps, and refuses an unrelated file", async () => {
  const { put, run } = await project("steps.a.command = 'false'");
  const flags = "-f ./flow.toml -f .\n";
  expect.soft((await run("submit ./flow.toml -f . --name up --wait")).err).toContain(flags);
  const { err } = await run("retry up -f ./flow.toml --dry-run");
  expect.soft(err).toContain('uses the upload "." as');
  expect.soft(err).toContain(flags);
  put("other/flow.toml", "steps.z.command = 'true'");
  expect(await run("retry up -f other/flow.toml")).toMatchObject({ code: 2 });
});

test("a retry keeps the user's directory", async () => {
  const { run } = await project("steps.a.command = 'true'");
  await run("submit ./flow.toml --here -d --name hh --wait");
  expect((await run("retry hh --here -d")).err).toContain("keeps its directory");
});

test("a run that includes its directory repeats steps only for real changes", async () => {
  const flow = `files_to_include = [["."]]
    steps.a = { command = "true", uses = ["pkg"] }
    steps.b.command = "true"`;
  const { put, run } = await project(flow);
  put(".blanketignore", "*.log");
  for (let number = 0; number < 15; number += 1) put(`pkg/${number}.py`);
  expect(await run("submit ./flow.toml --name dot --wait")).toMatchObject({ code: 0 });
  put("flow.toml", `${flow} # A comment.`);
  // The seventeenth file turns the single uploads into one archive.
  for (const path of ["new.py", "pkg/__pycache__/0.pyc", "pkg/a.log", "venv/pyvenv.cfg"]) put(path);
  const { err } = await run("retry dot -f flow.toml --wait");
  expect(err).toMatch(/leaving out venv.*keep +a.*new\.py/s);
  expect(err).not.toMatch(/pkg|flow\.toml|blanketignore/);
  for (const words of [".", "pkg", "flow.toml -f ."])
    expect(await run(`retry dot -f ${words}`)).toMatchObject({ code: 2 });
});

test("a flat list of included files gets one error, with the corrected line", async () => {
  const { run } = await project(`command = "true"\nfiles_to_include = ["*.py", "pkg"]`);
  const { err } = await run("submit ./flow.toml");
  expect(err.match(/array of pairs.*/g)).toEqual([expect.stringContaining('[["*.py"], ["pkg"]]')]);
});

test("a retry says that an earlier --timeout still replaces the file's", async () => {
  for (const keys of ["command = 'false'", "steps.a.command = 'false'"]) {
    const { put, run } = await project(keys);
    const own = (await run("submit ./flow.toml --timeout 1m --wait -q")).out.trim();
    const plain = (await run("submit ./flow.toml --wait -q")).out.trim();
    put("flow.toml", `timeout = "2h"\n${keys}`);
    const retry = async (words) => (await run(`retry ${words} -f flow.toml --wait`)).err;
    expect(await retry(own)).toMatch(/keeps.*1m.*--timeout/);
    expect(await retry(plain)).not.toContain("--timeout");
  }
});

test("--here warns if the included files are in another directory", async () => {
  const toml = 'command = "true"\nfiles_to_include = [["a.py"]]';
  const { put, run } = await project(toml);
  for (const path of ["a.py", "other/a.py"]) put(path);
  put("other/flow.toml", toml);
  expect((await run("submit other/flow.toml --here -d")).err).toContain("included files");
  expect((await run("submit ./flow.toml --here -d")).err).not.toContain("included files");
});
