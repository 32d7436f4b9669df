import { countText } from "../../present/count.ts";
import { age, ranFor, shortDuration } from "../../present/times.ts";
import { nodeState } from "../present/lists.ts";
import { taskDetail } from "../present/task-detail.ts";
import { sumSlots } from "../ps/ps-table.ts";
import { offersFor } from "./actions.ts";
import { meter, stateSpan } from "./columns.ts";
import {
  isTaskList,
  isText,
  pageOf,
  rowsOf,
  tabs,
  targetOf,
  type Overview,
  type Row,
  type Size,
  type State,
} from "./state.ts";
import { pad, span, spread, styles, widthOf, wrapWords, type Line, type Span } from "./styled.ts";

/** The lines around the body. */
export interface Frame {
  readonly above: readonly Line[];
  readonly below: readonly Line[];
}

/** A lower terminal has no header. */
const headerRowsMin = 10;
const errorLinesMax = 4;

export function frameOf(state: State, size: Size, now: number): Frame {
  const { columns, rows } = size;
  const { content, error, logError } = pageOf(state);
  const isHelp = state.mode.kind === "help";
  const header =
    rows < headerRowsMin ? [] : [overviewLine(state.overview, columns), tabLine(state, columns)];
  const problem = state.lostSince === undefined && !isHelp ? (error ?? logError) : undefined;
  const above = [
    ...header,
    ...lostLines(state, columns, now),
    titleLine(state, columns),
    ...(isHelp || rows < headerRowsMin ? [] : subjectLines(content?.subject, now)),
    ...(problem === undefined ? [] : paragraph(`Error: ${problem}`, "red", columns)),
  ];
  const below = footer(state, columns).slice(-rows);
  return { above: above.slice(0, rows - below.length), below };
}

/** The number of rows or lines that fit, not counting a table's headings. */
export function bodyHeight(state: State, size: Size): number {
  const { above, below } = frameOf(state, size, 0);
  const headings = state.mode.kind === "help" || isText(pageOf(state).place) ? 0 : 1;
  return Math.max(size.rows - above.length - below.length - headings, 1);
}

function paragraph(text: string, style: keyof typeof styles, columns: number): readonly Line[] {
  return wrapWords(text, styles[style], columns - 2)
    .slice(0, errorLinesMax)
    .map((line) => [span(" "), ...line]);
}

const countStyles = {
  running: styles.green,
  waiting: styles.bold,
  held: styles.yellow,
  blocked: styles.bold,
  failed: styles.red,
} as const;

function overviewLine(overview: Overview | undefined, columns: number): Line {
  if (overview === undefined) return [];
  const { nodes, counts } = overview;
  const alive = nodes.filter(({ state }) => state === "alive");
  const total = alive.reduce((sum, { slots }) => sum + slots.total, 0);
  const free = alive.reduce((sum, { slots }) => sum + slots.free, 0);
  const tasks = Object.entries(countStyles).flatMap(([word, style]) => {
    const count = counts[word as keyof typeof counts];
    if (count === 0 && word !== "running" && word !== "waiting") return [];
    return [span(` ${countText(count)}`, count === 0 ? styles.plain : style), span(` ${word} `)];
  });
  const lost = nodes.filter(
    ({ state, sleeps }) => !sleeps && (state === "dead" || state === "suspect"),
  ).length;
  const down = lost === 0 ? [] : [span(`${lost} down `, styles.red)];
  const long = [span(`${sumSlots(nodes)} `), ...down];
  const short = [span(`${free}/${total} free `), ...down];
  const fitting = [[...meter(total - free, total), span(" "), ...long], long].find(
    (slots) => widthOf(tasks) + widthOf(slots) < columns,
  );
  while (tasks.length > 2 && widthOf(tasks) + widthOf(short) >= columns) tasks.splice(-2);
  return spread(tasks, fitting ?? short, columns);
}

function tabLine(state: State, columns: number): Line {
  const names = tabs.map((tab, index) =>
    span(` ${index + 1} ${state.pages[tab].at(-1)?.title} `, tab === state.tab ? styles.tab : {}),
  );
  return spread(names, [span(`${state.url} `, styles.dim)], columns);
}

function lostLines({ lostSince, url }: State, columns: number, now: number): readonly Line[] {
  if (lostSince === undefined) return [];
  const since = shortDuration(Math.floor((now - lostSince) / 1_000) * 1_000);
  const text = ` Reconnecting… no response for ${since} from ${url}`;
  return [pad([span(text, styles.alert)], columns, styles.alert)];
}

