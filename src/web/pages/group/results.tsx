import { useEffect, useState } from "preact/hooks";

import { cellsIn, withColumns } from "../../../core/group/csv.ts";
import { type RankingView, type SortKey, sortKeyPattern } from "../../../core/group/results.ts";
import type { GroupCounts } from "../../../core/task/group-view.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { countText } from "../../../present/count.ts";
import { api } from "../../api/request.ts";
import { useLoader } from "../../api/use-query.ts";
import { useNumberParameter, useParameter, useToggleParameter } from "../../app/parameters.ts";
import { StateBadge } from "../../ui/badge.tsx";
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
  readonly sort: SortKey;
  readonly descending: boolean;
}

interface Column {
  readonly heading: string;
  readonly key: SortKey;
}

/** The rows that the node has sorted and cut. */
interface Table extends RankingView {
  readonly order: Order;
  readonly parameters: readonly string[];
}

/** The node reads the record of every member, so a larger array loads only on request. */
const liveMembersMax = 2_000;
const pageRows = 50;

/** Reads `result.loss` or `-result.loss`. An unknown key sorts by member. */
function orderOf(text: string): Order {
  const key = text.replace(/^-/, "");
  if (!new RegExp(sortKeyPattern).test(key)) return { sort: "index", descending: false };
  return { sort: key as SortKey, descending: key !== text };
}

async function loadTable({ group: id, step }: ResultsProps, order: Order, limit: number) {
  const [ranking, first] = await Promise.all([
    api("GET /task/:id/ranking", { id, step, ...order, limit }),
    api("GET /task/:id/members", { id, step, limit: 1, items: true }),
  ]);
  return { ...ranking, order, parameters: Object.keys(first.members[0]?.variables ?? {}) };
}

/** The parameters and results of all members of an array, if any has a result. */
export function Results(props: ResultsProps) {
  const { group, step, counts, isPacked } = props;
  const isLive = counts.total <= liveMembersMax;
  const [isAsked, ask] = useToggleParameter("show", "results");
  const [reloads, setReloads] = useState(0);
  const [sort, setSort] = useParameter("sort");
  const [shown, setShown] = useNumberParameter("rows", pageRows);
  const isWanted = isLive || isAsked;
  const query = useLoader<Table>(
    isWanted ? JSON.stringify([group, step, reloads, sort, shown]) : undefined,
    () => loadTable(props, orderOf(sort), shown),
    { everyMs: isLive ? 30_000 : Infinity, keepsPrevious: true },
  );
  useEffect(() => {
    if (isLive) query.refresh();
  }, [counts.succeeded, counts.failed, counts.cancelled, counts.waiting]);
  const hasResults = (query.data?.resultNames.length ?? 0) > 0;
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
          {(table) =>
            hasResults ? (
              <ResultTable
                table={table}
                isPacked={isPacked}
                onSort={setSort}
                onMore={() => setShown(2 * shown)}
              />
            ) : (
              <p class="muted">No member has written a result to $BLANKET_OUTPUT.</p>
            )
          }
        </Loaded>
      )}
    </section>
  );
}

function columnsOf({ members, parameters, resultNames }: Table) {
  // Parameters include the item, and the item of a range is its index.
  const hasItems = parameters.length === 0 && members.some((one) => one.item !== `${one.index}`);
  const fixed = ["Member", "State", ...(hasItems ? ["Item"] : [])];
  const headings = withColumns(withColumns(fixed, parameters, "row_"), resultNames, "result_");
  const keys: readonly SortKey[] = [
    "index",
    "state",
    ...(hasItems ? (["item"] as const) : []),
    ...parameters.map((name) => `variable.${name}` as const),
    ...resultNames.map((name) => `result.${name}` as const),
  ];
  return {
    columns: keys.map((key, place): Column => ({ key, heading: headings[place] ?? key })),
    valuesOf: ({ item, defaultEnv, result }: TaskView) => [
      ...(hasItems ? [item ?? ""] : cellsIn(defaultEnv, parameters)),
      ...cellsIn(result ?? {}, resultNames),
    ],
  };
}

function ResultTable(props: {
  readonly table: Table;
  readonly isPacked: boolean;
  readonly onSort: (sort: string) => void;
  readonly onMore: () => void;
}) {
  const { table, isPacked, onSort, onMore } = props;
  const { members, total, order } = table;
  const { columns, valuesOf } = columnsOf(table);
  return (
    <>
      <div class="members-results-scroll" data-place="results">
        <table class="table">
          <thead>
            <tr>
              {columns.map((column) => (
                <Heading key={column.key} column={column} order={order} onSort={onSort} />
              ))}
            </tr>
          </thead>
          <tbody>
            {members.map((member) => (
              <Row key={member.index} member={member} values={valuesOf(member)} isItem={isPacked} />
            ))}
          </tbody>
        </table>
      </div>
      {members.length < total && (
        <div class="row">
          <button type="button" class="button" onClick={onMore}>
            More rows
          </button>
          <span class="muted">
            The first {countText(members.length)} of {countText(total)}
          </span>
        </div>
      )}
    </>
  );
}

function Heading(props: {
  readonly column: Column;
  readonly order: Order;
  readonly onSort: (sort: string) => void;
}) {
  const { column, order, onSort } = props;
  const isSorted = order.sort === column.key;
  const direction = order.descending ? "descending" : "ascending";
  const next = isSorted && !order.descending ? `-${column.key}` : column.key;
  return (
    <th aria-sort={isSorted ? direction : undefined}>
      <button type="button" onClick={() => onSort(next)}>
        {column.heading}
        <Icon name="chevron" />
      </button>
    </th>
  );
}

function Row(props: {
  readonly member: TaskView;
  readonly values: readonly string[];
  readonly isItem: boolean;
}) {
  const { member, values, isItem } = props;
  const { id, state } = member;
  const index = member.index ?? 0;
  return (
    <tr>
      <td>
        <a href={memberLink(id, index, isItem)}>#{index}</a>
      </td>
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
