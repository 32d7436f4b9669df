/**
 * Goal: the PBS dialect speaks to TORQUE and OpenPBS, neither of which can be installed here.
 * Method: output written after the formats in their manuals. pbs-answers.test.ts has real output.
 */

import { describe, expect, it } from "vitest";

import type { JobRequest } from "../../../../src/adapters/driver-batch/dialect.ts";
import { pbs } from "../../../../src/adapters/driver-batch/dialects/pbs.ts";
import type { TaskId } from "../../../../src/core/ids.ts";
import {
  failed,
  jobOf,
  listingOf,
  printed,
  timedOut,
} from "../../../support/systems/dialect-calls.ts";

const versions = {
  // TORQUE may print its version on stderr.
  torque: { exitCode: 0, stdout: "", stderr: "Version: 6.1.3\nCommit: 0123abc\n" },
  openpbs: printed("pbs_version = 23.06.06\n"),
};

function lineOf(variant: keyof typeof versions, job: Partial<JobRequest>): string {
  return pbs.variantFor?.(jobOf(job)).read(versions[variant]).join(" ") ?? "";
}

describe("submitting", () => {
  const resources = { cpus: 1_500, memory: 2 ** 30 + 1, gpus: 1, licenses: 2 };
  const fixed = "-N b1 -r n -S /bin/sh -j oe -o /d/out /d/job.sh";

  it.each([
    ["torque", "nodes=1:ppn=2:gpus=1,mem=1025mb"],
    ["openpbs", "select=1:ncpus=2:mem=1025mb:ngpus=1"],
  ] as const)("requests resources in the syntax of %s", (variant, request) => {
    const job = { resources, wallSeconds: 360_061, queue: "long", account: "lab" };
    expect(lineOf(variant, job)).toBe(
      `qsub -m n -q long -A lab -l ${request},walltime=100:01:01 ${fixed}`,
    );
    expect(lineOf(variant, {})).toBe(`qsub -m n ${fixed}`);
  });

  it("adds what the user left out of a layout, and drops its own mail option", () => {
    const options = ["-l", "select=2:ncpus=8", "-m", "e"];
    expect(lineOf("openpbs", { resources, options })).toBe(
      `qsub -l select=2:ncpus=8:mem=1025mb:ngpus=1 -m e ${fixed}`,
    );
  });

  it("makes a name that TORQUE accepts", () => {
    const name = pbs.jobName("01234567-89ab" as TaskId, 1_000, "deadbeef");
    expect(name).toMatch(/^[a-z]\w{0,6}deadbeef$/);
  });

  it.each([
    [["-N", "other"]],
    [["-r", "y"]],
    [["-t", "1-5"]],
    [["-J", "1-5"]],
    [["-V"]],
    [["-I"]],
    [["-W", "depend=afterok:1,block=true"]],
    [["other.sh"]],
    [["-l"]],
    [["constructor"]],
  ])("refuses the options %j", (options) => {
    expect(pbs.optionsProblem(options)).toContain(options[0]);
  });

  it("accepts other options", () => {
    expect(pbs.optionsProblem(["-l", "place=excl", "-h", "-W", "group_list=lab"])).toBeUndefined();
  });

  it.each([
    [printed("41.head.example.org\n"), { kind: "submitted", id: "41.head.example.org" }],
    [printed("Charging project lab\n41\n"), { kind: "submitted", id: "41" }],
    [printed(""), { kind: "unanswered" }],
    [timedOut, { kind: "unanswered" }],
    [failed("qsub: cannot connect to server head (errno=111)"), { kind: "unanswered" }],
    [failed("qsub: Maximum number of jobs already in queue"), { kind: "unanswered" }],
    [failed("qsub: would exceed queue generic's per-user limit"), { kind: "unanswered" }],
    [failed("qsub: Unknown queue\n", 170), { kind: "rejected", message: "qsub: Unknown queue" }],
    [failed("qsub: Job violates queue and/or server resource limits"), { kind: "rejected" }],
  ])("reads %j", (result, submission) => {
    expect(pbs.readSubmission(result)).toMatchObject(submission);
  });
});

describe("listing", () => {
  const record = (id: string, ...lines: string[]): string =>
    [`Job Id: ${id}`, "Job_Name = b1", "Job_Owner = ann@login", ...lines].join("\n    ") + "\n\n";
  const statusOf = (result = printed("")) => listingOf(pbs, printed("7.head\n8.head\n"), result);
  const wrapped =
    "comment = Not Running: Insufficient amount of resource: ncpus (R: 64 A: \n\t8 T: 8)";

  it.each([
    [["job_state = Q"], "pending", ""],
    [["job_state = Q", wrapped], "pending", expect.stringMatching(/^Not Running.* A: 8 T: 8\)$/)],
    [["job_state = H"], "pending", "held"],
    [
      ["job_state = H", "comment = job held, too many failed attempts to run"],
      "stuck",
      expect.stringContaining("failed attempts"),
    ],
    [["job_state = R", "comment = Job run at Mon Mar 02"], "running", ""],
    [["job_state = E", "Exit_status = 0"], "running", ""],
    [["job_state = Z"], "running", ""],
    [["job_state = C"], "ended", "deleted"],
    [["job_state = C", "exit_status = -10"], "ended", "exit status -10 (over its memory limit)"],
    [["job_state = C", "exit_status = 271"], "ended", "exit status 271"],
  ])("reads %j", (lines, phase, detail) => {
    expect(statusOf(printed(record("7.head", ...lines)))).toEqual({
      kind: "listed",
      jobs: [{ id: "7.head", name: "b1", phase, detail }],
    });
  });

  it("knows a suspended job", () => {
    expect(statusOf(printed(record("7.head", "job_state = S")))).toMatchObject({
      jobs: [{ phase: "running", isSuspended: true }],
    });
  });

  it("knows a job that ran out of wall time", () => {
    const text = record("7.head", "job_state = C", "exit_status = -11");
    expect(statusOf(printed(text))).toMatchObject({ jobs: [{ isOverTime: true }] });
  });

  it("asks for no status if the user has no job", () => {
    expect(pbs.readListing(printed(""))).toEqual({ kind: "listed", jobs: [] });
  });

  it.each([
    "qstat: Unknown Job Id Error 8.head",
    "qstat: 8.head Job has finished, use -x or -H to obtain historical job information",
  ])("leaves out a job that ended between the calls: %s", (stderr) => {
    const stdout = record("7.head", "job_state = R");
    expect(statusOf({ exitCode: 153, stdout, stderr })).toMatchObject({ jobs: [{ id: "7.head" }] });
    expect(statusOf(failed(stderr, 153))).toEqual({ kind: "listed", jobs: [] });
  });

  it("never takes a failure for an empty queue", () => {
    const down = "qstat: cannot connect to server head (errno=111)";
    for (const result of [timedOut, failed(down), failed(""), printed("<html>")]) {
      expect(pbs.readListing(result).kind).toBe("unanswered");
      expect(statusOf(result).kind).toBe("unanswered");
    }
    expect(statusOf(failed(`qstat: Unknown Job Id 7.head\n${down}`)).kind).toBe("unanswered");
    expect(statusOf(printed(record("7.head"))).kind).toBe("unanswered");
  });
});
