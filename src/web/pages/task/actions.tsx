import { useLocation } from "preact-iso";
import { useState } from "preact/hooks";

import { isSubmittedType } from "../../../core/spec/submitted-file.ts";
import { isFinal } from "../../../core/task/state.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import { itemLines } from "../../../present/item-notes.ts";
import { lostWorkText } from "../../../present/starts-over.ts";
import { changeLines } from "../../../present/step-changes.ts";
import { taskName } from "../../../present/task-name.ts";
import { api } from "../../api/request.ts";
import { link, withQuery } from "../../api/urls.ts";
import { can, canChange, isRestricted } from "../../app/caller.ts";
import { Action, type ActionButton } from "../../ui/action.tsx";
import { Icon } from "../../ui/icon.tsx";
import { CancelRun } from "../group/run-controls.tsx";
import { type ActionName, allowedActions } from "./allowed.ts";
import { EditDialog } from "./edit-dialog.tsx";

export function TaskActions(props: {
  readonly task: TaskView;
  readonly parent: TaskView | undefined;
}) {
  const { task, parent } = props;
  const { route } = useLocation();
  const [isEditing, setEditing] = useState(false);
  if (!can("submit")) return null;
  const names = allowedActions(task, parent).filter(
    (name) => name === "runAgain" || canChange(task),
  );
  const buttons = buttonsOf(task, route);
  return (
    <>
      {names.includes("retry") && <RunCurrent task={task} />}
      {names.map((name) =>
        name === "edit" ? (
          <button key={name} type="button" class="button" onClick={() => setEditing(true)}>
            <Icon name="edit" />
            Edit
          </button>
        ) : name === "cancel" && task.group?.kind === "workflow" ? (
          <CancelRun key={name} run={task} />
        ) : name === "runAgain" ? (
          <a key={name} class="button" href={withQuery(link("submit"), { from: task.id })}>
            Run again with changes
          </a>
        ) : (
          <Action key={name} scope="submit" {...buttons[name]} />
        ),
      )}
      {isEditing && <EditDialog task={task} onClose={() => setEditing(false)} />}
    </>
  );
}

function RunCurrent({ task: { schedule: name, scheduleChanged } }: { readonly task: TaskView }) {
  const { route } = useLocation();
  if (name === null || !scheduleChanged || isRestricted()) return null;
  const run = async (): Promise<string> => {
    const [first, ...others] = await api("POST /schedule/:name/run", { name });
    route(first && others.length === 0 ? link("tasks", first.id) : link("schedules", name));
    return `Submitted the current version of ${name}.`;
  };
  return <Action label="Run current version" icon="play" look="primary" scope="submit" run={run} />;
}

type Buttons = Record<Exclude<ActionName, "edit" | "runAgain">, ActionButton>;

function buttonsOf(task: TaskView, go: (url: string) => void): Buttons {
  const { id } = task;
  const put = (verb: "pause" | "resume") => api(`PUT /task/:id/${verb}`, { id });
  const retry = (params: { id: string; fresh?: true; force?: true }) => async () => {
    const { id: target, ...options } = params;
    const { task: retried, steps } = await api("POST /task/:id/retry", { id: target }, options);
    if (retried.id !== task.id) go(link("tasks", retried.id));
    if (retried.group)
      return ["Retrying what did not succeed.", ...changeLines(steps), ...itemLines(steps)].join(
        "\n",
      );
    const loss = lostWorkText(task, retried);
    if (loss) return `Submitted a retry that starts over: the last attempt ${loss}.`;
    return `Submitted a retry${retried.checkpoint === null ? "" : " that resumes from the checkpoint"}.`;
  };
  const cancel = (force?: true) => async () => {
    const { state } = await api("PUT /task/:id/cancel", { id, force });
    if (state === "STOPPED") return "Cancelled.";
    return isFinal(state)
      ? `The task is now ${state}.`
      : "Cancellation requested. The task has not ended yet.";
  };
  const remove = (force?: true) => async () => {
    await api("DELETE /task/:id", { id, force });
    go(link("tasks"));
    return "Removed.";
  };
  const asks = questionsOf(task);
  return {
    pause: { label: "Pause", icon: "pause", run: () => put("pause").then(() => "Paused.") },
    resume: { label: "Resume", icon: "play", run: () => put("resume").then(() => "Resumed.") },
    cancel: { label: "Cancel", icon: "stop", ...asks.cancel, run: cancel() },
    retry: {
      label: retryLabel(task),
      icon: "retry",
      run: retry({ id }),
    },
    retryFresh: {
      label: `Retry without ${task.group ? "checkpoints" : "the checkpoint"}`,
      icon: "retry",
      run: retry({ id, fresh: true }),
    },
    retryGroup: {
      label: "Retry its group",
      icon: "retry",
      confirm: asks.retryGroup,
      run: retry({ id: task.parent ?? id }),
    },
    remove: { label: "Remove", icon: "trash", ...asks.remove, run: remove() },
    forceRetry: {
      label: "Force retry",
      icon: "alert",
      ...asks.retry,
      run: retry({ id, force: true }),
    },
    forceCancel: { label: "Give up", icon: "alert", ...asks.giveUp, run: cancel(true) },
    forceRemove: { label: "Force remove", icon: "trash", ...asks.drop, run: remove(true) },
  };
}

function retryLabel({ scheduleChanged, type }: TaskView): string {
  if (scheduleChanged) return "Retry old version";
  return isSubmittedType(type) ? "Retry as submitted" : "Retry";
}

function irreversible(title: string, verb: string, text: string) {
  return { isIrreversible: true, confirm: { title, text, verb } };
}

function questionsOf(task: TaskView) {
  const { group, state } = task;
  const noun = group?.kind ?? "task";
  const name = taskName(task);
  const mayRun = "It may be running on a node that cannot be reached";
  return {
    cancel: irreversible(
      `Cancel ${name}?`,
      `Cancel the ${noun}`,
      group
        ? "Its running members are stopped, and the others will not start."
        : "It is stopped if it is running, and will not start again.",
    ),
    remove: irreversible(
      `Remove ${name}?`,
      `Remove the ${noun}`,
      `${isFinal(state) ? "" : "It is cancelled first. "}Its ${group ? "members, " : ""}logs and files are deleted. This cannot be undone.`,
    ),
    retryGroup: {
      title: "Retry the group?",
      text: "A member is retried with its group. This reruns every member that did not succeed.",
      verb: "Retry the group",
    },
    retry: irreversible(
      `Force a retry of ${name}?`,
      "Retry anyway",
      `${mayRun}, so it may run twice.`,
    ),
    giveUp: irreversible(
      `Give up on ${name}?`,
      "Give up anyway",
      `${mayRun}. This marks it as lost at once, but cannot stop it there.`,
    ),
    drop: irreversible(
      `Force the removal of ${name}?`,
      "Remove anyway",
      `${mayRun}. This cannot stop it there, and its outcome, logs and files are lost.`,
    ),
  };
}
