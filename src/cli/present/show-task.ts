import { limits } from "../../core/limits.ts";
import { type LogLoss, logLossText } from "../../core/log/loss.ts";
import { fromResourcesView, resourcesText } from "../../core/resources/resources.ts";
import { shownVariables } from "../../core/schedule/cron-wrapper.ts";
import { shownLabels } from "../../core/schedule/imported.ts";
import { chosenKeyOf } from "../../core/spec/automatic-key.ts";
import { submittedFilePath } from "../../core/spec/submitted-file.ts";
import type { OpenCommandsView } from "../../core/stream/commands.ts";
import { deletionText } from "../../core/task/deletions.ts";
import { statedReason } from "../../core/task/state.ts";
import type { AttemptView, TaskView } from "../../core/task/task-view.ts";
import type { UsageView } from "../../core/task/usage-view.ts";
import { commandLines } from "../../present/commands.ts";
import { commitLines } from "../../present/commits.ts";
import { damagedDataText } from "../../present/damaged-data.ts";
import { escapedLine } from "../../present/escape.ts";
import { harmless } from "../../present/harmless.ts";
import { keptUntilText } from "../../present/kept.ts";
import { accountText, byText, privateText } from "../../present/owners.ts";
import { portTexts } from "../../present/ports.ts";
import { gpuChoiceText } from "../../present/resource-input.ts";
import { checkpointPathsText, killGraceText } from "../../present/stop-options.ts";
import { includedPath } from "../../present/submitted-file.ts";
import { timeoutText, wallTimeText } from "../../present/timeout.ts";
import { age, ranFor } from "../../present/times.ts";
import { usageText } from "../../present/usage.ts";
import { colourOf, paint } from "./colour.ts";
import { failureHint } from "./failure-hint.ts";
import { describeNotification, describeNotify } from "./notifications.ts";
import { sizeText } from "./sentence.ts";
import { shortId } from "./short-id.ts";
import type { Screen } from "./table.ts";
import { failureText, taskDetail } from "./task-detail.ts";
import { usageRows } from "./usage.ts";

type Row = readonly [label: string, value: string];

/** One line per field. Unset fields are omitted. */
export function renderTask(
  task: TaskView,
  { now, colour, isTerminal }: Omit<Screen, "columns"> & { readonly now: number },
  live?: UsageView,
  open?: OpenCommandsView,
  logLosses: readonly LogLoss[] = [],
  hint = failureHint(task),
): string {
  const rows: readonly Row[] = [
    ["id", task.id],
    ["type", task.type],
    ["state", stateText(task, now, colour)],
    ...(task.private ? publicRows(task, now) : detailRows(task, now, live, open)),
    ...(task.private ? [] : logRows(task, logLosses)),
    ...(hint === undefined ? [] : [["hint", hint] as const]),
  ];
  const width = rows.reduce((most, [label]) => Math.max(most, label.length), 0);
  let last = "";
  return rows
    .map(([label, value]) => {
      const shown = label === last ? "" : label;
      last = label;
      // The state has a colour, and no other control characters.
      const text = isTerminal === true && label !== "state" ? escapedLine(value) : value;
      return `${shown.padEnd(width)}  ${text}\n`;
    })
    .join("");
}

/** The other fields of a private task are empty, whatever it has. */
function publicRows(task: TaskView, now: number): readonly Row[] {
  return [
    ...(task.name ? [["name", harmless(task.name)] as const] : []),
    ...placeRows(task),
    ...timeRows(task, now),
    ...(task.priority === 0 ? [] : [["priority", String(task.priority)] as const]),
    ...resourceRows(task),
    ["timeout", timeoutText(task)],
    ["private", privateText(task)],
  ];
}

