/**
 * Goal: the keeper holds a run to its limits, measures every run, and leaves no cgroup behind.
 * Method: real processes under a real keeper: in child cgroups as root, and polled as a normal
 * user.
 *
 * @module-tag smoke
 */
import { chmodSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterEach, describe, expect, it } from "vitest";

import type { TaskId } from "../../../src/core/ids.ts";
import type { RunLimits } from "../../../src/core/resources/enforcement.ts";
import { outcomeOf } from "../../../src/core/task/retry.ts";
import type { RunRequest } from "../../../src/ports/runner.ts";
import {
  asNormalUser,
  hasCgroupV1,
  inChildCgroups,
  nobody,
  type Sandbox,
} from "../../support/cgroups.ts";
import { eventually } from "../../support/eventually.ts";
import {
  createTestKeeper,
  type DaemonOptions,
  type TestDaemon,
  type TestKeeper,
  type TestKeeperOptions,
} from "../../support/keeper.ts";
import { needs, skipUnless } from "../../support/needs.ts";

const MB = 1_000_000;
const outOfMemory = "out of memory (limit 100 MB)";
/** dd fills a buffer of this size, then blocks on the pipe. */
const hold = (megabytes: number): string =>
  `dd if=/dev/zero bs=${megabytes}MB count=1 2>/dev/null | sleep 600`;
const burn = "i=0; while [ $i -lt 60000 ]; do i=$((i+1)); done";

let keeper: TestKeeper;
let daemon: TestDaemon;
let sandbox: Sandbox;

afterEach(async () => {
  await keeper.dispose();
  await sandbox.dispose();
});

async function begin(method: string, options: DaemonOptions & TestKeeperOptions = {}) {
  keeper = createTestKeeper(options);
  const { dataDirectory } = keeper;
  chmodSync(dataDirectory, 0o755);
  sandbox =
    method === "cgroup1"
      ? inChildCgroups(process.execPath, options.user && "077")
      : asNormalUser(process.execPath, [dataDirectory, join(dataDirectory, "keeper")]);
  daemon = await keeper.daemon({ ...options, nodeBinary: sandbox.launcher });
  return eventually("it reports its methods", () => daemon.runner.status().enforcement);
}

function run(id: string, script: string, limits?: RunLimits, more: Partial<RunRequest> = {}) {
  daemon.runner.launch(keeper.request(id, script, { ...more, ...(limits && { limits }) }));
}

function finish(...args: Parameters<typeof run>) {
  run(...args);
  return daemon.endOf(args[0]);
}

function usageOf(id: string) {
  return daemon.runner.usage(id as TaskId, 1);
}

function release(id: string): void {
  writeFileSync(join(keeper.dataDirectory, `${id}.go`), "");
}

function released(id: string): string {
  return `until [ -e ${keeper.dataDirectory}/${id}.go ]; do sleep 0.05; done`;
}