function titleLine(state: State, columns: number): Line {
  const [page, ...earlier] = state.pages[state.tab];
  const isHelp = state.mode.kind === "help";
  const path = isHelp ? [] : earlier.toReversed().map(({ title }) => `${title} › `);
  const own = [
    span(isHelp ? "Keys" : page.title, styles.bold),
    ...(isHelp ? [] : remarks(state)).map((remark) => span(`  ${remark}`, styles.accent)),
    span(" "),
  ];
  const start = [span(`─ ${path.join("")}`, styles.dim)];
  const title = [...(widthOf([...start, ...own]) < columns ? start : [span("─ ")]), ...own];
  return [...title, span("─".repeat(Math.max(columns - widthOf(title), 0)), styles.dim)];
}

function remarks(state: State): readonly string[] {
  const { place, scope, filter, content, frozenLog } = pageOf(state);
  const isSearching = isTaskList(place) && filter !== (content?.search ?? filter);
  const rows = rowsOf(state);
  const isOpenEnded = rows.some((row) => row.kind === "more" && row.count === undefined);
  const total = rows.reduce((sum, row) => sum + (row.kind === "more" ? (row.count ?? 0) : 1), 0);
  return [
    scope !== "all" && scope,
    filter !== "" && `/${filter}`,
    content?.rows !== undefined &&
      (isSearching ? "searching…" : `[${countText(total)}${isOpenEnded ? "+" : ""}]`),
    frozenLog !== undefined && "scrolled (G to follow)",
  ].filter((remark) => remark !== false);
}

function factsLine(first: Span, ...facts: readonly (string | false | null)[]): readonly Line[] {
  return [[span(" "), first, ...facts.flatMap((fact) => (fact ? [span(` · ${fact}`)] : []))]];
}

function subjectLines(subject: Row | undefined, now: number): readonly Line[] {
  if (subject?.kind === "task") {
    const { task } = subject;
    const time = task.startedAt
      ? `ran ${ranFor(task, now)}`
      : `created ${age(task.createdAt, now)} ago`;
    const where = task.node && `on ${task.node}`;
    return factsLine(stateSpan(task.state), taskDetail(task, now), where, time, task.type);
  }
  if (subject?.kind === "node") {
    const { slots, tags } = subject.node;
    const free = `${slots.free} of ${slots.total} slots free`;
    return factsLine(span(nodeState(subject.node), styles.bold), free, tags.join(","));
  }
  if (subject?.kind !== "schedule") return [];
  const { state, description, reason } = subject.schedule;
  return factsLine(span(state, styles.bold), description, state !== "PAUSED" && reason);
}

function footer(state: State, columns: number): readonly Line[] {
  const { mode, message } = state;
  const told = message === undefined ? [] : paragraph(message.text, message.tone, columns);
  switch (mode.kind) {
    case "confirm":
      return [...told, ...paragraph(`${mode.action.question} [y/N]`, "question", columns)];
    case "filter": {
      const typed = [span(" /", styles.accent), span(mode.text), span(" ", styles.selected)];
      return [...told, spread(typed, hints(["Enter apply", "Esc cancel"]), columns)];
    }
    case "help":
      return [...told, hints(["Esc close", "↑↓ scroll"])];
    case "browse":
      return [...told, browseHints(state, columns)];
  }
}

/** Drops hints from the end until the rest fit, but keeps the one that leads to all others. */
function browseHints(state: State, columns: number): Line {
  const { place, filter } = pageOf(state);
  const wanted = [
    !isText(place) && "Enter open",
    filter === "" ? state.pages[state.tab].length > 1 && "Esc back" : "Esc clear",
    ...offersFor(state, targetOf(state)).map(({ key, label }) => `${key} ${label}`),
    "/ filter",
    !place.kind.endsWith("-details") && "d details",
    isTaskList(place) && "s states",
  ].filter((hint) => hint !== false);
  const last = hints(["? help", "q quit"]);
  while (wanted.length > 0 && widthOf(hints(wanted)) + widthOf(last) >= columns) wanted.pop();
  return wanted.length === 0 ? last : spread(hints(wanted), last, columns);
}

/** The first word of each hint is its key. */
function hints(texts: readonly string[]): Line {
  return texts.flatMap((text) => {
    const at = text.indexOf(" ");
    return [span(` ${text.slice(0, at)}`, styles.accent), span(`${text.slice(at)} `, styles.dim)];
  });
}
