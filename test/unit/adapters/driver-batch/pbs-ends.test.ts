/**
 * Goal: a task gets its true result when PBS deletes, kills or cannot start its job.
 * Method: the driver in virtual time, with a server that answers as those in pbs-answers.txt do.
 */
import { describe, expect, it } from "vitest";

import type { Argv } from "../../../../src/adapters/driver-batch/dialect.ts";
import { pbs } from "../../../../src/adapters/driver-batch/dialects/pbs.ts";
import { createBatchDriver } from "../../../../src/adapters/driver-batch/driver-batch.ts";
import type { Seen } from "../../../../src/adapters/driver-batch/state.ts";
import type { TaskId } from "../../../../src/core/ids.ts";
import type { RunEnd } from "../../../../src/core/store/journal.ts";
import { unreadableEntry } from "../../../../src/engine/recovery/recover-attempt.ts";
import { createBatchWorld } from "../../../doubles/batch-world.ts";
import { createManualClock } from "../../../doubles/manual-clock.ts";
import { createSilentLog } from "../../../doubles/silent-log.ts";
import { printed, timedOut } from "../../../support/systems/dialect-calls.ts";

const id = "00000000-0000-8000-8000-000000000000" as TaskId;
const journal = { ...unreadableEntry, driver: "pbs" };
const limits = { timeoutMs: 0, killGraceMs: 0 };
const request = { id, attempt: 1, argv: ["true"], environment: {}, directory: "/r", ...limits };
const versions = { torque: "Version: 6.1.3", openpbs: "pbs_version = 23.06.06" };

function createSite(variant: keyof typeof versions) {
  const { files, directories } = createBatchWorld();
  const site = {
    jobs: [] as { id: string; name: string; attributes: readonly string[] }[],
    /** The `-S` of each submission. */
    shells: [] as string[],
    output: "",
    isQsubSilent: false,
    files: { ...files, output: async () => site.output },
    write(seen: Seen) {
      for (const directory of directories.values()) directory.seen = seen;
    },
    complete(...attributes: string[]) {
      for (const job of site.jobs) job.attributes = ["job_state = C", ...attributes];
    },
    async run([program, ...args]: Argv) {
      if (args[0] === "--version") return printed(versions[variant]);
      if (program === "qselect") return printed(site.jobs.map((job) => job.id).join("\n"));
      if (program !== "qsub") return printed(site.jobs.map(recordOf).join("\n"));
      const valueOf = (option: string) => args[args.indexOf(option) + 1] ?? "";
      const jobId = `${site.shells.push(valueOf("-S"))}.head`;
      site.jobs.push({ id: jobId, name: valueOf("-N"), attributes: ["job_state = Q"] });
      return site.isQsubSilent ? timedOut : printed(jobId);
    },
  };
  return site;
}

function recordOf(job: { id: string; name: string; attributes: readonly string[] }): string {
  return [`Job Id: ${job.id}`, `Job_Name = ${job.name}`, ...job.attributes].join("\n    ");
}

function startDaemon({ files, run }: ReturnType<typeof createSite>) {
  const clock = createManualClock();
  const config = { jobsMax: 10, pollIntervalMs: 1_000, options: [] };
  const driver = createBatchDriver(
    { clock, log: createSilentLog(), files, run },
    { dialect: pbs, config, user: "ada", isStateNew: false },
  );
  let end: RunEnd | undefined;
  const reported: unknown[] = [];
  driver.listen({
    started() {},
    jobChanged: (_id, _attempt, job) => void reported.push(job),
    voided() {},
    ended: (_id, _attempt, given) => void (end = given),
  });
  async function result() {
    await clock.run(13_000);
    return end;
  }
  return { driver, clock, result, reported };
}

async function launch(site: ReturnType<typeof createSite>, waitMs = 2_000) {
  const daemon = startDaemon(site);
  daemon.driver.launch(request, journal);
  await daemon.clock.run(waitMs);
  return daemon;
}

describe("one qdel of a queued job ends its task", () => {
  const gone = { cause: "unstartable", reason: expect.stringContaining("1.head left the queue") };

  it.for([
    ["openpbs", "after", 2_000],
    ["openpbs", "before", 300],
    ["torque", "before", 300],
  ] as const)("on %s, %s the first poll", async ([variant, , waitMs]) => {
    const site = createSite(variant);
    const { result } = await launch(site, waitMs);
    site.jobs = [];
    expect(await result()).toMatchObject(gone);
    expect(site.shells).toHaveLength(1);
  });

  it.for([false, true])("while the node is down (qsub timed out: %s)", async (isQsubSilent) => {
    const site = Object.assign(createSite("openpbs"), { isQsubSilent });
    (await launch(site)).driver.close();
    site.jobs = [];
    const { driver, result } = startDaemon(site);
    await driver.recover({ id, attempt: 1, journal, recordedStart: async () => undefined });
    expect(await result()).toMatchObject(gone);
    expect(site.shells).toHaveLength(1);
  });

  it("without TORQUE's stale comment", async () => {
    const site = createSite("torque");
    const { result } = await launch(site);
    site.complete("comment = Not Running: Queue not started.");
    expect((await result())?.reason).toContain("ended as deleted before");
  });
});

