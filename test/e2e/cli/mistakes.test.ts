/**
 * Goal: on a terminal, a mistake gets one line that says what to type instead, and exit code 2.
 * Method: the built CLI on a pseudo-terminal. No node is needed.
 */
import { expect, test } from "vitest";

import { commands, subcommands } from "../../../src/cli/command-table.ts";
import { launcher } from "../../support/cli.ts";
import { refusalOnTerminal, startOnTerminal } from "../../support/terminal.ts";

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
  const ids = Object.keys({ ...commands, ...subcommands });
  const script = 'for id; do "$0" $id --bogus; echo "code $?"; done';
  const terminal = startOnTerminal(["sh", "-c", script, launcher, ...ids], {
    BLANKET_URL: "127.0.0.1:1",
  });
  await terminal.ended;
  const expected = ids.flatMap((id) => {
    const advice = ["schedule", "data"].includes(id) ? "needs a subcommand" : "has no flag --bogus";
    return [expect.stringContaining(`blanket: \`blanket ${id}\` ${advice}`), "code 2"];
  });
  expect(terminal.out().trimEnd().split("\r\n")).toEqual(expected);
});
