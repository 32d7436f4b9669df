import { connection } from "../../api/events.ts";
import { messageOf } from "../../api/request.ts";
import { link } from "../../api/urls.ts";
import { useOwners } from "../../api/use-owners.ts";
import { can, canChange } from "../../app/caller.ts";
import { Command } from "../../ui/copy.tsx";
import { Icon } from "../../ui/icon.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import { tasksText } from "./bulk.ts";
import { FilterBar } from "./filter-bar.tsx";
import { type Filter, withFoldedRuns, withImpliedMembers } from "./filter.ts";
import { SelectionBar } from "./selection.tsx";
import { HeaderRow, MoreRow, PendingRow, TaskRow } from "./task-row.tsx";
import { usePresetCounts } from "./use-counts.ts";
import { type List, useList } from "./use-list.ts";
import { linePx, linesMax } from "./use-virtual-lines.ts";

export function TaskList({ filter: asked }: { readonly filter: Filter }) {
  const filter = withFoldedRuns(withImpliedMembers(asked));
  const list = useList(filter);
  const { rows, counts, selection, lines } = list;
  const owners = useOwnerNames(list);
  const presetCounts = usePresetCounts(
    withImpliedMembers(asked),
    asked.length === 0 ? undefined : counts?.matching,
  );
  function onDone(): void {
    // Only the rows that the user picked can stay where they are.
    if (selection.chosen === "all") list.showNewest();
    selection.set([]);
  }
  return (
    <>
      <FilterBar filter={asked} owners={owners} counts={presetCounts} />
      <div class="card flush grow tasks-list" aria-busy={rows.isStale}>
        <Table list={list} showsOwner={owners.length > 1} />
        {lines === 0 && (
          <div class="tasks-empty">
            <Loaded query={rows}>{() => <NoTasks isFiltered={asked.length > 0} />}</Loaded>
          </div>
        )}
        {counts !== undefined && counts.newer > 0 && (
          <button type="button" class="button primary tasks-newer" onClick={list.showNewest}>
            <Icon name="chevron" />
            {tasksText(counts.newer).replace(" ", " new ")}
          </button>
        )}
        {selection.isEmpty ? (
          <Footer list={list} />
        ) : (
          <SelectionBar
            selection={selection}
            filter={filter}
            before={rows.before}
            matching={list.length}
            onDone={onDone}
          />
        )}
      </div>
    </>
  );
}

function Table({ list, showsOwner }: { readonly list: List; readonly showsOwner: boolean }) {
  const { lines, visible } = list;
  const shown = Array.from(
    { length: Math.max(0, Math.min(visible.to + 1, lines) - visible.from) },
    (_, index) => visible.from + index,
  );
  return (
    <div
      role="table"
      class="tasks-scroller"
      ref={list.scroller}
      data-place="tasks"
      data-place-top={list.returnTop}
      aria-label="Tasks"
      data-shared={showsOwner}
      aria-rowcount={lines + 1}
      style={{ "--line": `${linePx.value}px` }}
    >
      <HeaderRow>{can("submit") && lines > 0 && <SelectAll list={list} />}</HeaderRow>
      <div
        role="rowgroup"
        style={{
          height: `${lines * linePx.value}px`,
          paddingTop: `${Math.min(visible.from, lines) * linePx.value}px`,
        }}
      >
        {shown.map((line) => (
          <ListLine key={keyOf(list, line)} list={list} line={line} />
        ))}
      </div>
    </div>
  );
}

/** The rows show a new owner sooner, and are all that a restricted token can read. */
function useOwnerNames({ rows }: List): readonly string[] {
  const listed = rows.data?.rows.map(({ owner }) => owner) ?? [];
  return [...new Set([...useOwners().map(({ name }) => name), ...listed])].toSorted();
}

/** A member can be in the list twice: on its own, and under its group. */
function keyOf(list: List, line: number): string {
  const { task, fold } = list.lineAt(line);
  return `${fold?.id} ${task?.id ?? line}`;
}

function ListLine({ list, line }: { readonly list: List; readonly line: number }) {
  const { selection, folds, rows } = list;
  const { task, fold } = list.lineAt(line);
  const isCurrent = line === list.current;
  if (task === undefined) {
    const members = fold && folds.membersOf(fold.id);
    if (!fold || !members) return <PendingRow line={line} />;
    return (
      <MoreRow line={line} isCurrent={isCurrent} group={fold.id} isEmpty={members.length === 0} />
    );
  }
  const isOwn = fold === undefined && !task.isRemoved;
  return (
    <TaskRow
      task={task}
      line={line}
      isCurrent={isCurrent}
      isMember={fold !== undefined}
      isSelected={isOwn && canChange(task) ? selection.has(task.id) : undefined}
      isOpen={isOwn && task.group && !task.private ? folds.isOpen(task.id) : undefined}
      onSelect={
        selection.chosen === "all"
          ? undefined
          : (isRange) => selection.toggle(task.id, rows.data?.rows ?? [], isRange)
      }
      onFold={() => folds.toggle(task.id)}
    />
  );
}

function SelectAll({ list: { selection, rows } }: { readonly list: List }) {
  return (
    <label class="tasks-check">
      <input
        type="checkbox"
        aria-label="Select all matching tasks"
        checked={selection.chosen === "all"}
        indeterminate={selection.chosen !== "all" && !selection.isEmpty}
        disabled={rows.isStale}
        onClick={() => selection.set(selection.isEmpty ? "all" : [])}
      />
    </label>
  );
}

function Footer({ list: { rows, counts, lines } }: { readonly list: List }) {
  const isFailing = rows.error !== undefined && lines > 0 && connection.value !== "lost";
  return (
    <div class="tasks-footer muted">
      <span class="truncate">
        {counts !== undefined && tasksText(counts.matching)}
        {lines === linesMax() &&
          `. Filter the list to see more than the newest ${linesMax().toLocaleString("en")}.`}
        {isFailing && (
          <span role="alert">. Could not update the list: {messageOf(rows.error)}</span>
        )}
      </span>
      <span class="tasks-keys wide-only">
        <kbd>j</kbd>
        <kbd>k</kbd> move <kbd>Enter</kbd> open
        {can("submit") && (
          <>
            {" "}
            <kbd>x</kbd> select
          </>
        )}{" "}
        <kbd>/</kbd> search
      </span>
    </div>
  );
}

function NoTasks({ isFiltered }: { readonly isFiltered: boolean }) {
  if (isFiltered) {
    return (
      <Empty icon="search" title="No task matches">
        <a class="button" href={link("tasks")}>
          Clear the filters
        </a>
      </Empty>
    );
  }
  return (
    <Empty icon="list" title="No tasks yet">
      <p>Tasks appear here as soon as they are submitted.</p>
      {can("submit") && (
        <>
          <Command text="blanket run -- echo hello" />
          <a class="button primary" href={link("submit")}>
            Submit a task
          </a>
        </>
      )}
    </Empty>
  );
}