describe.each(hasCgroupV1 ? ["cgroup1", "polling"] : ["polling"])("with %s", (method) => {
  it("a run that allocates 1 GB under a limit of 100 MB ends, and its neighbours finish", async () => {
    const cpus = method === "polling" ? "none" : method;
    expect(await begin(method)).toMatchObject({ memory: method, cpus, pids: method });
    run("limited", released("both"), { memoryBytes: 100 * MB });
    run("free", released("both"));
    const end = await finish("big", `${hold(1_000)}; exit 0`, { memoryBytes: 100 * MB });
    expect(outcomeOf(end)).toMatchObject({
      kind: "error",
      signal: "SIGKILL",
      cause: "out-of-memory",
    });
    expect(end.reason).toContain(outOfMemory);
    expect(end.usage?.memoryBytesPeak).toBeGreaterThan(80 * MB);
    if (method === "cgroup1") expect(end.usage?.memoryBytesPeak).toBeLessThanOrEqual(100 * MB);
    release("both");
    expect(await daemon.endOf("limited")).toMatchObject({ cause: "exited", exitCode: 0 });
    expect(await daemon.endOf("free")).toMatchObject({ cause: "exited", exitCode: 0 });
    expect(sandbox.cgroups()).toEqual([]);
  });

  it("adds up processes, also orphans, and names the pids limit", async () => {
    needs("setsid");
    await begin(method);
    run("sum", `(setsid sh -c '${hold(60)}' &); ${hold(60)}`, { memoryBytes: 100 * MB });
    run("forks", "for i in 1 2 3 4 5 6 7 8; do sleep 600 & done; wait", { pids: 4 });
    expect((await daemon.endOf("sum")).reason).toContain(outOfMemory);
    const end = await daemon.endOf("forks");
    expect(outcomeOf(end).kind).toBe("error");
    expect(end.reason).toContain("pids = 4");
  });

  it("counts memory that forked processes share only once", async () => {
    await begin(method);
    const fill = "x=$(head -c 20000000 /dev/zero | tr '\\0' x)";
    const forks = "for i in 1 2 3 4 5 6 7; do (sleep 0.4; :) & done; wait";
    const end = await finish("shared", `${fill}; ${forks}`, { memoryBytes: 100 * MB });
    expect(end).toMatchObject({ cause: "exited", exitCode: 0 });
    expect(end.usage?.memoryBytesPeak).toBeLessThan(100 * MB);
  });

  const continuing = { memoryBytes: 100 * MB, oomPolicy: "continue" } as const;
  /** Holds its memory while it waits for a reader of the FIFO. */
  const hog = "dd if=/dev/zero bs=300MB count=1 >&3 2>/dev/null";
  const fifo = "mkfifo full; exec 3<>full";
  const notice =
    /^\[blanket: killed (dd \(pid \d+\)|a process): out of memory \(limit 100 MB\)\]$/gm;

  // jupyterhub/dockerspawner#196.
  it("with the OOM policy continue, only the largest process dies, each time", async () => {
    await begin(method);
    const told = `${keeper.directoryOf("shell")}/told`;
    const twice = `${hog}; until [ -e ${told} ]; do sleep 0.05; done; ${hog}`;
    // If it still needed memory at the first kill, the kernel would kill a second process.
    const bystander = "sleep 600 & until grep -q '(sleep) S' /proc/$!/stat; do :; done";
    run("shell", `${fifo}; ${bystander}; ${twice}; kill $! && wait; echo alive`, continuing);
    await daemon.startOf("shell");
    await eventually("it tells the user", () => keeper.output("shell", "stderr").match(notice));
    writeFileSync(told, "");
    const end = await daemon.endOf("shell");
    expect(outcomeOf(end).kind).toBe("success");
    expect(end.reason).toContain("2 processes were killed");
    expect(keeper.output("shell")).toBe("alive\n");
    expect(keeper.output("shell", "stderr").match(notice)).toHaveLength(2);
    if (method === "polling") expect(keeper.output("shell", "stderr")).toContain("killed dd");

    for (const [id, script] of Object.entries({ main: `exec ${hog}`, last: `${hog}; exit $?` })) {
      const killed = await finish(id, `${fifo}; ${script}`, continuing);
      expect(outcomeOf(killed), id).toMatchObject({ kind: "error", cause: "out-of-memory" });
    }
    expect(sandbox.cgroups()).toEqual([]);
  });

  it("a new keeper keeps the OOM policy of an inherited run", async () => {
    await begin(method);
    run("late", `${fifo}; ${released("late")}; ${hog}; ${released("end")}; echo alive`, continuing);
    await daemon.startOf("late");
    await keeper.killKeeper();
    release("late");
    await eventually("it tells the user", () => keeper.output("late", "stderr").match(notice));
    release("end");
    expect(await daemon.endOf("late")).toMatchObject({ cause: "lost" });
    expect(keeper.output("late")).toBe("alive\n");
  });

  it("a new keeper enforces the limit of an inherited run", async () => {
    await begin(method);
    run("late", `${released("late")}; ${hold(300)}`, { memoryBytes: 100 * MB });
    await daemon.startOf("late");
    await keeper.killKeeper();
    release("late");
    const end = await daemon.endOf("late");
    expect(outcomeOf(end).kind).toBe("error");
    expect(end.reason).toContain(outOfMemory);
    expect(sandbox.cgroups()).toEqual([]);
  });
});

