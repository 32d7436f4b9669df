import { expect, test } from "vitest";

import { forAgent } from "../../../src/cli/mcp/advice.ts";
import { isProject } from "../../../src/cli/mcp/local-files.ts";
import { callTool } from "../../../src/cli/mcp/offer.ts";

test.each([
  ["/", false, false],
  ["/home", false, false],
  ["/home/ada", false, false],
  ["/home/ada/.ssh", false, false],
  ["/home/ada/.config/editor", false, true],
  ["/home/ada/Library/Application Support", false, true],
  ["/home/ada/frogs", true, true],
  ["/home/adam", true, true],
  ["/srv/frogs", true, true],
])("%s serves by default: %s, and if it is chosen: %s", (directory, ...expected) => {
  const serves = (isChosen: boolean) => isProject(directory, isChosen, ["/home/ada"]);
  expect([serves(false), serves(true)]).toEqual(expected);
});

test.each([
  ["pass --preemptible, or use -f.", "pass preemptible, or use files."],
  [
    "To list its members: blanket ps --group 0e4f61d2",
    "To list its members: list with the group 0e4f61d2",
  ],
  ["see `blanket show 0e4f61d2`.", "see show with the id 0e4f61d2."],
  ["write train.py --image {}", "write train.py --image {}"],
])("%s becomes %s", (advice, expected) => {
  expect(forAgent(advice, '{"command":"train.py --image {x} --force"}')).toBe(expected);
});

test("a command that has no tool is left to the user, with its flags", () => {
  expect(forAgent("run `blanket retry a --data b`.")).toMatch(/--data b`\.\n.*ask the user/);
});

test("cluster counts only the cards that a task could get now", async () => {
  const card = { node: "otter", model: "H100", memoryBytesTotal: 80e9, state: "free" };
  const others = [{ state: "reserved" }, { keptFor: "1" }, { isStale: true }];
  const gpus = [card, ...others.map((other) => ({ ...card, ...other }))];
  const client = {
    whoami: () => ({ scope: "read" }),
    gpus: () => ({ gpus, nodes: [], missingNodes: ["badger"] }),
    dataSets: () => [],
  };
  const { text } = await callTool({ client }, true, { name: "cluster" });
  const expected = { node: "otter", gpuModel: "H100", gpuMemory: "80GB", gpus: 4, free: 1 };
  expect(JSON.parse(text.split("\n")[0])).toEqual(expected);
  expect(text).toContain("badger");
});
