import type { Finding } from "../../../core/health/finding.ts";
import type { NodeView } from "../../../core/membership/node-view.ts";
import { type NodeCondition, nodeCondition } from "../../../present/health/node-condition.ts";
import { allSlots } from "../../../present/node-limits.ts";
import { link, withQuery } from "../../api/urls.ts";
import { onTasks, useQuery } from "../../api/use-query.ts";
import { Meter } from "../../ui/badge.tsx";
import { Icon } from "../../ui/icon.tsx";
import { conditionLooks } from "../../ui/node-condition.ts";
import { Card } from "../../ui/page.tsx";
import { Loaded } from "../../ui/states.tsx";
import { TaskSummary } from "../../ui/task-table.tsx";
import { Elapsed } from "../../ui/time.tsx";

export const runningStates = { states: "CLAIMED,RUNNING" };

const runningShownMax = 6;
/** A node with more slots gets a plain bar. */
const cellsMax = 24;

export function RunningNow() {
  const params = { ...runningStates, limit: runningShownMax };
  const tasks = useQuery("GET /task/", params, { on: onTasks });
  const all = <a href={withQuery(link("tasks"), runningStates)}>View all</a>;
  return (
    <Card title="Running now" actions={all} isFlush>
      <Loaded query={tasks}>
        {(list) =>
          list.length === 0 ? (
            <p class="overview-idle muted">Nothing is running.</p>
          ) : (
            <ul class="overview-list">
              {list.map((task) => (
                <li key={task.id} class="overview-task" data-tone="active">
                  <Icon
                    name={task.group ? (task.group.kind === "array" ? "grid" : "flow") : "spinner"}
                  />
                  <TaskSummary task={task} />
                  <span class="muted truncate wide-only">{task.node}</span>
                  <span class="muted number">
                    <Elapsed of={task} />
                  </span>
                </li>
              ))}
            </ul>
          )
        }
      </Loaded>
    </Card>
  );
}

export function isUp({ state }: NodeView): boolean {
  return state === "alive" || state === "suspect";
}

interface NodeSlotsProps {
  readonly nodes: readonly NodeView[];
  readonly findings: readonly Finding[] | undefined;
}

export function NodeSlots({ nodes, findings }: NodeSlotsProps) {
  return (
    <Card title="Nodes" actions={<a href={link("nodes")}>Manage</a>} isFlush>
      <ul class="overview-list overview-nodes" data-place="nodes">
        {nodes.map((node) => {
          const condition = nodeCondition(node, findings);
          const { tone } = conditionLooks[condition];
          return (
            <li key={node.id} class="overview-node">
              <span class="dot" data-tone={tone} />
              <a class="truncate" href={link("nodes", node.name)}>
                {node.name}
              </a>
              <Slots node={node} />
              <span class="muted number">{stateText(node, condition)}</span>
            </li>
          );
        })}
      </ul>
    </Card>
  );
}

function stateText(node: NodeView, condition: NodeCondition): string {
  if (condition !== "healthy" && condition !== "up") return condition;
  const { total, free } = allSlots(node);
  return total === 0 ? "no slots" : `${total - free} of ${total} busy`;
}

function Slots({ node }: { readonly node: NodeView }) {
  const { total, free } = allSlots(node);
  const busy = isUp(node) ? total - free : 0;
  if (total > cellsMax) {
    return (
      <Meter
        label={`${busy} of ${total} slots are busy`}
        total={total}
        parts={[["active", busy]]}
      />
    );
  }
  return (
    <span class="overview-slots">
      {Array.from({ length: total }, (_, slot) => (
        <span key={slot} data-busy={slot < busy} />
      ))}
    </span>
  );
}
