/**
 * Goal: a throw-away cluster runs real nodes, and leaves no process and no file behind, however it
 * is ended.
 * Method: `blanket dev` with tasks that never end by themselves, ended in every way; /proc is read
 * for what is left.
 *
 * @module-tag smoke
 */
import { existsSync, readdirSync } from "node:fs";

import { expect, onTestFinished, test } from "vitest";

import { createCli } from "../../support/cli.ts";
import { eventually } from "../../support/eventually.ts";
import { isAlive, processesWith } from "../../support/keeper.ts";
import { expectFailed } from "../../support/refusal.ts";
import { shell } from "../../support/shell.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

const cli = createCli("http://127.0.0.1:1");

/** Started, and asked to run a task on each of its nodes that does not end by itself. */
async function startDev(...flags: readonly string[]) {
  const dev = cli.start(["dev", "2", ...flags]);
  const text = await eventually("it says what to try", () =>
    dev.out().includes("Ctrl-C to stop the nodes") ? dev.out() : undefined,
  );
  const directory = /with data in (\S+):/.exec(text)?.[1] ?? "";
  const nodes = [...text.matchAll(/^ {2}dev-\d {2}(\S+) {2}process (\d+)$/gm)];
  const urls = nodes.map(([, url = ""]) => url);
  for (const url of urls) {
    const task = ["run", "-q", "--", "exec sleep 600"];
    const id = (await createCli(url).output(...task)).trim();
    await createCli(url).output("wait", id, "--for", "RUNNING");
  }
  return { dev, directory, urls, pids: nodes.map(([, , pid]) => Number(pid)) };
}

test.each(["SIGINT", "SIGTERM"] as const)("leaves nothing behind after %s", async (signal) => {
  const { dev, directory, urls, pids } = await startDev();
  expect(urls).toHaveLength(2);
  expect(dev.out()).toMatch(/^Started 2 nodes[^|]*$/);
  expect(processesWith(directory).length).toBeGreaterThanOrEqual(5);
  dev.child.kill(signal);
  expect(await dev.ended).toMatchObject({ code: 0, err: expect.not.stringContaining("{") });
  expect(pids.filter(isAlive)).toEqual([]);
  expect(processesWith(directory)).toEqual([]);
  expect(existsSync(directory)).toBe(false);
});

test("goes on without a node that is killed, and ends its tasks, too", async () => {
  const { dev, directory, urls, pids } = await startDev("--verbose");
  expect(dev.out()).toMatch(/^dev-1 \| REST {3}http/m);
  process.kill(pids[1] ?? 0, "SIGKILL");
  await eventually("it tells", () => processesWith(directory).every((pid) => pid !== pids[1]));
  expect(await createCli(urls[0] ?? "").output("ls", "nodes", "-q")).toContain("dev-1\n");
  dev.child.kill("SIGTERM");
  const { err } = await dev.ended;
  expect(err).toContain("dev-2 exited (SIGKILL)\n");
  expect(err).toMatch(/^dev-1 \| \{"level":/m);
  expect(processesWith(directory)).toEqual([]);
  expect(existsSync(directory)).toBe(false);
});

test("--demo runs sample work, and prints the address of the web UI", async () => {
  const dev = cli.start(["dev", "1", "--demo"]);
  onTestFinished(async () => {
    if (dev.child.kill()) await dev.ended;
  });
  const url = await eventually(
    "it has started",
    () => /^Web UI: (\S+)\/ui\/$/m.exec(dev.out())?.[1],
  );
  expect((await fetch(`${url}/ui/`)).status).toBe(200);
  const demo = createCli(url);
  expect(await demo.blanket("wait", "quarterly-report")).toMatchObject({ code: 0 });
  expect(await demo.output("schedule", "ls")).toContain("nightly-backup");
  expect(await demo.output("data", "ls")).toContain("sales");
});

test("ends quietly when nobody reads it any more", async () => {
  const place = await tempDirectory();
  const ended = await shell("blanket dev 1 --verbose 2> /dev/null | head -n 1", { TMPDIR: place });
  expect(ended).toMatchObject({ code: 0, out: expect.stringMatching(/^dev-1 \| .*\n$/) });
  expect(processesWith(place)).toEqual([]);
  expect(readdirSync(place)).toEqual([]);
});

test("shows why a node fails to start", async () => {
  // Only the nodes have this variable.
  const fault = "if(process.env.BLANKET_STOP_TASKS)throw(Error('planted'))";
  const NODE_OPTIONS = `--import=data:text/javascript,${fault}`;
  const { code, out, err } = await shell("blanket dev 1", { NODE_OPTIONS });
  expect({ code, out }).toEqual({ code: 3, out: "" });
  expect(err).toMatch(/^dev-1 \| Error: planted$.*dev-1 failed to start/ms);
});

test("takes no number of nodes that is none", async () => {
  const refused = await cli.blanket("dev", "many");
  expectFailed(refused, 2, 'NODES is "many"; use a whole number from 1 to 16');
});
