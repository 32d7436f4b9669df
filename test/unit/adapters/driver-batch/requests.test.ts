/** Goal: a job asks for what the site's rules allow, and for all that its task needs. */

import { expect, it } from "vitest";

import { pbs } from "../../../../src/adapters/driver-batch/dialects/pbs.ts";
import { sge } from "../../../../src/adapters/driver-batch/dialects/sge.ts";
import { slurm } from "../../../../src/adapters/driver-batch/dialects/slurm.ts";
import { jobRequest, scriptTimeoutMs } from "../../../../src/adapters/driver-batch/job-request.ts";
import { failed, jobOf, printed } from "../../../support/systems/dialect-calls.ts";

const resources = { cpus: 4_000, memory: 2 ** 30, gpus: 1 };

it.each([
  [20, {}, 90, 20],
  [59 * 60, {}, 3_600, 59 * 60],
  [3_600, {}, 3_600, 3_585],
  [420, { exact_time: "true" }, 420, 405],
])("a timeout of %i s with %j asks for %i s", (seconds, options, wallSeconds, scriptSeconds) => {
  const request = { timeoutMs: seconds * 1_000, killGraceMs: 10_000, input: { options } };
  const job = jobRequest(sge, { options: [] }, request, { name: "b", stateDirectory: "/d" });
  expect(job).toMatchObject({ wallSeconds });
  const timeouts = [sge, slurm].map((dialect) => scriptTimeoutMs(dialect, request, job) / 1_000);
  expect(timeouts).toEqual([scriptSeconds, seconds]);
});

it.each([
  [["--gres=scratch:10"], "--gres=gpu:1,scratch:10"],
  [["--gres=scratch:10", "--gres=gpu:a100:2"], "--gres=gpu:a100:2,scratch:10"],
  [["--gres-flags=enforce-binding"], "--gres=gpu:1 --gres-flags=enforce-binding"],
  [["--gpus-per-node=2"], "--gpus-per-node=2"],
])("Slurm merges %j with the task's GPU", (options, words) => {
  const argv = slurm.submit(jobOf({ resources, options }));
  expect(argv.filter((word) => word.startsWith("--g")).join(" ")).toBe(words);
});

it.each([
  ["pbs_version", {}, "place=excl", "-l select=1 -l place=excl"],
  ["pbs_version", resources, "select=1:ncpus=8", "-l select=1:ncpus=8:mem=1024mb:ngpus=1 -N"],
  ["pbs_version", resources, "mem=2gb", "-l ncpus=4,ngpus=1 -l mem=2gb"],
  ["Version: 6", resources, "nodes=1:fast", "-l mem=1024mb -l nodes=1:fast:ppn=4:gpus=1"],
])("PBS (%s) merges %j with -l %s", (version, needs, list, words) => {
  const job = jobOf({ resources: needs, options: ["-l", list] });
  expect(pbs.variantFor(job).read(printed(version)).join(" ")).toContain(words);
});

it.each([
  ["Version: 6", true, 500e6, "1024"],
  ["Version: 6", true, 2 ** 31, "2048"],
  ["Version: 6", true, 0, undefined],
  ["Version: 6", false, 500e6, "477"],
  ["pbs_version", true, 500e6, "477"],
])("PBS (%s, for a node: %s) turns %i bytes into %s MB", (version, startsNode, memory, asked) => {
  const request = { timeoutMs: 0, killGraceMs: 0, input: { startsNode, resources: { memory } } };
  const job = jobRequest(pbs, { options: [] }, request, { name: "b", stateDirectory: "/d" });
  const line = pbs.variantFor(job).read(printed(version)).join(" ");
  expect(/mem=(\d+)mb/.exec(line)?.[1]).toBe(asked);
});

it("Grid Engine refuses a GPU that cannot be divided among the slots", () => {
  const job = jobOf({ resources: { cpus: 3_000, gpus: 1 } });
  expect(sge.variantFor(job).read(printed("gpu gpu INT <= YES YES 0 0"))).toMatchObject({
    kind: "rejected",
  });
});

it.each([
  [slurm, "sbatch: error: AssocGrpSubmitJobsLimit"],
  [slurm, "sbatch: error: QOSGrpSubmitJobsLimit"],
  [slurm, "Batch job submission failed: System submissions disabled"],
  [pbs, "qsub: Pbs Server is currently too busy to service this request"],
  [pbs, "qsub: No free connections"],
  [pbs, "qsub: Server connection table full"],
  [pbs, "qsub: Queue is not enabled"],
])("a temporary refusal makes the task wait: %#", (dialect, message) => {
  expect(dialect.readSubmission(failed(message)).kind).toBe("unanswered");
});
