import {
  currentState,
  type GpuNodeView,
  type GpusView,
  type GpuView,
} from "../../core/gpu/view.ts";
import type { Finding } from "../../core/health/finding.ts";
import { findingOn } from "./finding.ts";

const command = "blanket ls gpus";

export function gpuFindings(view: GpusView | undefined): readonly Finding[] {
  const { nodes = [], gpus = [] } = view ?? {};
  return nodes.flatMap((node) => {
    const cards = gpus.filter((gpu) => gpu.node === node.name);
    return problemFindings(node, cards).concat(
      speedFindings(node, cards),
      useFindings(node, cards),
    );
  });
}

function problemFindings({ name, problem }: GpuNodeView, cards: readonly GpuView[]): Finding[] {
  if (problem === null) return [];
  const finding = findingOn("node", name);
  if (cards.length === 0) {
    const advice =
      "check its driver and persistence mode, or set gpus = 0 in [resources] if it has no card";
    return [finding("warning", "gpus", `${name} offers no GPUs: ${problem}; ${advice}`)];
  }
  const broken = cards.filter(({ state }) => state === "broken");
  if (broken.length === 0) {
    const text = `${name} cannot watch its GPUs: ${problem}; it still offers the number in its config`;
    return [finding("warning", "gpus", text)];
  }
  const text = `${name} cannot use ${named(broken)}: ${problem}; check its driver and cards`;
  return [finding("bad", "gpus", text, command)];
}

function speedFindings({ name, readingMs }: GpuNodeView, cards: readonly GpuView[]): Finding[] {
  const isStale = cards.some((card) => card.isStale);
  if (readingMs === undefined && !isStale) return [];
  const time = readingMs === undefined ? "over 1" : Math.round(readingMs / 1_000);
  const unchecked = isStale ? ", so the use of its cards was not checked" : "";
  const text = `nvidia-smi takes ${time}s on ${name}${unchecked}; to start GPU tasks sooner, turn on persistence mode there with nvidia-smi -pm 1`;
  return [findingOn("node", name)("note", "gpus", text, command)];
}

function useFindings({ name }: GpuNodeView, cards: readonly GpuView[]): Finding[] {
  const findings: Finding[] = [];
  function note(matches: (gpu: GpuView) => boolean, text: (gpus: string) => string): void {
    const found = cards.filter(matches);
    if (found.length === 0) return;
    findings.push(
      findingOn("node", name)("note", "gpus", text(`${named(found)} on ${name}`), command),
    );
  }
  note(
    (gpu) => currentState(gpu) === "busy",
    (gpus) => `no task gets ${gpus}: the use outside reservations has reached gpu_busy_memory`,
  );
  note(
    ({ tasks }) => tasks.some(({ share }) => share === 0),
    (gpus) => `tasks use ${gpus} without a reservation; submit them with --gpus`,
  );
  note(
    ({ idleMs }) => idleMs !== null,
    (gpus) => `tasks reserve ${gpus}, but have long been idle`,
  );
  note(
    ({ isDivided, state }) => isDivided === true && state !== "broken",
    (gpus) =>
      `MIG divides ${gpus}, but tasks get only one instance of each; to offer all, remove gpus from [resources], and list the instances' UUIDs in visible_gpus or remove it`,
  );
  return findings;
}

function named(gpus: readonly GpuView[]): string {
  return `${gpus.length === 1 ? "GPU" : "GPUs"} ${gpus.map(({ id }) => id).join(", ")}`;
}
