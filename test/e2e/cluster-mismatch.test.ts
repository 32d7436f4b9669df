/**
 * Goal: mistakes in setting up machines are named: a copied data directory, and a task type whose
 * file is not the same everywhere.
 * Method: a real node and a copy of its data directory, which then joins as a second node.
 *
 * @module-tag smoke
 */
import { cpSync, writeFileSync } from "node:fs";

import { afterAll, beforeAll, expect, test } from "vitest";

import { createCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { startTestNode, type TestNode } from "../support/node.ts";

let rabbit: TestNode;
let otter: TestNode | undefined;

/** "." is the node's data directory. */
const argsOf = (name: string) => ["--name", name, "--types", "."];

beforeAll(async () => {
  rabbit = await startTestNode({ args: argsOf("rabbit") });
});
afterAll(async () => {
  await otter?.dispose();
  await rabbit.dispose();
});

test("a copy of a lone node's directory stops, and then joins as another node", async () => {
  writeFileSync(`${rabbit.dataDirectory}/render.toml`, 'command = "true"\n');
  await rabbit.reaches((await rabbit.submit({ type: "render" })).id, "SUCCESS");
  const dataDirectory = `${rabbit.dataDirectory}-copy`;
  rabbit.process.kill("SIGSTOP");
  cpSync(rabbit.dataDirectory, dataDirectory, {
    recursive: true,
    filter: (path) => !path.endsWith("/keeper"),
  });
  rabbit.process.kill("SIGCONT");

  const startCopy = (name: string) => startTestNode({ args: argsOf(name), dataDirectory });
  await expect(startCopy("rabbit").then((node) => (otter = node))).rejects.toThrow(
    "is a copy of the data directory of rabbit, which is running at",
  );
  otter = await startCopy("otter");
  await eventually("rabbit sees both nodes", async () =>
    /otter +alive/.test(await createCli(rabbit.url).output("ls", "nodes")),
  );
});

test.each([
  ["another command", 'command = "false"\n'],
  ["an invalid file", "command = \n"],
])("`ls types`, `validate` and `doctor` name the node that has %s", async (_what, text) => {
  const path = `${otter?.dataDirectory}/render.toml`;
  const shown = async (...args: string[]) => (await createCli(rabbit.url).blanket(...args)).out;
  writeFileSync(path, text);
  const { versionHash } = await eventually("otter has loaded it", async () => {
    const type = await (await otter?.request("GET", "/task_type/render"))?.json();
    return type.valid === text.includes("false") && type.nodes.otter !== type.nodes.rabbit && type;
  });
  await eventually("rabbit has heard of it", async () => {
    const { nodes } = await (await rabbit.request("GET", "/task_type/render")).json();
    return nodes.otter === versionHash;
  });
  for (const args of [["ls", "types"], ["validate"], ["doctor"]]) {
    expect(await shown(...args)).toMatch(/render.*differs on rabbit \(from otter\)/);
  }
});
