/**
 * Goal: the driver `pbs` keeps its promises with real `qsub`, `qstat` and `qdel` commands.
 * Method: Slurm's wrappers, which the dialect takes for TORQUE. No PBS server is involved.
 */

import { mkdtempSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it, onTestFinished } from "vitest";

import { createStateFiles } from "../../src/adapters/driver-batch/state-files.ts";
import { fileOf, resultOf } from "../contract/driver-bench.ts";
import { describeDriver } from "../contract/driver.ts";
import { eventually } from "../support/eventually.ts";
import { skipUnless } from "../support/needs.ts";
import { asking, batchBench, batchHarness } from "../support/systems/batch-harness.ts";
import { useSystem } from "../support/systems/box.ts";
import { canRunPbsWrappers, startPbsWrappers } from "../support/systems/pbs-wrappers.ts";

describe("Slurm's PBS wrappers", () => {
  skipUnless(canRunPbsWrappers(), "needs the box and Slurm's PBS wrappers");
  const slurm = useSystem(startPbsWrappers);

  // The wrappers pass paths to a shell unquoted, so this one is plain.
  describeDriver("pbs", () => batchHarness("pbs", slurm()));

  it.for(["exec", "noexec"])("detects a file system mounted with %s", async (option) => {
    const directory = mkdtempSync(join(slurm().directory, "mount"));
    await slurm().run("mount", "-t", "tmpfs", "-o", option, "none", directory);
    onTestFinished(async () => {
      await slurm().run("umount", directory);
    });
    const files = createStateFiles(directory);
    await files.create("state", { script: "", command: "", plan: { directory } as never });
    expect(await files.canExecuteScript("state")).toBe(option === "exec");
  });

  it("runs, rejects and cancels jobs", { tags: ["smoke"] }, async () => {
    const bench = await batchBench("pbs", slurm());
    const sized = bench.launch('scontrol show job "$PBS_JOBID" >job; exit 3', {
      ...asking({ resources: { cpus: 2_000, memory: 200 * 2 ** 20 } }),
      timeoutMs: 600_000,
    });
    const misplaced = bench.launch("true", asking({ options: { queue: "nope" } }));
    const held = bench.launch("true", asking({ options: { options: ["-h"] } }));

    expect(await resultOf(sized)).toMatchObject({ cause: "exited", exitCode: 3 });
    for (const request of ["NumCPUs=2", "mem=200M", "TimeLimit=00:1", "Requeue=0"]) {
      expect(fileOf(sized, "job")).toContain(request);
    }
    const reason = expect.stringContaining("invalid partition specified: nope");
    expect(await resultOf(misplaced)).toMatchObject({ cause: "unstartable", reason });
    await eventually("it is queued", () => held.job?.status.endsWith("is pending"));
    bench.driver().stop(held.id, 1, 0);
    await bench.finish();
    expect(await slurm().run("squeue", "--noheader", "--states=pending")).toBe("");
  });
});
