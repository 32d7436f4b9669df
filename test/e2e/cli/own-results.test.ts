/**
 * Goal: no earlier task's files pass for a task's result or inputs, and a result keeps no secret.
 * Method: the real CLI against one real node, with single tasks and with packs.
 *
 * @module-tag smoke
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { createCli } from "../../support/cli.ts";
import { startTestNode } from "../../support/node.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const secret = "correct-horse-battery";
let node;

beforeAll(async () => {
  node = await startTestNode();
});

afterAll(() => node.dispose());

async function project() {
  const cwd = await tempDirectory();
  writeFileSync(join(cwd, "train.py"), "");
  return { cwd, ...createCli(node.url, { cwd, variables: { TOKEN: secret } }) };
}

describe.each([
  { kind: "a task", flags: [], path: "" },
  { kind: "an item of a pack", flags: ["--array", "1-2", "--pack", "2"], path: "2/" },
])("$kind", ({ flags, path }) => {
  async function run(cli, ...args) {
    await cli.blanket("run", "--wait", "-f", ".", ...flags, ...args);
    const task = JSON.parse(await cli.output("show", "last", "--json"));
    if (flags.length === 0) return { ...task, root: task.id };
    const [pack] = JSON.parse(await cli.output("ps", "--group", task.id, "--json"));
    return { ...(await node.task(`${pack.id}?item=2`)), root: task.id };
  }

  it("does not report the result of an earlier run that was uploaded again", async () => {
    const cli = await project();
    writeFileSync(join(cli.cwd, "blanket.output"), "LOSS=1\nOLD=1\n");
    const { result } = await run(cli, "--", "echo LOSS=2 >> $BLANKET_OUTPUT");
    expect(result).toStrictEqual({ LOSS: "2" });
  });

  it("leaves no secret in the file of its result", async () => {
    const cli = await project();
    const command = 'printf "A=1\\nB=$TOKEN\\n" > $BLANKET_OUTPUT';
    const { state, root } = await run(cli, "--secret", "TOKEN", "--", command);
    expect(state).toBe("ERROR");
    await cli.blanket("get", root, "saved");
    const saved = readFileSync(join(cli.cwd, `saved/${path}blanket.output`), "utf8");
    expect(saved).toMatch(/^#.*\nA=1\nB=\*\*\*\n$/);
  });
});

it("a second run with --get . replaces the first one's result", async () => {
  const { cwd, blanket } = await project();
  for (const name of ["FIRST", "SECOND"])
    await blanket("run", "-f", ".", "--get", ".", "--", `echo ${name}=1 >> $BLANKET_OUTPUT`);
  expect(readFileSync(join(cwd, "blanket.output"), "utf8")).toBe("SECOND=1\n");
});

it("the downloaded outputs of an earlier dependency do not join those of the new one", async () => {
  const { cwd, blanket } = await project();
  mkdirSync(join(cwd, "inputs"));
  writeFileSync(join(cwd, "inputs/own.csv"), "own\n");
  async function chain(command) {
    await blanket("run", "--name", "fetch", "--output", "*.csv", "--", command);
    const options = ["--after", "fetch", "-f", ".", "--get", ".", "--follow"];
    return blanket("run", ...options, "--", "cat inputs/own.csv inputs/fetch/*");
  }
  await chain("echo 1 > a.csv");
  expect(await chain("echo 2 > a.csv")).toMatchObject({ code: 0, out: "own\n2\n" });
  expect(await chain("echo 3 > b.csv")).toMatchObject({
    code: 1,
    out: "",
    err: expect.stringContaining("inputs/fetch/a.csv"),
  });
  rmSync(join(cwd, "inputs/fetch"), { recursive: true });
  expect(await chain("echo 3 > b.csv")).toMatchObject({ code: 0, out: "own\n3\n" });
});

it.each([
  "run --after fetch --array 1-2 -f . --wait -- true",
  "run --after fetch --array 1-2 --pack 2 -f . --wait -- true",
  "submit ./after.toml --after fetch -f . --wait",
  "submit ./needs.toml -f . --wait",
])("nor do they in a member: %s", async (line) => {
  const { cwd, blanket } = await project();
  const use = '[steps.use]\ncommand = "true"\n';
  writeFileSync(join(cwd, "after.toml"), use);
  const fetch = '[steps.fetch]\ncommand = "touch b.csv"\noutputs = ["*.csv"]';
  writeFileSync(join(cwd, "needs.toml"), `${use}needs = ["fetch"]\n${fetch}`);
  await blanket("run", "--name", "fetch", "--output", "*.csv", "--", "touch b.csv");
  mkdirSync(join(cwd, "inputs/fetch"), { recursive: true });
  writeFileSync(join(cwd, "inputs/fetch/b.csv"), "");
  expect((await blanket(...line.split(" "))).code).toBe(0);
  writeFileSync(join(cwd, "inputs/fetch/a.csv"), "");
  expect(await blanket(...line.split(" "))).toMatchObject({
    code: 1,
    err: expect.stringContaining("inputs/fetch/a.csv"),
  });
});
