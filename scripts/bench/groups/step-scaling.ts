import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { inDirectory, type LiveNode, startNode } from "../bench-node.ts";
import type { BenchContext, Figure, Row } from "../figure.ts";
import { cpuMs } from "../process-facts.ts";
import { median } from "../statistics.ts";
import { chain, fan, runToSuccess } from "./requests.ts";

const factor = 10;

export const stepScaling: Figure = {
  id: "steps",
  title: "Daemon CPU for one run of a workflow, from submission to end: 2 slots",
  measure: async (context) => [
    ...(await onNewNode(context, "chain", chain)),
    ...(await onNewNode(context, "fan", fan)),
  ],
};

/** The types are files, because a cluster type is too small for 1,000 steps. */
function onNewNode(
  context: BenchContext,
  shape: string,
  tomlOf: (steps: number) => string,
): Promise<readonly Row[]> {
  const few = context.quick ? 20 : 100;
  return inDirectory(async (directory) => {
    writeFileSync(join(directory, "types", "small.toml"), tomlOf(few));
    writeFileSync(join(directory, "types", "large.toml"), tomlOf(few * factor));
    const node = await startNode(directory, 2);
    try {
      return await measure(context, node, shape, few);
    } finally {
      await node.stop();
    }
  });
}

async function measure(
  { quick, say }: BenchContext,
  { url, pid }: LiveNode,
  shape: string,
  few: number,
): Promise<readonly Row[]> {
  async function cpuPerRun(type: string, runs: number): Promise<number> {
    const before = cpuMs(pid);
    for (let run = 0; run < runs; run += 1) await runToSuccess(url, { type });
    return (cpuMs(pid) - before) / runs;
  }
  // A cold JIT compiler would make the small workflow look expensive, and flatter the ratio.
  await cpuPerRun("large", 1);
  const rounds: { readonly small: number; readonly large: number }[] = [];
  for (let index = 0; index < (quick ? 1 : 3); index += 1) {
    // Both sides run the same number of steps, and so get the same share of garbage collection.
    const round = {
      small: await cpuPerRun("small", factor),
      large: await cpuPerRun("large", 1),
    };
    rounds.push(round);
    say(`${shape}, round ${index + 1}: ${JSON.stringify(round)}`);
  }
  const manyText = (few * factor).toLocaleString("en");
  return [
    { what: `${shape} of ${few} steps`, value: median(rounds.map((r) => r.small)), unit: "ms" },
    {
      what: `${shape} of ${manyText} steps`,
      value: median(rounds.map((r) => r.large)),
      unit: "ms",
    },
    {
      what: `${shape}: ${manyText} steps / ${few} steps`,
      value: median(rounds.map(({ small, large }) => large / small)),
      unit: "×",
      budget: { atMost: 12 },
    },
  ];
}
