import { useEffect, useState } from "preact/hooks";

import { BlanketError } from "../../../core/errors.ts";
import type { MembersView } from "../../../core/group/view.ts";
import { limits } from "../../../core/limits.ts";
import type { GroupCounts, GroupView } from "../../../core/task/group-view.ts";
import type { TaskState } from "../../../core/task/state.ts";
import { api } from "../../api/request.ts";
import { link, withQuery } from "../../api/urls.ts";
import { onTask, type QueryOptions, useLoader, useQuery } from "../../api/use-query.ts";
import { useNumberParameter, useParameterChange } from "../../app/parameters.ts";
import { usePlaceNote } from "../../app/place.ts";
import { Icon } from "../../ui/icon.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import { Legend, MemberGrid } from "./member-grid.tsx";
import { type Listed, loadItems, MemberList } from "./member-list.tsx";
import { Results } from "./results.tsx";

import "./members.css";

interface MembersProps {
  readonly group: string;
  /** Set for an array step of a workflow run. */
  readonly step?: string;
  readonly counts: GroupCounts & Pick<GroupView, "pack">;
}

const pageSize = limits.memberStatesMax;
/** The node scans all members for each request, so a larger array does not follow events. */
const liveMembersMax = 50_000;
const failuresShownMax = 10;

function liveOptions({ group, counts }: MembersProps): QueryOptions {
  return counts.total > liveMembersMax ? { everyMs: 3_000 } : { on: onTask(group) };
}

/** The view of a step does not say so, but each of its members does. */
function useIsPacked({ step, counts }: MembersProps, view: MembersView | undefined): boolean {
  const id = step && view?.members.find(({ task }) => task !== null)?.task;
  const member = useQuery("GET /task/:id", id ? { id } : undefined, { keepsPrevious: true });
  return (counts.pack ?? member.data?.pack) !== undefined;
}

/** The offset of the page. It opens where the work is, and stays there until the user moves it. */
function usePage({ step = "", counts: { total, waiting } }: MembersProps) {
  const [busyAt] = useState(waiting > 0 ? total - waiting : 0);
  const openedAt: number = usePlaceNote(`members ${step}`, (): number => openedAt) ?? busyAt;
  const [chosen] = useNumberParameter("offset", openedAt);
  const change = useParameterChange();
  const position = Math.max(0, Math.min(chosen, total - 1));
  // The URL also names the page that it opened on, because a copied link would open on another.
  return [position - (position % pageSize), (offset: number) => change({ offset })] as const;
}

/** An array: a grid of its members, a map of all pages, the first failures and results. */
export function Members(props: MembersProps) {
  const { group, step, counts } = props;
  const [offset, setOffset] = usePage(props);
  const query = useQuery(
    "GET /task/:id/members",
    { id: group, step, offset },
    { ...liveOptions(props), keepsPrevious: true },
  );
  const isPacked = useIsPacked(props, query.data);
  // The items of a running pack end without events.
  useEffect(() => {
    if (isPacked && counts.total <= liveMembersMax) query.refresh();
  }, [counts.succeeded, counts.failed]);
  if (counts.total === 0) return <Empty icon="grid" title="This array has no items" />;
  return (
    <div class="stack members">
      <Legend counts={counts} />
      <Loaded query={query}>
        {(view) => (
          <>
            {view.total > pageSize && <Pager view={view} offset={offset} onMove={setOffset} />}
            <MemberGrid members={view.members} total={view.total} isPacked={isPacked} />
          </>
        )}
      </Loaded>
      {counts.failed > 0 && <Failures {...props} isPacked={isPacked} />}
      <Results key={`${group} ${step}`} {...props} isPacked={isPacked} />
    </div>
  );
}

