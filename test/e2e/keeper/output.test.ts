/**
 * Goal: a command's output reaches its logs whole, whatever happens to the keeper, its pipes or the
 * disk.
 * Method: a real keeper runs shell scripts that wait for files which the test creates.
 *
 * @module-tag smoke
 */

import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";

import { afterEach, describe, expect, it, onTestFinished } from "vitest";

import type { TaskId } from "../../../src/core/ids.ts";
import { eventually } from "../../support/eventually.ts";
import {
  createTestKeeper,
  isAlive,
  type TestDaemon,
  type TestKeeper,
  type TestKeeperOptions,
} from "../../support/keeper.ts";
import { needsMounts, skipUnless } from "../../support/needs.ts";
import { tempDirectory } from "../../support/temp-directory.ts";

let keeper: TestKeeper;
let daemon: TestDaemon;

afterEach(() => keeper.dispose());

async function open(options: TestKeeperOptions = {}) {
  keeper = createTestKeeper(options);
  daemon = await keeper.daemon();
}

const untilGo = 'until [ -e "$HERE/go" ]; do sleep 0.02; done';
const go = () => fs.writeFileSync(join(keeper.dataDirectory, "go"), "");
const numbers = (count: number) => Array.from({ length: count }, (_, at) => `${at + 1}\n`).join("");

const secret = "s3cr3t-é\nsecond line";
const masks = { masked: ["KEY", "UNSET", "constructor"] };

function launch(id: string, script: string, more = {}) {
  const request = keeper.request(id, script, more);
  const environment = { ...request.environment, HERE: keeper.dataDirectory, KEY: secret };
  daemon.runner.launch({ ...request, environment });
}

async function launchUntilReady(id: string, script: string) {
  launch(id, `echo ready; ${untilGo}; ${script}`);
  const { pid } = await daemon.startOf(id);
  await eventually("it is ready", () => keeper.output(id) === "ready\n");
  return pid;
}

function standbys(): number[] {
  const pid = keeper.keeperPid();
  const children = fs.readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").trim().split(" ");
  return children
    .filter((child) => fs.readFileSync(`/proc/${child}/cmdline`, "utf8").includes("blanket-output"))
    .map(Number);
}

/** glibc has `posix_spawn_file_actions_addclosefrom_np` from 2.34. */
function hasCloseFrom(): boolean {
  const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } };
  return Number(header.glibcVersionRuntime?.split(".")[1]) >= 34;
}

const results = () => fs.readdirSync(join(keeper.dataDirectory, "results"));

describe("if the keeper is killed", () => {
  it("a command writes on without a daemon, and no process or file is left", async () => {
    await open({ below: "it's a $dir\nname" });
    const pid = await launchUntilReady("on", "seq 200000; seq 100000 >&2; echo end > /dev/stdout");
    const [standby = 0] = standbys();
    await daemon.runner.disconnect();
    await keeper.killKeeper();
    go();
    await eventually("both have ended", () => !isAlive(pid) && !isAlive(standby));
    daemon = await keeper.daemon();
    expect(await daemon.lastFactsOf("on")).toMatchObject({ kind: "vanished" });
    expect(keeper.output("on") === `ready\n${numbers(200_000)}end\n`).toBe(true);
    expect(keeper.output("on", "stderr") === numbers(100_000)).toBe(true);
    expect(results()).toEqual(["on"]);
  });

  it("no byte is lost in the middle of heavy output", async () => {
    await open();
    await launchUntilReady("heavy", "seq 3000000");
    go();
    await eventually("it writes", () => keeper.output("heavy").length > 6);
    await keeper.killKeeper();
    await daemon.endOf("heavy");
    expect(keeper.output("heavy") === `ready\n${numbers(3_000_000)}`).toBe(true);
    expect(results()).toEqual(["heavy"]);
  });

  it("unread output of an ended command is kept, also by a replacement standby", async () => {
    await open();
    const pid = await launchUntilReady("unread", "echo last");
    const [first = 0] = standbys();
    process.kill(first, "SIGKILL");
    await eventually("it is replaced", () => standbys().some((other) => other !== first));
    process.kill(keeper.keeperPid() ?? Number.NaN, "SIGSTOP");
    go();
    await eventually("the command has ended", () => !isAlive(pid));
    await keeper.killKeeper();
    await daemon.endOf("unread");
    expect(keeper.output("unread")).toBe("ready\nlast\n");
  });

  it("unused standbys exit and write nothing", async () => {
    await open();
    launch("over", "echo once");
    await daemon.endOf("over");
    const unused = standbys();
    expect(unused).toHaveLength(1);
    await daemon.runner.disconnect();
    await keeper.killKeeper();
    await eventually("they are gone", () => !unused.some(isAlive));
    expect(results()).toEqual(["over"]);
  });
});

