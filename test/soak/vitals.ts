import { readdirSync, readFileSync } from "node:fs";

import type { TestNode } from "../support/node.ts";
import { readHeap, type HeapUse } from "./heap.ts";

/** One sample of a node's resource use. */
export interface Vitals extends HeapUse {
  /** Since the soak began. */
  readonly hours: number;
  readonly rssMb: number;
  readonly files: number;
}

export async function readVitals(node: TestNode, hours: number): Promise<Vitals> {
  const place = `/proc/${node.process.pid}`;
  const [, rssKb = "0"] = /^VmRSS:\s+(\d+)/m.exec(readFileSync(`${place}/status`, "utf8")) ?? [];
  const files = readdirSync(`${place}/fd`).length;
  return { hours, rssMb: Number(rssKb) / 1_024, files, ...(await readHeap(node)) };
}

/** The growth of a part of the heap in megabytes per hour, by linear regression. */
export function heapSlope(samples: readonly Vitals[], part: keyof HeapUse): number {
  const mean = (of: (each: Vitals) => number) =>
    samples.reduce((sum, each) => sum + of(each), 0) / samples.length;
  const [hours, heap] = [mean((each) => each.hours), mean((each) => each[part])];
  const spread = mean((each) => (each.hours - hours) ** 2);
  return mean((each) => (each.hours - hours) * (each[part] - heap)) / spread;
}
