/** Goal: the benchmark reads a trace and counts its waits correctly. Method: small worked cases. */
import { describe, expect, it } from "vitest";

import { BadInput } from "../../../scripts/bench/figure.ts";
import { hourMs, seededJobs, withTimeout } from "../../../scripts/bench/placement/jobs.ts";
import { replay } from "../../../scripts/bench/placement/replay.ts";
import { readShape, readTrace } from "../../../scripts/bench/placement/trace-file.ts";

const job = (submitted: number, runs: number, gpus: number, fields = {}) => ({
  submittedMs: submitted * hourMs,
  runMs: runs * hourMs,
  gpus,
  nodes: 1,
  isPreemptible: false,
  owner: "",
  timeoutMs: Infinity,
  ...fields,
});

function waitedHours(shape: string, jobs): readonly number[] {
  const { waits } = replay(jobs, readShape(shape));
  return jobs.map((each) => waits.find((wait) => wait.job === each).waitMs / hourMs);
}

describe("the replay", () => {
  it("counts kept GPUs as usable only while a waiting job fits", () => {
    const jobs = [job(0, 4, 1), job(1, 1, 4), job(2, 1, 2)];
    expect(waitedHours("1x4", jobs)).toEqual([0, 3, 3]);
    expect(replay(jobs, readShape("1x4"))).toMatchObject({
      idleGpuMs: 3 * 3 * hourMs,
      usableGpuMs: 2 * 2 * hourMs,
    });
  });

  it("lets a short job pass a long one into kept room", () => {
    const jobs = [job(0, 4, 1), job(1, 1, 2), job(2, 1, 1), job(3, 0.5, 1, { timeoutMs: hourMs })];
    expect(waitedHours("1x2", jobs)).toEqual([0, 3, 3, 0]);
  });

  it("starts all members of a gang together", () => {
    const jobs = [job(0, 4, 1), job(1, 2, 2, { nodes: 2 }), job(2, 1, 2)];
    expect(waitedHours("2x2", jobs)).toEqual([0, 3, 4]);
    expect(replay(jobs, readShape("2x2"))).toMatchObject({
      idleGpuMs: 3 * 3 * hourMs,
      usableGpuMs: 2 * 2 * hourMs,
    });
  });

  it("lets a preempted job wait, and then do the rest of its work", () => {
    const jobs = [job(0, 4, 1, { isPreemptible: true }), job(1, 2, 1)];
    expect(waitedHours("1x1", jobs)).toEqual([2, 0]);
    expect(replay(jobs, readShape("1x1")).preemptions).toBe(1);
  });

  it("lets owners take turns", () => {
    const jobs = [job(0, 1, 1), job(0, 1, 1), job(0, 1, 1, { owner: "ben" })];
    expect(waitedHours("1x1", jobs)).toEqual([0, 2, 1]);
  });

  it("starts a large job amid a stream of small ones", () => {
    const stream = Array.from({ length: 200 }, (_, index) => job(index / 13, 1, 1));
    const [large] = waitedHours("3x4", [job(2, 1, 4), ...stream]);
    expect(large).toBeLessThan(3);
  });
});

describe("a trace file", () => {
  const shape = readShape("2x4");
  const header = "submitted_s,runs_s,gpus";
  const read = (text: string) => readTrace(Buffer.from(text), "jobs.csv", shape);

  it.each([1, 2, 3])("gives back the jobs of seed %d", (seed) => {
    const jobs = seededJobs(100, shape, seed).map(withTimeout);
    const seconds = (ms: number): string => (ms / 1_000).toFixed(4);
    const rows = jobs.map(({ submittedMs, runMs, timeoutMs, gpus, nodes, isPreemptible, owner }) =>
      [...[submittedMs, runMs, timeoutMs].map(seconds), gpus, nodes, isPreemptible, owner].join(),
    );
    const columns = "submitted_s,runs_s,timeout_s,gpus,nodes,preemptible,owner";
    expect(read([columns, ...rows].join("\n")).jobs).toEqual(jobs);
  });

  it("may come from a spreadsheet", () => {
    expect(read('\uFEFFGPUs;Runs (s);submitted_s;note\r\n\r\n"2";3600; 0 ;x\r\n')).toEqual({
      jobs: [job(0, 1, 2)],
      ignoredColumns: ["note"],
    });
  });

  it("takes the default for an empty cell", () => {
    expect(read(`${header},timeout_s,nodes,preemptible\n0,3600,1,,,`).jobs).toEqual([job(0, 1, 1)]);
  });

  it.each([
    ["", "no column submitted_s"],
    [header, "no jobs"],
    [`${header},GPUS\n0,1,1,1`, "two columns gpus"],
    [`${header}\n0,1,1\n0,-1,1`, 'job 2 of jobs.csv has "-1" in runs_s'],
    [`${header}\n0,1.080,1`, "thousands"],
    [`${header}\n1700000000000,1,1`, "in seconds"],
    [`${header}\n0,1`, '"" in gpus'],
    [`${header}\n0,1,0.5`, "whole number"],
    [`${header}\n0,1,8`, "--cluster"],
    [`${header},nodes\n0,1,1,3`, "the cluster has only 2"],
    [`${header},nodes\n0,1,1,0`, "whole number"],
    [`${header},preemptible\n0,1,1,maybe`, "true or false"],
    [`${header}\n0,1,1,1`, "line 2 of jobs.csv"],
    [`${header},timeout_s\n0,9,1,5`, "at least runs_s"],
  ])("is refused as %j", (text, cause) => {
    expect(() => read(text)).toThrow(BadInput);
    expect(() => read(text)).toThrow(cause);
  });
});

it("makes up a timeout only for a job that has none", () => {
  const jobs = [job(0, 1, 1), job(0, 1, 1, { timeoutMs: hourMs })];
  expect(jobs.map((each) => withTimeout(each).timeoutMs / hourMs)).toEqual([4, 1]);
});

it.each(["5", "0x8", "5x8x2", ""])("refuses the cluster %j", (text) => {
  expect(() => readShape(text)).toThrow(BadInput);
});
