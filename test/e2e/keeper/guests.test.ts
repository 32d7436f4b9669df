/**
 * Goal: a run of `exec` that ends with an attempt is gone when the attempt's end is reported.
 * Method: a real keeper, and commands that leave their process group and drop their variables.
 * @module-tag smoke
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import type { TaskId } from "../../../src/core/ids.ts";
import { eventually } from "../../support/eventually.ts";
import { createTestKeeper, isAlive } from "../../support/keeper.ts";
import { needs } from "../../support/needs.ts";

needs("setsid");

async function openKeeper() {
  const keeper = createTestKeeper();
  const streams = new AbortController();
  onTestFinished(() => (streams.abort(), keeper.dispose()));
  const daemon = await keeper.daemon();
  const at = (name: string) => join(keeper.dataDirectory, name);

  async function enter(id: string, script: string, killGraceMs: number) {
    const more = { io: { isInteractive: true }, killGraceMs } as const;
    const start = keeper.request(`exec-${id}`, script, more);
    const host = { id: id as TaskId, attempt: 1 };
    return daemon.runner.open?.({ ...host, start, endsWith: host }, streams.signal);
  }

  /** Returns the pid of a process that the guest has left to the keeper, and that ignores TERM. */
  async function startBoth(id: string, killGraceMs: number): Promise<number> {
    daemon.runner.launch(keeper.request(id, `until [ -e ${at(id)} ]; do sleep 0.05; done`));
    await daemon.startOf(id);
    const file = at(`${id}.pid`);
    const hidden = id === "killed" ? "" : "env -i";
    const script = `trap '' TERM; (${hidden} setsid sleep 600 & echo $! >${file}); sleep 600`;
    await enter(id, script, killGraceMs);
    return eventually(
      "the guest runs",
      () => (existsSync(file) && Number(readFileSync(file))) || undefined,
    );
  }

  return { keeper, daemon, enter, startBoth, letEnd: (id: string) => writeFileSync(at(id), "") };
}

test("it ends with an attempt that succeeds, times out or loses its lease", async () => {
  const { daemon, enter, startBoth, letEnd } = await openKeeper();
  const { runner } = daemon;
  const cases = [
    ["exited", 50, () => letEnd("exited")],
    ["timedout", 50, () => runner.retime?.("timedout" as TaskId, 1, 1)],
    // After its lease, the task may run elsewhere, so there is no grace.
    ["lapsed", 3_600_000, () => runner.extend("lapsed" as TaskId, 1, 0)],
  ] as const;
  for (const [cause, killGraceMs, end] of cases) {
    const pid = await startBoth(cause, killGraceMs);
    end();
    expect([(await daemon.endOf(cause)).cause, isAlive(pid)]).toEqual([cause, false]);
  }
  const late = await enter("exited", "true", 0);
  const frames = late && (await Array.fromAsync(late.frames));
  expect(frames).toMatchObject([{ kind: "error", code: "TRANSITION_ILLEGAL" }]);
});

test("the successor of a killed keeper ends it, because its client is gone", async () => {
  const { keeper, daemon, startBoth, letEnd } = await openKeeper();
  const pid = await startBoth("killed", 3_600_000);
  await keeper.killKeeper();
  letEnd("killed");
  expect((await daemon.endOf("killed")).cause).toBe("lost");
  await eventually("the guest is gone", () => !isAlive(pid));
});
