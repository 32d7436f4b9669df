import { useEffect, useRef, useState } from "preact/hooks";

import type { MemberView } from "../../../core/group/view.ts";
import type { GroupCounts } from "../../../core/task/group-view.ts";
import { statedReason, type TaskState } from "../../../core/task/state.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { link, withQuery } from "../../api/urls.ts";
import { onTask, useQuery } from "../../api/use-query.ts";
import { iconOf, StateBadge, stateText, toneOf } from "../../ui/badge.tsx";
import { Icon } from "../../ui/icon.tsx";
import { Elapsed } from "../../ui/time.tsx";

/** Such as `#3 cat.jpg`. The item of a range is its index, so it is not repeated. */
export function memberLabel({ index, item }: Pick<TaskView, "index" | "item">): string {
  return item === null || item === String(index) ? `#${index}` : `#${index} ${item}`;
}

/** An item has the id of its pack. */
export function memberLink(id: string, index: number | null, isItem: boolean): string {
  return withQuery(link("tasks", id), isItem && index !== null ? { item: index } : {});
}

export function reasonOf(task: TaskView): string | undefined {
  const { exitCode, signal } = task;
  const reason = statedReason(task);
  if (reason !== null) return reason;
  if (signal !== null) return `killed by ${signal}`;
  return exitCode ? `exited with code ${exitCode}` : undefined;
}

const legend: readonly (readonly [keyof GroupCounts, TaskState])[] = [
  ["succeeded", "SUCCESS"],
  ["failed", "ERROR"],
  ["running", "RUNNING"],
  ["cancelled", "STOPPED"],
  ["skipped", "SKIPPED"],
  ["waiting", "WAITING"],
];

export function Legend({ counts }: { readonly counts: GroupCounts }) {
  return (
    <ul class="group-legend">
      {legend
        .filter(([name]) => counts[name] > 0)
        .map(([name, state]) => (
          <li key={name}>
            <span class="members-cell" data-tone={toneOf(state)} data-state={state}>
              <Mark state={state} />
            </span>
            <strong class="number">{counts[name].toLocaleString("en")}</strong> {name}
          </li>
        ))}
    </ul>
  );
}

/** The two common states have no mark, so that the others stand out. */
function Mark({ state }: { readonly state: TaskState }) {
  return state === "SUCCESS" || state === "WAITING" ? null : <Icon name={iconOf(state)} />;
}

interface GridProps {
  readonly members: readonly MemberView[];
  readonly total: number;
  readonly isPacked: boolean;
}

/** One tab stop. The arrow keys, Home and End move within it. */
export function MemberGrid({ members, total, isPacked }: GridProps) {
  const grid = useRef<HTMLDivElement>(null);
  const [focused, setFocused] = useState(0);
  const [pointed, setPointed] = useState<{ place: number; cell: HTMLElement }>();
  const size = total <= 60 ? "large" : total <= 300 ? "medium" : "small";
  const tabStop = Math.min(focused, members.length - 1);

  function point({ target, type }: Event): void {
    const cell = target instanceof Element && target.closest<HTMLElement>(".members-cell");
    if (!cell) return;
    const place = Number(cell.dataset["place"]);
    setPointed({ place, cell });
    if (type === "focusin") setFocused(place);
  }

  function onKeyDown(event: KeyboardEvent): void {
    if (event.key === "Escape") setPointed(undefined);
    if (grid.current === null || event.altKey) return;
    const columns = getComputedStyle(grid.current).gridTemplateColumns.split(" ").length;
    const moves: Readonly<Record<string, number>> = {
      ArrowLeft: tabStop - 1,
      ArrowRight: tabStop + 1,
      ArrowUp: tabStop - columns,
      ArrowDown: tabStop + columns,
      Home: 0,
      End: members.length - 1,
    };
    const to = moves[event.key];
    if (to === undefined) return;
    event.preventDefault();
    (grid.current.children[to] as HTMLElement | undefined)?.focus();
  }

  const member = pointed && members[pointed.place];
  return (
    <div class="members-area" onPointerLeave={() => setPointed(undefined)}>
      <div
        ref={grid}
        class="members-grid"
        role="group"
        aria-label="Members"
        data-size={size}
        onPointerOver={point}
        onFocusIn={point}
        onFocusOut={() => setPointed(undefined)}
        onKeyDown={onKeyDown}
      >
        {members.map(({ index, state, task }, place) => (
          <a
            key={index}
            class="members-cell"
            {...(task === null ? { role: "img" } : { href: memberLink(task, index, isPacked) })}
            aria-label={`${index}: ${stateText(state)}`}
            tabIndex={place === tabStop ? 0 : -1}
            data-place={place}
            data-tone={toneOf(state)}
            data-state={state}
          >
            <Mark state={state} />
            {size === "large" && <span class="truncate">{index}</span>}
          </a>
        ))}
      </div>
      {member && (
        <Tooltip key={member.index} member={member} cell={pointed.cell} isItem={isPacked} />
      )}
    </div>
  );
}

const tooltipWidthPx = 260;
/** A pointer that only passes over a cell causes no request. */
const restMs = 80;

interface TooltipProps {
  readonly member: MemberView;
  readonly cell: HTMLElement;
  readonly isItem: boolean;
}

function Tooltip({ member, cell, isItem }: TooltipProps) {
  const { index, state, task: id } = member;
  const [isResting, setResting] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setResting(true), restMs);
    return () => clearTimeout(timer);
  }, []);
  const item = isItem ? index : undefined;
  const { data: task } = useQuery("GET /task/:id", isResting && id ? { id, item } : undefined, {
    on: onTask(id ?? ""),
  });
  const room = cell.offsetParent?.clientWidth ?? 0;
  const left = Math.max(0, Math.min(cell.offsetLeft - 12, room - tooltipWidthPx));
  return (
    <div
      class="members-tooltip"
      role="tooltip"
      style={{ left: `${left}px`, top: `${cell.offsetTop}px`, width: `${tooltipWidthPx}px` }}
    >
      <strong>{memberLabel(task ?? { index, item: null })}</strong>
      <span class="row muted">
        <StateBadge state={state} />
        {id === null && "Not started"}
        {task?.startedAt && (
          <span>
            <Elapsed of={task} /> on {task.node}
          </span>
        )}
      </span>
      {task && reasonOf(task) && <span class="muted">{reasonOf(task)}</span>}
    </div>
  );
}
