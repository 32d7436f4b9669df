/**
 * Goal: a task in a Slurm job starts once and gets its true outcome, whatever Slurm does.
 * Method: a real node and real Slurm. The tests play the user and the administrator.
 */

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, beforeAll, describe, it } from "vitest";

import { createCli } from "../support/cli.ts";
import { eventually } from "../support/eventually.ts";
import { skipUnless } from "../support/needs.ts";
import { useSystem } from "../support/systems/box.ts";
import { type LoginNode, startLoginNode } from "../support/systems/login-node.ts";
import { canRunSlurm, startSlurm } from "../support/systems/slurm.ts";

const held = { driverOptions: { options: "--hold" } };

describe("Slurm", () => {
  skipUnless(canRunSlurm(), "needs the box and Slurm");
  const slurm = useSystem(startSlurm);
  let own: LoginNode;
  beforeAll(async () => {
    own = await startLoginNode(slurm(), { environment: { SBATCH_ARRAY_INX: "1-3" } });
  });
  afterAll(() => own.node.dispose());

  const field = (job = "", format = "%T") =>
    slurm().run("squeue", "-htall", `-j${job}`, `-o${format}`);
  const cancel = (id: string) => own.node.request("PUT", `/task/${id}/cancel`);

  describe("with a working controller", { concurrent: true }, () => {
    it("requests the task's resources, and keeps Slurm's variables", async ({ expect }) => {
      const command = `echo "$SLURM_CPUS_PER_TASK $SLURM_MEM_PER_NODE $CUDA_VISIBLE_DEVICES"
        srun printenv BLANKET_ATTEMPT; echo n=1 >"$BLANKET_OUTPUT"`;
      const resources = { cpus: 1.5, memory: 150 * 2 ** 20, gpus: 1 };
      const task = await own.ended(await own.submit(command, { resources, timeout: 100 }));
      expect(task).toMatchObject({ state: "SUCCESS", exitCode: 0 });
      expect(await createCli(own.node.url).output("logs", task.id)).toBe("2 150 0\n1\n");
      expect(await field(task.job?.id, "%l")).toBe("3:00");
      await eventually("Slurm agrees", async () => (await field(task.job?.id)) === "COMPLETED");
    });

    it("shows the wall time that a task without a timeout was granted", async ({ expect }) => {
      const partition = "PartitionName=day Nodes=n1 MaxTime=2-0 DefaultTime=1-2".split(" ");
      await slurm().run("scontrol", "create", ...partition);
      const id = await own.submit("sleep 600", { driverOptions: { partition: "day" } });
      await own.until(id, ({ state, job }) => state === "RUNNING" && job?.wallTime);
      await cancel(id);
      expect(await own.ended(id)).toMatchObject({ timeout: 0, job: { wallTime: 26 * 3_600 } });
      expect(await createCli(own.node.url).output("show", id)).toMatch(/^wall time +1d 2h, /m);
    });

    it("shows why a job waits, and cancels it", async ({ expect }) => {
      const id = await own.submit("echo >>starts", held);
      const task = await own.until(id, ({ job }) => job?.status.includes("JobHeldUser"));
      expect(task.state).toBe("CLAIMED");
      await cancel(id);
      expect(await own.ended(id)).toMatchObject({ state: "STOPPED" });
      await eventually("it is cancelled", async () => (await field(task.job?.id)) === "CANCELLED");
    });

    it.for([
      [{ partition: "nowhere" }, "invalid partition specified: nowhere"],
      [{ options: "--arr=1-3" }, "--array"],
      [{ options: "--no-such-option" }, "unrecognized option"],
    ] as const)("fails a task with the options %j", async ([driverOptions, cause], { expect }) => {
      const task = await own.ended(await own.submit("true", { driverOptions }));
      expect(task).toMatchObject({ state: "ERROR", reason: expect.stringContaining(cause) });
    });

    it("quotes Slurm for a command that it killed for its memory", async ({ expect }) => {
      const resources = { memory: 50 * 2 ** 20 };
      const task = await own.ended(
        await own.submit("head -c 300M /dev/zero | tail", { resources }),
      );
      expect(task).toMatchObject({
        state: "ERROR",
        reason: expect.stringContaining("OUT_OF_MEMORY"),
        cause: "out-of-memory",
      });
    });

    it("fails a job that the administrator cancels, even if it exits with 0", async ({
      expect,
    }) => {
      const { id, job } = await own.start("trap 'exit 0' TERM; sleep 600 & wait");
      await slurm().run("scancel", job);
      const task = await own.ended(id);
      expect(task).toMatchObject({ state: "ERROR", reason: expect.stringContaining("CANCELLED") });
    });

    it("explains a job whose script was killed", async ({ expect }) => {
      const { id, job } = await own.start("sleep 600");
      await slurm().run("scancel", "--signal=KILL", job);
      const task = await own.ended(id);
      expect(task).toMatchObject({ state: "ERROR", reason: expect.stringContaining(`job ${job}`) });
    });

    it("forwards a warning signal", async ({ expect }) => {
      const { id, job } = await own.start("trap 'exit 5' USR1; echo >ready; sleep 600 & wait");
      await eventually("its trap is set", () => own.read(id, "ready") === "\n");
      await slurm().run("scancel", "--batch", "--signal=USR1", job);
      expect(await own.ended(id)).toMatchObject({ state: "ERROR", exitCode: 5 });
    });

    it("forwards it past a shell without a trap", async ({ expect }) => {
      const program = 'trap "exit 5" USR1; echo >ready; while :; do sleep 0.1; done';
      const { id, job } = await own.start(`true; sh -c '${program}' | cat`);
      await eventually("its trap is set", () => own.read(id, "ready") === "\n");
      await slurm().run("scancel", "--batch", "--signal=USR1", job);
      expect(await own.ended(id)).toMatchObject({ state: "ERROR", exitCode: 5 });
    });

    it("refuses exec and forward into a job", async ({ expect }) => {
      const { id } = await own.start("sleep 600");
      const { err } = await createCli(own.node.url).blanket("exec", id, "--", "true");
      const forward = await createCli(own.node.url).blanket("forward", id, "8787");
      await cancel(id);
      expect(forward).toMatchObject({ out: "", err: expect.stringContaining("not supported") });
      expect(err).toContain("not supported");
    });

    it("does not run a requeued job again", async ({ expect }) => {
      const { id, job } = await own.start("sleep 600");
      await slurm().run("scontrol", "update", `job=${job}`, "requeue=1");
      await slurm().run("scontrol", "requeue", job);
      expect(await own.ended(id)).toMatchObject({ state: "LOST" });
      await eventually("it is cancelled", async () => (await field(job)) === "CANCELLED");
      expect(own.read(id, "starts")).toBe("\n");
    });

    it("names the directory that a compute host cannot see", async ({ expect }) => {
      // The node's results are on a file system that only it has mounted.
      const data = join(slurm().directory, "private");
      mkdirSync(data);
      const prefix = ["unshare", "-m", "sh", "-c", 'mount -t tmpfs none "$0" && exec "$@"', data];
      const other = await startLoginNode(slurm(), { prefix, dataDirectory: data });
      try {
        const task = await other.ended(await other.submit("true"));
        expect(task).toMatchObject({ state: "ERROR", reason: expect.stringContaining(data) });
      } finally {
        await other.node.dispose();
      }
    });
  });

  it("waits for a frozen controller, and runs a timed-out submission once", async ({ expect }) => {
    const running = await own.start("sleep 600");
    slurm().signalController("SIGSTOP");
    const id = await own.submit("echo >>starts");
    try {
      await own.until(id, ({ job }) => job?.status.includes("timed out"));
      await cancel(running.id);
      expect(await own.ended(running.id)).toMatchObject({ state: "STOPPED" });
    } finally {
      slurm().signalController("SIGCONT");
    }
    expect(await own.ended(id)).toMatchObject({ state: "SUCCESS" });
    await own.isClean();
    expect(own.read(id, "starts")).toBe("\n");
  });

  it("finishes a cancel after both the node and the controller were down", async ({ expect }) => {
    const running = await own.start("until [ -e release ]; do sleep 0.1; done; exit 7");
    const id = await own.submit("true", held);
    const { job } = await own.until(id, (task) => task.job?.id);
    await slurm().stopController();
    await cancel(id);
    expect(await own.ended(id)).toMatchObject({ state: "STOPPED" });
    await own.node.kill("SIGKILL");
    writeFileSync(own.pathOf(running.id, "release"), "");
    await own.restart();
    expect(await own.ended(running.id)).toMatchObject({ state: "ERROR", exitCode: 7 });
    await slurm().startController();
    await own.isClean();
    expect(await field(job?.id)).toBe("CANCELLED");
  });
});
