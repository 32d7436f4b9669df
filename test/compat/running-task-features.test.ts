/** What came after 0.2.0 for running tasks is refused beside that version, and under its keeper. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";

import { createCli } from "../support/cli.ts";
import { joinTestCluster } from "../support/cluster.ts";
import { eventually } from "../support/eventually.ts";
import type { TestNode } from "../support/node.ts";
import { tempDirectory } from "../support/temp-directory.ts";
import { type Build, current, releasesSince, startNode, withinMs } from "./support/builds.ts";
import { getText, script } from "./support/requests.ts";

let rabbit: TestNode;
let otter: TestNode;
let id: string;

const blanket = (node: TestNode, ...args: string[]) => createCli(node.url).blanket(...args);

beforeAll(async () => {
  const [release] = releasesSince("0.2.0");
  rabbit = await startNode(release as Build, { environment: { BLANKET_NAME: "rabbit" } });
  const command = "trap 'echo signalled' USR1; echo ready; while :; do sleep 0.2; done";
  ({ id } = await rabbit.submit(script(command)));
  await rabbit.reaches(id, "RUNNING");
  otter = await joinTestCluster(rabbit, { name: "otter" });
  await otter.reaches(id, "RUNNING");
}, 2 * withinMs);

afterAll(() => Promise.all([rabbit.dispose(), otter.dispose()]));

test("a live node of 0.2.0 blocks the new features", async () => {
  const file = join(await tempDirectory(), "terminal.toml");
  writeFileSync(file, 'command = "true"\ntty = true\n');
  const commands = [
    ["amend", "edit", id, "--name", "renamed"],
    ["streams", "submit", "echo_task", "--tty"],
    ["streams", "submit", "echo_task", "--expose", "web"],
    ["oom-policy", "submit", "echo_task", "--oom-policy", "continue"],
    ["streams", "apply", file],
    ["always", "schedule", "add", "service", "@always", "--type", "echo_task"],
  ];
  for (const [feature, ...args] of commands) {
    // The exit code and the sentence of FEATURE_UNSUPPORTED.
    const err = expect.stringContaining(`the feature ${feature}, which rabbit does not support`);
    const ended = await blanket(otter, ...args);
    expect.soft(ended, ended.err).toMatchObject({ code: 5, err });
  }
});

test("exec is not supported on that node, nor through it", async () => {
  expect((await blanket(otter, "exec", id, "--", "true")).err).toContain("not supported on rabbit");
  const through = await blanket(rabbit, "exec", id, "--", "true");
  expect(through.err).toContain("not supported on this node");
});

test("after an upgrade, the old keeper refuses a timeout, but exec and signal work", async () => {
  await rabbit.kill("SIGTERM");
  rabbit = await rabbit.restart(undefined, [current.launcher]);
  await rabbit.reaches(id, "RUNNING");
  const edited = await blanket(rabbit, "edit", id, "--timeout", "1h");
  expect(edited.code).not.toBe(0);
  expect(edited.err).toContain("the keeper of an older version on rabbit");
  const entered = await blanket(rabbit, "exec", id, "--", "echo $BLANKET_TASK_ID");
  expect(entered).toMatchObject({ code: 0, out: `${id}\n` });
  expect(await blanket(rabbit, "signal", id, "USR1")).toMatchObject({ code: 0 });
  await eventually("the task has the signal", async () =>
    (await getText(rabbit, `/task/${id}/log/raw`)).includes("signalled"),
  );
});

test("a node of 0.3.0 forwards a port by its name, and asks for an upgrade for a number", async () => {
  const node = await startNode(releasesSince("0.3.0")[0] as Build);
  onTestFinished(() => node.dispose());
  const task = await node.submit({ ...script("exec sleep 600"), ports: ["web"] });
  await node.reaches(task.id, "RUNNING");
  const refusal = { code: 5, out: "", err: expect.stringContaining("older version") };
  expect(await blanket(node, "forward", task.id, "8787", "0")).toMatchObject(refusal);
  const { child, out } = createCli(node.url).start(["forward", task.id, "0"]);
  onTestFinished(() => void child.kill());
  await eventually("it listens", () => out().includes("leads to the port web"));
});
