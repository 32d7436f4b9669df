import { shortIdDigits } from "../../../core/ids.ts";
import type { NodeWhy, Why } from "../../../core/placement/explanation.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { describePlace } from "../../../present/owners.ts";
import { taskName } from "../../../present/task-name.ts";
import { messageOf } from "../../api/request.ts";
import { link } from "../../api/urls.ts";
import { onNodes, onTask, useQuery } from "../../api/use-query.ts";
import { canChange } from "../../app/caller.ts";
import { Action } from "../../ui/action.tsx";
import { iconOf } from "../../ui/badge.tsx";
import { Icon } from "../../ui/icon.tsx";
import { NodeText } from "../../ui/node-text.tsx";
import { RelativeTime } from "../../ui/time.tsx";
import { DependencyList } from "./details.tsx";
import { patchTask } from "./edit-dialog.tsx";
import { KeptRoom } from "./kept-room.tsx";
import { NodeLink, PoolLink } from "./links.tsx";

const titles: Readonly<Partial<Record<TaskView["state"], string>>> = {
  WAITING: "Why it is waiting",
  BLOCKED: "Why it is blocked",
  HELD: "Why it is held",
};

function mayWait({ state, group }: TaskView): boolean {
  return state in titles || (state === "RUNNING" && (group?.waiting ?? 0) > 0);
}

/** A running group is explained only if kept room affects its next member. */
function titleOf(task: TaskView, why: Why | undefined): string | undefined {
  const hasKeptRoom = mayWait(task) && (why?.keptRoom ?? why?.keptForOthers) !== undefined;
  return titles[task.state] ?? (hasKeptRoom ? "Why its next member is waiting" : undefined);
}

/** Explains a task that should run and does not. Shows nothing for any other task. */
export function WhyCard({ task }: { readonly task: TaskView }) {
  const { data: why, error } = useQuery(
    "GET /task/:id/why",
    mayWait(task) ? { id: task.id } : undefined,
    {
      // A running group changes all the time.
      on: (event) => task.state !== "RUNNING" && (onNodes(event) || onTask(task.id)(event)),
      everyMs: 2_000,
    },
  );
  const title = titleOf(task, why);
  if (title === undefined) return null;
  return (
    <section class="card task-why" data-tone={task.state === "HELD" ? "warning" : "neutral"}>
      <Icon name={iconOf(task.state)} />
      <div class="stack">
        <div>
          <h2>{title}</h2>
          <p>
            <NodeText
              text={why ? summaryOf(why) : (task.reason ?? (error ? messageOf(error) : ""))}
            />
          </p>
          {task.state === "HELD" && (
            <p class="muted">
              {task.cause === "voters-removed"
                ? "To continue without the removed nodes, run blanket recover."
                : "It continues on its own once the cause is gone. Force a decision only if the nodes will not return."}
            </p>
          )}
        </div>
        {task.state === "BLOCKED" && task.after.length > 0 && <DependencyList task={task} />}
        {why && (
          <>
            <Place why={why} />
            <Holders why={why} />
            <Nodes why={why} />
            <KeptRoom why={why} />
            <TagAdvice why={why} />
          </>
        )}
      </div>
    </section>
  );
}

function summaryOf({ task, summary }: Why): string {
  const [first, second] =
    task.state === "WAITING" ? [summary, task.reason] : [task.reason, summary];
  return first || second || "Nothing keeps it from starting.";
}

function Place({ why: { queue } }: { readonly why: Why }) {
  return queue ? <p>{describePlace(queue)}</p> : null;
}

function TagAdvice({ why: { task, tagsToRun: tags } }: { readonly why: Why }) {
  if (tags === null || task.group !== null || !canChange(task)) return null;
  const dropped = task.tags.filter((tag) => !tags.includes(tag)).join(", ");
  return (
    <div class="row">
      <Action
        scope="submit"
        label={`Run it without ${dropped}`}
        confirm={{
          title: `Change the tags of ${taskName(task)}?`,
          text: `It can then run on a node that lacks ${dropped}.`,
          verb: "Change the tags",
        }}
        run={() => patchTask(task, { tags }).then(() => "Changed the tags.")}
      />
    </div>
  );
}

const holdersShownMax = 5;

function Holders({ why: { task, holders = [] } }: { readonly why: Why }) {
  if (task.pool === null || holders.length === 0) return null;
  const more = holders.length - holdersShownMax;
  return (
    <p class="muted task-holders">
      The permits of <PoolLink name={task.pool} /> are held by{" "}
      {holders.slice(0, holdersShownMax).map(({ id, name }, index) => [
        index > 0 && ", ",
        <a key={id} href={link("tasks", id)}>
          {name ?? id.slice(0, shortIdDigits)}
        </a>,
      ])}
      {more > 0 && ` and ${more} more`}.
    </p>
  );
}

function Nodes({ why: { nodes } }: { readonly why: Why }) {
  if (nodes.length === 0) return null;
  return (
    <ul class="task-why-nodes" aria-label="Reasons by node" tabIndex={0}>
      {nodes.map((node) => (
        <NodeReason key={node.node} {...node} />
      ))}
    </ul>
  );
}

function NodeReason({ node, state, sleeps, lastSeenAt, reason }: NodeWhy) {
  const absentTone = sleeps ? "neutral" : "danger";
  const tone = state === "alive" ? (reason === "" ? "success" : "neutral") : absentTone;
  return (
    <li data-tone={tone}>
      <span class="dot" />
      <NodeLink name={node} />
      <span class="muted">
        {reason || "can run it"}
        {state !== "alive" && (
          <>
            {" "}
            ({sleeps && "asleep, "}last seen <RelativeTime at={lastSeenAt} />)
          </>
        )}
      </span>
    </li>
  );
}
