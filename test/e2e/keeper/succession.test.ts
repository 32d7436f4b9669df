/**
 * Goal: when the running keeper's process settings differ from the daemon's, new attempts go to a
 * new keeper at once, the old one finishes its runs, and no attempt starts twice.
 * Method: real keepers. The test lowers a keeper's priority, which needs no privilege, so that it
 * differs from the next daemon.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { getPriority, setPriority } from "node:os";
import { join } from "node:path";

import { afterEach, beforeEach, expect, it } from "vitest";

import type { TaskId } from "../../../src/core/ids.ts";
import { eventually } from "../../support/eventually.ts";
import {
  createTestKeeper,
  isAlive,
  type TestDaemon,
  type TestKeeper,
} from "../../support/keeper.ts";

let keeper: TestKeeper;

beforeEach(() => {
  keeper = createTestKeeper();
});

afterEach(() => keeper.dispose());

/** Also ends when its directory is deleted, so that a failed test leaves no process behind. */
const script =
  "nice >> starts; until [ -s exit ] || [ ! -e starts ]; do sleep 0.02; done; exit $(cat exit)";
const pathOf = (id: string, name: string) => join(keeper.directoryOf(id), name);
const release = (id: string, code: number) => writeFileSync(pathOf(id, "exit"), `${code}`);
const keeperDirectories = () =>
  readdirSync(keeper.dataDirectory).filter((name) => name.startsWith("keeper"));
const startedOnce = `${getPriority()}\n`;

async function start({ runner, startOf }: TestDaemon, id: string): Promise<void> {
  runner.launch(keeper.request(id, script));
  await startOf(id);
  await eventually("it has written", () => readFileSync(pathOf(id, "starts"), "utf8") !== "");
}

/** Disconnects the daemon and changes its keeper's priority. Returns the keeper's pid. */
async function outdate({ runner }: TestDaemon): Promise<number> {
  const pid = await eventually("the keeper is connected", () => runner.status().keeperPid ?? false);
  await runner.disconnect();
  setPriority(pid, getPriority() + 1);
  return pid;
}

/** Leaves the run `old` with an outdated keeper and the run `new` with a second one. */
async function startTwoKeepers() {
  const first = await keeper.daemon();
  await start(first, "old");
  const oldPid = await outdate(first);
  const daemon = await keeper.daemon();
  expect(await daemon.runner.inquire("old" as TaskId, 1)).toMatchObject({ kind: "running" });
  daemon.runner.recovered();
  await start(daemon, "new");
  return { daemon, oldPid, newPid: daemon.runner.status().keeperPid ?? 0 };
}

it("keeps a keeper with the same settings, and replaces an idle one in place", async () => {
  const first = await keeper.daemon();
  await start(first, "a");
  const { keeperPid } = first.runner.status();
  await first.runner.disconnect();
  const second = await keeper.daemon();
  expect(second.runner.status().keeperPid).toBe(keeperPid);
  release("a", 3);
  await second.lastFactsOf("a");
  const oldPid = await outdate(second);

  const third = await keeper.daemon();
  await start(third, "b");
  expect(readFileSync(pathOf("b", "starts"), "utf8")).toBe(startedOnce);
  await eventually("the old keeper has exited", () => !isAlive(oldPid));
  expect(keeperDirectories()).toEqual(["keeper"]);
  expect(await third.lastFactsOf("a")).toMatchObject({ kind: "ended", end: { exitCode: 3 } });
});

it("starts new runs in a second keeper, and returns to one when all is acknowledged", async () => {
  const { daemon, oldPid, newPid } = await startTwoKeepers();
  const { runner } = daemon;
  expect(readFileSync(pathOf("new", "starts"), "utf8")).toBe(startedOnce);
  expect(runner.status()).toMatchObject({ running: 2, finishing: 1 });

  runner.stop("old" as TaskId, 1, 0);
  expect(await daemon.endOf("old")).toMatchObject({ cause: "stopped" });
  expect(isAlive(oldPid)).toBe(true);
  runner.acknowledge("old" as TaskId, 1);
  await eventually("the usual directory has the current keeper", () => {
    return !isAlive(oldPid) && runner.status().keeperPid === keeper.keeperPid();
  });

  runner.extend("new" as TaskId, 1, 0);
  expect(await daemon.endOf("new")).toMatchObject({ cause: "lapsed" });
  // The outcome is not acknowledged, so it must outlast this daemon.
  await runner.disconnect();
  const next = await keeper.daemon();
  expect(await next.lastFactsOf("new")).toMatchObject({ end: { cause: "lapsed" } });
  next.runner.acknowledge("new" as TaskId, 1);
  await eventually("one keeper is left", () => keeperDirectories().length === 1);
  await eventually("the second keeper has exited", () => !isAlive(newPid));
});

it("finds each attempt after a crash, and starts none of them again", async () => {
  const { daemon, newPid } = await startTwoKeepers();
  await start(daemon, "ended");
  release("ended", 4);
  await daemon.endOf("ended");
  await daemon.runner.disconnect();
  process.kill(newPid, "SIGKILL");
  await eventually("the second keeper is gone", () => !isAlive(newPid));

  const next = await keeper.daemon();
  const ask = (id: string) => next.runner.inquire(id as TaskId, 1);
  next.runner.launch(keeper.request("old", script));
  expect(await ask("new")).toMatchObject({ kind: "running" });
  expect(await ask("ended")).toMatchObject({ kind: "ended", end: { exitCode: 4 } });
  expect(await ask("never")).toEqual({ kind: "voided" });
  next.runner.launch(keeper.request("never", script));
  await next.voidOf("never");
  expect(existsSync(pathOf("never", "starts"))).toBe(false);

  release("old", 6);
  expect(await next.endOf("old")).toMatchObject({ exitCode: 6 });
  for (const id of ["old", "new", "ended"]) {
    expect(readFileSync(pathOf(id, "starts"), "utf8")).toBe(startedOnce);
  }
});

it("does not call an attempt unstarted while a keeper that may have it cannot be asked", async () => {
  const { daemon, newPid } = await startTwoKeepers();
  await daemon.runner.disconnect();
  process.kill(newPid, "SIGKILL");
  await eventually("the second keeper is gone", () => !isAlive(newPid));

  const { runner } = await keeper.daemon({ keeperEntry: "/nowhere/keeper.js" });
  await expect(runner.inquire("new" as TaskId, 1)).rejects.toMatchObject({
    code: "KEEPER_UNAVAILABLE",
  });
  expect(runner.status().problem).toMatch(/Cannot find module/);
  expect(await runner.inquire("old" as TaskId, 1)).toMatchObject({ kind: "running" });
});
