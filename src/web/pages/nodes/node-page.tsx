import type { Finding } from "../../../core/health/finding.ts";
import { buildName } from "../../../core/membership/build.ts";
import type { NodeView } from "../../../core/membership/node-view.ts";
import type { WorkerView } from "../../../core/worker.ts";
import { connectionText } from "../../../present/connection.ts";
import { driversText } from "../../../present/drivers.ts";
import { addedText } from "../../../present/installation.ts";
import { autoSlotsText, enforcementText } from "../../../present/node-limits.ts";
import { link, withQuery } from "../../api/urls.ts";
import { onTasks, type Query, useQuery } from "../../api/use-query.ts";
import { Command } from "../../ui/copy.tsx";
import { Card, Facts, Page } from "../../ui/page.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import { TaskTable } from "../../ui/task-table.tsx";
import { RelativeTime } from "../../ui/time.tsx";
import { Gpus } from "./gpus.tsx";
import { clockText, Gauges, HealthBadge, isPresent, Problems, syncText, Tags } from "./health.tsx";
import { DrainProgress, NodeActions } from "./maintenance.tsx";
import { Reserved } from "./reserved.tsx";
import { Workers } from "./workers.tsx";

interface NodePageProps {
  /** A name or an id. */
  readonly name: string;
  readonly nodes: Query<readonly NodeView[]>;
  readonly workers: Query<readonly WorkerView[]>;
  readonly findings: readonly Finding[] | undefined;
}

const recentTasksMax = 10;

export function NodePage({ name, nodes, workers, findings }: NodePageProps) {
  // A machine that was reinstalled has the name of the node that it replaces.
  const named = nodes.data?.filter((each) => each.name === name || each.id === name);
  const node = named?.find(isPresent) ?? named?.[0];
  return (
    <Page
      title={node?.name ?? name}
      trail={[{ label: "Nodes", href: link("nodes") }]}
      badge={node && <HealthBadge node={node} findings={findings} workers={workers.data} />}
      actions={node && <NodeActions node={node} />}
    >
      <Loaded query={nodes}>
        {(all) =>
          node === undefined ? (
            <Empty icon="search" title="The cluster has no such node">
              <a href={link("nodes")}>See all nodes</a>
            </Empty>
          ) : (
            <>
              <Problems node={node} findings={findings} />
              <DrainProgress node={node} workers={workers.data} />
              <div class="nodes-layout">
                <div class="stack">
                  <Gpus nodes={[node]} />
                  <Workers query={workers} nodes={all} only={node.name} />
                  <RecentTasks node={node.name} />
                </div>
                <Details node={node} workers={workers.data} />
              </div>
            </>
          )
        }
      </Loaded>
    </Page>
  );
}

function RecentTasks({ node }: { readonly node: string }) {
  const filter = { node, members: true, reverseSort: true, limit: recentTasksMax };
  const query = useQuery("GET /task/", filter, { on: onTasks });
  const all = <a href={withQuery(link("tasks"), { node, members: true })}>All its tasks</a>;
  return (
    <Card title="Recent tasks" actions={all} isFlush>
      <Loaded query={query}>
        {(tasks) =>
          tasks.length === 0 ? (
            <Empty icon="list" title="No task has run here yet" />
          ) : (
            <TaskTable tasks={tasks} hidesNode />
          )
        }
      </Loaded>
    </Card>
  );
}

function Details(props: Parameters<typeof Gauges>[0]) {
  const { node } = props;
  const [isHere, isSelf] = [isPresent(node), node.evidence === "self"];
  const types = Object.keys(node.types).toSorted();
  return (
    <div class="stack">
      <Card>
        {isHere ? (
          <div class="stack">
            <Gauges {...props} />
            <Reserved node={node} />
          </div>
        ) : (
          <div class="stack">
            <p class="muted">If it will not return, remove it from the cluster:</p>
            <Command text={`blanket rm node ${node.name}`} />
          </div>
        )}
      </Card>
      <Card title="Details">
        <Facts
          rows={[
            ["Version", buildName(node)],
            ["Added", addedText(node)],
            ["Drivers", driversText(node)],
            ["Status", isHere && [syncText(node), clockText(node)].filter(Boolean).join(", ")],
            [
              "Round trip",
              isHere && !isSelf && node.rttMs !== null && `${node.rttMs.toFixed(1)}ms`,
            ],
            ["Connection", connectionText(node)],
            ["Last seen", !isSelf && <RelativeTime key="seen" at={node.lastSeenAt} />],
            ["Auto slots", node.autoSlots && autoSlotsText(node.autoSlots)],
            ["Limits", node.enforcement && enforcementText(node.enforcement)],
            ["Starts", node.boot],
            [
              "Addresses",
              node.addresses.map((each) => (
                <div key={each} class="mono">
                  {each}
                </div>
              )),
            ],
            ["Id", <code key="id">{node.id}</code>],
          ]}
        />
      </Card>
      {node.tags.length > 0 && (
        <Card title="Tags">
          <Tags tags={node.tags} />
        </Card>
      )}
      {types.length > 0 && (
        <Card title="Task types">
          <div class="row nodes-tags">
            {types.map((type) => (
              <a key={type} class="tag" href={link("types", type)}>
                <span class="truncate">{type}</span>
              </a>
            ))}
          </div>
        </Card>
      )}
    </div>
  );
}
