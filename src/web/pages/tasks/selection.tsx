import { useRef, useState } from "preact/hooks";

import { BulkAction } from "./bulk-actions.tsx";
import { changed, type Filter, valueOf } from "./filter.ts";
import type { Listed } from "./row-window.ts";

export interface Selection {
  /** `all` stands for every matching task, including those that are not loaded. */
  readonly chosen: ReadonlySet<string> | "all";
  readonly isEmpty: boolean;
  has(id: string): boolean;
  /** With `isRange`, also the rows between this one and the one toggled before. */
  toggle(id: string, rows: readonly Listed[], isRange?: boolean): void;
  set(chosen: readonly string[] | "all"): void;
}

const nothing: ReadonlySet<string> = new Set();

/** The selection belongs to one filter, so that no action reaches a task that is out of sight. */
export function useSelection(query: string): Selection {
  const [state, setState] = useState<{ query: string; chosen: Selection["chosen"] }>();
  const lastToggled = useRef<string | undefined>(undefined);
  if (state !== undefined && state.query !== query) setState(undefined);
  const chosen = state?.query === query ? state.chosen : nothing;
  const has = (id: string) => chosen === "all" || chosen.has(id);
  return {
    chosen,
    isEmpty: chosen !== "all" && chosen.size === 0,
    has,
    toggle(id, rows, isRange) {
      if (chosen === "all") return;
      const ids = rows.filter((row) => !row.isRemoved).map((row) => row.id);
      const [here, last] = [ids.indexOf(id), ids.indexOf(lastToggled.current ?? "")];
      const range =
        isRange && last >= 0 ? ids.slice(Math.min(here, last), Math.max(here, last) + 1) : [id];
      const next = new Set(chosen);
      for (const each of range) next[has(id) ? "delete" : "add"](each);
      lastToggled.current = id;
      setState({ query, chosen: next });
    },
    set: (ids) => setState({ query, chosen: ids === "all" ? ids : new Set(ids) }),
  };
}

interface SelectionBarProps {
  readonly selection: Selection;
  readonly filter: Filter;
  /** Tasks created since then are not selected, because the user has not seen them. */
  readonly before: string | undefined;
  readonly matching: number;
  readonly onDone: () => void;
}

export function SelectionBar({ selection, filter, before, matching, onDone }: SelectionBarProps) {
  const { chosen } = selection;
  const selected = chosen === "all" ? matching : chosen.size;
  const target = {
    selected,
    filter:
      chosen === "all"
        ? changed(filter, before === undefined ? {} : { createdBefore: before })
        : changed([], { ids: [...chosen].join() }),
  };
  // A member is retried or removed only with its group.
  const verbs =
    valueOf(filter, "parent") === "" && valueOf(filter, "step") === ""
      ? (["retry", "cancel", "remove"] as const)
      : (["cancel"] as const);
  return (
    <div class="tasks-selection" role="group" aria-label="Selection">
      <strong class="number">
        {chosen === "all" && "All "}
        {selected.toLocaleString("en")} selected
      </strong>
      {chosen !== "all" && matching > selected && (
        <button type="button" class="button quiet" onClick={() => selection.set("all")}>
          Select all {matching.toLocaleString("en")} matching
        </button>
      )}
      <span class="row">
        {verbs.map((verb) => (
          <BulkAction key={verb} verb={verb} {...target} onDone={onDone} />
        ))}
        <button type="button" class="button quiet" onClick={() => selection.set([])}>
          Clear
        </button>
      </span>
    </div>
  );
}