it("a job without a timeout reports the wall time of its queue", async () => {
  const site = createSite("torque");
  const { clock, reported } = await launch(site);
  for (const job of site.jobs)
    job.attributes = [
      "job_state = R",
      "resources_used.walltime = 00:00:01",
      "Resource_List.walltime = 48:00:00",
    ];
  await clock.run(2_000);
  expect(reported.at(-1)).toMatchObject({ id: "1.head", wallSeconds: 172_800 });
});

describe("a running job that PBS ends", () => {
  const outcome = { cause: "signalled", status: 143, detail: "", at: 0 } as const;

  async function endOf(seen: Partial<Seen>, output: string) {
    const site = createSite("openpbs");
    const { clock, result } = await launch(site);
    site.write({ lock: "job", started: { jobId: "1.head", at: 0 }, ...seen });
    // PBS delivers the output while the job is exiting.
    for (const job of site.jobs) job.attributes = ["job_state = E"];
    await clock.run(2_000);
    Object.assign(site, { jobs: [], output });
    return result();
  }

  it.for([
    ["walltime 13 exceeded limit 5", "timedout", undefined],
    // biocore/qiime#1048
    ["walltime 259217 exceeded limit 259200", "timedout", undefined],
    ["mem 2048kb exceeded limit 1024kb", "exited", "out-of-memory"],
    ["vmem 1234000 exceeded limit 1048576", "exited", "out-of-memory"],
    ["cput 70 exceeded limit 60", "exited", undefined],
  ])("quotes %s, with or without an outcome", async ([words, cause, breach]) => {
    const output = `=>> PBS: job killed: ${words}\n${"the site's epilogue\n".repeat(50)}`;
    for (const seen of [{ outcome }, {}]) {
      const end = await endOf(seen, output);
      expect(end).toMatchObject({ cause, reason: `PBS job 1.head was killed: ${words}.` });
      expect(end?.breach).toBe(breach);
    }
  });

  // cylc/cylc-flow#970
  it("is not lost if KILL follows TERM before the command has ended", async () => {
    const end = await endOf({ isSignalled: true }, "");
    expect(end).toMatchObject({ cause: "exited", reason: "PBS job 1.head was terminated." });
  });

  it("was terminated, although TORQUE lists the exit status 0 of its script", async () => {
    const site = createSite("torque");
    const { result } = await launch(site);
    site.write({ lock: "job", started: { jobId: "1.head", at: 0 }, outcome });
    site.complete("exit_status = 0");
    expect(await result()).toMatchObject({ reason: "PBS job 1.head was terminated." });
  });

  it("keeps the result of a command that had already exited", async () => {
    const exited = { outcome: { ...outcome, cause: "exited", status: 0 } } as const;
    const end = await endOf(exited, "=>> PBS: job killed: walltime 6 exceeded limit 5\n");
    expect(end).toMatchObject({ cause: "exited", exitCode: 0 });
  });

  it.for(["", "=>> PBS: job killed: node 1 (otter) requested job terminate, 'EOF' (code 1099)\n"])(
    "is lost if a host fails, with the output %j",
    async (output) => {
      expect(await endOf({}, output)).toMatchObject({ cause: "lost" });
    },
  );
});

describe("the job's shell", () => {
  const script = expect.stringMatching(/\/script$/);

  it.for([
    ["torque", "/shared", true, script],
    ["torque", "/noexec", false, "/bin/sh"],
    ["torque", "/home/ada@lab", true, "/bin/sh"],
    ["torque", "/a,b", true, "/bin/sh"],
    ["torque", "/a b", true, "/bin/sh"],
    ["openpbs", "/shared", true, "/bin/sh"],
  ] as const)("on %s in %s", async ([variant, root, isExecutable, shell]) => {
    const site = createSite(variant);
    site.files.pathOf = (name) => `${root}/${name}`;
    site.files.canExecuteScript = async () => isExecutable;
    await launch(site);
    expect(site.shells).toEqual([shell]);
  });

  it.for(["listing", "output"])(
    "is /bin/sh after the %s has shown a failed exec",
    async (source) => {
      const site = createSite("torque");
      const { driver, result } = await launch(site);
      function failExec() {
        if (source === "listing") site.complete("exit_status = 254");
        else Object.assign(site, { jobs: [], output: "PBS: exec of shell '/d/script' failed\n" });
      }
      failExec();
      expect(await result()).toBeUndefined();
      failExec();
      expect(await result()).toMatchObject({
        reason: expect.stringContaining("write to /shared/"),
      });

      driver.launch({ ...request, attempt: 2 }, journal);
      await result();
      expect(site.shells).toEqual([script, "/bin/sh", "/bin/sh"]);
    },
  );
});
