import { mkdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { gpuPace } from "../../../src/core/gpu/pace.ts";
import { writeNvidiaSmi } from "../../../test/support/nvidia-smi.ts";
import { inDirectory, type LiveNode, noopType, withNode } from "../bench-node.ts";
import type { BenchContext, Figure, Row } from "../figure.ts";

const callMs = 2_000;

export const idleGpus: Figure = {
  id: "idle-gpus",
  title: `An idle node whose nvidia-smi takes ${callMs / 1_000} s`,
  measure: (context) => inDirectory((directory) => measure(context, directory)),
};

async function measure({ quick }: BenchContext, directory: string): Promise<readonly Row[]> {
  const countCalls = writeSlowSmi(directory);
  const idleMs = quick ? 2 * gpuPace.pollMs : 2 * gpuPace.forgetMs;
  const { PATH } = process.env;
  process.env["PATH"] = `${directory}:${PATH}`;
  try {
    return await withNode(1, (node) => measureNode(node, countCalls, idleMs));
  } finally {
    process.env["PATH"] = PATH;
  }
}

/** Returns a function that counts its calls. */
function writeSlowSmi(directory: string): () => number {
  const inner = join(directory, "inner");
  const log = join(directory, "calls");
  mkdirSync(inner);
  writeNvidiaSmi(inner, { cards: [{}, {}] });
  const script = `echo >> '${log}'; sleep ${callMs / 1_000}; exec '${inner}/nvidia-smi' "$@"`;
  writeFileSync(join(directory, "nvidia-smi"), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  return () => statSync(log).size;
}

async function measureNode(
  node: LiveNode,
  countCalls: () => number,
  idleMs: number,
): Promise<readonly Row[]> {
  const before = countCalls();
  for (let ms = 0; ms < idleMs; ms += gpuPace.pollMs) {
    await sleep(gpuPace.pollMs);
    await (await fetch(`${node.url}/task/`)).text();
  }
  // This also warms up the keeper.
  const plainMs = await timeTask(node, {});
  const calls = countCalls() - before;
  const idleStartMs = await timeTask(node, { gpus: 1 });
  const watchedStartMs = await timeTask(node, { gpus: 1 });
  return [
    {
      what: "calls an hour, while its tasks are listed",
      value: (calls * 3_600_000) / idleMs,
      unit: "",
      budget: { atMost: 4 },
      note: `${calls} in ${idleMs / 1_000} s`,
    },
    { what: "a CPU task", value: plainMs, unit: "ms" },
    { what: "the first GPU task", value: idleStartMs, unit: "ms" },
    { what: "the next GPU task", value: watchedStartMs, unit: "ms" },
    // The margin is for starting the stand-in's processes.
    {
      what: "their difference, in calls",
      value: (idleStartMs - watchedStartMs) / callMs,
      unit: "×",
      budget: { atMost: 1.1 },
    },
  ];
}

async function timeTask(node: LiveNode, resources: object): Promise<number> {
  const before = await node.count("SUCCESS");
  const start = performance.now();
  const body = JSON.stringify({ type: noopType, resources });
  const answer = await (await fetch(`${node.url}/task/`, { method: "POST", body })).text();
  while ((await node.count("SUCCESS")) === before) {
    if (performance.now() - start > 30_000) throw new Error(`A task did not succeed: ${answer}`);
    await sleep(10);
  }
  return performance.now() - start;
}