function detailRows(
  task: TaskView,
  now: number,
  live?: UsageView,
  open?: OpenCommandsView,
): readonly Row[] {
  return [
    ...reasonRows(task, now),
    ...damageRows(task),
    ...groupRows(task),
    ...memberRows(task),
    ...dependencyRows(task),
    ...placeRows(task),
    ...streamRows(task),
    ...(open ? commandLines(open, now) : []).map((line): Row => ["exec", line]),
    ...driverRows(task),
    ...scheduleRows(task),
    ...timeRows(task, now),
    ...usageRows(task, live),
    ...optionRows(task, now),
    ...resourceRows(task),
    ...(task.pool ? [["pool", harmless(task.pool)] as const] : []),
    ...attemptRows(task.attempts),
    ...releasedRows(task),
    ...checkpointRows(task),
    ...cleanupRows(task),
    ...messageRows(task),
    ...uploadRows(task),
    ...Object.entries(shownVariables(task.defaultEnv)).map(([name, value]): Row => [
      "variable",
      harmless(`${name}=${value}`),
    ]),
    ...resultRows(task),
    ...(task.resultDir === "" ? [] : [["results", task.resultDir] as const]),
    ...copyRows(task),
    ...(task.deletions ?? []).map((one): Row => ["deleted", harmless(deletionText(one))]),
  ];
}

function logRows({ id }: TaskView, losses: readonly LogLoss[]): readonly Row[] {
  const isGone = losses.some(({ cause, stream }) => cause === "deleted" && stream === undefined);
  // A deletion by a node has its own row.
  const lossLines = losses.filter(({ detail }) => detail === undefined).map(logLossText);
  const lines = isGone ? lossLines : [`blanket logs ${shortId(id)}`, ...lossLines];
  return lines.map((line) => ["log", line]);
}

function stateText(task: TaskView, now: number, colour: boolean): string {
  const detail = harmless(taskDetail(task, now));
  const state = paint(task.state, colourOf(task.state), colour);
  return detail === "" ? state : `${state}: ${detail}`;
}

/** For a failed task the state shows the exit code instead of the reason. */
function reasonRows(task: TaskView, now: number): readonly Row[] {
  const { finishedAt } = task;
  const reason = statedReason(task);
  if (!reason || finishedAt === null || taskDetail(task, now).includes(reason)) return [];
  return [["note", harmless(reason)]];
}

function damageRows(task: TaskView): readonly Row[] {
  const text = damagedDataText(task);
  return text === undefined ? [] : [["damage", harmless(text)]];
}

function groupRows({ id, group }: TaskView): readonly Row[] {
  if (!group) return [];
  const { kind, maxParallel, maxFailures, gang, pack, batch } = group;
  return [
    [gang ? "gang" : kind, `${sizeText(group)} (blanket ps --group ${shortId(id)})`],
    ...(gang?.hosts.length ? [["hosts", harmless(gang.hosts.join(","))] as const] : []),
    ...(gang && gang.tries > 1 ? [["tries", String(gang.tries)] as const] : []),
    ...(maxParallel === null ? [] : [["max parallel", String(maxParallel)] as const]),
    ...(maxFailures === null ? [] : [["max failures", String(maxFailures)] as const]),
    ...(pack === undefined ? [] : [["pack", String(pack)] as const]),
    ...(batch
      ? [["batch", `up to ${batch.size} of ${batch.items} items in each member`] as const]
      : []),
  ];
}

function memberRows({ parent, step, index, item }: TaskView): readonly Row[] {
  if (!parent) return [];
  return [
    ["group", parent],
    ...(step === null ? [] : [["step", step] as const]),
    ...(index === null ? [] : [["index", String(index)] as const]),
    ...(item === null ? [] : [["item", harmless(item)] as const]),
  ];
}

const dependencyLabels = { success: "after", always: "after any", failure: "after failure" };

function dependencyRows({ after }: TaskView): readonly Row[] {
  return after.map(({ id, on, name, ended }) => [
    dependencyLabels[on],
    `${shortId(id)} ${harmless(name)}${ended ? " (ended)" : ""}`,
  ]);
}

function resourceRows({ resources, preemptible, ...task }: TaskView): readonly Row[] {
  const text = resourcesText(fromResourcesView(resources));
  const rows: readonly Row[] = [
    ["resources", harmless(text)],
    ["GPU choice", harmless(gpuChoiceText(task))],
    ["preemptible", preemptible ? "yes" : ""],
  ];
  return rows.filter(([, value]) => value !== "");
}

function driverRows({ driver, image, driverOptions, job }: TaskView): readonly Row[] {
  return [
    ...(driver ? [["driver", driver] as const] : []),
    ...(image ? [["image", harmless(image)] as const] : []),
    ...Object.entries(driverOptions).map((pair): Row => ["option", harmless(pair.join("="))]),
    ...(job?.id ? [["job", harmless(job.id)] as const] : []),
  ];
}

