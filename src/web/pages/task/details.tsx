import { endpoint } from "../../../client/api/endpoint.ts";
import { bytesText } from "../../../core/bytes.ts";
import { fromResourcesView, resourcesText } from "../../../core/resources/resources.ts";
import { shownVariables } from "../../../core/schedule/cron-wrapper.ts";
import { shownLabels } from "../../../core/schedule/imported.ts";
import { chosenKeyOf } from "../../../core/spec/automatic-key.ts";
import { deletionText } from "../../../core/task/deletions.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { commitLines } from "../../../present/commits.ts";
import { keptUntilText } from "../../../present/kept.ts";
import { accountText } from "../../../present/owners.ts";
import { portTexts } from "../../../present/ports.ts";
import { gpuChoiceText } from "../../../present/resource-input.ts";
import { checkpointPathsText, killGraceText } from "../../../present/stop-options.ts";
import { shownPath } from "../../../present/submitted-file.ts";
import { timeoutText, wallTimeText } from "../../../present/timeout.ts";
import { link, withQuery } from "../../api/urls.ts";
import { Badge } from "../../ui/badge.tsx";
import { byCaller } from "../../ui/by-caller.ts";
import { CopyButton } from "../../ui/copy.tsx";
import { dataLinks } from "../../ui/data-links.tsx";
import { Icon } from "../../ui/icon.tsx";
import { Card, Facts } from "../../ui/page.tsx";
import { now, RelativeTime } from "../../ui/time.tsx";
import { TypeLink } from "../../ui/type-link.tsx";
import { useItem } from "./attempt.tsx";
import { download, DownloadButton } from "./download.tsx";
import { Enter } from "./enter.tsx";
import { NodeLink, PoolLink, ScheduleLink, TaskLink } from "./links.tsx";
import { useLogLosses } from "./log/losses.ts";
import { SubmittedFile } from "./submitted-file.tsx";
import { TimelineCard } from "./timeline-card.tsx";

interface Props {
  readonly task: TaskView;
}

export function Details({ task }: Props) {
  const isItem = useItem() !== undefined;
  return (
    <>
      {task.group === null && !isItem && <TimelineCard task={task} />}
      <div class="task-details">
        <div class="stack">
          {task.result && <Values title="Result" values={task.result} />}
          <Values title="Variables" values={shownVariables(task.defaultEnv)} />
          {task.after.length > 0 && <Dependencies task={task} />}
          {task.cleanups.length > 0 && <Cleanups task={task} />}
          <SubmittedFile task={task} />
          {task.files.length > 0 && <Uploads task={task} />}
          {(task.notifications.length > 0 || task.notify) && <Notifications task={task} />}
        </div>
        <div class="stack">
          {!isItem && <Enter task={task} />}
          <About task={task} />
          <Options task={task} />
        </div>
      </div>
    </>
  );
}

function Values(props: {
  readonly title: string;
  readonly values: Readonly<Record<string, string>>;
}) {
  const entries = Object.entries(props.values);
  return (
    <Card title={props.title}>
      {entries.length === 0 && <p class="muted">None</p>}
      <dl class="task-values">
        {entries.map(([name, value]) => (
          <div key={name}>
            <dt class="mono muted">{name}</dt>
            <dd>
              <code>{value}</code>
              <CopyButton text={value} label={`Copy ${name}`} />
            </dd>
          </div>
        ))}
      </dl>
    </Card>
  );
}

const conditions = { success: "if it succeeds", always: "once it ends", failure: "if it fails" };

export function DependencyList({ task }: Props) {
  return (
    <ul class="task-rows">
      {task.after.map(({ id, on }) => (
        <li key={`${id} ${on}`}>
          <TaskLink id={id} />
          <span class="muted">{conditions[on]}</span>
        </li>
      ))}
    </ul>
  );
}

function Dependencies({ task }: Props) {
  return (
    <Card title="Dependencies">
      <DependencyList task={task} />
    </Card>
  );
}

function Cleanups({ task }: Props) {
  return (
    <Card title="Cleanups">
      <ul class="task-rows">
        {task.cleanups.map(({ id, attempt }) => (
          <li key={id}>
            <TaskLink id={id} />
            <span class="muted">after attempt {attempt}</span>
          </li>
        ))}
      </ul>
    </Card>
  );
}

