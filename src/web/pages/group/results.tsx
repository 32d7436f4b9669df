import { useEffect, useMemo, useState } from "preact/hooks";

import { cellsIn, withColumns } from "../../../core/group/csv.ts";
import { resultNames, sortedByCell } from "../../../core/group/results.ts";
import type { MemberView } from "../../../core/group/view.ts";
import type { GroupCounts } from "../../../core/task/group-view.ts";
import { countText } from "../../../present/count.ts";
import { api } from "../../api/request.ts";
import { useLoader } from "../../api/use-query.ts";
import { useNumberParameter, useParameter, useToggleParameter } from "../../app/parameters.ts";
import { StateBadge, stateText } from "../../ui/badge.tsx";
import { Icon } from "../../ui/icon.tsx";
import { Loaded } from "../../ui/states.tsx";
import { memberLink } from "./member-grid.tsx";

interface ResultsProps {
  readonly group: string;
  readonly step?: string;
  readonly counts: GroupCounts;
  readonly isPacked: boolean;
}

interface Order {
  readonly heading: string;
  readonly isDescending: boolean;
}

/** Sorting needs the record of every member, so a larger array loads only on request. */
const liveMembersMax = 2_000;
const pageRows = 50;

async function loadMembers({ group: id, step }: ResultsProps, signal: AbortSignal) {
  const members: MemberView[] = [];
  while (!signal.aborted) {
    const query = { id, step, offset: members.length, items: true, results: true };
    const page = await api("GET /task/:id/members", query);
    members.push(...page.members);
    if (members.length >= page.total || page.members.length === 0) break;
  }
  return members;
}

/** The parameters and results of all members of an array, if any has a result. */
export function Results(props: ResultsProps) {
  const { group, step, counts, isPacked } = props;
  const isLive = counts.total <= liveMembersMax;
  const [isAsked, ask] = useToggleParameter("show", "results");
  const [reloads, setReloads] = useState(0);
  const isWanted = isLive || isAsked;
  const query = useLoader(
    isWanted ? JSON.stringify([group, step, reloads]) : undefined,
    (signal) => loadMembers(props, signal),
    { everyMs: isLive ? 30_000 : Infinity },
  );
  useEffect(() => {
    if (isLive) query.refresh();
  }, [counts.succeeded, counts.failed, counts.cancelled, counts.waiting]);
  const hasResults = query.data?.some(({ result }) => result !== undefined) ?? false;
  if (isLive && !hasResults && query.error === undefined) return null;
  return (
    <section class="members-results" aria-label="Results">
      <div class="row">
        <h2>Results</h2>
        {!isLive && (
          <button
            type="button"
            class="button"
            onClick={isAsked ? () => setReloads(reloads + 1) : ask}
          >
            {isWanted ? "Reload" : "Load"} results
          </button>
        )}
      </div>
      {isWanted && (
        <Loaded query={query}>
          {(members) =>
            hasResults ? (
              <ResultTable members={members} isPacked={isPacked} />
            ) : (
              <p class="muted">No member has written a result to $BLANKET_OUTPUT.</p>
            )
          }
        </Loaded>
      )}
    </section>
  );
}

function tableOf(members: readonly MemberView[]) {
  const parameters = Object.keys(members[0]?.variables ?? {});
  const results = resultNames(members);
  // Parameters include the item, and the item of a range is its index.
  const hasItems = parameters.length === 0 && members.some((one) => one.item !== `${one.index}`);
  const fixed = ["Member", "State", ...(hasItems ? ["Item"] : [])];
  return {
    headings: withColumns(withColumns(fixed, parameters, "row_"), results, "result_"),
    cellsOf: ({ index, state, item = "", variables = {}, result = {} }: MemberView) => [
      String(index),
      stateText(state),
      ...(hasItems ? [item] : cellsIn(variables, parameters)),
      ...cellsIn(result, results),
    ],
  };
}

/** Reads `loss` or `-loss`. An unknown heading sorts by member. */
function orderOf(sort: string, headings: readonly string[]): Order {
  if (headings.includes(sort)) return { heading: sort, isDescending: false };
  const reversed = headings.find((heading) => `-${heading}` === sort);
  return { heading: reversed ?? "Member", isDescending: reversed !== undefined };
}

function ResultTable(props: {
  readonly members: readonly MemberView[];
  readonly isPacked: boolean;
}) {
  const { members, isPacked } = props;
  const [sort, setSort] = useParameter("sort");
  const [shown, setShown] = useNumberParameter("rows", pageRows);
  const { headings, cellsOf } = useMemo(() => tableOf(members), [members]);
  const order = orderOf(sort, headings);
  const sorted = useMemo(() => {
    const column = headings.indexOf(order.heading);
    return sortedByCell(members, (member) => cellsOf(member)[column], order.isDescending);
  }, [members, sort]);
  return (
    <>
      <div class="members-results-scroll" data-place="results">
        <table class="table">
          <thead>
            <tr>
              {headings.map((heading) => (
                <Heading key={heading} heading={heading} order={order} onSort={setSort} />
              ))}
            </tr>
          </thead>
          <tbody>
            {sorted.slice(0, shown).map((member) => (
              <Row key={member.index} member={member} cells={cellsOf(member)} isItem={isPacked} />
            ))}
          </tbody>
        </table>
      </div>
      {shown < members.length && (
        <div class="row">
          <button type="button" class="button" onClick={() => setShown(2 * shown)}>
            More rows
          </button>
          <span class="muted">
            The first {countText(shown)} of {countText(members.length)}
          </span>
        </div>
      )}
    </>
  );
}

function Heading(props: {
  readonly heading: string;
  readonly order: Order;
  readonly onSort: (sort: string) => void;
}) {
  const { heading, order, onSort } = props;
  const isSorted = order.heading === heading;
  const direction = order.isDescending ? "descending" : "ascending";
  const next = isSorted && !order.isDescending ? `-${heading}` : heading;
  return (
    <th aria-sort={isSorted ? direction : undefined}>
      <button type="button" onClick={() => onSort(next)}>
        {heading}
        <Icon name="chevron" />
      </button>
    </th>
  );
}

function Row(props: {
  readonly member: MemberView;
  readonly cells: readonly string[];
  readonly isItem: boolean;
}) {
  const { index, state, task } = props.member;
  // The first two cells are the index and the state.
  const values = props.cells.slice(2);
  return (
    <tr>
      <td>{task ? <a href={memberLink(task, index, props.isItem)}>#{index}</a> : `#${index}`}</td>
      <td>
        <StateBadge state={state} />
      </td>
      {values.map((value, column) => (
        <td key={column} class="truncate" title={value}>
          {value}
        </td>
      ))}
    </tr>
  );
}
