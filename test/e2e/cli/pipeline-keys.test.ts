/**
 * Goal: the keys of pipelines work with real shells and files, and mistakes get warnings.
 * Method: one `blanket node` that loads the types from its own directory.
 *
 * @module-tag smoke
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import type { TaskView } from "../../../src/core/task/task-view.ts";
import { createCli, type Cli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";

const pipe = "missing_tool | cat > x";
const files = {
  "strict.toml": `strict_shell = true
[steps]
strict = { command = "${pipe}" }
lax = { command = "${pipe}", strict_shell = false }
other = { command = "${pipe}", executor = "sh" }`,
  "cleaned.toml": `strict_shell = true
command = "false"
cleanup.command = '''trap 'echo $? > "$STATUS"' EXIT; ${pipe}; true'''`,
  "included.toml": `files_to_include = [["samples.csv"], ["data"]]
[steps]
rows = { each.file = "samples.csv", command = 'echo "R=$sample $(cat "$reads")" > $BLANKET_OUTPUT' }
files = { each.files = "data/*.fq", command = 'echo "R=$(cat "$BLANKET_ITEM")" > $BLANKET_OUTPUT' }`,
  "edited.toml": `files_to_include = [["say.sh"], ["samples.csv"]]
[steps]
edit = { uses = ["$SCRIPT"], command = 'test ! -e say.sh && echo "echo R=new" > "$SCRIPT"' }
say = { uses = ["say.sh"], needs = ["edit"], command = 'test ! -e samples.csv && sh say.sh' }
loose = { command = "true" }`,
  "unlisted.toml": 'files_to_include = [["tell.sh"]]\nsteps.tell.command = "sh tell.sh"',
  "tell.sh": "echo old",
  "say.sh": "echo R=old",
  "samples.csv": "\uFEFFsample;reads\r\nb;data/s10.fq\r\na;data/s2.fq\r\n",
  "data/s2.fq": "two",
  "data/s10.fq": "ten",
  "other/once.toml": `[steps]
fetch = { command = "true", creates = "/day.csv" }
load = { command = "cat inputs/fetch/day.csv", needs = ["fetch"] }`,
  "other/literal.toml": 'command = "true"\noutputs = ["{{.DAY}}.csv"]',
};

let directory: string;
let node: TestNode;
let cli: Cli;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "blanket-types-"));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
  node = await startTestNode({ args: ["--types", directory] });
  cli = createCli(node.url);
});

afterAll(async () => {
  await node.dispose();
  rmSync(directory, { recursive: true });
});

async function membersOf(type: string, step: string, state: string): Promise<TaskView[]> {
  const { id } = await node.submit({ type });
  await node.reaches(id, state);
  const response = await node.request("GET", `/task/?parent=${id}${step && `&step=${step}`}`);
  return (await response.json()) as TaskView[];
}

test("strict_shell fails a pipe in the steps that bash runs", async () => {
  const members = await membersOf("strict", "", "ERROR");
  expect(Object.fromEntries(members.map(({ step, exitCode }) => [step, exitCode]))).toEqual({
    strict: 127,
    lax: 0,
    other: 0,
  });
});

test("strict_shell fails a pipe in a cleanup", async () => {
  const path = join(directory, "status");
  writeFileSync(path, "");
  await node.submit({ type: "cleaned", environment: { STATUS: path } });
  await eventually("the cleanup ends", () => readFileSync(path, "utf8") !== "");
  expect(readFileSync(path, "utf8")).toBe("127\n");
});

test.each([
  ["rows", ["b ten", "a two"]],
  ["files", ["two", "ten"]],
])("the step %s takes its items from the included files of a node's type", async (step, all) => {
  const members = await membersOf("included", step, "SUCCESS");
  expect(members.map(({ result }) => result?.["R"])).toEqual(all);
});

test("steps with uses get one version of a node's included file, and a retry sees the edit", async () => {
  const script = `SCRIPT=${join(directory, "say.sh")}`;
  const { out } = await cli.blanket(
    "submit",
    "edited",
    "--name",
    "edited",
    "-e",
    script,
    "--follow",
  );
  expect(out).toContain("R=old");
  const plan = await cli.output("retry", "edited", "--dry-run");
  expect(plan).toMatch(/rerun 2 of 3.*keep +edit.*Changed for say, loose: the file say\.sh/s);
});

test("a retry sees the edit of a node's included file in a step without uses", async () => {
  await cli.output("submit", "unlisted", "--name", "unlisted", "--wait");
  writeFileSync(join(directory, "tell.sh"), "echo new");
  expect(await cli.output("retry", "unlisted", "--dry-run")).toMatch(/rerun.*the file tell\.sh/s);
});

test("apply and validate refuse a workflow that works only once, or has a stray placeholder", async () => {
  const other = join(directory, "other");
  const applied = await cli.blanket("apply", other);
  expect(applied.code).not.toBe(0);
  expect(applied.err).toMatch(/literal has \{\{\.DAY\}\}.*\n.*skips fetch/);
  const { code, out } = await cli.blanket("validate", "--json", other);
  expect(code).toBe(1);
  expect(JSON.parse(out)).toMatchObject([
    { valid: false, problems: [{ key: "outputs[0]" }] },
    { valid: false, problems: [{ key: "steps.fetch.creates" }] },
  ]);
});

test("a command that would join an array's files in the wrong order does not start", async () => {
  const array = ["--array", "1-10", "--pack", "5", "--name", "many", "--output", "out"];
  await cli.blanket("run", ...array, "--", "echo {} > out");
  const gather = (line: string) => cli.blanket("run", "--after", "many", "--follow", "--", line);
  const wrong = await gather("cat inputs/many/*/out");
  expect(wrong).toMatchObject({ code: 1, out: "" });
  expect(wrong.err).toContain("blanket inputs many");
  for (const line of ["cat inputs/many/*/out | sort -n", "cat $(ls -v inputs/many/*/out)"])
    expect(await gather(line)).toMatchObject({ code: 0, out: "1\n2\n3\n4\n5\n6\n7\n8\n9\n10\n" });
});