function checkpointOf({ checkpoint, checkpointBytes }: TaskView) {
  if (checkpointBytes === null) return codeOf(checkpoint);
  return (
    <>
      {codeOf(checkpoint)}
      <div class="muted">{bytesText(checkpointBytes)} of files, for the next attempt</div>
    </>
  );
}

/** A directory can consist of several parts with the same path. */
function Uploads({ task }: Props) {
  return (
    <Card title="Uploads">
      <ul class="task-rows">
        {[...Map.groupBy(task.files, ({ path }) => path)].map(([path, parts]) => {
          const isFile = parts.every(({ unpack, isList }) => !unpack && !isList);
          const shown = shownPath(task.type, path);
          const encoded = path.split("/").map(encodeURIComponent).join("/");
          const target = endpoint("GET /task/:id/files/*", { id: task.id, "*": encoded });
          return (
            <li key={path}>
              <span class="task-link">
                <Icon name={isFile ? "file" : "folder"} />
                <code class="truncate">{shown}</code>
              </span>
              <span class="muted number">
                {bytesText(parts.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0))}
              </span>
              {isFile && (
                <DownloadButton
                  name={`Download ${shown}`}
                  run={() => download(target, shown.split("/").at(-1) ?? shown)}
                />
              )}
            </li>
          );
        })}
      </ul>
    </Card>
  );
}

const deliveryTones = {
  pending: "warning",
  delivered: "success",
  failed: "danger",
  withheld: "neutral",
} as const;

function Notifications({ task: { notify, notifications } }: Props) {
  return (
    <Card title="Notifications">
      {notify && (
        <p class="muted">
          To {notify.to.join(", ") || "nobody"}, on {notify.on.join(", ")}.
        </p>
      )}
      <ul class="task-rows">
        {notifications.map(({ id, event, channel, account, state, at, error, pausedUntil }) => (
          <li key={`${id} ${channel}`}>
            <Badge tone={deliveryTones[state]}>{state}</Badge>
            <span class="grow">
              {event} to {channel}
              {account && ` for ${account}`}
              {error !== null && <span class="muted">: {error}</span>}
              {pausedUntil && <span class="muted"> (paused, next try {timeOf(pausedUntil)})</span>}
            </span>
            <span class="muted">{timeOf(at)}</span>
          </li>
        ))}
      </ul>
    </Card>
  );
}

function timeOf(at: string | null) {
  return at !== null && <RelativeTime at={at} />;
}

function keptOf({ kept }: TaskView) {
  return kept && keptUntilText(kept, Date.now(), (at) => new Date(at).toLocaleString());
}

function codeOf(text: string | null) {
  return text && <code>{text}</code>;
}

function taskOf(id: string | null) {
  return id && <TaskLink id={id} />;
}

function About({ task }: Props) {
  const { schedule, node, copies } = task;
  // Only the duration of an item is recorded.
  const hasTimes = useItem() === undefined;
  const logLosses = useLogLosses(task, task.attempt);
  const holders = copies?.map((copy) => copy.node + (copy.holds === "tail" ? " (log tail)" : ""));
  return (
    <Card title="About">
      <Facts
        rows={[
          ["Id", codeOf(task.id)],
          ["Type", <TypeLink type={task.type} />],
          ["Owner", <a href={withQuery(link("tasks"), { owner: task.owner })}>{task.owner}</a>],
          ["Account", accountText(task)],
          ["Labels", labelsOf(task)],
          ["Group", taskOf(task.parent)],
          ...gangRows(task),
          ["Step", task.step],
          ["Index", task.index],
          ["Item", !task.pack && codeOf(task.item)],
          ["Schedule", schedule && <ScheduleLink name={schedule} />],
          ["Cleanup of", taskOf(task.cleanupOf?.id ?? null)],
          ["Retry of", taskOf(task.retryOf)],
          ["Retried by", taskOf(task.retriedBy)],
          [
            "Submitted",
            <>
              {timeOf(task.createdAt)} {byCaller(task.submittedBy)}
            </>,
          ],
          ["Started", hasTimes && timeOf(task.startedAt)],
          ["Ended", hasTimes && timeOf(task.finishedAt)],
          ["Kept", keptOf(task)],
          ["Changes", changesOf(task)],
          ["Exit code", task.exitCode],
          ["Signal", task.signal],
          ["Node", node && <NodeLink name={node} />],
          ...driverRows(task),
          ["Worker", task.workerId && task.workerId + (task.pid ? `, process ${task.pid}` : "")],
          ["Directory", task.attempt > 0 && codeOf(task.resultDir)],
          ["Files on", holders && (holders.join(", ") || "no node: they are gone")],
          ["Deleted", task.deletions?.map(deletionText).join("; ")],
          ["Log", logLosses.join(" ")],
          ["Record kept on", task.voters.join(", ")],
          ["Checkpoint", checkpointOf(task)],
        ]}
      />
    </Card>
  );
}

