// One engine on doubles, with GPUs that the test changes.
import { onTestFinished } from "vitest";

import type { ProcessOrigin } from "../../../../src/core/gpu/attribute.ts";
import { parseCards, parseProcesses, withInstances } from "../../../../src/core/gpu/smi.ts";
import { limits } from "../../../../src/core/limits.ts";
import type { EngineOptions } from "../../../../src/engine/base/ports.ts";
import type { GpuReading } from "../../../../src/ports/gpus.ts";
import { gpuFindings } from "../../../../src/present/health/gpus.ts";
import { createEngineWorld, type EngineWorld } from "../../../support/engine-world.ts";
import { type FakeGpuMachine, smiAnswers } from "../../../support/nvidia-smi.ts";

type Machine = FakeGpuMachine & {
  delayMs?: number;
  isComplete?: boolean;
  origins?: Record<number, Partial<ProcessOrigin>>;
};

export let world: EngineWorld;
export let machine: Machine;
/** Since the start. */
export let readings = 0;

export const mib = 2 ** 20;
const ada = { user: "ada", lineage: [], taskIds: [], isInClosedContainer: false };
export const used = { processes: [{ pid: 7, mib: 5_000, name: "/bin/python --key=a/b" }] };
export const configured = { amounts: { gpus: 1 }, gpus: ["0"] };

async function read(withinMs: number = limits.gpuQueryMsMax): Promise<GpuReading> {
  const { cards = [], error, hangs, delayMs = 0, origins = {}, isComplete } = machine;
  readings += 1;
  const tookMs = hangs ? withinMs : Math.min(delayMs, withinMs);
  if (tookMs > 0) await new Promise<void>((resolve) => void world.clock.after(tookMs, resolve));
  if (tookMs === withinMs) return { kind: "failed", problem: "nvidia-smi failed: no answer" };
  if (error) return { kind: "failed", problem: error };
  const answers = smiAnswers(cards);
  const processes = parseProcesses(answers.processes).map((each) =>
    Object.assign(each, { origin: origins[each.pid] && { ...ada, ...origins[each.pid] } }),
  );
  return {
    kind: "listed",
    cards: withInstances(parseCards(answers.cards), answers.list),
    processes,
    isComplete,
  };
}

export async function start(first: Machine, options: Partial<EngineOptions> = {}): Promise<void> {
  machine = first;
  const node = { slots: 4, capacity: { amounts: {}, gpus: [] }, gpuBusyMemoryBytes: 1e9 };
  world = await createEngineWorld({ ...node, ...options }, (ports) => ({
    ...ports,
    gpus: { read },
  }));
  readings = 0;
  onTestFinished(world.dispose);
}

export async function change(next: Machine, forMs = 5_000): Promise<void> {
  machine = next;
  for (let ms = 0; ms < forMs; ms += 5_000) await world.clock.run(5_000);
}

export function masked(mask: string | undefined): Partial<EngineOptions> {
  const gpuMask = { variables: { CUDA_VISIBLE_DEVICES: mask }, isAmd: false };
  return { capacity: { amounts: {}, gpus: [], gpuMask } };
}

export const submit = () => world.submit({ resources: { gpus: 1 } });
export const gpus = async () => (await world.engine.control.gpus()).gpus;
export const states = async () => (await gpus()).map(({ state }) => state).join();
export const findings = async () => gpuFindings(await world.engine.control.gpus());
export const placed = () =>
  world.runner.launched.map(({ environment }) => environment["CUDA_VISIBLE_DEVICES"]);

export async function end(id: string): Promise<void> {
  world.runner.end(id);
  await world.reaches(id, "SUCCESS");
}

export async function restart(options?: Partial<EngineOptions>): Promise<void> {
  world = await world.restart(options);
}
