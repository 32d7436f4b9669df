import type { OwnerView } from "../../core/access/owner.ts";
import type { Hours, HoursView, OwnerHours } from "../../core/hours/view.ts";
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
  const rows = owners.map(({ name, running, waiting, ...hours }) => [
    name,
    String(running),
    String(waiting),
    ...hoursCells(hours),
  ]);
  return renderTable(["OWNER", "RUNNING", "WAITING", "CPU-HOURS", "GPU-HOURS"], rows, screen);
}

export function renderHours(owners: readonly OwnerHours[], screen: Screen): string {
  const rows = owners.map((owner) => [owner.name, ...hoursCells(owner)]);
  return renderTable(["OWNER", "CPU-HOURS", "GPU-HOURS"], rows, screen);
}

export function renderDailyHours(owners: readonly OwnerHours[], screen: Screen): string {
  const rows = owners.flatMap(({ name, days }) =>
    days.map((each) => [name, each.day, ...hoursCells(each)]),
  );
  return renderTable(["OWNER", "DAY", "CPU-HOURS", "GPU-HOURS"], rows, screen);
}

function hoursCells({ cpuHours, gpuHours }: Hours): readonly string[] {
  return [cpuHours.toFixed(2), gpuHours.toFixed(2)];
}

export function periodNote({ firstDay, lastDay }: HoursView): string {
  const end = lastDay === null ? "until now" : `through ${lastDay}`;
  return `Hours from ${firstDay ?? "the first kept day"} ${end}, in UTC.`;
}
