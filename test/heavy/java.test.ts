/**
 * Goal: a JVM that runs as the task user sizes itself from its cgroup, and so stays within it.
 * Method: real Java under a real keeper with a private umask.
 * See bottlerocket-os/bottlerocket#4826.
 */
import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { hasCgroupV1, inChildCgroups, isRoot, nobody } from "../support/cgroups.ts";
import { createTestKeeper } from "../support/keeper.ts";
import { needs, skipUnless } from "../support/needs.ts";

const program = `public class Garbage {
  static Object[] kept = new Object[1000];
  public static void main(String[] args) {
    Runtime runtime = Runtime.getRuntime();
    System.out.println(runtime.maxMemory() + " " + runtime.availableProcessors());
    for (int i = 0; i < 50000; i++) kept[i % 1000] = new byte[30000];
  }
}`;

test("Java sees the task's memory and CPUs", async () => {
  skipUnless(isRoot && hasCgroupV1, "needs root and cgroup v1");
  needs("java", "javac");
  const keeper = createTestKeeper();
  const sandbox = inChildCgroups(process.execPath, "077");
  onTestFinished(async () => {
    await keeper.dispose();
    await sandbox.dispose();
  });
  chmodSync(keeper.dataDirectory, 0o755);
  const source = join(keeper.dataDirectory, "Garbage.java");
  writeFileSync(source, program);
  const user = { userId: nobody, groupId: nobody, groupIds: [nobody], umask: 0o22 };
  const daemon = await keeper.daemon({ user, nodeBinary: sandbox.launcher });
  const limits = { memoryBytes: 300_000_000, milliCpus: 1_000 };
  daemon.runner.launch(keeper.request("java", `cd /; java '${source}'`, { limits }));
  expect(await daemon.endOf("java")).toMatchObject({ exitCode: 0 });
  const [heapBytes, cpus] = keeper.output("java").split(" ").map(Number);
  expect(heapBytes).toBeLessThan(limits.memoryBytes);
  expect(cpus).toBe(1);
});