function checkpointRows({ checkpoint, checkpointBytes }: TaskView): readonly Row[] {
  return [
    ...(checkpoint ? [["checkpoint", harmless(checkpoint)] as const] : []),
    ...(checkpointBytes
      ? [["checkpoint", `files (${checkpointBytes} bytes packed)`] as const]
      : []),
  ];
}

function cleanupRows({ cleanups, cleanupOf }: TaskView): readonly Row[] {
  if (cleanupOf) return [["cleanup of", `${cleanupOf.id}, attempt ${cleanupOf.attempt}`]];
  return cleanups.map(({ attempt, id, state }) => [
    "cleanup",
    `attempt ${attempt}: ${state} (blanket logs ${shortId(id)})`,
  ]);
}

function resultRows({ outputs, result }: TaskView): readonly Row[] {
  return [
    ...(outputs.length > 0 ? [["outputs", harmless(outputs.join(", "))] as const] : []),
    ...Object.entries(result ?? {}).map((pair): Row => ["result", harmless(pair.join("="))]),
  ];
}

function placeRows({ node, workerId, pid }: TaskView): readonly Row[] {
  if (node === null) return [];
  const worker = workerId === "" ? "" : `, worker ${workerId}`;
  const process = pid === 0 ? "" : `, process ${pid}`;
  return [["node", `${node}${worker}${process}`]];
}

function streamRows({ oomPolicy, tty, here, ports, addresses }: TaskView): readonly Row[] {
  return [
    ...(oomPolicy ? [["OOM policy", oomPolicy] as const] : []),
    ...(tty ? [["terminal", "yes"] as const] : []),
    ...(here ? [["variables", "also those of its client, which are not stored"] as const] : []),
    ...portTexts(ports, addresses).map((port): Row => ["port", harmless(port)]),
  ];
}

function scheduleRows({ schedule, scheduledAt }: TaskView): readonly Row[] {
  if (!schedule || !scheduledAt) return [];
  return [
    ["schedule", schedule],
    ["scheduled", scheduledAt],
  ];
}

function timeRows(task: TaskView, now: number): readonly Row[] {
  const { createdAt, startedAt, finishedAt, notBefore, expires, submittedBy } = task;
  const { owner, actions } = task;
  const account = accountText(task);
  return [
    ["owner", owner],
    ...(account === undefined ? [] : [["account", account] as const]),
    ["created", `${age(createdAt, now)} ago${byText(submittedBy, task)} (${createdAt})`],
    ...(notBefore === null ? [] : [["not before", notBefore] as const]),
    ...(expires === null ? [] : [["expires", expires] as const]),
    ...(startedAt === null
      ? []
      : [["started", `${age(startedAt, now)} ago (${startedAt})`] as const]),
    ...actions.map(
      ({ action, by, at }) => [action, `${age(at, now)} ago by ${by} (${at})`] as const,
    ),
    ...(finishedAt === null
      ? []
      : [
          [
            "ended",
            `${age(finishedAt, now)} ago, ran ${ranFor(task, now)} (${finishedAt})`,
          ] as const,
        ]),
    ...(task.kept === undefined ? [] : [["kept", keptUntilText(task.kept, now)] as const]),
  ];
}

function scopedTimeoutText(task: TaskView): string {
  const { timeout, group } = task;
  if (timeout === 0) return "none";
  const scope = group?.kind === "workflow" ? " (for its steps, not for the whole run)" : "";
  return timeoutText(task) + scope;
}

function stopRows(task: TaskView, now: number): readonly Row[] {
  const rows: readonly Row[] = [
    ["wall time", wallTimeText(task, now)],
    ["kill grace", killGraceText(task)],
    ["saves", harmless(checkpointPathsText(task))],
  ];
  return rows.filter(([, value]) => value !== "");
}

/** A node of an older release sends no `data`. */
function dataRows(task: TaskView): readonly Row[] {
  const uses = task.group?.data ?? task.data;
  return uses?.length ? [["data", harmless(uses.join(", "))]] : [];
}

