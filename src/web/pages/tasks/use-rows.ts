import { useEffect, useRef, useState } from "preact/hooks";

import type { Params } from "../../../client/api/endpoint.ts";
import { api } from "../../api/request.ts";
import { onTasks, type Query, useLoader } from "../../api/use-query.ts";
import { changed, fieldsOf, type Filter, queryOf } from "./filter.ts";
import {
  afterStep,
  cursorOf,
  nextStep,
  type Range,
  refreshed,
  type RowWindow,
  type Step,
} from "./row-window.ts";

type Changes = Params<"GET /task/">;

export function listTasks(filter: Filter, changes: Changes, signal?: AbortSignal) {
  return api("GET /task/", { ...fieldsOf(filter), ...changes }, undefined, { signal });
}

export interface Rows extends Query<RowWindow> {
  /** The list has only tasks created before this time. Set while it is held. */
  readonly before: string | undefined;
  /** The rows are still those of the previous filter. */
  readonly isStale: boolean;
  /** Loads the newest tasks, even if the list is held. */
  restart(): void;
}

interface Loaded {
  readonly key: string;
  readonly window: RowWindow;
  readonly before: string | undefined;
}

const topRowsMin = 40;
/** Keeps the URL with their ids under the 8 KiB that proxies accept. */
const refreshedRowsMax = 150;

/**
 * The rows in and around `range`. The list follows the newest tasks unless it `isHeld`. A held list
 * keeps every row in its place, and only updates what the visible ones show.
 */
export function useRows(filter: Filter, range: Range, isHeld: boolean): Rows {
  const [loaded, setLoaded] = useState<Loaded>();
  const [restarts, setRestarts] = useState(0);
  const key = `${restarts}${queryOf(filter)}`;
  const isStale = loaded?.key !== key;
  const held = isHeld && !isStale && loaded.before !== undefined ? loaded : undefined;

  function update(change: (window: RowWindow) => RowWindow): void {
    setLoaded((last) =>
      last?.key === key && last.before === held?.before
        ? { ...last, window: change(last.window) }
        : last,
    );
  }

  async function load(signal: AbortSignal): Promise<void> {
    if (held === undefined) {
      const limit = Math.min(Math.max(topRowsMin, range.to + 1), refreshedRowsMax);
      const rows = await listTasks(filter, { reverseSort: true, limit }, signal);
      const before = rows[0] && new Date(Date.parse(rows[0].createdAt) + 1).toISOString();
      const window = { start: 0, rows, isAtEnd: rows.length < limit };
      if (!signal.aborted) setLoaded({ key, window, before });
      return;
    }
    const ids = visibleIds(held.window, range);
    const tasks = ids.length === 0 ? [] : await listTasks([], { ids }, signal);
    if (!signal.aborted) update((window) => refreshed(window, ids, tasks));
  }

  const { error, refresh } = useLoader(`${key} ${held !== undefined}`, load, { on: onTasks });
  const wanted = held && `${range.from} ${range.to}`;
  useEffect(() => {
    if (wanted) refresh();
  }, [wanted]);
  const stepError = useSteps(
    changed(filter, { createdBefore: held?.before ?? "" }),
    held?.window,
    range,
    update,
  );
  return {
    data: isStale && error ? undefined : loaded?.window,
    error: error ?? stepError,
    refresh,
    before: held?.before,
    isStale,
    restart: () => setRestarts((count) => count + 1),
  };
}

function visibleIds({ start, rows }: RowWindow, { from, to }: Range): readonly string[] {
  const visible = rows.slice(Math.max(0, from - start), Math.max(0, to - start + 1));
  return visible.slice(0, refreshedRowsMax).map(({ id }) => id);
}

/** Moves the window towards the range, one request at a time. Returns the last step's error. */
function useSteps(
  filter: Filter,
  window: RowWindow | undefined,
  range: Range,
  update: (change: (window: RowWindow) => RowWindow) => void,
): Error | undefined {
  const isBusy = useRef(false);
  const [error, setError] = useState<Error>();
  const [steps, setSteps] = useState(0);
  useEffect(() => {
    const step = window && nextStep(window, range);
    if (isBusy.current) return;
    if (!window || !step) return setError(undefined);
    isBusy.current = true;
    listTasks(filter, pageOf(step)).then(
      (tasks) => {
        isBusy.current = false;
        update((now) => (hasSameEdges(now, window) ? afterStep(now, step, tasks) : now));
        setSteps((count) => count + 1);
      },
      // The next refresh changes the window, which repeats the step.
      (failure: Error) => {
        isBusy.current = false;
        setError(failure);
      },
    );
  }, [window, range.from, range.to, steps]);
  return error;
}

function hasSameEdges(a: RowWindow, b: RowWindow): boolean {
  return a.start === b.start && a.rows.at(-1)?.id === b.rows.at(-1)?.id;
}

function pageOf(step: Step): Changes {
  const page = { limit: step.limit, reverseSort: step.kind !== "newer" };
  if (step.kind === "jump") return { ...page, offset: step.offset };
  return { ...page, cursor: cursorOf(step.edge) };
}
