import { bytesText } from "../../core/bytes.ts";
import {
  currentState,
  type GpuOtherView,
  type GpusView,
  type GpuTaskView,
  type GpuView,
} from "../../core/gpu/view.ts";
import { shortDuration } from "../../present/times.ts";
import { shortId } from "./short-id.ts";
import { type Cell, renderTable, type Screen } from "./table.ts";

const colours = {
  free: undefined,
  unknown: undefined,
  reserved: "green",
  outside: "yellow",
  busy: "yellow",
  broken: "red",
} as const;

/** Each user of a card gets a line on a terminal, which would cut off a list. */
export function renderGpus(gpus: readonly GpuView[], screen: Screen): string {
  const rows = gpus.flatMap((gpu) => {
    const cells = [
      gpu.node,
      gpu.id,
      gpu.model?.replace(/^NVIDIA (?:GeForce )?/, "") ?? "-",
      memoryText(gpu),
      gpu.load === null ? "-" : `${gpu.load}%`,
      stateCell(gpu),
    ];
    const users = [...gpu.tasks.map(taskText), ...gpu.others.map(otherText)];
    const [first, ...more] = screen.columns === undefined ? [users.join("; ")] : users;
    const blanks = cells.map(() => "");
    return [[...cells, first || "-"]].concat(more.map((user) => blanks.concat(user)));
  });
  return renderTable(["NODE", "GPU", "MODEL", "MEMORY", "LOAD", "STATE", "USED BY"], rows, screen);
}

export function gpuNotes({ gpus, nodes, missingNodes }: GpusView): readonly string[] {
  const slow = new Set(gpus.filter(({ isStale }) => isStale).map(({ node }) => node));
  return [
    ...[...slow].map((name) => `${name} is still waiting for nvidia-smi; try again in a moment`),
    ...nodes.flatMap(({ name, problem }) => (problem === null ? [] : `${name}: ${problem}`)),
    ...missingNodes.map((name) => `${name} did not report its GPUs: it is unreachable`),
  ];
}

function memoryText({ memoryBytes: used, memoryBytesTotal: total }: GpuView): string {
  if (total === null) return "-";
  // Rounded down, so that `--gpu-memory` with this size fits the card.
  return `${used === null ? "-" : (used / 1e9).toFixed(1)}/${Math.floor(total / 1e8) / 10} GB`;
}

function stateCell(gpu: GpuView): Cell {
  const { idleMs, tasks, keptFor } = gpu;
  const state = currentState(gpu);
  if (keptFor !== undefined) {
    const kept = `kept for ${shortId(keptFor)}`;
    return { text: state === "free" ? kept : `${state}, ${kept}`, colour: "yellow" };
  }
  const canYield = state === "reserved" && tasks.every(({ preemptible }) => preemptible);
  const text = canYield ? "preemptible" : state;
  if (idleMs === null) return { text, colour: colours[state] };
  return { text: `${text}, idle ${shortDuration(idleMs)}`, colour: "yellow" };
}

function taskText({ id, name, owner, share, memoryBytes }: GpuTaskView): string {
  const part = share === 0 ? "not reserved" : `${share} GPU`;
  return withDetails(`${owner}: ${shortId(id)} ${name}`, memoryBytes, share === 1 ? [] : [part]);
}

function otherText({ pid, user, program, memoryBytes }: GpuOtherView): string {
  const name = `${user === null ? "" : `${user}: `}${program ?? "unknown program"}`;
  return withDetails(name, memoryBytes, pid === null ? [] : [`pid ${pid}`]);
}

function withDetails(name: string, memoryBytes: number | null, more: readonly string[]): string {
  const details = memoryBytes ? [bytesText(memoryBytes), ...more] : more;
  return details.length === 0 ? name : `${name} (${details.join(", ")})`;
}
