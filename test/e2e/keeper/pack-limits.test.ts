/**
 * Goal: limits apply to each item of a pack, which ends as a member of its own would.
 * Method: the real runner under a real keeper, beside the same commands as runs of their own.
 */
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";

import { afterAll, beforeAll, describe, expect, test } from "vitest";

import { limits } from "../../../src/core/limits.ts";
import { holeFor, holeText } from "../../../src/core/log/hole.ts";
import { type ItemDetails, parseReport, reportName } from "../../../src/core/pack/report.ts";
import type { RunLimits } from "../../../src/core/resources/enforcement.ts";
import { outcomeOf } from "../../../src/core/task/retry.ts";
import { packRunner } from "../../../src/node/programs.ts";
import { asNormalUser, hasCgroupV1, inChildCgroups, type Sandbox } from "../../support/cgroups.ts";
import { createTestKeeper, type TestDaemon, type TestKeeper } from "../../support/keeper.ts";

const memoryBytes = 30_000_000;
const logBytesMax = limits.logBytesMaxMin;
const retry = { attempts: 1, backoff: "constant", delayMs: 0, delayMsMax: 0, jitterPercent: 0 };
const sh = (script: string) => ["sh", "-c", script];
const hold = (size: string) => `dd if=/dev/zero bs=${size} count=1 2>/dev/null | sleep 600`;

let keeper: TestKeeper;
let daemon: TestDaemon;
let sandbox: Sandbox;

async function runPack(id: string, commands: string[][], own: RunLimits = {}, rules = {}) {
  const runner = resolve("dist/keeper/pack/main.js");
  const argv = [...packRunner(undefined).argv.slice(0, -1), runner, "manifest"];
  const request = keeper.request(id, "", { argv, limits: { ...own, oomPolicy: "item" } });
  const items = commands.map((one, index) => ({ offset: index, index, text: "", argv: one }));
  const lists = { items, masked: [], outputs: [], optionalOutputs: [] };
  const manifest = { ...lists, timeoutMs: 0, killGraceMs: 0, failuresMax: 99, retry, logBytesMax };
  mkdirSync(request.directory, { recursive: true });
  chmodSync(join(request.directory, ".."), 0o777);
  chmodSync(request.directory, 0o777);
  writeFileSync(join(request.directory, "manifest"), JSON.stringify({ ...manifest, ...rules }));
  daemon.runner.launch(request);
  await daemon.endOf(id);
  const read = (name: string) => readFileSync(join(request.directory, name), "utf8");
  const report = parseReport(read(reportName), `${items.length}.`);
  return { runs: [...report.values()].flatMap(({ run }) => run ?? []), read };
}

function facts({ exitCode, signal, reason, cause }: ItemDetails) {
  return { exitCode, signal, reason, cause };
}

async function runAlone(id: string, argv: string[], more = {}) {
  daemon.runner.launch(keeper.request(id, "", { argv, ...more }));
  return facts(outcomeOf(await daemon.endOf(id)));
}

describe.each(hasCgroupV1 ? ["cgroup1", "polling"] : ["polling"])("with %s", (method) => {
  beforeAll(async () => {
    keeper = createTestKeeper();
    const { dataDirectory } = keeper;
    sandbox =
      method === "cgroup1"
        ? inChildCgroups(process.execPath)
        : asNormalUser(process.execPath, [dataDirectory, join(dataDirectory, "keeper")]);
    daemon = await keeper.daemon({ nodeBinary: sandbox.launcher });
  });

  afterAll(async () => {
    await keeper.dispose();
    await sandbox.dispose();
  });

  test("only the items above the memory limit fail, and they are retried", async () => {
    const many = `for i in $(seq 20); do ${hold("8MB")} & done; wait`;
    const fits = "dd if=/dev/zero bs=20MB count=1 2>/dev/null | sleep 0.2; echo fits >&2";
    const commands = [hold("500MB"), hold("40MB"), many, fits].map((one) => sh(one));
    const rules = { retry: { ...retry, attempts: 2 } };
    const { runs, read } = await runPack("memory", commands, { memoryBytes }, rules);
    const alone = await runAlone("big", sh(hold("500MB")), { limits: { memoryBytes } });
    expect(runs.map(({ code, attempt }) => `${code}${attempt}`)).toEqual(["f2", "f2", "f2", "s1"]);
    expect(runs.slice(0, 3).map(facts)).toEqual([alone, alone, alone]);
    expect(read("blanket.stderr.log").slice(runs[3]?.stderr[0])).toBe("fits\n");
  });

  test("only the item above the pids limit fails for that", async () => {
    const scripts = ["for i in $(seq 20); do sleep 0.5 & done; wait", "sleep 0.1 & wait; exit 3"];
    const { runs } = await runPack("pids", scripts.map(sh), { pids: 2 });
    expect(runs.map(({ cause, exitCode }) => cause ?? exitCode)).toEqual(["pids-limit", 3]);
  });

  if (method !== "polling") return;

  test("an item ends as a run of its own does", async () => {
    const commands = [["absent"], ["/etc/passwd"], ...["exit 3", "kill $$", "sleep 600 &"].map(sh)];
    const brief = { timeoutMs: 100, killGraceMs: 5_000 };
    const [quick, slow, ...alone] = await Promise.all([
      runPack("ends", commands),
      runPack("slow", [["sleep", "600"]], {}, brief),
      ...commands.map((argv, index) => runAlone(`end${index}`, argv)),
      runAlone("late", ["sleep", "600"], brief),
    ]);
    expect([...quick.runs, ...slow.runs].map(facts)).toEqual(alone);
  });

  test("only the log of the item above the limit is cut", async () => {
    const commands = ["seq 1500000; echo e >&2", "seq 500000", "echo last"].map(sh);
    const { runs, read } = await runPack("logs", commands);
    const all = Array.from({ length: 1_500_000 }, (_, index) => `${index + 1}\n`).join("");
    const hole = holeFor(all.length, undefined, logBytesMax - 2) ?? expect.unreachable();
    const line = `\n${holeText(hole)}\n`;
    const [cut, whole, last] = runs.map(({ stdout }) =>
      read("blanket.stdout.log").slice(...stdout),
    );
    const stdout = [hole.from, hole.to, line.length];
    expect(runs.map(({ cuts }) => cuts)).toEqual([{ stdout }, undefined, undefined]);
    expect(cut === all.slice(0, hole.from) + line + all.slice(hole.to)).toBe(true);
    expect(whole === all.slice(0, all.indexOf("500001"))).toBe(true);
    expect(last).toBe("last\n");
  });

  test("a cut leaves no part of a task's token without its prefix", async () => {
    const token = `blanket_task_${"0".repeat(36)}_1_${"ab".repeat(32)}`;
    const { runs, read } = await runPack("tokens", [sh(`yes ${token} | head -n 60000`)]);
    expect(runs[0].cuts.stdout[1] % (token.length + 1)).toBe(token.length);
    expect(read("blanket.stdout.log").split("limit]\n")[1].slice(0, 14)).toBe("\nblanket_task_");
  });
});