describe("a masked value", () => {
  it("reaches no file, also when it is split across writes", async () => {
    await open();
    const split = `printf 'a s3c'; ${untilGo}; printf '%s b\\n' "\${KEY#s3c}"`;
    launch("split", `${split}; seq 100000; echo "$KEY$KEY" > /dev/stderr; printf s3`, masks);
    await daemon.startOf("split");
    await eventually("the safe part is written", () => keeper.output("split") === "a ");
    go();
    expect(await daemon.endOf("split")).toMatchObject({ exitCode: 0 });
    expect(keeper.output("split") === `a *** b\n${numbers(100_000)}s3`).toBe(true);
    expect(keeper.output("split", "stderr")).toBe("******\n");
    launch("missing", "", { ...masks, argv: [secret] });
    expect((await daemon.endOf("missing")).reason).toMatch(/^\*\*\* was not found/);
    for (const name of ["journal", "log"]) {
      const text = fs.readFileSync(join(keeper.dataDirectory, "keeper", name), "utf8");
      expect(text).not.toContain("s3cr3t");
    }
    launch("plain", 'printf %s "$KEY"');
    await daemon.endOf("plain");
    expect(keeper.output("plain")).toBe(secret);
  });

  it("stays masked after the keeper is killed, and the other output is kept", async () => {
    await open();
    const rest = `echo "\${KEY#s3c}"; echo "a $KEY b"; seq 100000 >&2 && touch done`;
    launch("on", `printf 'ready\\ns3c'; ${untilGo}; ${rest}`, masks);
    await daemon.startOf("on");
    await eventually("it is ready", () => keeper.output("on") === "ready\n");
    await keeper.killKeeper();
    go();
    expect(await daemon.endOf("on")).toMatchObject({ cause: "lost" });
    expect(keeper.output("on")).toBe("ready\n***\na *** b\n");
    const [, notice, ...lines] = keeper.output("on", "stderr").split("\n");
    expect(notice).toMatch(/^blanket: /);
    expect(lines.join("\n") === numbers(100_000)).toBe(true);
    expect(fs.existsSync(join(keeper.directoryOf("on"), "done"))).toBe(true);
    expect(results()).toEqual(["on"]);
  });

  it("keeps a command from starting if the keeper has no pipes", async () => {
    await open({ spawner: "fork" });
    launch("fork", 'echo "$KEY"', masks);
    const reason = expect.stringContaining("Cannot mask");
    expect(await daemon.endOf("fork")).toMatchObject({ cause: "unstartable", reason });
    launch("hidden", "true", { hidden: ["hf_0123456789abcdef"] });
    expect(await daemon.endOf("hidden")).toMatchObject({ cause: "unstartable" });
    launch("plain", "true");
    expect(await daemon.endOf("plain")).toMatchObject({ exitCode: 0 });
  });
});

describe("a reused pipe", () => {
  it("does not carry the output of a process that kept it open", async () => {
    await open();
    const pid = await launchUntilReady("first", "true");
    const kept = fs.openSync(`/proc/${pid}/fd/1`, "w");
    onTestFinished(() => fs.closeSync(kept));
    go();
    await daemon.endOf("first");
    fs.rmSync(join(keeper.dataDirectory, "go"));
    await launchUntilReady("second", "echo own");
    fs.writeSync(kept, "stray\n");
    go();
    await daemon.endOf("second");
    expect([keeper.output("first"), keeper.output("second")]).toEqual(["ready\n", "ready\nown\n"]);
  });

  it("is free for a start that directly follows another", async () => {
    skipUnless(hasCloseFrom(), "needs glibc 2.34 or newer");
    await open();
    for (let round = 0; round < 8; round += 1) {
      const ids = ["a", "b", "c"].map((name) => `${name}${round}`);
      for (const id of ids) launch(id, "true");
      await Promise.all(ids.map((id) => daemon.endOf(id)));
    }
    expect(standbys().length).toBeLessThanOrEqual(3);
  });

  it("blocks again after a command made it non-blocking", async () => {
    await open();
    const flags = "grep flags /proc/self/fdinfo/1";
    launch("first", `${flags}; dd oflag=nonblock </dev/null 2>/dev/null; ${flags}`);
    await daemon.endOf("first");
    launch("second", flags);
    await daemon.endOf("second");
    const [before, after] = keeper.output("first").split("\n");
    expect(after).not.toBe(before);
    expect(keeper.output("second")).toBe(`${before}\n`);
  });
});

