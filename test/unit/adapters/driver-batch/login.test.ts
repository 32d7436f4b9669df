/**
 * Goal: a job has what a login on its host has, below the job's and the task's own variables.
 * Method: the job's script runs in a bare environment, as under PBS, with a profile in its HOME.
 * @module-tag smoke
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { execa } from "execa";
import { expect, onTestFinished, test } from "vitest";

import { pbs } from "../../../../src/adapters/driver-batch/dialects/pbs.ts";
import { commandScript, jobScript } from "../../../../src/adapters/driver-batch/script.ts";
import { livePath, logName } from "../../../../src/core/log/live.ts";
import type { DriverRequest } from "../../../../src/ports/driver.ts";
import { needs } from "../../../support/needs.ts";

async function runJob(profile: string, argv: readonly string[], ofCaller = {}) {
  needs("bash");
  const home = mkdtempSync(join(tmpdir(), "blanket-login-"));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  const directory = mkdtempSync(join(home, "task-"));
  const environment = { OWN: "task", ...ofCaller };
  const input = { inherited: Object.keys(ofCaller), sealed: Object.keys(ofCaller) };
  const request = {
    argv,
    directory,
    environment,
    input,
    timeoutMs: 0,
    killGraceMs: 0,
  } as DriverRequest;
  const files = {
    ".bash_profile": profile,
    script: jobScript(pbs, request, home, { job: { name: directory } } as never),
    command: commandScript(pbs, request),
    lease: "none\n",
    stop: "",
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(home, name), text);
  const env = { HOME: home, PATH: "/usr/bin:/bin", PBS_JOBID: "1", CUDA_VISIBLE_DEVICES: "3" };
  const options = { env, extendEnv: false, stdio: "ignore", reject: false } as const;
  // The script ends all processes of its session.
  await execa("sh", [join(home, "script")], { ...options, detached: true });
  const log = (stream) => readFileSync(livePath(directory, logName(stream)), "utf8");
  return { out: log("stdout"), err: log("stderr") };
}

// A profile that skips jobs, as Lmod's can, and one that talks, moves and hides the GPUs.
const profile = `[ -z "$PBS_JOBID" ] || return
echo welcome; echo notice >&2; cd /; set -- other; shopt -s extglob
export OWN=login CUDA_VISIBLE_DEVICES= SITE=$'it\\'s\\ntwo' PATH=/site/bin:$PATH
activate() { case $1 in +([a-z])) echo "in $1" ;; esac; }
load-tool() { echo loaded; }; export -f load-tool
echo 'hook=ran' >~/hook; export BASH_ENV=~/hook`;

test("a bash command has the functions and variables, and none of the output", async () => {
  const command = `activate base; bash -c load-tool
    echo "$OWN $CUDA_VISIBLE_DEVICES $SITE \${PATH%%:*} $hook \${BASH_ENV##*/}"; [[ $PWD = */task-* ]] || pwd`;
  expect(await runJob(profile, ["bash", "-c", command])).toEqual({
    out: "in base\nloaded\ntask 3 it's\ntwo /site/bin ran hook\n",
    err: "",
  });
});

test("the caller's variables replace the login's, but not the job's", async () => {
  const ofCaller = { SITE: "own", PATH: "/own:/usr/bin:/bin", PBS_JOBID: "9", BASH_ENV: "/own" };
  const command = 'activate base; echo "$SITE ${PATH%%:*} $PBS_JOBID"';
  expect((await runJob(profile, ["bash", "-c", command], ofCaller)).out).toBe(
    "in base\nown /own 1\n",
  );
});

// envmodules/modules#339: dash drops such variables.
test("any other program has the exported functions", async () => {
  const { out } = await runJob(profile, ["printenv", "BASH_FUNC_load-tool%%"]);
  expect(out).toContain("echo loaded");
});

test("a job whose login ends early still runs, and says what it lacks", async () => {
  expect(await runJob("exec sh", ["bash", "-c", "echo $OWN"])).toEqual({
    out: "task\n",
    err: expect.stringContaining("check your profile"),
  });
});
