import { expect, test } from "vitest";

import { programOf, shellCommand } from "../../../src/core/stream/commands.ts";
import { stopLossText } from "../../../src/present/commands.ts";

test.each([
  [shellCommand, "shell"],
  [" /usr/bin/python3.12 train.py --key hunter2", "python3.12"],
  ["top|head", "top"],
  ["KEY=hunter2 train", ""],
  ["'my program'", ""],
  ["x".repeat(300), ""],
])("others see only the program of a command line (%#)", (command, program) => {
  expect(programOf(command)).toBe(program);
});

test("a node that does not report its commands is not called idle", () => {
  expect(stopLossText({ commands: [], missingNodes: [] }, 0)).toBeUndefined();
  expect(stopLossText({ commands: [], missingNodes: ["otter"] }, 0)).toContain("did not report");
});