it.each(["posix_spawn", "fork"] as const)(
  "logs outlive their directory, and replace no file of the task (%s)",
  async (spawner) => {
    await open({ spawner });
    launch("gone", 'echo before; rm -r "$PWD"; echo after');
    launch("own", "echo log; echo own > blanket.stdout.log");
    await Promise.all([daemon.endOf("gone"), daemon.endOf("own")]);
    expect([keeper.output("gone"), keeper.output("own")]).toEqual(["before\nafter\n", "log\n"]);
    const own = join(keeper.directoryOf("own"), "blanket.stdout.log.1");
    expect(fs.readFileSync(own, "utf8")).toBe("own\n");
    expect(results()).toEqual(["gone", "own"]);
  },
);

describe("a command that prints nothing has two empty logs", () => {
  const logs = (id: string) => [keeper.output(id), keeper.output(id, "stderr")];

  it("once it is reported as started or ended, whatever it does to its directory", async () => {
    await open();
    launch("waits", untilGo);
    await daemon.startOf("waits");
    expect(logs("waits")).toEqual(["", ""]);
    const scripts = { gone: 'rmdir "$PWD"', own: "echo own > blanket.stderr.log", quiet: "true" };
    for (const [id, script] of Object.entries(scripts)) {
      launch(id, script);
      expect((await daemon.endOf(id)).reason).toBeUndefined();
      expect(logs(id)).toEqual(["", ""]);
    }
    expect(fs.readdirSync(keeper.directoryOf("own"))).toContain("blanket.stderr.log.1");
    go();
    await daemon.endOf("waits");
    expect(results()).toEqual(["gone", "own", "quiet", "waits"]);
  });

  it("if the keeper and the standby die before they exist", async () => {
    await open();
    launch(
      "early",
      "kill -STOP $PPID; read standby _ </proc/$PPID/task/$PPID/children; kill -KILL $standby $PPID",
    );
    expect(await daemon.endOf("early")).toMatchObject({ cause: "lost" });
    expect(logs("early")).toEqual(["", ""]);
    expect(results()).toEqual(["early"]);
  });
});

it("a cancellation does not wait for leftover processes, and keeps the exit code", async () => {
  await open();
  const leftover = 'until [ -e "$HERE/stopped" ]; do sleep 0.02; done; sleep 1.5; echo late';
  const pid = await launchUntilReady("left", `(${leftover}) & exit 3`);
  go();
  await eventually("the command is reaped", () => !fs.existsSync(`/proc/${pid}`));
  daemon.runner.stop("left" as TaskId, 1, 60_000);
  // The keeper answers in order, so it has read the stop by then.
  await daemon.runner.inquire("any" as TaskId, 1);
  fs.writeFileSync(join(keeper.dataDirectory, "stopped"), "");
  expect(await daemon.endOf("left")).toMatchObject({ cause: "exited", exitCode: 3 });
  expect(keeper.output("left")).toBe("ready\n");
});

describe.each([{}, masks])("on a full disk, with %j", (more) => {
  needsMounts();
  async function smallDisk() {
    const disk = await tempDirectory();
    execFileSync("mount", ["-t", "tmpfs", "-o", "size=64k", "tmpfs", disk]);
    onTestFinished(() => void execFileSync("umount", ["-l", disk]));
    await open();
    const directory = join(disk, "task");
    const log = () => fs.readFileSync(join(directory, "blanket.stdout.log"), "utf8");
    return { disk, directory, log };
  }

  it("the end is reported once there is room for all of the output", async () => {
    const { disk, directory, log } = await smallDisk();
    launch("waits", "seq 18000; sleep 0.1", { directory, ...more });
    const { pid } = await daemon.startOf("waits");
    await eventually("the command is reaped", () => !fs.existsSync(`/proc/${pid}`));
    expect(await daemon.runner.inquire("waits" as TaskId, 1)).toMatchObject({ kind: "running" });
    execFileSync("mount", ["-o", "remount,size=1m", disk]);
    expect(await daemon.endOf("waits")).toEqual({
      cause: "exited",
      usage: expect.any(Object),
      exitCode: 0,
      at: expect.any(Number),
    });
    expect(log() === numbers(18_000)).toBe(true);
  });

  it("a timeout still ends the wait, and the outcome counts the missing bytes", async () => {
    const { directory, log } = await smallDisk();
    launch("cut", "seq 18000", { directory, timeoutMs: 1_000, ...more });
    const { cause, reason } = await daemon.endOf("cut");
    expect(cause).toBe("timedout");
    expect(reason).toContain(`${numbers(18_000).length - log().length} bytes`);
    expect(reason).toContain("ENOSPC");
  });
});
