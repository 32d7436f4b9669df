import { useLocation, useRoute } from "preact-iso";
import { useLayoutEffect } from "preact/hooks";

import { describeCounts } from "../../../core/group/counts.ts";
import { shortIdDigits } from "../../../core/ids.ts";
import { fromResourcesView, resourcesText } from "../../../core/resources/resources.ts";
import { hasFailed, isFinal, statedReason } from "../../../core/task/state.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { waitsForApproval } from "../../../present/approvals.ts";
import { counted } from "../../../present/count.ts";
import { damagedDataText } from "../../../present/damaged-data.ts";
import { privateText } from "../../../present/owners.ts";
import { taskName } from "../../../present/task-name.ts";
import { link, withQuery } from "../../api/urls.ts";
import { onTask, useLoader, useQuery } from "../../api/use-query.ts";
import { caller } from "../../app/caller.ts";
import { useParameter } from "../../app/parameters.ts";
import { GroupMeter, Meter, StateBadge } from "../../ui/badge.tsx";
import { CopyButton } from "../../ui/copy.tsx";
import { NodeText } from "../../ui/node-text.tsx";
import { Card, Facts, Page, Tabs } from "../../ui/page.tsx";
import { Loaded } from "../../ui/states.tsx";
import { Elapsed, RelativeTime } from "../../ui/time.tsx";
import { TypeLink } from "../../ui/type-link.tsx";
import { groupTabs, GroupView } from "../group/group-view.tsx";
import { PackItems } from "../group/member-list.tsx";
import { Approvals } from "../group/run-controls.tsx";
import { TaskActions } from "./actions.tsx";
import { useItem } from "./attempt.tsx";
import { Details } from "./details.tsx";
import { FilesTab } from "./files/files-tab.tsx";
import { NodeLink, TitledScheduleLink } from "./links.tsx";
import { LogTab } from "./log/log-tab.tsx";
import { Usage } from "./usage.tsx";
import { WhyCard } from "./why.tsx";

import "./task.css";

const tasksLink = { label: "Tasks", href: link("tasks") };

export function TaskPage() {
  const { id = "", tab } = useRoute().params;
  const { route } = useLocation();
  const item = useItem();
  const query = useQuery("GET /task/:id", { id, item }, { on: onTask(id), everyMs: 2_000 });
  const fullId = query.data?.id ?? id;
  // Events name a task by its full id, and a prefix or name can come to mean another task.
  useLayoutEffect(() => {
    if (fullId !== id) route(link("tasks", fullId, ...(tab ? [tab] : [])) + location.search, true);
  }, [id, fullId]);
  if (fullId !== id) return null;
  return (
    <Loaded query={query}>
      {(task) =>
        task.private ? <PrivateTask task={task} /> : <Task key={id} task={task} named={tab} />
      }
    </Loaded>
  );
}

function PrivateTask({ task }: { readonly task: TaskView }) {
  return (
    <Page
      title={taskName(task)}
      trail={[tasksLink]}
      badge={<StateBadge state={task.state} />}
      subtitle={<Summary task={task} />}
    >
      <Progress task={task} />
      <p class="notice" data-tone="neutral">
        This task is private: {privateText(task)}.
      </p>
      <WhyCard task={task} />
      <Card title="Options">
        <Facts
          rows={[
            ["Resources", resourcesText(fromResourcesView(task.resources))],
            ["Priority", task.priority],
          ]}
        />
      </Card>
    </Page>
  );
}

const details = { id: "details", label: "Details" };
const itemTabs = [{ id: "log", label: "Log" }, details, { id: "files", label: "Files" }];
const taskTabs = [...itemTabs, { id: "charts", label: "Charts" }];
const packTabs = [{ id: "items", label: "Items" }, ...taskTabs];

function tabsOf(task: TaskView, named: string | undefined, isItem: boolean) {
  const own = isItem ? itemTabs : taskTabs;
  const tabs = task.group ? [...groupTabs(task), details] : task.pack ? packTabs : own;
  const first = tabs === own && task.attempt === 0 ? details : tabs[0];
  return { tabs, tab: (tabs.find(({ id }) => id === named) ?? first ?? details).id };
}

function Task({ task, named }: { readonly task: TaskView; readonly named: string | undefined }) {
  const { data: parent } = useQuery(
    "GET /task/:id",
    task.parent ? { id: task.parent } : undefined,
    { on: onTask(task.parent ?? "") },
  );
  const item = useItem();
  const { tabs, tab } = tabsOf(task, named, item !== undefined);
  const [attempt] = useParameter("attempt");
  const tabLink = (id: string) => withQuery(link("tasks", task.id, id), { item, attempt });
  const group = task.parent && {
    label: parent ? taskName(parent) : "Group",
    href: link("tasks", task.parent),
  };
  return (
    <Page
      title={taskName(task)}
      trail={group ? [tasksLink, group] : [tasksLink]}
      badge={<StateBadge state={task.state} />}
      subtitle={<Summary task={task} />}
      // An action would apply to the whole pack.
      actions={item === undefined && <TaskActions task={task} parent={parent} />}
      isFull={tab === "log"}
    >
      {item === undefined ? <Status task={task} /> : <Reason task={task} />}
      <Tabs
        label="Views of the task"
        tabs={tabs.map(({ id, label }) => ({ label, href: tabLink(id) }))}
        current={tabLink(tab)}
      />
      {tab === "items" && <PackItems pack={task} />}
      {tab === "details" && <Details task={task} />}
      {tab === "log" && <LogTab task={task} />}
      {tab === "charts" && <Charts task={task} />}
      {tab === "files" && <FilesTab task={task} />}
      {task.group && tab !== "details" && <GroupView task={task} tab={tab} />}
    </Page>
  );
}

