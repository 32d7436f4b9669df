/** Goal: input that is too large, or of the wrong kind, gets quick advice that fits the CLI. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { type Cli, createCli } from "../../support/cli.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

let node: TestNode;
let cli: Cli;
beforeAll(async () => {
  node = await startTestNode();
  cli = createCli(node.url);
});
afterAll(() => node.dispose());

async function fileWith(name: string, content: string): Promise<string> {
  const path = join(await tempDirectory(), name);
  writeFileSync(path, content);
  return path;
}

test("validate names the limit for which submit and apply refuse a workflow", async () => {
  const steps = Array.from(
    { length: 321 },
    (_, at) => `[steps.s${at}]\ncommand = "echo ${"x".repeat(90)}"\n`,
  );
  const path = await fileWith("flow.toml", steps.join(""));
  const problem = expect.stringMatching(/32 KiB.*`each`/);
  expect(await cli.blanket("validate", path)).toMatchObject({ code: 0, out: problem });
  for (const command of ["submit", "apply"])
    expect(await cli.blanket(command, path)).toMatchObject({ code: 2, err: problem });
});

test("import of a file asks for a directory, and names restore", async () => {
  expect(await cli.blanket("import", await fileWith("file", "x\n"))).toMatchObject({
    code: 2,
    err: expect.stringMatching(/directory.*blanket restore/),
  });
});

test("a large variable gets the advice to use -f", async () => {
  expect(await cli.blanket("run", "-e", `X=${"x".repeat(60_000)}`, "--", "true")).toMatchObject({
    code: 2,
    err: expect.stringContaining("-f FILE"),
  });
});

test("--from reads a file no further than its first task that is too large", async () => {
  const path = await fileWith("big", `{"name": "${"x".repeat(2 ** 23)}`);
  // Only a reader that goes on to the end reports this invalid UTF-8.
  writeFileSync(path, Uint8Array.of(0xff, 0xff), { flag: "a" });
  expect(await cli.blanket("submit", "--from", path)).toMatchObject({
    code: 2,
    err: expect.stringContaining("big:1: the task is larger"),
  });
});
