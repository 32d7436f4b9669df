/**
 * Goal: a task runs on a Slurm that is set up as sites set it up, or says what to change.
 * Method: a real node, real Slurm with partitions of one hour, and Environment Modules.
 */

import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, assert, beforeAll, describe, it } from "vitest";

import { createCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { skipUnless } from "../support/needs.ts";
import { canRun, systemDirectory, useSystem } from "../support/systems/box.ts";
import { type LoginNode, startLoginNode } from "../support/systems/login-node.ts";
import { canRunSlurm, startSlurm } from "../support/systems/slurm.ts";

const smoke = { tags: ["smoke"] };
const settings = {
  PartitionName:
    "hour Nodes=n1 Default=YES MaxTime=01:00:00\nPartitionName=maint Nodes=n1 State=DRAIN",
};
const profile = `quota_of() { echo "quota $1"; }
activate() { echo "in $SITE_NAME"; }
export SITE_NAME=north SITE_QUEUE=short
[ -z "$BASH" ] || export -f quota_of
`;

describe("Slurm at a site", { concurrent: true }, () => {
  skipUnless(canRunSlurm() && canRun("modulecmd"), "needs the box, Slurm and Environment Modules");
  const slurm = useSystem(async () => {
    // The box has its own mounts. Slurm gets a copy of them when it starts.
    const modules = "/usr/share/modules/modulefiles";
    assert.equal(process.env.BLANKET_BOX, "inside");
    execFileSync("mount", ["-t", "tmpfs", "-o", "mode=755", "box", modules]);
    mkdirSync(join(modules, ".bin"));
    writeFileSync(join(modules, "tool"), `#%Module\nprepend-path PATH ${modules}/.bin\n`);
    writeFileSync(join(modules, ".bin/tool"), "#!/bin/sh\necho tool ran\n", { mode: 0o755 });
    const profiles = systemDirectory("profiles");
    cpSync("/etc/profile.d", profiles, { recursive: true, dereference: true });
    writeFileSync(join(profiles, "site.sh"), profile);
    execFileSync("mount", ["--bind", profiles, "/etc/profile.d"]);
    return startSlurm(settings);
  });
  let own: LoginNode;
  let cli;
  beforeAll(async () => {
    own = await startLoginNode(slurm());
    cli = createCli(own.node.url);
  });
  afterAll(() => own.node.dispose());
  const limitOf = ({ job }) => slurm().run("squeue", "-htall", `-j${job.id}`, "-o%l");

  it("has the modules, functions and variables of a login", smoke, async ({ expect }) => {
    const ran = await cli.blanket(
      "run",
      "--follow",
      "--driver",
      "slurm",
      "--env=SITE_QUEUE=own",
      "--",
      "module load tool && tool && ml -tool && activate && bash -c 'quota_of $SITE_QUEUE'",
    );
    expect(ran).toMatchObject({ code: 0, out: "tool ran\nin north\nquota own\n" });
    expect(await limitOf(await own.ended(await own.submit("true", { timeout: "59m" })))).toBe(
      "1:00:00",
    );
  });

  it("reports a job that will never start, with what to change", smoke, async ({ expect }) => {
    const id = await own.submit("true", { timeout: "2h" });
    const first = await own.until(id, ({ job }) => job?.state === "stalled");
    expect(first.job.status).toContain("lower the timeout");
    // Slurm first says PartitionConfig, and Blanket learns of a change at its next status call.
    const advice = /PartitionTimeLimit.*asked for 2h.*lower the timeout/;
    await own.until(id, ({ job }) => job.status.includes("PartitionTimeLimit"));
    await eventually("why and doctor give the advice", async () => {
      expect(await cli.output("why", id)).toMatch(advice);
      const doctor = await cli.blanket("doctor");
      expect(doctor).toMatchObject({ code: 1, out: expect.stringMatching(advice) });
      return true;
    });
    await cli.output("cancel", id);
  });

  it("waits for a drained partition, and meanwhile uses the others", async ({ expect }) => {
    const id = await own.submit("true", { driverOptions: { partition: "maint" } });
    await own.until(id, ({ reason }) => reason?.includes("partition not available"));
    expect(await own.ended(await own.submit("true"))).toMatchObject({ state: "SUCCESS" });
    await slurm().run("scontrol", "update", "partition=maint", "state=UP");
    expect(await own.ended(id)).toMatchObject({ state: "SUCCESS" });
  });

  it.for([
    ["--mem-per-cpu=100M", { memory: "200MB" }, "$SLURM_MEM_PER_CPU", "100"],
    ["--cpus-per-gpu=2", { cpus: 3, gpus: 1 }, "$SLURM_CPUS_PER_GPU", "2"],
    ["--gpus=1", { gpus: 2 }, "$SLURM_GPUS_ON_NODE", "1"],
  ] as const)(
    "lets %s replace the task's request",
    async ([options, resources, variable, value], { expect }) => {
      const { id, reason } = await own.ended(
        await own.submit(`echo ${variable}`, { resources, driverOptions: { options } }),
      );
      expect(reason ?? own.read(id)).toBe(`${value}\n`);
    },
  );

  it.for(["hold", "rerun"])(
    "does not count a suspension against a %s task",
    async (onLost, { expect }) => {
      const id = await own.submit("for i in 1 2 3 4 5 6 7 8; do sleep 1; done", {
        timeout: 20,
        onLost,
      });
      const { job } = await own.until(id, ({ state }) => state === "RUNNING");
      await slurm().run("scontrol", "suspend", job.id);
      await eventually("it says so", async () =>
        (await cli.output("why", id)).includes("suspended"),
      );
      // The suspension must outlast the timeout, and no event marks that.
      await new Promise((resolve) => setTimeout(resolve, 22_000));
      await slurm().run("scontrol", "resume", job.id);
      expect(await own.ended(id)).toMatchObject({ state: "SUCCESS", attempt: 1 });
    },
  );

  it.for(["--full", "--batch"])(
    "passes on the TERM of scancel %s exactly once",
    async (flag, { expect }) => {
      const id = await own.submit("trap 'echo term' TERM; echo up; sleep 600 & wait; sleep 1");
      await eventually("it runs", async () => (await cli.blanket("logs", id)).out === "up\n");
      const { job } = await own.until(id, ({ state }) => state === "RUNNING");
      await slurm().run("scancel", "--signal=TERM", flag, job.id);
      await own.ended(id);
      expect((await cli.blanket("logs", id)).out).toBe("up\nterm\n");
    },
  );

  it("records a job's usage", smoke, async ({ expect }) => {
    const command = `awk 'BEGIN { s = "x"; for (i = 0; i < 26; i++) s = s s; for (i = 0; i < 1e7; i++); system("sleep 3") }'`;
    const { usage } = await own.ended(
      await own.submit(command, { resources: { memory: "400MB" } }),
    );
    expect(usage.cpuMs).toBeGreaterThan(100);
    expect(usage.memoryBytesPeak / 2 ** 26).toSatisfy((share: number) => share >= 1 && share < 3);
  });

  it(
    "passes secrets through private files, and masks them across a restart",
    { concurrent: false },
    async ({ expect }) => {
      const secret = "hunter2-hunter2";
      await own.node.request("PUT", "/secret/KEY", { value: secret });
      const command =
        'printf "a $KEY ${KEY%-*}"; until [ -e release ]; do sleep 0.1; done; echo "-hunter2 b"';
      await own.node.request("PUT", "/task_type/safe", { command, secrets: ["KEY"] });
      const id = await own.submit("", { type: "safe", environment: {} });
      await eventually(
        "it has written",
        async () => (await cli.output("logs", id)).startsWith("a ***"),
        60_000,
      );
      const holders = await slurm().run(
        "grep",
        "-rlsF",
        "--devices=skip",
        secret,
        slurm().directory,
      );
      const isPrivate = (file: string) => (statSync(join(file, "..")).mode & 0o077) === 0;
      expect(holders.split("\n").filter((file) => !isPrivate(file))).toEqual([]);
      await own.node.kill("SIGKILL");
      writeFileSync(own.pathOf(id, "release"), "");
      await own.restart();
      expect(await own.ended(id)).toMatchObject({ state: "SUCCESS" });
      expect(readFileSync(own.pathOf(id, "blanket.stdout.log"), "utf8")).toBe("a *** *** b\n");
    },
  );

  it("keeps a submitter's secret out of all that Slurm shows", async ({ expect }) => {
    const command = 'echo "${#PIN} $PIN"; until [ -e release ]; do sleep 0.1; done';
    const id = await own.submit(command, { secrets: { PIN: "pelican" } });
    await eventually("it has written", async () => (await cli.output("logs", id)) !== "", 60_000);
    const { job } = await own.node.task(id);
    const show = `scontrol -dd show job $0; scontrol write batch_script $0 -; cat /proc/[0-9]*/cmdline; true`;
    const shown = await slurm().run("sh", "-c", show, job.id);
    expect(shown).toMatch(/JobState=RUNNING[^]*#!/);
    expect(shown).not.toContain("pelican");
    writeFileSync(own.pathOf(id, "release"), "");
    await own.ended(id);
    expect(own.read(id)).toBe("7 ***\n");
  });

  it("doctor --driver passes, and names the step that fails", smoke, async ({ expect }) => {
    const [good, bad] = await Promise.all([
      cli.blanket("doctor", "--driver", "slurm"),
      cli.blanket("doctor", "--driver", "slurm", "--driver-option", "partition=nowhere"),
    ]);
    expect(good).toMatchObject({
      code: 0,
      out: expect.stringMatching(/module is available.*lists the job.*got TERM/s),
    });
    expect(bad).toMatchObject({
      code: 1,
      out: expect.stringMatching(/bad.*start: .*invalid partition/),
    });
  });
});