/** The chart library loads only with this tab. */
function Charts({ task }: { readonly task: TaskView }) {
  const code = useLoader("charts", () => import("./charts/charts-tab.tsx"), { everyMs: Infinity });
  return <Loaded query={code}>{({ ChartsTab }) => <ChartsTab task={task} />}</Loaded>;
}

function Status({ task }: { readonly task: TaskView }) {
  return (
    <>
      <Progress task={task} />
      <Usage task={task} />
      {waitsForApproval(task) && <Approvals run={task} />}
      <Reason task={task} />
      <FailedCleanup task={task} />
      {task.damagedData && (
        <p class="notice task-reason" data-tone="warning">
          {damagedDataText(task)}
        </p>
      )}
      <WhyCard task={task} />
    </>
  );
}

function Identity({ id }: { readonly id: string }) {
  const short = <code>{id.slice(0, shortIdDigits)}</code>;
  if (useItem() !== undefined) return <a href={link("tasks", id)}>in pack {short}</a>;
  return (
    <span>
      {short}
      <CopyButton text={id} label="Copy the id" />
    </span>
  );
}

function RetryLink({ task: { retriedBy, state } }: { readonly task: TaskView }) {
  const item = useItem();
  const isKept = item !== undefined && state === "SUCCESS";
  if (!retriedBy || isKept) return null;
  return <a href={withQuery(link("tasks", retriedBy), { item })}>See its retry</a>;
}

function Origin({ task: { type, schedule, scheduleChanged } }: { readonly task: TaskView }) {
  if (schedule === null) return <TypeLink type={type} />;
  return (
    <span>
      schedule <TitledScheduleLink name={schedule} />
      {scheduleChanged && " (changed since)"}
    </span>
  );
}

function Summary({ task }: { readonly task: TaskView }) {
  const { id, node } = task;
  return (
    <div class="task-subtitle">
      <Identity id={id} />
      <Origin task={task} />
      {task.group?.gang && <span>gang of {counted(task.group.total, "node")}</span>}
      {task.step !== null && <span>step {task.step}</span>}
      {task.item !== null && !task.pack && <span>item {task.item}</span>}
      {node && <NodeLink name={node} />}
      {task.attempt > 1 && <span>attempt {task.attempt}</span>}
      {task.cleanupOf && (
        <a href={link("tasks", task.cleanupOf.id)}>
          cleans up after attempt {task.cleanupOf.attempt}
        </a>
      )}
      {task.owner !== caller.value?.owner && <span>owned by {task.owner}</span>}
      <Times task={task} />
      <RetryLink task={task} />
    </div>
  );
}

function Times({ task }: { readonly task: TaskView }) {
  const { state, startedAt, finishedAt, notBefore } = task;
  const [verb, at] =
    state === "SCHEDULED" && notBefore !== null
      ? ["starts", notBefore]
      : [finishedAt === null ? "submitted" : "ended", finishedAt ?? task.createdAt];
  const isItem = useItem() !== undefined;
  const isRunning = state === "RUNNING" && startedAt !== null;
  return (
    <>
      {!isRunning && !isItem && (
        <span>
          {verb} <RelativeTime at={at} />
        </span>
      )}
      {(isRunning || (startedAt !== null && finishedAt !== null)) && (
        <span>
          {isRunning ? "running" : "ran"} for <Elapsed of={task} />
        </span>
      )}
    </>
  );
}

function Progress({ task }: { readonly task: TaskView }) {
  const { group, state, progress, progressNote } = task;
  if (group) {
    return (
      <div class="task-progress">
        <GroupMeter counts={group} />
        <span>{describeCounts(group)}</span>
      </div>
    );
  }
  if (state !== "RUNNING" || (progress === 0 && !progressNote)) return null;
  const percent = `${Math.floor(progress)}%`;
  return (
    <div class="task-progress">
      <Meter label={`Progress: ${percent}`} total={100} parts={[["active", progress]]} />
      <span>
        <b class="number">{percent}</b> {progressNote}
      </span>
    </div>
  );
}

/** `WhyCard` explains the other states. */
function Reason({ task }: { readonly task: TaskView }) {
  const { state, group, exitCode, signal } = task;
  if (state === "WAITING" || state === "BLOCKED" || state === "HELD") return null;
  const end = signal
    ? `The command was killed by ${signal}.`
    : exitCode && `The command exited with code ${exitCode}.`;
  const reason = statedReason(task) || (state === "ERROR" && end);
  if (!reason || (group && reason === describeCounts(group))) return null;
  // `Approvals` shows the questions.
  if (waitsForApproval(task)) return null;
  return (
    <p
      class="notice task-reason"
      data-tone={hasFailed(state) || task.cause === "command-failed" ? "danger" : "neutral"}
    >
      <NodeText text={reason} />
    </p>
  );
}

/** The task's own state does not show this. */
function FailedCleanup({ task }: { readonly task: TaskView }) {
  const failed = task.cleanups.findLast(({ state }) => isFinal(state) && state !== "SUCCESS");
  if (failed === undefined) return null;
  return (
    <p class="notice task-reason" data-tone="warning">
      The <a href={link("tasks", failed.id)}>cleanup after attempt {failed.attempt}</a> did not
      succeed.
    </p>
  );
}
