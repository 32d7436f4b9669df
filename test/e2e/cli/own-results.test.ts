/**
 * Goal: no earlier task's files pass for a task's result or inputs, and a result keeps no secret.
 * Method: the real CLI against one real node, with single tasks and with packs.
 *
 * @module-tag smoke
 */
import { rmSync } from "node:fs";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { startTestNode } from "../../support/node.ts";
import { createProject } from "../../support/project.ts";

let node;

beforeAll(async () => {
  node = await startTestNode();
});

afterAll(() => node.dispose());

const project = (files = {}) => createProject(node.url, { "train.py": "", ...files });

describe.each([
  { kind: "a task", flags: [], path: "" },
  { kind: "an item of a pack", flags: ["--array 1-2 --pack 2"], path: "2/" },
])("$kind", ({ flags, path }) => {
  async function run({ start, blanket }, command, ...more) {
    await start(["run --wait -f .", ...flags, ...more].join(" "), command).ended;
    const task = JSON.parse((await blanket("show last --json")).out);
    if (flags.length === 0) return { ...task, root: task.id };
    const [pack] = JSON.parse((await blanket(`ps --group ${task.id} --json`)).out);
    return { ...(await node.task(`${pack.id}?item=2`)), root: task.id };
  }

  it("does not report the result of an earlier run that was uploaded again", async () => {
    const own = await project({ "blanket.output": "LOSS=1\nOLD=1\n" });
    const { result } = await run(own, "echo LOSS=2 >> $BLANKET_OUTPUT");
    expect(result).toStrictEqual({ LOSS: "2" });
  });

  it("leaves no secret in the file of its result", async () => {
    const own = await project();
    own.env["TOKEN"] = "correct-horse-battery";
    const command = 'printf "A=1\\nB=$TOKEN\\n" > $BLANKET_OUTPUT';
    const { state, root } = await run(own, command, "--secret TOKEN");
    expect(state).toBe("ERROR");
    await own.start(`get ${root} saved`).ended;
    expect(own.read(`saved/${path}blanket.output`)).toMatch(/^#.*\nA=1\nB=\*\*\*\n$/);
  });
});

it("a second run with --get . replaces the first one's result", async () => {
  const { blanket, read } = await project();
  for (const name of ["FIRST", "SECOND"])
    await blanket("run -f . --get .", `echo ${name}=1 >> $BLANKET_OUTPUT`);
  expect(read("blanket.output")).toBe("SECOND=1\n");
});

it("the downloaded outputs of an earlier dependency do not join those of the new one", async () => {
  const { at, blanket, start } = await project({ "inputs/own.csv": "own\n" });
  async function chain(command) {
    await blanket("run --name fetch --output *.csv", command);
    const reader = "cat inputs/own.csv inputs/fetch/*";
    return start("run --after fetch -f . --get . --follow", reader).ended;
  }
  await chain("echo 1 > a.csv");
  expect(await chain("echo 2 > a.csv")).toMatchObject({ code: 0, out: "own\n2\n" });
  expect(await chain("echo 3 > b.csv")).toMatchObject({
    code: 1,
    out: "",
    err: expect.stringContaining("inputs/fetch/a.csv"),
  });
  rmSync(at("inputs/fetch"), { recursive: true });
  expect(await chain("echo 3 > b.csv")).toMatchObject({ code: 0, out: "own\n3\n" });
});

it.each([
  "run --after fetch --array 1-2 -f . --wait -- true",
  "run --after fetch --array 1-2 --pack 2 -f . --wait -- true",
  "submit ./after.toml --after fetch -f . --wait",
  "submit ./needs.toml -f . --wait",
])("nor do they in a member: %s", async (line) => {
  const use = '[steps.use]\ncommand = "true"\n';
  const fetch = '[steps.fetch]\ncommand = "touch b.csv"\noutputs = ["*.csv"]';
  const { blanket, start, write } = await project({
    "after.toml": use,
    "needs.toml": `${use}needs = ["fetch"]\n${fetch}`,
    "inputs/fetch/b.csv": "",
  });
  await blanket("run --name fetch --output *.csv", "touch b.csv");
  expect((await start(line).ended).code).toBe(0);
  write({ "inputs/fetch/a.csv": "" });
  expect(await start(line).ended).toMatchObject({
    code: 1,
    err: expect.stringContaining("inputs/fetch/a.csv"),
  });
});