function Pager(props: {
  readonly view: MembersView;
  readonly offset: number;
  readonly onMove: (offset: number) => void;
}) {
  const { view, offset, onMove } = props;
  const partSize = view.parts[0]?.total ?? pageSize;
  const range = (from: number, size: number): string =>
    `${(from + 1).toLocaleString("en")}–${Math.min(view.total, from + size).toLocaleString("en")}`;
  return (
    <div class="members-pager">
      <div class="members-map">
        {view.parts.map((part, place) => (
          <span
            key={place}
            data-current={place === Math.floor(offset / partSize) || undefined}
            style={{ flexGrow: part.total }}
          >
            <PartBar part={part} />
          </span>
        ))}
        <input
          type="range"
          aria-label="Page of members"
          aria-valuetext={range(offset, pageSize)}
          max={view.total - 1}
          step={pageSize}
          value={offset}
          onInput={(event) => onMove(event.currentTarget.valueAsNumber)}
        />
      </div>
      <div class="row">
        <span class="muted number">{range(offset, pageSize)}</span>
        <button
          type="button"
          class="button icon members-previous"
          aria-label="Previous page"
          disabled={offset === 0}
          onClick={() => onMove(offset - pageSize)}
        >
          <Icon name="chevron" />
        </button>
        <button
          type="button"
          class="button icon"
          aria-label="Next page"
          disabled={offset + pageSize >= view.total}
          onClick={() => onMove(offset + pageSize)}
        >
          <Icon name="chevron" />
        </button>
      </div>
    </div>
  );
}

function PartBar({ part }: { readonly part: GroupCounts }) {
  const shares = [
    ["success", part.succeeded],
    ["neutral", part.cancelled],
    ["active", part.running],
    ["danger", part.failed],
  ] as const;
  return shares
    .filter(([, count]) => count > 0)
    .map(([tone, count]) => (
      <span key={tone} data-tone={tone} style={{ height: `${(100 * count) / part.total}%` }} />
    ));
}

/** A group counts every end but a success or a cancel as a failure. */
const failedStates: readonly TaskState[] = ["ERROR", "TIMEDOUT", "LOST", "EXPIRED", "SKIPPED"];

function failureFilter({ group: parent, step }: MembersProps) {
  return { parent, step, states: failedStates.join(","), retried: false };
}

/** A pack stands for its items if the node cannot list them, or if none of them is to blame. */
async function failuresIn(pack: Listed): Promise<readonly Listed[]> {
  const items = await loadItems(pack).catch((error: unknown) => {
    if (error instanceof BlanketError) return [];
    throw error;
  });
  // An item is skipped because of the failures of others.
  const failed = items.filter(({ state }) => state !== "SKIPPED" && failedStates.includes(state));
  return failed.length === 0 && failedStates.includes(pack.state) ? [pack] : failed;
}

async function loadFailedItems(props: MembersProps, limit: number, signal: AbortSignal) {
  const filter = failureFilter(props);
  const found: Listed[] = [];
  const isDone = () => signal.aborted || found.length >= Math.min(limit, props.counts.failed);
  // A pack that runs or was cancelled can have failed items too.
  for (const query of [{ limit }, { states: "RUNNING,STOPPED", limit: limits.activeMembersMax }]) {
    if (isDone()) break;
    for (const pack of await api("GET /task/", { ...filter, ...query })) {
      if (isDone()) break;
      found.push(...(await failuresIn(pack)));
    }
  }
  return found.toSorted((a, b) => (a.index ?? 0) - (b.index ?? 0)).slice(0, limit);
}

function Failures(props: MembersProps & { readonly isPacked: boolean }) {
  const { counts, isPacked } = props;
  const filter = failureFilter(props);
  const [asked, setLimit] = useNumberParameter("failures", failuresShownMax);
  const limit = Math.max(failuresShownMax, Math.min(asked, pageSize));
  // Items take a request for each pack, so they follow the count and not every event.
  const query = useLoader<readonly Listed[]>(
    JSON.stringify([filter, limit, isPacked]),
    (signal) =>
      isPacked ? loadFailedItems(props, limit, signal) : api("GET /task/", { ...filter, limit }),
    { ...(!isPacked && liveOptions(props)), keepsPrevious: true },
  );
  useEffect(() => {
    if (isPacked) query.refresh();
  }, [Math.min(limit, counts.failed)]);
  return (
    <Loaded query={query}>
      {(tasks) => (
        <section class="members-failures" aria-label="Failures">
          <h2>Failures</h2>
          <MemberList members={tasks} />
          {counts.failed > tasks.length && tasks.length === limit && (
            <div class="row">
              {limit < pageSize && (
                <button type="button" class="button" onClick={() => setLimit(10 * limit)}>
                  Show more
                </button>
              )}
              <a href={withQuery(link("tasks"), filter)}>
                {isPacked
                  ? "All failed packs"
                  : `All ${counts.failed.toLocaleString("en")} failures`}
              </a>
            </div>
          )}
        </section>
      )}
    </Loaded>
  );
}
