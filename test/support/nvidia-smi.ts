import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export interface FakeGpuProcess {
  readonly pid: number;
  /** Absent on Windows. */
  readonly mib?: number;
  readonly name?: string;
}

export interface FakeGpu {
  readonly model?: string;
  readonly totalMib?: number;
  /** Default: the sum of its processes. */
  readonly usedMib?: number;
  readonly load?: number;
  readonly hasDisplay?: boolean;
  readonly isMig?: boolean;
  /** The profiles of its MIG instances, whose UUIDs are `MIG-CARD-NUMBER`. */
  readonly instances?: readonly string[];
  /** It is not listed, and the later cards move up. */
  readonly isLost?: boolean;
  readonly processes?: readonly FakeGpuProcess[];
}

export interface FakeGpuMachine {
  readonly cards?: readonly FakeGpu[];
  /** Every call prints this and fails. */
  readonly error?: string;
  readonly hangs?: boolean;
}

/** The answers to the node's queries. The UUIDs are `GPU-0-fake`, `GPU-1-fake` and so on. */
export function smiAnswers(all: readonly FakeGpu[]) {
  let cards = "";
  let processes = "";
  let list = "";
  const listed = [...all.entries()].filter(([, card]) => !card.isLost);
  for (const [index, [slot, card]] of listed.entries()) {
    const uuid = `GPU-${slot}-fake`;
    cards += `${index}, ${uuid}, ${figuresOf(card).join(", ")}\n`;
    list += `GPU ${index}: NVIDIA Test (UUID: ${uuid})\n`;
    for (const [number, profile] of (card.instances ?? []).entries())
      list += `  MIG ${profile}   Device  ${number}: (UUID: MIG-${slot}-${number})\n`;
    for (const { pid, mib = "[N/A]", name = "python" } of card.processes ?? [])
      processes += `${uuid}, ${pid}, ${mib}, ${name}\n`;
  }
  return { cards, processes, list };
}

function figuresOf(card: FakeGpu) {
  const { model = "NVIDIA Test 24GB", totalMib = 24_000, load = 0, processes = [] } = card;
  return [
    model,
    totalMib,
    card.usedMib ?? processes.reduce((sum, { mib = 0 }) => sum + mib, 0),
    card.isMig ? "[N/A]" : load,
    card.hasDisplay ? "Enabled" : "Disabled",
    card.isMig ? "Enabled" : "[N/A]",
  ];
}

/**
 * Writes a stand-in for `nvidia-smi` into a directory of a node's PATH. Call it again to change the
 * machine while the node runs.
 */
export function writeNvidiaSmi(directory: string, machine: FakeGpuMachine): void {
  const path = join(directory, "nvidia-smi");
  writeFileSync(`${path}.new`, `#!/bin/sh\n${scriptOf(machine)}\n`, { mode: 0o755 });
  renameSync(`${path}.new`, path);
}

function scriptOf({ cards = [], error, hangs }: FakeGpuMachine): string {
  if (hangs) return "exec /bin/sleep 60";
  if (error !== undefined) return `${printing(`${error}\n`)}; exit 9`;
  const answers = smiAnswers(cards);
  return `case $1 in --query-gpu=*) ${printing(answers.cards)};; -L) ${printing(answers.list)};; *) ${printing(answers.processes)};; esac`;
}

function printing(text: string): string {
  return `printf %s '${text.replaceAll("'", String.raw`'\''`)}'`;
}
