import { harmless } from "../../present/harmless.ts";
import { offersFor, refusal, taskLabel } from "./actions.ts";
import type { Key } from "./keys.ts";
import { moveBy, scrollHelp, stepOf } from "./scroll.ts";
import {
  isTaskList,
  limitMax,
  newPage,
  pageOf,
  scopes,
  tabs,
  targetOf,
  withPage,
  withPages,
  type Action,
  type Page,
  type Row,
  type Size,
  type State,
} from "./state.ts";

export interface Outcome {
  readonly state: State;
  readonly effect?: "quit" | Action;
}

const browse = { kind: "browse" } as const;
/** Keeps a large paste out of the URL of a search. */
const filterCharactersMax = 200;
/** A new filter or scope is a new list, which starts at its first row. */
const fromStart = { selected: undefined, isChosen: false, top: 0, frozenLog: undefined } as const;

export function handleKey(before: State, key: Key, size: Size): Outcome {
  const state = { ...before, message: undefined };
  const { mode } = state;
  if (mode.kind === "filter") return { state: editFilter(state, mode.text, key) };
  if (typeof key !== "string") return { state: before };
  switch (mode.kind) {
    case "confirm":
      return key === "y" || key === "Y"
        ? { state: tell({ ...state, mode: browse }, "Working…"), effect: mode.action }
        : { state: tell({ ...state, mode: browse }, "Nothing was changed.") };
    case "help":
      return { state: scrollHelp(state, key, size) ?? { ...state, mode: browse } };
    case "browse": {
      if (key === "q" || key === "Q") return { state, effect: "quit" };
      const step = stepOf(state, key, size);
      return {
        state: step === undefined ? (commands[key]?.(state) ?? state) : moveBy(state, step, size),
      };
    }
  }
}

const commands: Readonly<Record<string, (state: State) => State>> = {
  "1": (state) => ({ ...state, tab: "tasks" }),
  "2": (state) => ({ ...state, tab: "nodes" }),
  "3": (state) => ({ ...state, tab: "schedules" }),
  tab: (state) => nextTab(state, 1),
  right: (state) => nextTab(state, 1),
  "shift-tab": (state) => nextTab(state, -1),
  left: (state) => nextTab(state, -1),
  "?": (state) => ({ ...state, mode: { kind: "help", top: 0 } }),
  "/": (state) => ({ ...state, mode: { kind: "filter", text: "" } }),
  s: nextScope,
  escape: back,
  backspace: back,
  enter: (state) => onTarget(state, (row) => open(state, row)),
  d: (state) => onTarget(state, (row) => push(state, detailsPage(row))),
  c: (state) => ask(state, "c"),
  r: (state) => ask(state, "r"),
  p: (state) => ask(state, "p"),
};

function tell(state: State, text: string): State {
  return { ...state, message: { text, tone: "plain" } };
}

function editFilter(state: State, text: string, key: Key): State {
  const typed = (next: string): State => ({
    ...state,
    mode: { kind: "filter", text: harmless(next).slice(0, filterCharactersMax).toWellFormed() },
  });
  if (typeof key !== "string") return typed(text + key.pasted.trim());
  if (key === "escape") return { ...state, mode: browse };
  if (key === "enter") return withPage({ ...state, mode: browse }, { ...fromStart, filter: text });
  if (key === "backspace") return typed(text.replace(/.$/u, ""));
  if (key === "ctrl-u") return typed("");
  if (key === "ctrl-w") return typed(text.replace(/\S*\s*$/, ""));
  return /^.$/u.test(key) ? typed(text + key) : state;
}

function nextTab(state: State, step: number): State {
  return { ...state, tab: tabs.at((tabs.indexOf(state.tab) + step) % tabs.length) ?? state.tab };
}

function nextScope(state: State): State {
  const { place, scope, content } = pageOf(state);
  if (!isTaskList(place)) return state;
  return withPage(state, {
    ...fromStart,
    scope: scopes[(scopes.indexOf(scope) + 1) % scopes.length] ?? scope,
    content: { subject: content?.subject },
  });
}

/** Clears the filter, or else leaves the page, or else lets go of the selection. */
function back(state: State): State {
  const [page, previous, ...earlier] = state.pages[state.tab];
  if (page.filter !== "") return withPage(state, { filter: "", frozenLog: undefined });
  if (previous !== undefined) return withPages(state, [previous, ...earlier]);
  return withPage(state, { ...fromStart, selected: null });
}

function onTarget(state: State, act: (row: Row) => State): State {
  const row = targetOf(state);
  return row === undefined ? tell(state, "Nothing is selected; use ↑ and ↓.") : act(row);
}

function ask(state: State, key: string): State {
  return onTarget(state, (row) => {
    const action = offersFor(state, row).find((offer) => offer.key === key);
    if (action === undefined) return tell(state, refusal(state, row, key));
    return withPage({ ...state, mode: { kind: "confirm", action } }, { isChosen: true });
  });
}

function push(state: State, page: Page | undefined): State {
  const [current, ...earlier] = state.pages[state.tab];
  if (page === undefined) return tell(state, "This row has no task to show.");
  if (page.place.kind === current.place.kind && page.title === current.title) return state;
  return withPages(state, [page, { ...current, isChosen: true }, ...earlier]);
}

function open(state: State, row: Row): State {
  if (row.kind !== "more") return push(state, innerPage(row));
  const { limit, content } = pageOf(state);
  if (limit >= limitMax) return tell(state, "No more tasks can be listed; press / to search.");
  // This row moves to the end of the new tasks, so stay with the one before it.
  const rows = content?.rows ?? [];
  return withPage(state, { limit: limit * 2, selected: rows[rows.indexOf(row) - 1]?.key });
}

function innerPage(row: Exclude<Row, { kind: "more" }>): Page | undefined {
  switch (row.kind) {
    case "task": {
      const { id, group } = row.task;
      const inner = group === null ? "log" : group.kind === "array" ? "members" : "steps";
      const kind = row.task.private ? "task-details" : inner;
      return { ...newPage({ kind, id }, taskLabel(row.task)), content: { subject: row } };
    }
    case "step": {
      const { name, task, counts } = row.step;
      if (task !== null) return newPage({ kind: "log", id: task }, name);
      return counts ? newPage({ kind: "members", id: row.run, step: name }, name) : undefined;
    }
    case "node":
      return newPage({ kind: "node-tasks", id: row.node.name }, row.node.name);
    case "schedule":
      return newPage({ kind: "runs", id: row.key }, row.key);
  }
}

function detailsPage(row: Row): Page | undefined {
  switch (row.kind) {
    case "task":
      return newPage({ kind: "task-details", id: row.key }, "details");
    case "step":
      return row.step.task === null
        ? undefined
        : newPage({ kind: "task-details", id: row.step.task }, "details");
    case "node":
      return newPage({ kind: "node-details", id: row.node.name }, "details");
    case "schedule":
      return newPage({ kind: "schedule-details", id: row.key }, "details");
    case "more":
      return undefined;
  }
}
