/** Goal: the driver `sge` keeps its promises on a real Grid Engine, and quotes its causes. */

import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "vitest";

import {
  fileOf,
  resultOf,
  startsOf,
  untilReleased,
  untilRunning,
} from "../contract/driver-bench.ts";
import { describeDriver } from "../contract/driver.ts";
import { eventually } from "../support/eventually.ts";
import { skipUnless } from "../support/needs.ts";
import { asking, batchBench, batchHarness } from "../support/systems/batch-harness.ts";
import { useSystem } from "../support/systems/box.ts";
import { canRunGridEngine, startGridEngine } from "../support/systems/grid-engine.ts";

describe("real Grid Engine", () => {
  skipUnless(canRunGridEngine(), "needs the box and Grid Engine");
  const cell = useSystem(startGridEngine);
  const open = () => batchBench("sge", cell());
  const failedWith = (cause: string) => ({ reason: expect.stringContaining(cause) });

  describeDriver("sge", () => batchHarness("sge", cell(), "it's 100%j "));

  it("turns resources and the timeout into requests", async () => {
    const bench = await open();
    const resources = { cpus: 2_000, memory: 64 * 2 ** 20 };
    const attempt = bench.launch('qstat -j "$JOB_ID" >job', {
      ...asking({ resources, options: { queue: "main", account: "lab" } }),
      timeoutMs: 660_000,
    });
    expect(await resultOf(attempt)).toMatchObject({ exitCode: 0 });
    for (const request of [/h_rt=721/, /mem_free=32M/, /smp range: 2/, /account: +lab/]) {
      expect(fileOf(attempt, "job")).toMatch(request);
    }
    await bench.finish();
  });

  it.for(["YES", "JOB"])("reserves one GPU if the site's consumable is %s", async (kind) => {
    const { run, directory } = cell();
    const complexes = await run("qconf", "-sc");
    async function setComplexes(text: string) {
      writeFileSync(join(directory, "complexes"), `${text}\n`);
      await run("qconf", "-Mc", join(directory, "complexes"));
    }
    await setComplexes(`${complexes}\ngpu gpu INT <= YES ${kind} 0 0`);
    await run("qconf", "-mattr", "queue", "complex_values", "gpu=4", "main");
    const bench = await open();
    const attempt = bench.launch(
      "qstat -f -F gpu >free",
      asking({ resources: { cpus: 8_000, gpus: 1 } }),
    );
    expect(await resultOf(attempt)).toMatchObject({ exitCode: 0 });
    expect(fileOf(attempt, "free")).toMatch(/gpu=3\b/);
    await bench.finish();
    await run("qconf", "-dattr", "queue", "complex_values", "gpu=4", "main");
    await setComplexes(complexes);
  });

  it("fits a queue's time limit, and reports a job that exceeds it", async () => {
    await cell().run("qconf", "-mattr", "queue", "h_rt", "1:00:00", "main");
    const bench = await open();
    const [fits, long] = [1, 2].map((hours) =>
      bench.launch("true", { timeoutMs: hours * 3_600_000 }),
    );
    expect(await resultOf(fits)).toMatchObject({ exitCode: 0 });
    await eventually("it is stalled", () => long.job?.state === "stalled");
    bench.driver().stop(long.id, 1, 0);
    await bench.finish();
    await cell().run("qconf", "-mattr", "queue", "h_rt", "INFINITY", "main");
  });

  it("quotes why a job is rejected", async () => {
    const bench = await open();
    const queue = bench.launch("true", asking({ options: { queue: "nope" } }));
    const gpu = bench.launch("true", asking({ resources: { gpus: 1 } }));
    expect(await resultOf(queue)).toMatchObject(failedWith('unknown queue "nope"'));
    expect(await resultOf(gpu)).toMatchObject(failedWith('unknown resource "gpu"'));
    await bench.finish();
  });

  it("says why a job waits, and removes it on cancel", async () => {
    const bench = await open();
    const attempt = bench.launch("true", asking({ resources: { cpus: 200_000 } }));
    await eventually("it has a reason", () => attempt.job?.status.includes('PE "smp"'));
    bench.driver().stop(attempt.id, 1, 0);
    await bench.finish();
    expect(await cell().run("qstat")).toBe("");
  });

  it("fails a job in the error state with its reason, and deletes it", async () => {
    const bench = await open();
    const attempt = bench.launch("true", asking({ options: { options: ["-h"] } }));
    const id = await eventually(
      "it is held",
      () => attempt.job?.status.includes("hold state") && attempt.job.id,
    );
    await cell().run("qalter", "-o", "/no/such/file", id);
    await cell().run("qrls", id);
    expect(await resultOf(attempt)).toMatchObject(failedWith("can't open output file"));
    await bench.finish();
    expect(await cell().run("qstat")).toBe("");
  });

  it("does not run the command again if an administrator reschedules the job", async () => {
    const bench = await open();
    const attempt = bench.launch(untilReleased);
    await untilRunning(attempt);
    await cell().run("qmod", "-f", "-rj", attempt.job?.id ?? "");
    expect(await resultOf(attempt)).toMatchObject({ cause: "lost" });
    await bench.finish();
    expect(startsOf(attempt)).toBe(1);
  });

  it("waits for a master that does not answer, and starts the command once", async () => {
    const bench = await open();
    await cell().stopMaster();
    const attempt = bench.launch("exit 3");
    await eventually("it waits", () => attempt.job?.status.includes("unable to send message"));
    await cell().startMaster();
    expect(await resultOf(attempt)).toMatchObject({ cause: "exited", exitCode: 3 });
    await bench.finish();
    expect(startsOf(attempt)).toBe(1);
  });
});
