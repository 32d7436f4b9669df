/**
 * Goal: the CLI says so when a workflow does something other than what its user expects.
 * Method: one `blanket node`, and the commands as a user types them.
 *
 * @module-tag smoke
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { execa } from "execa";
import { afterAll, beforeAll, expect, test } from "vitest";

import { createCli, launcher, type Cli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";

const files = {
  "types/checked.toml": `steps.check.command = 'grep good "data/m 5.txt"'`,
  "types/lenient.toml": `[steps]
lint = { command = "false", allow_failure = true }
build = { command = "true" }`,
  "types/gate.toml": 'steps.deploy = { command = "true", approve = "Go?" }',
  "types/sites.toml": 'steps.site = { type = "gate", each = ["a"] }',
  "types/single.toml": 'max_runs = 1\nsteps.deploy = { command = "true", approve = "Go?" }',
  "types/hasty.toml": 'run_timeout = "1s"\nsteps.deploy = { command = "true", approve = "Go?" }',
  "data/m 5.txt": "bad",
  "my.csv": "sample,reads\na,5\n",
};

let directory: string;
let node: TestNode;
let cli: Cli;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "blanket-messages-"));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  node = await startTestNode();
  cli = createCli(node.url);
  await cli.output("apply", join(directory, "types"));
});

afterAll(async () => {
  await node.dispose();
  rmSync(directory, { recursive: true });
});

test("a retry refuses a file that misses its directory, and its advice works", async () => {
  const id = await cli.submitted("checked", "-f", join(directory, "data"));
  await node.reaches(id, "ERROR");
  const path = join(directory, "data/m 5.txt");
  writeFileSync(path, "good");
  const missed = await cli.blanket("retry", id, "-f", path, "--wait");
  expect(missed.code).not.toBe(0);
  expect(missed.err).toContain(`-f '${path}:data/m 5.txt' to replace it`);
  const replaced = await cli.blanket("retry", id, "-f", `${path}:data/m 5.txt`, "--wait");
  expect(replaced.code).toBe(0);
  expect(replaced.err).not.toContain("warning");
});

test("submit refuses a sheet that no step reads", async () => {
  const path = join(directory, "my.csv");
  const { code, err } = await cli.blanket("submit", "samples_example", "-f", path);
  expect(code).toBe(2);
  expect(err).toContain(`pass -f ${path}:samples.csv to replace it`);
});

test("the shipped pipeline takes a sheet that has only the columns of 0.3.0", async () => {
  const sheet = `${join(directory, "my.csv")}:samples.csv`;
  const { out } = await cli.blanket("submit", "samples_example", "-f", sheet, "--follow");
  expect(out).toContain("5 reads in 1 samples");
});

test("run --each without a command suggests {}", async () => {
  const { code, err } = await cli.blanket("run", "--each", join(directory, "my.csv"));
  expect(code).toBe(2);
  expect(err).toContain("-- {}");
});

test("the last line names the steps that were allowed to fail", async () => {
  const out = await cli.output("submit", "lenient", "--wait");
  expect(out).toMatch(/succeeded \(.* in [\d.]+m?s\): lint failed.*allow_failure/);
});

test("the last line of a retry says where its duration starts", async () => {
  const id = await cli.submitted("lenient");
  await node.reaches(id, "SUCCESS");
  const { out } = await cli.blanket("retry", id, "--from", "build", "--wait");
  expect(out).toMatch(/succeeded \(.*s since its first start\)/);
});

test.each([
  ["gate", "approve", "approved deploy"],
  ["sites", "reject", "rejected site/1/deploy"],
])("in a run of %s, %s names the step", async (type, answer, expected) => {
  const id = await cli.submitted(type);
  await eventually("the step asks", async () => (await cli.output("show", id)).includes("Go?"));
  expect(await cli.output(answer, id)).toBe(`${expected} (blanket show ${id.slice(0, 8)})\n`);
});

test("why says that a run waits for max_runs", async () => {
  const first = await cli.submitted("single");
  await eventually("it starts", async () => (await cli.output("show", first)).includes("Go?"));
  expect(await cli.output("why", await cli.submitted("single"))).toContain("single.max_runs");
});

test("the last line says that a step was rejected", async () => {
  const id = await cli.submitted("gate");
  await eventually("it is rejected", async () => (await cli.blanket("reject", id)).code === 0);
  expect((await cli.blanket("wait", id)).err).toContain("deploy was rejected by local");
});

test("a run that timed out at an approval suggests a retry", async () => {
  expect((await cli.blanket("submit", "hasty", "--wait")).err).toMatch(/timed out.*blanket retry/s);
});

test("show says that the timeout of a run is that of its steps", async () => {
  const id = await cli.submitted("hasty", "--timeout", "1h");
  expect(await cli.output("show", id)).toMatch(/^timeout +1h .*steps/m);
});

test("retry names the tasks that stay skipped, and its command runs them", async () => {
  const gate = join(directory, "loaded");
  const run = (name: string, ...words: string[]) =>
    cli.blanket("run", "--name", name, "--label", "chain=1", ...words);
  await run("load", "--", "test", "-e", gate);
  await run("publish", "--after", "load", "--", "true");
  await run("announce", "--after", "publish", "--wait", "--", "true");
  expect((await cli.blanket("retry", "load", "--wait")).err).toMatch(/blanket retry \w{8} \w{8}\n/);
  writeFileSync(gate, "");
  const { code, err } = await cli.blanket("retry", "all", "--label", "chain", "-y", "--wait");
  const advice = "retry all -s SKIPPED --label chain";
  expect(code).toBe(0);
  expect(err).toContain(`(publish, announce); to run them: blanket ${advice}\n`);
  expect((await cli.blanket(...advice.split(" "), "-y", "--wait")).code).toBe(0);
});

test("the refusal to extend a group has a command that extends its unfinished members", async () => {
  const args = ["run", "-q", "--array", "0,600", "--", "sleep", "{}"];
  const id = (await cli.output(...args)).trim();
  const members = async (states: string) =>
    (await node.request("GET", `/task/?parent=${id}&states=${states}`)).json();
  for (const state of ["SUCCESS", "RUNNING"])
    await eventually(`a member is ${state}`, async () => (await members(state))[0]);
  const { err } = await cli.blanket("edit", id, "--timeout", "10d1s");
  expect(err).not.toContain("cancel");
  const env = { BLANKET_URL: node.url, PATH: `${dirname(launcher)}:${process.env["PATH"]}` };
  await execa("sh", ["-c", err.split("`")[1]], { env });
  expect(await members("RUNNING")).toMatchObject([{ timeout: 864_001 }]);
  await cli.blanket("cancel", id);
});