describe("in a cgroup", () => {
  skipUnless(hasCgroupV1, "needs root and cgroup v1");
  const limits = { memoryBytes: 100 * MB, milliCpus: 1_000, pids: 50 };

  it("a run fails even if its shell exits with 0 after a child was killed", async () => {
    await begin("cgroup1");
    const end = await finish(
      "child",
      "dd if=/dev/zero of=/dev/null bs=1GB count=1; exit 0",
      limits,
    );
    expect(outcomeOf(end).kind).toBe("error");
    expect(end.reason).toContain(outOfMemory);
  });

  it("a run gets no more than its CPUs, and the page cache is not its usage", async () => {
    await begin("cgroup1");
    run("slow", "while :; do :; done", { milliCpus: 100 }, { timeoutMs: 700 });
    const writer = await finish("writer", "head -c 60000000 /dev/zero >file", limits);
    expect(writer.usage?.memoryBytesPeak).toBeLessThan(20 * MB);
    const { usage, at } = await daemon.endOf("slow");
    const ranMs = at - (await daemon.startOf("slow")).at;
    expect(usage?.cpuMs).toBeLessThan(0.1 * ranMs + 50);
  });

  it("only a run with limits is in a group, with its exact environment", async () => {
    await begin("cgroup1");
    const environment = { "A.B": "$x 'y'\n", IFS: "/", PATH: "/usr/bin:/bin", EMPTY: "" };
    const argv = ["cat", "/proc/self/environ", "/proc/self/cgroup"];
    await finish("plain", "", undefined, { argv, environment });
    await finish("held", "", limits, { argv, environment });
    const [plain = [], held = []] = ["plain", "held"].map((id) => keeper.output(id).split("\0"));
    expect(held.slice(0, -2)).toEqual(plain.slice(0, -2));
    expect(held.at(-1)).toMatch(/memory:.*\/blanket-held-/);
    expect(plain.at(-1)).not.toContain("blanket-plain");
  });

  it("a program that cannot start has the same error as without limits", async () => {
    await begin("cgroup1");
    const bin = join(keeper.dataDirectory, "bin");
    mkdirSync(bin);
    writeFileSync(join(bin, "private"), "#!/bin/sh\n");
    writeFileSync(join(bin, "text"), "echo\n", { mode: 0o755 });
    writeFileSync(join(bin, "orphan"), "#!/no/such/shell\n", { mode: 0o755 });
    const programs = ["missing", "./missing", "private", "text", "orphan", `${bin}/orphan`, bin];
    for (const [index, program] of programs.entries()) {
      const more = { argv: [program], environment: { PATH: `/nowhere:${bin}` } };
      const { at: _at, ...plain } = await finish(`plain${index}`, "", undefined, more);
      expect(await finish(`held${index}`, "", limits, more)).toMatchObject(plain);
    }
    expect(sandbox.cgroups()).toEqual([]);
  });

  it("the task user's run is limited, and cannot leave", async () => {
    await begin("cgroup1", {
      user: { userId: nobody, groupId: nobody, groupIds: [nobody], umask: 0o22 },
    });
    const leave = "echo 0 >/sys/fs/cgroup/memory$(sed -n s/.*:memory://p /proc/$$/cgroup)/../tasks";
    const end = await finish("user", `id -u; ${leave}; ${hold(300)}`, limits);
    expect(end.reason).toContain(outOfMemory);
    expect(keeper.output("user")).toBe(`${nobody}\n`);
  });

  it("the task user's run can read its limits", async () => {
    await begin("cgroup1", {
      user: { userId: nobody, groupId: nobody, groupIds: [nobody], umask: 0o22 },
    });
    const cgroup = "/sys/fs/cgroup/memory$(sed -n s/.*:memory://p /proc/$$/cgroup)";
    await finish("read", `cat ${cgroup}/memory.limit_in_bytes`, { memoryBytes: 2 ** 27 });
    expect(keeper.output("read")).toBe(`${2 ** 27}\n`);
  });

  it("the setting can force polling", async () => {
    const enforcement = await begin("cgroup1", { enforcement: "polling" });
    expect(enforcement).toMatchObject({ memory: "polling", cpus: "none" });
    await finish("where", "cat /proc/self/cgroup", limits);
    expect(keeper.output("where")).not.toContain("blanket-where");
  });
});

it("with enforcement off, a run may exceed its limits", async () => {
  expect(await begin("polling", { enforcement: "off" })).toMatchObject({ memory: "none" });
  expect(await finish("over", "sleep 0.3; :", { memoryBytes: 1, pids: 1 })).toMatchObject({
    exitCode: 0,
  });
});

it.each(["posix_spawn", "fork"] as const)("%s measures runs without limits", async (spawner) => {
  await begin("polling", { spawner });
  // The keeper's own memory must not be taken for that of a small command.
  const { usage: small } = await finish("small", burn);
  expect(small?.cpuMs).toBeGreaterThan(10);
  expect(small?.memoryBytesPeak).toBeLessThan(20 * MB);

  run("live", `${hold(30)} & ${hold(30)}`);
  await eventually(
    "both are counted",
    async () => ((await usageOf("live"))?.memoryBytes ?? 0) > 58 * MB,
  );
  daemon.runner.stop("live" as TaskId, 1, 0);
  const { usage } = await daemon.endOf("live");
  expect(usage?.memoryBytesPeak).toBeGreaterThan(58 * MB);
  expect(usage?.memoryBytesPeak).toBeLessThan(90 * MB);
  expect(await usageOf("live")).toBeUndefined();
  expect(await usageOf("unknown")).toBeUndefined();
});

it("reports a peak that is too brief for a sample", async () => {
  await begin("polling");
  const { usage } = await finish("spike", "dd if=/dev/zero of=/dev/null bs=150MB count=1");
  expect(usage?.memoryBytesPeak).toBeGreaterThan(145 * MB);
});
