import { readFileSync } from "node:fs";

import { whyUnreadable } from "../../../src/client/uploads/local-file.ts";
import { BadInput, type BenchContext, type Figure, type Row } from "../figure.ts";
import { mean, percentile } from "../statistics.ts";
import { rounded } from "../table.ts";
import {
  gpuMsOf,
  hourMs,
  type Job,
  minuteMs,
  seededJobs,
  type Shape,
  withTimeout,
} from "./jobs.ts";
import { replay, type Wait } from "./replay.ts";
import { readShape, readTrace } from "./trace-file.ts";

const kinds = ["jobs of 1 GPU", "jobs of 2 or more GPUs", "gangs", "preemptible jobs"] as const;

export const trace: Figure = {
  id: "trace",
  title: "A trace of GPU jobs, replayed through the planner",
  async measure(context) {
    const shape = readShape(context.cluster ?? "5x8");
    const jobs = jobsOf(context, shape);
    const replayed = replay(context.timeouts ? jobs.map(withTimeout) : jobs, shape);
    const { waits, preemptions, idleGpuMs, usableGpuMs } = replayed;
    const byKind = Map.groupBy(waits, ({ job }) => kindOf(job));
    const byOwner = Map.groupBy(waits, ({ job }) => job.owner);
    const owners = byOwner.size > 1 ? [...byOwner.keys()].toSorted() : [];
    const note = `${context.trace ?? "seeded trace"} on ${shape.nodes} × ${shape.gpusPerNode} GPUs`;
    return [
      ...waitRows("all jobs", waits),
      ...kinds.flatMap((kind) => waitRows(kind, byKind.get(kind) ?? [])),
      ...owners.flatMap((owner) => waitRows(owner || "no owner", byOwner.get(owner) ?? [])),
      { what: "preemptions", value: preemptions, unit: "" },
      { what: "GPU-hours used", value: gpuMsOf(jobs) / hourMs, unit: "", note },
      { what: "GPU-hours idle while any job waited", value: idleGpuMs / hourMs, unit: "" },
      { what: "GPU-hours idle while a job fitted", value: usableGpuMs / hourMs, unit: "" },
    ];
  },
};

function kindOf({ gpus, nodes, isPreemptible }: Job): (typeof kinds)[number] {
  if (isPreemptible) return "preemptible jobs";
  if (nodes > 1) return "gangs";
  return gpus > 1 ? "jobs of 2 or more GPUs" : "jobs of 1 GPU";
}

function jobsOf({ trace: file, quick, say }: BenchContext, shape: Shape): readonly Job[] {
  if (file === undefined) return seededJobs(quick ? 500 : 5_000, shape);
  const { jobs, ignoredColumns } = readTrace(readBytes(file), file, shape);
  if (ignoredColumns.length > 0) say(`Ignoring unknown columns: ${ignoredColumns.join(", ")}`);
  return jobs;
}

function readBytes(file: string): Uint8Array {
  try {
    return readFileSync(file);
  } catch (error) {
    throw new BadInput(`--trace: cannot read ${file} (${whyUnreadable(error)}); pass a CSV file.`);
  }
}

function waitRows(whose: string, waits: readonly Wait[]): readonly Row[] {
  if (waits.length === 0) return [];
  const minutes = waits.map(({ waitMs }) => waitMs / minuteMs);
  const at = (percent: number): string => rounded(percentile(minutes, percent));
  const note = `jobs: ${waits.length}, p95: ${at(95)}, longest: ${at(100)}`;
  return [{ what: `mean wait, ${whose}`, value: mean(minutes), unit: "min", note }];
}
