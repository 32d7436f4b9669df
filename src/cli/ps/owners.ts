import type { OwnerView } from "../../core/access/owner.ts";
import { hasSeveralOwners } from "../../present/owners.ts";
import { renderTable, type Screen } from "../present/table.ts";
import { fit } from "../present/width.ts";

const ownerColumnsMax = 16;

/** Returns the cell of the OWNER column, or none. Scripts rely on the columns in a pipe. */
export function ownerColumn(
  rows: readonly { readonly owner: string }[],
  { columns, isWide }: Screen & { readonly isWide?: boolean },
): (text: string) => readonly string[] {
  const isTerminal = columns !== undefined || (isWide && process.stdout.isTTY);
  if (!isTerminal || !hasSeveralOwners(rows)) return () => [];
  return (text) => [isWide ? text : fit(text, ownerColumnsMax)];
}

export function renderOwners(owners: readonly OwnerView[], screen: Screen): string {
  const rows = owners.map(({ name, running, waiting, cpuHours, gpuHours }) => [
    name,
    String(running),
    String(waiting),
    cpuHours.toFixed(2),
    gpuHours.toFixed(2),
  ]);
  return renderTable(["OWNER", "RUNNING", "WAITING", "CPU-HOURS", "GPU-HOURS"], rows, screen);
}
