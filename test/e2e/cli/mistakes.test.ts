/**
 * Goal: on a terminal, a mistake gets one line that says what to type instead, and exit code 2.
 * Method: the built CLI on a pseudo-terminal. No node is needed.
 */
import { expect, test } from "vitest";

import { commands, subcommands } from "../../../src/cli/command-table.ts";
import { launcher } from "../../support/cli.ts";
import { refusalOnTerminal } from "../../support/terminal.ts";

const refusal = (line) => refusalOnTerminal(launcher, line);

test.each([
  ["ps --sates failed", "did you mean --states?"],
  ["ps --limit", "--limit N"],
  ["run", "blanket run -- make test"],
  ["show 0e4f 9ab0", "blanket show ID"],
  ["get last -", "| tar tz"],
])("blanket %s suggests %s", async (line, advice) => {
  expect(await refusal(line)).toContain(advice);
});

test("every command and subcommand names an unknown flag", { tags: "smoke" }, async () => {
  for (const id of Object.keys({ ...commands, ...subcommands })) {
    const advice = id === "schedule" ? "needs a subcommand" : "has no flag --bogus";
    expect(await refusal(`${id} --bogus`)).toContain(`\`blanket ${id}\` ${advice}`);
  }
});
