import { bodyHeight } from "./frame.ts";
import { helpLines } from "./help.ts";
import { filterOf, isText, pageOf, rowsOf, withPage, type Size, type State } from "./state.ts";
import { textOf, wrap, type Line } from "./styled.ts";

const clamp = (value: number, most: number): number => Math.max(Math.min(value, most), 0);

/** The number of rows by which a key moves, or undefined if it is not a movement. */
export function stepOf(state: State, key: string, size: Size): number | undefined {
  const page = Math.max(bodyHeight(state, size) - 1, 1);
  const steps: readonly (readonly [number, ...string[]])[] = [
    [1, "down", "j"],
    [-1, "up", "k"],
    [page, "page-down", "ctrl-f", " "],
    [-page, "page-up", "ctrl-b"],
    [Math.ceil(page / 2), "ctrl-d"],
    [-Math.ceil(page / 2), "ctrl-u"],
    [Infinity, "end", "G"],
    [-Infinity, "home", "g"],
  ];
  return steps.find((keys) => keys.includes(key))?.[0];
}

/** Returns undefined if the key is not a movement. */
export function scrollHelp(state: State, key: string, size: Size): State | undefined {
  const step = stepOf(state, key, size);
  if (step === undefined || state.mode.kind !== "help") return undefined;
  const top = clamp(state.mode.top + step, helpLines.length - bodyHeight(state, size));
  return { ...state, mode: { kind: "help", top } };
}

export function moveBy(state: State, step: number, size: Size): State {
  const { place, selected, top, log, frozenLog } = pageOf(state);
  if (isText(place)) {
    const last = Math.max(textLines(state, size.columns).length - bodyHeight(state, size), 0);
    const isFollowing = place.kind === "log" && frozenLog === undefined;
    const next = clamp((isFollowing ? last : top) + step, last);
    return withPage(state, { top: next, frozenLog: next < last ? (frozenLog ?? log) : undefined });
  }
  const rows = rowsOf(state);
  const index = rows.findIndex(({ key }) => key === selected);
  const next = index < 0 && Math.abs(step) === 1 ? top : Math.max(index, 0) + step;
  const row = rows[clamp(next, rows.length - 1)];
  return row === undefined ? state : withPage(state, { selected: row.key, isChosen: true });
}

/** Scrolls so that the selection is visible. Call it after any change, before drawing. */
export function settle(state: State, size: Size): State {
  const page = pageOf(state);
  if (isText(page.place) || state.mode.kind === "help" || state.mode.kind === "filter")
    return state;
  const rows = rowsOf(state);
  const height = bodyHeight(state, size);
  const selected = page.selected === undefined ? rows[0]?.key : page.selected;
  const index = rows.findIndex(({ key }) => key === selected);
  // A list that is only being watched stays at its top when the first task ends and sinks.
  if (!page.isChosen)
    return withPage(state, { selected: index < height ? selected : null, top: 0 });
  const top = index < 0 ? page.top : Math.max(Math.min(page.top, index), index - height + 1);
  return withPage(state, { top: clamp(top, rows.length - height) });
}

/** The filtered and wrapped lines of a text page. `count` limits the work to the last ones. */
export function textLines(state: State, columns: number, count = Infinity): readonly Line[] {
  const { frozenLog, log = [], content } = pageOf(state);
  const filter = filterOf(state);
  const all = frozenLog ?? (log.length > 0 ? log : (content?.text ?? []));
  const lines = filter ? all.filter((line) => textOf(line).toLowerCase().includes(filter)) : all;
  return lines
    .slice(-count)
    .flatMap((line) => wrapOnce(line, columns))
    .slice(-count);
}

const wrapped = new WeakMap<Line, { readonly columns: number; readonly lines: readonly Line[] }>();

function wrapOnce(line: Line, columns: number): readonly Line[] {
  const known = wrapped.get(line);
  if (known?.columns === columns) return known.lines;
  const lines = wrap(line, columns);
  wrapped.set(line, { columns, lines });
  return lines;
}