function optionRows(task: TaskView, now: number): readonly Row[] {
  const { tags, priority, onLost, retryOf } = task;
  const key = chosenKeyOf(task);
  const { name, labels, retries, cwd, stdin, retriedBy, notify } = task;
  const pairs = Object.entries(shownLabels(labels)).map(([label, value]) => `${label}=${value}`);
  return [
    ...(name ? [["name", harmless(name)] as const] : []),
    ...(pairs.length === 0 ? [] : [["labels", harmless(pairs.join(", "))] as const]),
    ...(cwd ? [["runs in", harmless(cwd)] as const] : []),
    ...(task.hasSealedEnvironment ? [["environment", "the submitter's, sealed"] as const] : []),
    ...(task.secretNames ? [["secrets", harmless(task.secretNames.join(", "))] as const] : []),
    ...commitLines(task).map((line): Row => ["commit", harmless(line)]),
    ...dataRows(task),
    ...(stdin ? [["stdin", harmless(stdin)] as const] : []),
    ...(tags.length === 0 ? [] : [["needs", tags.join(", ")] as const]),
    ...(priority === 0 ? [] : [["priority", String(priority)] as const]),
    ...(key === null ? [] : [["key", harmless(key)] as const]),
    ["timeout", scopedTimeoutText(task)],
    ...stopRows(task, now),
    ...(retries ? [["retries", String(retries)] as const] : []),
    ["if lost", onLost],
    ...(notify ? [["notify", describeNotify(notify)] as const] : []),
    ...(retryOf === null ? [] : [["retry of", retryOf] as const]),
    ...(retriedBy ? [["retried by", retriedBy] as const] : []),
  ];
}

function messageRows({ notifications }: TaskView): readonly Row[] {
  return notifications.map((message) => ["message", describeNotification(message)]);
}

/** Omitted if the files are only on the node that ran the task. */
function copyRows(task: TaskView): readonly Row[] {
  const { copies } = task;
  if (!copies) return [];
  const names = copies.map(({ node, holds }) =>
    holds === "all" ? node : `${node} (only the end of the log)`,
  );
  if (names.length === 1 && names[0] === task.node) return [];
  return [["copies", harmless(names.join(", ")) || "none: the logs and results are gone"]];
}

/** One row for each file or tree, however many parts it has. */
function uploadRows(task: TaskView): readonly Row[] {
  return [...Map.groupBy(task.files, ({ path }) => path)].map(([path, parts]): Row => {
    const bytes = parts.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    const [{ unpack = false, executable = false } = {}] = parts;
    if (path === submittedFilePath)
      return ["file", `${task.type} (blanket show ${shortId(task.id)} --toml)`];
    const included = includedPath(path);
    const label = included === undefined ? "file" : "includes";
    const name = included ?? path;
    if (unpack) return [label, `${name}/ (directory, ${bytes} bytes packed)`];
    return [label, `${name} (${bytes} bytes${executable ? ", executable" : ""})`];
  });
}

/** A claim that is released uses up an attempt number, which would otherwise look like a retry. */
function releasedRows({ attempt, attempts, group }: TaskView): readonly Row[] {
  // A group has no claims. Its number counts its retries.
  if (group) return [];
  const count = attempt - 1 - attempts.filter((each) => each.attempt < attempt).length;
  // Beyond the limit, attempts that did start are missing too.
  if (count <= 0 || attempts.length >= limits.attemptsKeptMax) return [];
  const earlier = count === 1 ? "1 earlier attempt has" : `${count} earlier attempts have`;
  return [["attempts", `${earlier} no recorded start, as when a node releases its claim`]];
}

/** A single attempt would only repeat the rows above. */
function attemptRows(attempts: readonly AttemptView[]): readonly Row[] {
  if (attempts.length < 2) return [];
  return attempts.map((attempt) => {
    const { node, startedAt, finishedAt, usage } = attempt;
    const how = failureText(attempt) || (finishedAt === null ? "running" : "ended");
    const reason = statedReason(attempt);
    const end = reason && !how.includes(reason) ? `${how}: ${reason}` : how;
    const used = usage ? ` (${usageText(usage)})` : "";
    return ["attempts", `${attempt.attempt} on ${node}, ${startedAt}: ${harmless(end)}${used}`];
  });
}
