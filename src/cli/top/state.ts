import type { CallerView } from "../../core/access/caller.ts";
import type { StepView } from "../../core/group/view.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import type { UsageView } from "../../core/task/usage-view.ts";
import { rowName } from "../ps/ps-table.ts";
import type { Line } from "./styled.ts";

export interface Size {
  readonly columns: number;
  readonly rows: number;
}

export const tabs = ["tasks", "nodes", "schedules"] as const;
export type Tab = (typeof tabs)[number];

/** Identifies what a page shows. `id` is a task's id, or the name of a node or schedule. */
export type Place =
  | { readonly kind: Tab }
  | { readonly kind: "members"; readonly id: string; readonly step?: string }
  | { readonly kind: "steps" | "log" | "node-tasks" | "runs"; readonly id: string }
  | { readonly kind: "task-details" | "node-details" | "schedule-details"; readonly id: string };

export type Row = { readonly key: string } & (
  | { readonly kind: "task"; readonly task: TaskView }
  | { readonly kind: "node"; readonly node: NodeView }
  | { readonly kind: "schedule"; readonly schedule: ScheduleView }
  | { readonly kind: "step"; readonly step: StepView; readonly run: string }
  /** Stands for the tasks that were not loaded. A search does not count them. */
  | { readonly kind: "more"; readonly word: string; readonly count: number | undefined }
);

export interface Content {
  /** The task, node or schedule that the page is about. */
  readonly subject?: Row | undefined;
  readonly rows?: readonly Row[];
  /** The filter that the node has already applied to `rows`. */
  readonly search?: string;
  /** Details; on a log page, why the task has not started. */
  readonly text?: readonly Line[];
}

export const scopes = ["all", "active", "failed", "ended"] as const;
export type Scope = (typeof scopes)[number];

export interface Page {
  readonly place: Place;
  readonly title: string;
  readonly filter: string;
  readonly scope: Scope;
  /** Tasks to load for each group of states. */
  readonly limit: number;
  readonly content?: Content | undefined;
  readonly error?: string | undefined;
  /** A row's key, never its number. It is undefined before the first rows, and null for none. */
  readonly selected?: string | null | undefined;
  /** Whether the user chose the selection. Only then does the list scroll to follow it. */
  readonly isChosen: boolean;
  /** The first visible row or line. */
  readonly top: number;
  readonly log?: readonly Line[] | undefined;
  readonly logError?: string | undefined;
  /** The log as it was when the user scrolled up, so that it holds still. */
  readonly frozenLog?: readonly Line[] | undefined;
}

export interface Overview {
  readonly nodes: readonly NodeView[];
  readonly counts: Readonly<Record<"running" | "held" | "waiting" | "blocked" | "failed", number>>;
}

/** Fixed when the user is asked, so that nothing can change it before the answer. */
export interface Action {
  readonly verb:
    | "cancel"
    | "retry"
    | "pause"
    | "resume"
    | "run"
    | "pause-schedule"
    | "resume-schedule"
    | "cordon"
    | "uncordon";
  readonly id: string;
  readonly question: string;
}

export type Mode =
  | { readonly kind: "browse" }
  | { readonly kind: "filter"; readonly text: string }
  | { readonly kind: "confirm"; readonly action: Action }
  | { readonly kind: "help"; readonly top: number };

export interface Message {
  readonly text: string;
  readonly tone: "plain" | "green" | "yellow" | "red";
}

export interface State {
  readonly url: string;
  readonly tab: Tab;
  /** For each tab, the current page and then those to go back to. */
  readonly pages: Readonly<Record<Tab, readonly [Page, ...Page[]]>>;
  readonly mode: Mode;
  /** Undefined if the node does not say. */
  readonly caller?: CallerView | undefined;
  readonly overview?: Overview | undefined;
  /** Of the running tasks on the current page. */
  readonly usage?: UsageView | undefined;
  /** Shown until the next key. */
  readonly message?: Message | undefined;
  /** Set while the node does not respond: when it last did. */
  readonly lostSince?: number | undefined;
}

/** The first limit is more than a screen has rows. The second keeps a refresh affordable. */
const limitFirst = 100;
export const limitMax = 3_200;

export function newPage(place: Place, title: string): Page {
  return { place, title, filter: "", scope: "all", limit: limitFirst, isChosen: false, top: 0 };
}

export function initialState(url: string): State {
  const pages = {
    tasks: [newPage({ kind: "tasks" }, "Tasks")],
    nodes: [newPage({ kind: "nodes" }, "Nodes")],
    schedules: [newPage({ kind: "schedules" }, "Schedules")],
  } as const;
  return { url, tab: "tasks", pages, mode: { kind: "browse" } };
}

export function pageOf(state: State): Page {
  return state.pages[state.tab][0];
}

export function withPages(state: State, pages: readonly [Page, ...Page[]]): State {
  return { ...state, pages: { ...state.pages, [state.tab]: pages } };
}

export function withPage(state: State, changes: Partial<Page>): State {
  const [page, ...earlier] = state.pages[state.tab];
  return withPages(state, [{ ...page, ...changes }, ...earlier]);
}

export function isTaskList({ kind }: Place): boolean {
  return kind === "tasks" || kind === "members" || kind === "node-tasks" || kind === "runs";
}

export function isText({ kind }: Place): boolean {
  return kind === "log" || kind.endsWith("-details");
}

/** In lower case. It applies while it is being typed. */
export function filterOf(state: State): string {
  return (state.mode.kind === "filter" ? state.mode.text : pageOf(state).filter).toLowerCase();
}

export function rowsOf(state: State): readonly Row[] {
  const { rows = [], search = "" } = pageOf(state).content ?? {};
  const filter = filterOf(state);
  if (filter === search.toLowerCase()) return rows;
  return rows.filter((row) => searchable(row).join("\n").toLowerCase().includes(filter));
}

/** For a task, its name as it is shown, and the fields that the node searches. */
function searchable(row: Row): readonly (string | null)[] {
  switch (row.kind) {
    case "task": {
      const { id, name, type, key, tags, labels, defaultEnv } = row.task;
      const pairs = Object.entries(labels).map((pair) => pair.join("="));
      return [
        rowName(row.task),
        id,
        name,
        type,
        key,
        ...tags,
        ...pairs,
        ...Object.values(defaultEnv),
      ];
    }
    case "node":
      return [row.node.name, row.node.state, ...row.node.tags];
    case "schedule":
      return [row.schedule.name, row.schedule.state, row.schedule.when, row.schedule.task.type];
    case "step":
      return [row.step.name, row.step.state, row.step.type];
    case "more":
      return [];
  }
}

export function ownerOf(row: Row | undefined): string | undefined {
  if (row?.kind === "schedule") return row.schedule.owner;
  return row?.kind === "task" ? row.task.owner : undefined;
}

/** The row that keys act on. If the selected row is gone, no other takes its place. */
export function targetOf(state: State): Row | undefined {
  const { place, content, selected } = pageOf(state);
  return isText(place) ? content?.subject : rowsOf(state).find(({ key }) => key === selected);
}