function changesOf({ actions }: TaskView) {
  const lines = actions.map(({ action, by, at }) => (
    <div key={action}>
      {action} {timeOf(at)} {byCaller(by)}
    </div>
  ));
  return lines.length > 0 && lines;
}

function driverRows({ driver, image, driverOptions, job }: TaskView) {
  const options = Object.entries(driverOptions).map((pair) => pair.join("="));
  return [
    ["Driver", driver],
    ["Image", codeOf(image)],
    ["Driver options", codeOf(options.join(", "))],
    ["Job", codeOf(job?.id ?? null)],
  ] as const;
}

function gangRows({ group }: TaskView) {
  if (!group?.gang) return [];
  return [
    ["Hosts", codeOf(group.gang.hosts.join(", "))],
    ["Tries", group.gang.tries],
  ] as const;
}

function labelsOf({ labels }: TaskView) {
  const pairs = Object.entries(shownLabels(labels)).map((pair) => pair.join("="));
  return (
    pairs.length > 0 && (
      <span class="task-tags">
        {pairs.map((label) => (
          <a key={label} class="tag" href={withQuery(link("tasks"), { label })}>
            {label}
          </a>
        ))}
      </span>
    )
  );
}

function Options({ task }: Props) {
  const tags = task.tags.map((tag) => (
    <span key={tag} class="tag">
      {tag}
    </span>
  ));
  return (
    <Card title="Options">
      <Facts
        rows={[
          ["Tags", tags.length > 0 && <span class="task-tags">{tags}</span>],
          ["Resources", resourcesText(fromResourcesView(task.resources))],
          ["Pool", task.pool && <PoolLink name={task.pool} />],
          ["Priority", task.priority],
          ["Timeout", timeoutText(task)],
          ["Wall time", wallTimeText(task, now.value)],
          ["Kill grace", killGraceText(task)],
          ["Checkpoint paths", codeOf(checkpointPathsText(task))],
          [
            "Commit",
            task.commits && commitLines(task).map((line) => <div key={line}>{codeOf(line)}</div>),
          ],
          ["Data sets", dataLinks(task.data)],
          ["Retries", task.retries],
          ["If lost", task.onLost],
          ["GPU choice", gpuChoiceText(task)],
          ["Preemptible", task.preemptible && "yes"],
          ["OOM policy", task.oomPolicy],
          ["Not before", timeOf(task.notBefore)],
          ["Expires", timeOf(task.expires)],
          ["Max parallel", task.group?.maxParallel],
          ["Max failures", task.group?.maxFailures],
          ["Pack", task.group?.pack],
          ["Batch", task.group?.batch?.size],
          ["Key", codeOf(chosenKeyOf(task))],
          ["Runs in", codeOf(task.cwd)],
          ["Environment", task.hasSealedEnvironment && "The submitter’s, sealed"],
          ["Secrets", task.secretNames?.join(", ")],
          ["Stdin", codeOf(task.stdin)],
          ["Terminal", task.tty && "yes"],
          ["Ports", codeOf(portTexts(task.ports).join(", "))],
          ["Outputs", codeOf(task.outputs.join(", "))],
        ]}
      />
    </Card>
  );
}
