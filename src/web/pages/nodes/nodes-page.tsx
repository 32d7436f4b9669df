import { useRoute } from "preact-iso";

import type { Finding } from "../../../core/health/finding.ts";
import type { NodeView } from "../../../core/membership/node-view.ts";
import type { WorkerView } from "../../../core/worker.ts";
import { connectionText } from "../../../present/connection.ts";
import { isAsleep } from "../../../present/sleep.ts";
import { link } from "../../api/urls.ts";
import { onNodes, onTasks, useQuery } from "../../api/use-query.ts";
import { useReport } from "../../api/use-report.ts";
import { Page } from "../../ui/page.tsx";
import { Loaded } from "../../ui/states.tsx";
import { AddNode } from "./add-node.tsx";
import { Gpus } from "./gpus.tsx";
import { Gauges, HealthBadge, isPresent, Problems, syncText, Tags, clockText } from "./health.tsx";
import { DrainProgress, NodeActions } from "./maintenance.tsx";
import { NodePage } from "./node-page.tsx";
import { Reserved } from "./reserved.tsx";

import "./nodes.css";
import { Workers } from "./workers.tsx";

export function NodesPage() {
  const { name } = useRoute().params;
  // Load, disk and a cordon by someone else have no event.
  const nodes = useQuery("GET /node/", {}, { on: onNodes, everyMs: 2_000 });
  const workers = useQuery("GET /worker/", {}, { on: (event) => onNodes(event) || onTasks(event) });
  const findings = useReport().data?.findings;
  if (name !== undefined)
    return <NodePage key={name} name={name} nodes={nodes} workers={workers} findings={findings} />;
  return (
    <Page title="Nodes" subtitle={nodes.data && summaryOf(nodes.data)} actions={<AddNode />}>
      <Loaded query={nodes}>
        {(all) => (
          <>
            <div class="nodes-cards">
              {all
                .toSorted((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }))
                .map((node) => (
                  <NodeCard
                    key={node.id}
                    node={node}
                    all={all}
                    workers={workers.data}
                    findings={findings}
                  />
                ))}
            </div>
            <Gpus nodes={all} />
            <Workers query={workers} nodes={all} />
          </>
        )}
      </Loaded>
    </Page>
  );
}

function summaryOf(nodes: readonly NodeView[]): string {
  const online = nodes.filter(({ state }) => state === "alive").length;
  const asleep = nodes.filter(isAsleep).length;
  return `${online} of ${nodes.length} online${asleep === 0 ? "" : `, ${asleep} asleep`}`;
}

function NodeCard(props: {
  readonly node: NodeView;
  readonly all: readonly NodeView[];
  readonly workers: readonly WorkerView[] | undefined;
  readonly findings: readonly Finding[] | undefined;
}) {
  const { node, findings } = props;
  return (
    <section class="card stack nodes-card" aria-label={node.name}>
      <div>
        <div class="row">
          <h2 class="grow truncate">
            <a href={link("nodes", node.name)}>{node.name}</a>
          </h2>
          <HealthBadge {...props} />
        </div>
        <p class="muted nodes-line">
          {[
            `v${node.version}`,
            ...(isPresent(node) ? [syncText(node), clockText(node)] : []),
            connectionText(node),
          ]
            .filter(Boolean)
            .join(" · ")}
        </p>
      </div>
      {isPresent(node) && <Gauges {...props} />}
      {isPresent(node) && <Reserved node={node} />}
      <Problems node={node} findings={findings} />
      <DrainProgress {...props} />
      <div class="row nodes-footer">
        <Tags tags={node.tags} among={props.all} />
        <NodeActions node={node} />
      </div>
    </section>
  );
}
