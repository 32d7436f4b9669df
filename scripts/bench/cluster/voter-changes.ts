import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";

import type { BenchContext, Figure, Row } from "../figure.ts";

const script = fileURLToPath(new URL("../../../test/sim/months/voter-changes.ts", import.meta.url));

/** It runs in virtual time, because real nodes wait at least 0.2 s before each change. */
export const voterChanges: Figure = {
  id: "voter-changes",
  title: "Evacuating a voter of a running schedule again and again, on four simulated nodes",
  measure: (context) => Promise.resolve(measure(context)),
};

function measure({ quick }: BenchContext): readonly Row[] {
  const count = quick ? 50 : 2_000;
  const output = execFileSync(process.execPath, [script, `${count}`], { encoding: "utf8" });
  const sizesKb = (JSON.parse(output) as readonly number[]).map((bytes) => bytes / 1_000);
  const budget = { atMost: 32 };
  return [
    {
      what: `a schedule's record after ${count.toLocaleString("en")} changes of voters`,
      value: sizesKb.at(-1) ?? Number.NaN,
      unit: "kB",
      budget,
    },
    { what: "its largest size until then", value: Math.max(...sizesKb), unit: "kB", budget },
  ];
}
