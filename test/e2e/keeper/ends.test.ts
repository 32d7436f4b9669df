/**
 * Goal: when a run is said to have ended, nothing of it is alive, whatever it started and however
 * it was ended; and nothing of another run was touched.
 * Method: real processes that hide as daemons do. Each carries a mark of its test in its arguments,
 * by which the test looks for it in /proc, not trusting the keeper.
 *
 * @module-tag smoke
 */

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";

import { afterEach, describe, expect, it } from "vitest";

import type { RunRequest } from "../../../src/ports/runner.ts";
import { eventually } from "../../support/eventually.ts";
import {
  createTestKeeper,
  isAlive,
  processesWith,
  type TestDaemon,
  type TestKeeper,
} from "../../support/keeper.ts";
import { needs } from "../../support/needs.ts";

let keeper: TestKeeper;
let daemon: TestDaemon;

afterEach(() => keeper?.dispose());

function launch(id: string, script: string, more: Partial<RunRequest> = {}): void {
  const program = join(keeper.dataDirectory, "sleeper");
  // A write fails with ETXTBSY while an earlier run is starting the file.
  if (!existsSync(program))
    writeFileSync(program, "#!/bin/sh\nwhile :; do sleep 1; done\n", { mode: 0o755 });
  const request = keeper.request(id, script, more);
  const environment = { ...request.environment, SLEEP: program, HERE: keeper.dataDirectory };
  daemon.runner.launch({ ...request, environment });
}

function stop(id: string, graceMs: number): void {
  daemon.runner.stop(id as RunRequest["id"], 1, graceMs);
}

/** A sleep that can be told from all others. The shell fills in the rest of its mark. */
function sleeper(mark: string): string {
  return `$SLEEP ${mark}-in-$HERE`;
}

function alive(mark: string): number {
  return processesWith(`${mark}-in-${keeper.dataDirectory}`).length;
}

async function appears(mark: string, count = 1): Promise<void> {
  await eventually(`${mark} runs`, () => alive(mark) === count);
}

describe.each(["posix_spawn", "fork"] as const)("runs by %s", (spawner) => {
  async function open(): Promise<void> {
    keeper = createTestKeeper({ spawner });
    daemon = await keeper.daemon();
  }

  it("leave nothing in the background, nor a daemon that forked twice", async () => {
    needs("setsid");
    await open();
    const ready = join(keeper.dataDirectory, "ready");
    const daemonize = `(setsid sh -c '(${sleeper("hidden")}) & exit' &)`;
    launch("group", `${sleeper("background")} & exit 5`);
    launch("daemons", `${daemonize}; until [ -e ${ready} ]; do sleep 0.05; done; exit 6`);
    await appears("hidden");
    writeFileSync(ready, "");
    expect(await daemon.endOf("daemons")).toMatchObject({ cause: "exited", exitCode: 6 });
    expect(alive("hidden")).toBe(0);
    const killed = expect.stringMatching(/^Killed /);
    expect(await daemon.endOf("group")).toMatchObject({ exitCode: 5, reason: killed });
    expect(alive("background")).toBe(0);
  });

  it("keep their own outcome if the stop comes after the exit", async () => {
    await open();
    launch("done", "until [ -e $HERE/go ]; do sleep 0.05; done; exit 3");
    const { pid } = await daemon.startOf("done");
    // The keeper then finds the request and the exit together, and reads the request first.
    process.kill(keeper.keeperPid() ?? Number.NaN, "SIGSTOP");
    writeFileSync(join(keeper.dataDirectory, "go"), "");
    await eventually("the command has exited", () => !isAlive(pid));
    stop("done", 1_000);
    await setImmediate();
    process.kill(keeper.keeperPid() ?? Number.NaN, "SIGCONT");
    expect(await daemon.endOf("done")).toMatchObject({ cause: "exited", exitCode: 3 });
  });

  it("do not take along what belongs to a run beside them", async () => {
    needs("setsid");
    await open();
    const detached = `setsid ${sleeper("beside")} &`;
    launch("other", `(${detached}); while :; do sleep 1; done`);
    // The sleeper's children have its mark too, between their fork and their exec.
    const pid = await eventually("beside runs", () => {
      const found = processesWith(`beside-in-${keeper.dataDirectory}`);
      return found.length === 1 && found[0];
    });
    launch("first", "exit 0");
    launch("second", "sleep 0.1 & exit 0");
    await Promise.all([daemon.endOf("first"), daemon.endOf("second")]);
    expect(isAlive(pid)).toBe(true);
    stop("other", 0);
    await daemon.endOf("other");
    expect(alive("beside")).toBe(0);
  });

  it("are told apart from what a stopped process would look like", async () => {
    await open();
    launch("stopped", "kill -STOP $$; exit 7");
    const { pid } = await daemon.startOf("stopped");
    await eventually("it is stopped", () =>
      readFileSync(`/proc/${pid}/stat`, "utf8").includes(") T "),
    );
    expect(daemon.told.filter(({ kind }) => kind === "ended")).toEqual([]);
    stop("stopped", 60_000);
    expect(await daemon.endOf("stopped")).toMatchObject({ cause: "stopped", signal: "SIGTERM" });
  });

  it("that obey TERM are stopped without a KILL, and may say goodbye", async () => {
    await open();
    const goodbye = "trap 'sleep 0.2; echo goodbye; exit 9' TERM";
    launch("polite", `${goodbye}; echo ready; while :; do sleep 0.05; done`);
    await eventually("its trap is set", () => keeper.output("polite") === "ready\n");
    stop("polite", 60_000);
    expect(await daemon.endOf("polite")).toMatchObject({ cause: "stopped", exitCode: 9 });
    expect(keeper.output("polite")).toBe("ready\ngoodbye\n");
  });

  it("give a child the same grace when its shell has obeyed at once", async () => {
    await open();
    const child = `sh -c 'trap "sleep 0.3; echo cleaned; exit" TERM; echo ready; while :; do sleep 0.05; done'`;
    launch("nested", `${child} & wait`);
    await eventually("the child runs", () => keeper.output("nested") === "ready\n");
    stop("nested", 60_000);
    expect(await daemon.endOf("nested")).toMatchObject({ cause: "stopped", signal: "SIGTERM" });
    expect(keeper.output("nested")).toBe("ready\ncleaned\n");
  });

  it("that ignore TERM are gone after the grace, with all they started", async () => {
    needs("setsid");
    await open();
    const deaf = `trap "" TERM; setsid ${sleeper("deaf")} & ${sleeper("deaf")} & wait; wait`;
    launch("deaf", `${deaf}; while :; do sleep 1; done`);
    await appears("deaf", 2);
    stop("deaf", 300);
    expect(await daemon.endOf("deaf")).toMatchObject({ cause: "stopped", signal: "SIGKILL" });
    expect(alive("deaf")).toBe(0);
  });

  it("are killed at once without a grace, even while an earlier one lasts", async () => {
    await open();
    launch("deaf", `trap "" TERM; ${sleeper("deaf")}`);
    await appears("deaf");
    stop("deaf", 3_600_000);
    stop("deaf", 0);
    expect(await daemon.endOf("deaf")).toMatchObject({ cause: "stopped", signal: "SIGKILL" });
  });

  it("end at their timeout, without a daemon too", async () => {
    await open();
    launch("endless", sleeper("endless"), { timeoutMs: 400, killGraceMs: 100 });
    const { pid } = await daemon.startOf("endless");
    await daemon.runner.disconnect();
    await eventually("its process is gone", () => !isAlive(pid) && alive("endless") === 0);
    daemon = await keeper.daemon();
    expect(await daemon.lastFactsOf("endless")).toMatchObject({
      kind: "ended",
      pid,
      end: { cause: "timedout", signal: "SIGTERM" },
    });
  });

  it("that keep forking are ended all the same", async () => {
    await open();
    const fork = `f() { trap "" TERM; while :; do (sleep 0.02; f ) & sleep 0.02; exit; done; }; f`;
    launch("forking", `sh -c '${fork}' forking-in-$HERE; while :; do sleep 1; done`);
    await eventually("it forks", () => alive("forking") >= 1);
    stop("forking", 50);
    expect(await daemon.endOf("forking")).toMatchObject({ cause: "stopped" });
    expect(alive("forking")).toBe(0);
  });
});

