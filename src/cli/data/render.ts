import { bytesText } from "../../core/bytes.ts";
import type { DataSetView, DataVersionView } from "../../core/data/view.ts";
import { referenceText } from "../../core/spec/data-use.ts";
import { countText } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { age } from "../../present/times.ts";
import { type ListScreen, renderTable } from "../present/table.ts";

const headings = ["FILES", "SIZE", "AGE", "NODES"];

function cellsOf(version: DataVersionView, now: number): readonly string[] {
  const { files, bytes, createdAt, nodes } = version;
  return [countText(files), bytesText(bytes), age(createdAt, now), nodes.join(",") || "-"];
}

export function renderDataSets(sets: readonly DataSetView[], screen: ListScreen): string {
  const rows = sets.flatMap(({ owner, shared, versionCount, versions }) =>
    versions.map((newest) => [
      referenceText(newest),
      countText(versionCount),
      shared ? `${owner} (shared)` : owner,
      ...cellsOf(newest, screen.now),
    ]),
  );
  return renderTable(["NEWEST", "VERSIONS", "OWNER", ...headings], rows, screen);
}

export function renderVersions({ versions }: DataSetView, screen: ListScreen): string {
  const rows = versions.map((version) => [
    referenceText(version),
    version.createdBy,
    ...cellsOf(version, screen.now),
  ]);
  return renderTable(["VERSION", "BY", ...headings], rows, screen);
}

/** An outage can affect thousands of versions. */
const notesMax = 10;

export function problemNotes(sets: readonly DataSetView[]): readonly string[] {
  const notes = sets.flatMap(({ name, problems }) =>
    problems.map(({ version, text }) => harmless(`${name}@${version} ${text}.`)),
  );
  if (notes.length <= notesMax) return notes;
  return [...notes.slice(0, notesMax), `--json lists all ${countText(notes.length)} problems.`];
}
