import { useState } from "preact/hooks";

import { shortIdDigits } from "../../../core/ids.ts";
import type { NodeView } from "../../../core/membership/node-view.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import type { TaskUsageView } from "../../../core/task/usage-view.ts";
import type { WorkerState, WorkerView } from "../../../core/worker.ts";
import { cpuPercent, liveUsageOf, memoryText } from "../../../present/usage.ts";
import { api } from "../../api/request.ts";
import { link } from "../../api/urls.ts";
import { onTasks, type Query, useQuery } from "../../api/use-query.ts";
import { useUsage } from "../../api/use-usage.ts";
import { can } from "../../app/caller.ts";
import { useNumberParameter } from "../../app/parameters.ts";
import { Action } from "../../ui/action.tsx";
import { Badge, type Tone } from "../../ui/badge.tsx";
import { Icon, type IconName } from "../../ui/icon.tsx";
import { Card } from "../../ui/page.tsx";
import { Empty, Loaded } from "../../ui/states.tsx";
import { TaskSummary } from "../../ui/task-table.tsx";
import { isPresent, Tags } from "./health.tsx";
import { LaunchDialog } from "./launch-dialog.tsx";

interface WorkersProps {
  readonly query: Query<readonly WorkerView[]>;
  readonly nodes: readonly NodeView[];
  /** Shows only the workers of this node. */
  readonly only?: string;
}

const rowsPerPage = 50;

const looks: Readonly<Record<WorkerState, readonly [string, Tone, IconName]>> = {
  idle: ["Idle", "neutral", "circle"],
  running: ["Running", "active", "spinner"],
  paused: ["Paused", "warning", "pause"],
  stopping: ["Stopping", "warning", "stop"],
};

export function Workers({ query, nodes, only }: WorkersProps) {
  const [isLaunching, setLaunching] = useState(false);
  const hosts = nodes.filter((node) => isPresent(node) && (only ?? node.name) === node.name);
  const launch = can("admin") && hosts.length > 0 && (
    <button type="button" class="button" onClick={() => setLaunching(true)}>
      <Icon name="plus" />
      Launch workers
    </button>
  );
  return (
    <Card title="Workers" actions={launch} isFlush>
      <Loaded query={query}>
        {(all) => {
          const workers = all.filter(({ node }) => (only ?? node) === node);
          if (workers.length > 0)
            return <WorkerTable workers={workers} nodes={nodes} only={only} />;
          return (
            <Empty icon="server" title="No workers">
              <p>
                {hosts.length > 0
                  ? "A worker runs one task at a time. Without one, no task starts here."
                  : "Workers are shown only while the node is online."}
              </p>
            </Empty>
          );
        }}
      </Loaded>
      {isLaunching && (
        <LaunchDialog
          hosts={hosts}
          workers={query.data ?? []}
          onClose={() => setLaunching(false)}
        />
      )}
    </Card>
  );
}

function WorkerTable(props: {
  readonly workers: readonly WorkerView[];
  readonly nodes: readonly NodeView[];
  readonly only: string | undefined;
}) {
  const { workers, nodes, only } = props;
  const [shown, setShown] = useNumberParameter("workers", rowsPerPage);
  // It only supplies names, so a task beyond the limit is shown by its id.
  const filter = { states: "CLAIMED,RUNNING", members: true, node: only, limit: 4 * rowsPerPage };
  const { data: running } = useQuery("GET /task/", filter, { on: onTasks });
  const tasks = new Map(running?.map((task) => [task.id, task]));
  const usage = useUsage(running ?? []);
  const sorted = workers.toSorted((a, b) => a.node.localeCompare(b.node, "en", { numeric: true }));
  return (
    <>
      <table class="table nodes-workers stacked">
        <thead>
          <tr>
            <th>State</th>
            <th>Worker</th>
            {only === undefined && <th class="wide-only">Node</th>}
            <th>Task</th>
            <th class="wide-only number" title="100% is one core">
              CPU
            </th>
            <th class="wide-only number">Memory</th>
            <th class="nodes-worker-tags">Tags</th>
            <th>
              <span class="visually-hidden">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {sorted.slice(0, shown).map((worker) => (
            <WorkerRow
              key={worker.id}
              worker={worker}
              nodes={nodes}
              task={tasks.get(worker.task ?? "")}
              readings={usage?.tasks}
              hasNode={only === undefined}
            />
          ))}
        </tbody>
      </table>
      {workers.length > shown && (
        <div class="row nodes-more muted">
          {shown} of {workers.length}
          <button type="button" class="button" onClick={() => setShown(4 * shown)}>
            Show more
          </button>
        </div>
      )}
    </>
  );
}

function WorkerRow(props: {
  readonly worker: WorkerView;
  readonly task: TaskView | undefined;
  readonly nodes: readonly NodeView[];
  readonly readings: readonly TaskUsageView[] | undefined;
  readonly hasNode: boolean;
}) {
  const { worker, task, hasNode } = props;
  const live = task && liveUsageOf(task, props.readings);
  const [text, tone, icon] = looks[worker.state];
  return (
    <tr>
      <td>
        <Badge tone={tone} icon={icon}>
          {text}
        </Badge>
        {worker.isPausing && (
          <small class="nodes-pausing" data-tone="warning">
            Pauses after this task
          </small>
        )}
      </td>
      <td class="nodes-worker" title={worker.id}>
        {worker.id}
        {worker.kind !== "node" && (
          <div class="nodes-own-tags wide-only">
            <Tags tags={worker.tags} among={props.nodes} />
          </div>
        )}
      </td>
      {hasNode && <td class="muted wide-only">{worker.node}</td>}
      <td class="nodes-task">
        {task && <TaskSummary task={task} />}
        {!task && worker.task && (
          <a class="mono" href={link("tasks", worker.task)}>
            {worker.task.slice(0, shortIdDigits)}
          </a>
        )}
      </td>
      <td class="wide-only number muted">{live && cpuPercent(live.cpus)}</td>
      <td class="wide-only number muted">{live && memoryText(live.memoryBytes)}</td>
      <td class="nodes-worker-tags">
        <Tags tags={worker.tags} among={props.nodes} />
      </td>
      <td>
        <WorkerActions worker={worker} />
      </td>
    </tr>
  );
}

function WorkerActions({ worker }: { readonly worker: WorkerView }) {
  const { id, state, kind, isPausing } = worker;
  const change = (verb: "pause" | "resume" | "stop") => async () => {
    await api(`PUT /worker/:id/${verb}`, { id });
    return undefined;
  };
  const isActive = state === "idle" || (state === "running" && !isPausing);
  const isResumable = state !== "stopping" || kind === "node" || kind === "added";
  const confirm = {
    title: `Stop the worker ${id}?`,
    text: `It finishes its current task, and is then removed${kind === "node" ? " until the node restarts" : ""}.`,
    verb: "Stop",
  };
  return (
    <div class="nodes-actions">
      {(isActive || isResumable) && (
        <Action
          label={isActive ? "Pause" : "Resume"}
          scope="admin"
          look="quiet"
          run={change(isActive ? "pause" : "resume")}
        />
      )}
      {state !== "stopping" && (
        <Action
          label="Stop"
          scope="admin"
          look="quiet"
          isIrreversible
          confirm={confirm}
          run={change("stop")}
        />
      )}
    </div>
  );
}
