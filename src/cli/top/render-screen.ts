import { isFinal } from "../../core/task/state.ts";
import { countText } from "../../present/count.ts";
import { cellsOf, columnsOf, gpuCell, gpuColumn, ownerColumn, type Column } from "./columns.ts";
import { bodyHeight, frameOf } from "./frame.ts";
import { helpLines } from "./help.ts";
import { textLines } from "./scroll.ts";
import {
  filterOf,
  isText,
  ownerOf,
  pageOf,
  rowsOf,
  type Page,
  type Row,
  type Size,
  type State,
} from "./state.ts";
import { clip, pad, span, styles, textOf, widthOf, wrapWords, type Line } from "./styled.ts";

const gap = 2;
/** Before STATE, for both tasks and schedules. */
const ownerIndex = 2;
const nameColumnsMin = 10;

/** Returns exactly `size.rows` lines of at most `size.columns` columns. */
export function renderScreen(state: State, size: Size, now: number): readonly Line[] {
  const { above, below } = frameOf(state, size, now);
  const body = bodyOf(state, size, now);
  const room = size.rows - above.length - below.length;
  const filled = Array.from({ length: room }, (_, row) => body[row] ?? []);
  return [...above, ...filled, ...below].map((line) => clip(line, size.columns));
}

function bodyOf(state: State, size: Size, now: number): readonly Line[] {
  if (state.mode.kind === "help") return helpLines.slice(state.mode.top);
  const lines = isText(pageOf(state).place) ? textBody(state, size) : tableBody(state, size, now);
  if (lines.length > 0) return lines;
  const words = wrapWords(emptyText(pageOf(state), filterOf(state)), styles.dim, size.columns - 2);
  return [[], ...words.map((line) => [span(" "), ...line])];
}

function emptyText(page: Page, filter: string): string {
  const { place, content, scope } = page;
  if ((page.error ?? page.logError) !== undefined) return "";
  if (place.kind === "log" && filter === "") return emptyLogText(page);
  if ((content?.rows ?? content?.text ?? page.log) === undefined) return "Loading…";
  if (filter !== "") return noMatchText(page, filter);
  if (scope !== "all") return `No ${scope} tasks. Press s for other states.`;
  if (place.kind === "schedules") return "No schedules. Add one with `blanket schedule add`.";
  return place.kind === "tasks"
    ? "No tasks. Start one with `blanket run -- COMMAND`."
    : "No tasks.";
}

function noMatchText({ content, filter: applied }: Page, filter: string): string {
  const searched = content?.search?.toLowerCase() ?? filter;
  if (searched === filter) return `Nothing matches "${filter}".`;
  return filter === applied.toLowerCase() ? "Searching…" : "Press Enter to search all tasks.";
}

function emptyLogText({ log, content }: Page): string {
  const hasEnded = content?.subject?.kind === "task" && isFinal(content.subject.task.state);
  if (!hasEnded) return "No output yet.";
  return log === undefined ? "Loading…" : "No output.";
}

function textBody(state: State, size: Size): readonly Line[] {
  const { place, frozenLog, top } = pageOf(state);
  const height = bodyHeight(state, size);
  if (place.kind === "log" && frozenLog === undefined)
    return textLines(state, size.columns, height);
  const lines = textLines(state, size.columns);
  return lines.slice(Math.max(Math.min(top, lines.length - height), 0));
}

function tableBody(state: State, size: Size, now: number): readonly Line[] {
  const { place, selected, top } = pageOf(state);
  const start = state.mode.kind === "filter" ? 0 : top;
  const rows = rowsOf(state).slice(start, start + bodyHeight(state, size));
  if (rows.length === 0) return [];
  const isShared = new Set(rowsOf(state).flatMap((row) => ownerOf(row) ?? [])).size > 1;
  const withOwner = <T>(items: readonly T[], owner: T) =>
    isShared ? items.toSpliced(ownerIndex, 0, owner) : items;
  const hasGpus = rowsOf(state).some((row) => gpuCell(row, state.usage));
  const withGpu = <T>(items: readonly T[], gpu: T) =>
    hasGpus ? items.toSpliced(-1, 0, gpu) : items;
  const columns = withGpu(columnsOf(place), gpuColumn);
  const all = withOwner(hasGpus ? columns.map(besideGpu) : columns, ownerColumn);
  const shown = <T>(items: readonly T[]) =>
    items.filter((_, index) => (all[index]?.from ?? 0) <= size.columns);
  const cells = rows.map((row) => {
    const own = withGpu(
      cellsOf(row, now, state.usage),
      gpuCell(row, state.usage) ?? [span("-", styles.dim)],
    );
    return shown(withOwner(own, [span(ownerOf(row) ?? "")]));
  });
  const widths = widthsOf(shown(all), cells, size.columns - 1);
  const join = (line: readonly Line[]): Line =>
    line.flatMap((cell, index) =>
      index === line.length - 1 ? cell : [...pad(cell, widths[index] ?? 0), span(" ".repeat(gap))],
    );
  const headings = join(shown(all).map(({ title }) => [span(title, styles.bold)]));
  const lines = rows.map((row, index): Line => {
    const line = row.kind === "more" ? moreLine(row) : join(cells[index] ?? []);
    if (row.key !== selected) return [span(" "), ...line];
    return pad([span(`›${textOf(line)}`, styles.selected)], size.columns, styles.selected);
  });
  return [[span(" "), ...headings], ...lines];
}

const gpuRoom = 24;

/** On a narrow terminal, the GPU column takes the place of the usage and the detail. */
function besideGpu(column: Column): Column {
  const { from = 0 } = column;
  return column === gpuColumn || from < (gpuColumn.from ?? 0)
    ? column
    : { ...column, from: from + gpuRoom };
}

function moreLine({ count, word }: Extract<Row, { kind: "more" }>): Line {
  const amount = count === undefined ? "" : `${countText(count)} `;
  return [span(`… ${amount}more ${word} (Enter to load more)`, styles.dim)];
}

function widthsOf(
  columns: readonly Column[],
  cells: readonly (readonly Line[])[],
  room: number,
): readonly number[] {
  const widths = columns.map(({ title, min = 0, max = Infinity, isRest }, index) => {
    if (isRest) return Math.max(title.length, min);
    const widest = Math.max(title.length, min, ...cells.map((row) => widthOf(row[index] ?? [])));
    return Math.min(widest, max);
  });
  const excess = Math.max(widths.reduce((sum, width) => sum + width + gap, -gap) - room, 0);
  return widths.map((width, index) =>
    columns[index]?.isName ? Math.max(width - excess, nameColumnsMin) : width,
  );
}
