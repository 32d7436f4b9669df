/**
 * Goal: a command can save its work when its job ends under PBS.
 * Method: the real script and files. The test plays pbs_mom: it starts the shell of `-S` in a new
 * session, writes the path of its copy of the script to it, and kills all when that shell ends.
 * @module-tag smoke
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { expect, onTestFinished, test } from "vitest";

import { pbs } from "../../../../src/adapters/driver-batch/dialects/pbs.ts";
import { commandScript, jobScript } from "../../../../src/adapters/driver-batch/script.ts";
import { createStateFiles } from "../../../../src/adapters/driver-batch/state-files.ts";
import { undefinedIf } from "../../../../src/core/errors.ts";
import type { DriverRequest } from "../../../../src/ports/driver.ts";
import { eventually } from "../../../support/eventually.ts";
import { jobOf, printed } from "../../../support/systems/dialect-calls.ts";

async function createJob(command: string) {
  const home = mkdtempSync(join(tmpdir(), "blanket-signals-"));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  const files = createStateFiles(home);
  const directory = join(home, "task");
  const argv = ["sh", "-c", command];
  const request = {
    argv,
    directory,
    environment: {},
    timeoutMs: 0,
    killGraceMs: 600_000,
  } as DriverRequest;
  const job = jobOf({ name: home, script: join(home, "state/script") });
  const plan = { job, directory, isLeased: false, jobIds: [] };
  const script = jobScript(pbs, request, files.pathOf("state"), plan);
  await files.create("state", { script, command: commandScript(pbs, request), plan });
  writeFileSync(join(home, "spooled"), script, { mode: 0o700 });
  return { home, directory, files, job };
}

/** Resolves when the command has made the file `ready`. */
async function startJob(version: string, command: string, input = "~/spooled") {
  const { home, directory, files, job } = await createJob(command);
  const isExecutable = await files.canExecuteScript("state");
  const qsub = pbs.variantFor({ ...job, isExecutable }).read(printed(version));
  const shell = qsub[qsub.indexOf("-S") + 1];
  const env = { HOME: home, TMPDIR: home, PATH: "/usr/bin:/bin", PBS_JOBID: "1", SHELL: shell };
  const top = spawn(shell, { env, detached: true, stdio: ["pipe", "ignore", "ignore"] });
  top.stdin.end(`${input}\n`);
  const signal = async (name: string) => void process.kill(-Number(top.pid), name);
  const kill = () => signal("SIGKILL").catch(undefinedIf("ESRCH"));
  onTestFinished(kill);
  const exit = once(top, "exit").then(kill);
  await eventually("the command is ready", () => existsSync(join(directory, "ready")));
  const read = (name: string) => readFileSync(join(directory, name), "utf8");
  return { files, exit, signal, read };
}

const idle = "echo >ready; while :; do sleep 1; done";

test("a child without variables gets TERM, and the job's older processes do not", async () => {
  const child = `trap "echo saved >saved; exit" TERM; ${idle}`;
  const command = `trap "wait; exit 3" TERM; env -i /bin/sh -c '${child}' & wait`;
  // The sleep stands for pbs_demux. It reports USR1 only if nothing has killed it before.
  const input = "sleep 600 & ~/spooled; kill -s USR1 $!; wait $!; kill -l $? >~/task/helper";
  const { files, exit, read } = await startJob("pbs_version", command, input);
  await files.writeStop("state", { cause: "stopped", graceMs: 10_000 });
  await exit;
  expect([read("saved"), read("helper")]).toEqual(["saved\n", "USR1\n"]);
  expect((await files.look("state")).outcome).toMatchObject({ cause: "stopped", status: 3 });
});

test("a command can save when TORQUE ends its job, and has a real SHELL", async () => {
  const command = `trap 'sleep 0.3; echo $SHELL >saved; exit 0' TERM; ${idle}`;
  const { files, exit, signal, read } = await startJob("Version: 6.1.3", command);
  await signal("SIGTERM");
  await exit;
  expect(read("saved")).toBe("/bin/sh\n");
  expect((await files.look("state")).outcome).toMatchObject({ cause: "signalled" });
});

test("a script with the mode of earlier releases is not taken for executable", async () => {
  const { files, job } = await createJob("true");
  chmodSync(job.script, 0o600);
  expect(await files.canExecuteScript("state")).toBe(false);
});

test("the script records a TERM while the command still runs", async () => {
  const { files, signal } = await startJob("Version: 6.1.3", `trap '' TERM; ${idle}`);
  await signal("SIGTERM");
  await eventually("it is recorded", async () => (await files.look("state")).isSignalled);
  expect((await files.look("state")).outcome).toBeUndefined();
});
