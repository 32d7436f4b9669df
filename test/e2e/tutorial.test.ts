/**
 * Goal: a reader who follows docs/tutorial.md sees what the page promises.
 * Method: bash runs each `sh` fence as printed, except for the ports. A `text` fence right after it
 * is the whole of its stdout, in which `…` stands for any part of a line.
 *
 * @module-tag smoke
 */
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { eventually } from "../support/eventually.ts";
import { checkout } from "../support/fault-tree.ts";
import { follow, stepsOf } from "../support/guide.ts";
import { processesWith } from "../support/keeper.ts";
import { freePort, removeAll } from "../support/node.ts";
import { openTerminal } from "../support/printed-commands.ts";
import { tempDirectory } from "../support/temp-directory.ts";

test("the tutorial works from top to bottom", { timeout: 180_000 }, async () => {
  const steps = stepsOf("docs/tutorial.md");
  const home = await tempDirectory();
  onTestFinished(() => removeAll(home));
  const shell = await openShell(home);

  const cluster = steps.findIndex(({ section }) => section === "3. Add two nodes");
  await follow(shell, steps.slice(0, cluster));
  expect(await shell.run("blanket logs first")).toBe("3\n");
  const workflow = steps.findIndex(({ section }) => section === "4. Turn the job into a workflow");
  await follow(shell, steps.slice(cluster, workflow));
  await untilVoters(shell);
  await follow(shell, steps.slice(workflow, -1));

  expect(await shell.run("blanket ps -a")).toContain("first");
  expect(await shell.run("blanket show first")).toContain("rabbit");
  expect(await shell.run("blanket show trial")).toMatch(/collect[^]*count[^]*report/);
  expect(await shell.run("blanket ls nodes")).toMatch(/^rabbit +dead /m);
  expect(await shell.run("blanket schedule show nightly")).toMatch(/ERROR/);

  await shell.run(steps.at(-1)?.commands ?? "");
  await eventually("no process is left", () => processesWith(home).length === 0);
});

/** A reader takes longer than new nodes need to vote. Until then, only rabbit stores a plan. */
async function untilVoters(shell) {
  const id = (await shell.run("blanket run -q -t nobody -- true")).trim();
  await eventually(
    "a task has three voters",
    async () => JSON.parse(await shell.run(`blanket show ${id} --json`)).voters.length === 3,
    60_000,
  );
  await shell.run(`blanket rm ${id}`);
}

async function openShell(home: string) {
  const ports = new Set<number>();
  while (ports.size < 3) ports.add(await freePort());
  const portFor = (_printed: string, digit: string) => String([...ports][Number(digit) - 1]);
  const path = `${join(checkout, "bin")}:${process.env["PATH"]}`;
  return openTerminal({
    cwd: home,
    env: { HOME: home, TMPDIR: home, PATH: path },
    // With `set -e`, every command of a fence must succeed, not only the last.
    rewrite: (commands) => `set -e\n${commands.replaceAll(/\b880([123])\b/g, portFor)}`,
  });
}
