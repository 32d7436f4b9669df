import { useRoute } from "preact-iso";

import type { PoolView } from "../../../core/pool/view.ts";
import { counted } from "../../../present/count.ts";
import { allWaiting, grantsNothing } from "../../../present/pool.ts";
import { link, withQuery } from "../../api/urls.ts";
import { onTasks, useQuery } from "../../api/use-query.ts";
import { NodeText } from "../../ui/node-text.tsx";
import { Card, Page } from "../../ui/page.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import { PoolActions } from "./limit.tsx";
import { PoolBadge, PoolTasks, TypeLinks, UseOfPool, ruleText } from "./parts.tsx";

import "./pools.css";

/** A change of a limit, and a rate that allows a start again, have no event. */
const live = { on: onTasks, everyMs: 2_000 };

export function PoolsPage() {
  const { name } = useRoute().params;
  return name === undefined ? <PoolList /> : <PoolDetails key={name} name={name} />;
}

function PoolList() {
  const query = useQuery("GET /pool/", {}, live);
  return (
    <Page title="Pools" subtitle="Limits on the tasks that run at once in the whole cluster">
      <Card isFlush>
        <Loaded query={query}>
          {(pools) =>
            pools.length > 0 ? (
              <PoolTable pools={pools} />
            ) : (
              <Empty icon="layers" title="No pools">
                <p class="pools-hint">
                  To limit a <a href={link("types")}>task type</a>, give it a{" "}
                  <code>[concurrency]</code> table with <code>limit = 2</code> or{" "}
                  <code>rate = "10/m"</code>.
                </p>
              </Empty>
            )
          }
        </Loaded>
      </Card>
    </Page>
  );
}

function PoolTable({ pools }: { readonly pools: readonly PoolView[] }) {
  return (
    <table class="table pools-table">
      <thead>
        <tr>
          <th>Pool</th>
          <th class="wide-only">Types</th>
          <th>In use</th>
          <th class="number">Waiting</th>
        </tr>
      </thead>
      <tbody>
        {pools.map((pool) => (
          <tr key={pool.name}>
            <td class="pools-name">
              <div>
                <a class="truncate" href={link("pools", pool.name)}>
                  {pool.name}
                </a>
                <PoolBadge pool={pool} />
              </div>
              <p class="muted truncate">{ruleText(pool)}</p>
            </td>
            <td class="wide-only pools-types">
              <TypeLinks types={pool.types} />
            </td>
            <td>
              <UseOfPool pool={pool} />
            </td>
            <td class="number">{allWaiting(pool).toLocaleString("en")}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function PoolDetails({ name }: { readonly name: string }) {
  const query = useQuery("GET /pool/:name", { name }, live);
  const { data } = query;
  return (
    <Page
      title={name}
      trail={[{ label: "Pools", href: link("pools") }]}
      badge={data && <PoolBadge pool={data} />}
      subtitle={data && ruleText(data)}
      actions={data && <PoolActions pool={data} />}
    >
      <Loaded query={query}>{(pool) => <Content pool={pool} />}</Loaded>
    </Page>
  );
}

function Content({ pool }: { readonly pool: PoolView }) {
  const { held, types, per, holders, waiters, waiting, pausedTypes = [] } = pool;
  const shown = waiters.length < waiting ? `The first ${waiters.length} of ` : "";
  return (
    <>
      {held !== null && (
        <p class="notice" data-tone="warning">
          No task of this pool can start: <NodeText text={held} />
        </p>
      )}
      {grantsNothing(pool) && (
        <p class="notice" data-tone="danger">
          This pool grants no permits, because no task type defines it and it has no limit. Its
          tasks wait until an admin sets a limit, or until you edit them to leave the pool.
        </p>
      )}
      {types.length > 0 && <TypeLinks types={types} />}
      <Card title="Holders" actions={<UseOfPool pool={pool} />} isFlush>
        <PoolTasks tasks={holders} per={per} none="No task has a permit." />
      </Card>
      <Card
        title="Waiting"
        actions={<span class="muted">{shown + allWaiting(pool).toLocaleString("en")}</span>}
        isFlush
      >
        {(waiters.length > 0 || pausedTypes.length === 0) && (
          <PoolTasks tasks={waiters} per={per} none="No task is waiting for a permit." />
        )}
        {pausedTypes.map(({ type, waiting: count }) => (
          <p key={type} class="pools-none">
            <a href={withQuery(link("tasks"), { types: type, states: "WAITING", members: true })}>
              {counted(count, "task")}
            </a>{" "}
            cannot start until the type <a href={link("types", type)}>{type}</a> is resumed.
          </p>
        ))}
      </Card>
    </>
  );
}