describe("a run beside many other processes", () => {
  it("leaves nothing either, though the keeper has a thousand children before it", async () => {
    needs("setsid");
    keeper = createTestKeeper();
    daemon = await keeper.daemon();
    const orphans = "for i in $(seq 1000); do (sleep 1000 &); done; echo ready";
    launch("crowd", `${orphans}; while :; do sleep 1; done`);
    await eventually("the crowd is there", () => keeper.output("crowd") === "ready\n", 30_000);
    launch("last", `(setsid ${sleeper("last")} &); until [ -e go ]; do sleep 0.05; done`);
    await appears("last");
    writeFileSync(join(keeper.directoryOf("last"), "go"), "");
    expect(await daemon.endOf("last")).toMatchObject({ cause: "exited", exitCode: 0 });
    expect(alive("last")).toBe(0);
  });

  it.each([
    ["end", "sleep"],
    ["end in sessions of their own", "setsid sleep"],
  ])("ends when it is stopped, though some of those %s at every moment", async (_, sleep) => {
    needs("setsid");
    keeper = createTestKeeper();
    daemon = await keeper.daemon();
    const loops = `for i in $(seq 40); do while :; do ${sleep} 0.01; done & done`;
    launch("busy", `${loops}; echo ready; wait`);
    await eventually("it forks", () => keeper.output("busy") === "ready\n");
    launch("stopped", sleeper("stopped"));
    await appears("stopped");
    stop("stopped", 0);
    expect(await daemon.endOf("stopped")).toMatchObject({ cause: "stopped", signal: "SIGKILL" });
    expect(alive("stopped")).toBe(0);
  });
});

describe("runs whose daemons shed their environment", () => {
  it("leave none of those either, even as another run begins", async () => {
    needs("setsid");
    keeper = createTestKeeper();
    daemon = await keeper.daemon();
    const bare = `env -i PATH="$PATH" setsid ${sleeper("bare")} &`;
    launch("bare", `(${bare}); until [ -e go ]; do :; done; exit 8`);
    await appears("bare");
    await nextTick();
    launch("long", `touch ${keeper.directoryOf("bare")}/go; ${sleeper("long")}`);
    expect(await daemon.endOf("bare")).toMatchObject({ cause: "exited", exitCode: 8 });
    expect(alive("bare")).toBe(0);
    await appears("long");
  });
});

/** The kernel tells when a process began by 10 ms: what begins after this began later. */
async function nextTick(): Promise<void> {
  const before = uptime();
  await eventually("the kernel's clock has gone on", () => uptime() > before);
}

function uptime(): number {
  return Number.parseFloat(readFileSync("/proc/uptime", "utf8"));
}
