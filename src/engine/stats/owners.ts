import type { OwnerView } from "../../core/access/owner.ts";
import { isGroup } from "../../core/spec/kinds.ts";
import { unlaunched } from "../../core/stats/count-record.ts";
import { reservedTime } from "../../core/stats/reserved-time.ts";
import type { TaskIndex } from "../replica/task-index.ts";

const hourMs = 3_600_000;

/** Sums up the index, without reading the store. */
export function sumOwners(rows: TaskIndex, now: number): readonly OwnerView[] {
  const sums = new Map<string, { -readonly [Key in keyof OwnerView]: OwnerView[Key] }>();
  for (const bucket of rows.buckets()) {
    for (const row of rows.bucket(bucket)) {
      const [name, { record }] = [rows.ownerOf(row), row];
      const sum = sums.get(name) ?? { name, running: 0, waiting: 0, cpuHours: 0, gpuHours: 0 };
      sums.set(name, sum);
      const { cpuMs, gpuMs } = record ? reservedTime(record, now) : row;
      sum.cpuHours += cpuMs / hourMs;
      sum.gpuHours += gpuMs / hourMs;
      if (record === undefined || record.forced || row.finishedAt > 0) continue;
      if (isGroup(record.decided.spec)) sum.waiting += unlaunched(record);
      else sum[bucket === "claimed" ? "running" : "waiting"] += 1;
    }
  }
  return [...sums.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
}
