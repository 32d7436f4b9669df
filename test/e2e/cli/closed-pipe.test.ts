/**
 * Goal: a closed pipe neither cuts a command's work short nor turns its failure into a success.
 * Method: one node, and the CLI with both of its outputs in a pipe that nobody reads.
 *
 * @module-tag smoke
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, test } from "vitest";

import { createCli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { startTestNode } from "../../support/node.ts";
import { shell } from "../../support/shell.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

let node;
let cli;

beforeAll(async () => {
  node = await startTestNode();
  cli = createCli(node.url);
});

afterAll(() => node.dispose());

async function exitCodeOf(command) {
  const line = `set -o pipefail; blanket ${command} 2>&1 | true`;
  return (await shell(line, { BLANKET_URL: node.url })).code;
}

test("a warning that nobody reads does not prevent the submission", async () => {
  // It warns that the command has no {}.
  expect(await exitCodeOf("run --array 1-2 --name warned -- true")).toBe(0);
  expect(await cli.blanket("wait", "warned")).toMatchObject({ code: 0 });
});

test.each([
  ["run --wait -- 'exit 3'", 1],
  ["run --follow --exit-code -- 'echo out; exit 3'", 3],
  ["run --wait -- true", 0],
])("`%s` exits with %i", async (command, code) => {
  expect(await exitCodeOf(command)).toBe(code);
});

test("`wait` goes on after the first task", async () => {
  const first = await cli.submitted("bash_task", "-e", "DEFAULT_COMMAND=true", "--wait");
  const second = await cli.submitted("bash_task", "-e", "DEFAULT_COMMAND=sleep 1; false");
  expect(await exitCodeOf(`wait ${first} ${second}`)).toBe(1);
});

test("`validate` fails for an invalid file", async () => {
  const file = join(await tempDirectory(), "broken.toml");
  writeFileSync(file, "command = 1\n");
  expect(await exitCodeOf(`validate ${file}`)).toBe(1);
});

test("`--get` downloads the files", async () => {
  const place = await tempDirectory();
  expect(await exitCodeOf(`run --follow --get ${place} -- 'echo 42 | tee answer'`)).toBe(0);
  expect(readFileSync(join(place, "answer"), "utf8")).toBe("42\n");
});

test("it ends the commands that only follow a task", async () => {
  const endless = "while echo tick; do sleep 0.1; done";
  expect(await exitCodeOf(`run --follow --name endless -- '${endless}'`)).toBe(0);
  expect(await exitCodeOf("logs -f endless")).toBe(0);
  await cli.output("cancel", "endless");
});

test("it ends `events`", async () => {
  let hasEnded = false;
  const code = exitCodeOf("events").finally(() => (hasEnded = true));
  await eventually("an event has ended it", async () => {
    await cli.submitted("echo_task");
    return hasEnded;
  });
  expect(await code).toBe(0);
});

test("a full disk is named as the reason for missing output", async () => {
  const id = await cli.submitted("echo_task", "--wait");
  const { code, err } = await shell(`blanket logs ${id} >/dev/full`, { BLANKET_URL: node.url });
  expect(err).toMatch(/could not write all output \(ENOSPC[^;]*\)\.\n$/);
  expect(code).toBe(1);
});
