import type { WorkerId } from "../../core/ids.ts";
import type { WorkerView } from "../../core/worker.ts";

interface Numbering {
  readonly options: { readonly name: string };
  readonly workers: ReadonlyMap<string, unknown>;
  /** The last number that was used in the id of a user's worker. */
  number: number;
}

/** The node's own slots get the same ids on every start. Other workers' ids are never reused. */
export function newId(state: Numbering, kind: WorkerView["kind"]): WorkerId {
  const { workers, options } = state;
  const stem = kind === "node" ? options.name : `${options.name}-${kind}`;
  let number = kind === "node" ? 0 : state.number;
  do number += 1;
  while (workers.has(`${stem}-${number}`));
  if (kind !== "node") state.number = number;
  return `${stem}-${number}` as WorkerId;
}

/** With a hyphen before the number, it could equal the id of a slot of another node. */
export function gpuSlotId(nodeName: string, number: number): WorkerId {
  return `${nodeName}-gpuslot${number}` as WorkerId;
}

/** 0 for the id of any other worker. */
export function gpuSlotNumber(id: string): number {
  return Number(/-gpuslot(\d+)$/.exec(id)?.[1] ?? 0);
}
