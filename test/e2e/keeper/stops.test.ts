/**
 * Goal: a program that catches SIGTERM keeps its children and its pipeline while it saves, its
 * shell does not go on, and nothing stays behind.
 * Method: a real keeper, and a small trainer that saves only if its worker still answers.
 */

import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, expect, it } from "vitest";

import type { TaskId } from "../../../src/core/ids.ts";
import type { RunRequest } from "../../../src/ports/runner.ts";
import { eventually } from "../../support/eventually.ts";
import {
  createTestKeeper,
  processesWith,
  type TestDaemon,
  type TestKeeper,
} from "../../support/keeper.ts";
import { needs } from "../../support/needs.ts";

/** Like a data loader's, its worker catches SIGTERM only to die. It outlives the trainer. */
const trainer = `import os, sys, time, _signal as signal
def touch(name): open(name, "w").close()
def until(name):
    while not os.path.exists(name): time.sleep(.05)
signal.signal(15, lambda *_: touch("term"))
if os.fork() == 0:
    signal.signal(15, lambda *_: (touch("worker-term"), os._exit(1)))
    touch("ready"); until("batch?"); touch("batch"); time.sleep(999)
if "waits" in sys.argv: os.wait()
else: until("go"); touch("batch?"); until("batch")
print("saved", flush=True)
`;
const train = "python3 -S train.py";
/** Longer than a test may take, so a test that passes has not waited for it. */
const killGraceMs = 600_000;

let keeper: TestKeeper;
let daemon: TestDaemon;
let count = 0;

beforeAll(async () => {
  keeper = createTestKeeper();
  daemon = await keeper.daemon();
});
afterAll(() => keeper.dispose());

/** Resolves when the trainer has got SIGTERM. */
async function stopped(script: string, more: Partial<RunRequest> = {}) {
  needs("python3");
  count += 1;
  const id = `run-${count}-stopped` as TaskId;
  const request = keeper.request(id, "", { argv: ["bash", "-c", script], killGraceMs, ...more });
  const { directory } = request;
  const has = (name: string) => existsSync(join(directory, name));
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, "train.py"), trainer);
  daemon.runner.launch(request);
  await eventually("it is ready", () => has("ready"));
  await daemon.startOf(id);
  daemon.runner.stop(id, 1, request.killGraceMs);
  await eventually("it has got SIGTERM", () => has("term"));
  return {
    id,
    has,
    save: () => writeFileSync(join(directory, "go"), ""),
    lines: () => keeper.output(id).trim().split(/\r?\n/),
    async end() {
      const end = await daemon.endOf(id);
      expect(processesWith(`BLANKET_TASK_ID=${id}`)).toEqual([]);
      return end;
    },
  };
}

it.each([
  train,
  `${train} | cat | sort | tee log`,
  `while :; do ${train}; echo next; done`,
  `${train} & sleep 999 & wait; echo next`,
  `timeout 999 sh -c '${train}; echo next' | tee log`,
  `node -e 'child_process.spawn("${train}", { shell: true, stdio: "inherit" })' | tee log`,
])("lets the trainer save in: %s", async (script) => {
  const run = await stopped(script);
  run.save();
  expect(await run.end()).not.toHaveProperty("isKilled");
  expect(run.lines()).toEqual(["saved"]);
  expect(run.has("worker-term")).toBe(true);
});

it("lets the trainer save on a terminal", async () => {
  const io = { terminal: { columns: 80, rows: 24 } };
  const run = await stopped(`${train} | tee log; echo next`, { io });
  run.save();
  await run.end();
  expect(run.lines()).toEqual(["saved"]);
});

it("runs the shell's trap after the trainer", async () => {
  const run = await stopped(`trap 'sleep .3 && echo trap; exit 7' TERM; ${train}; echo next`);
  run.save();
  expect(await run.end()).toMatchObject({ cause: "stopped", exitCode: 7 });
  expect(run.lines()).toEqual(["saved", "trap"]);
});

it("signals the children of a program that only waits, and says that the grace ran out", async () => {
  const run = await stopped(`${train} waits`, { killGraceMs: 1_000 });
  const reason = expect.stringContaining("--kill-grace");
  expect(await run.end()).toMatchObject({ cause: "stopped", isKilled: true, reason });
  expect(run.has("worker-term")).toBe(true);
});

it("obeys a second stop with a shorter grace, after the shell has gone", async () => {
  const run = await stopped(`${train} | cat`);
  daemon.runner.stop(run.id, 1, 50);
  const end = await run.end();
  expect([end.isKilled, end.reason]).toEqual([true, undefined]);
});

it("kills everything at once if the lease is lost during the stop", async () => {
  const run = await stopped(`${train} | cat`, { leaseMs: killGraceMs });
  daemon.runner.extend(run.id, 1, 0);
  await run.end();
  expect(run.has("worker-term")).toBe(false);
});

it("goes on with a stop after the daemon and the keeper have died", async () => {
  const run = await stopped(`${train} | cat`);
  await daemon.runner.disconnect();
  await keeper.killKeeper();
  daemon = await keeper.daemon();
  await daemon.runner.inquire(run.id, 1);
  daemon.runner.stop(run.id, 1, killGraceMs);
  await daemon.runner.inquire(run.id, 1);
  run.save();
  expect(await run.end()).toMatchObject({ cause: "stopped" });
  expect(run.lines()).toEqual(["saved"]);
});
