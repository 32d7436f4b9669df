import type { Client } from "../../client/client.ts";
import { namesOf } from "../../core/access/owner.ts";
import { actionStates } from "../../core/task/bulk-action.ts";
import { isFinal, type TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { taskName } from "../../present/task-name.ts";
import { cancelledSentence } from "../present/sentence.ts";
import { shortId } from "../present/short-id.ts";
import { fit } from "../present/width.ts";
import { ownerOf, pageOf, type Action, type Message, type Row, type State } from "./state.ts";

/** An action with its key and its label in the footer. */
export interface Offer extends Action {
  readonly key: string;
  readonly label: string;
}

const nameColumnsMax = 32;

export function taskLabel(task: TaskView): string {
  const name = task.item ?? task.step ?? taskName(task);
  return `${shortId(task.id)} ${fit(name, nameColumnsMax)}`;
}

/** The row's owner, unless that is the caller. A step belongs to the owner of its run. */
function otherOwner(state: State, row: Row): string | undefined {
  const { caller } = state;
  const owner = ownerOf(row.kind === "step" ? pageOf(state).content?.subject : row);
  const mine = caller ? namesOf({ owner: caller.owner, isLocal: caller.name === "local" }) : [];
  return owner === undefined || mine.includes(owner) ? undefined : owner;
}

function isPrivate(row: Row): boolean {
  if (row.kind === "task") return row.task.private === true;
  return row.kind === "schedule" && row.schedule.private === true;
}

/** The actions that the row's state and owner allow. The node has the last word. */
export function offersFor(state: State, row: Row | undefined): readonly Offer[] {
  if (row === undefined || isPrivate(row)) return [];
  const owner = otherOwner(state, row);
  if (owner === undefined) return rowOffers(row);
  if (state.caller?.own) return [];
  return rowOffers(row).map((offer) => ({
    ...offer,
    question: `This belongs to ${owner}. ${offer.question}`,
  }));
}

function rowOffers(row: Row): readonly Offer[] {
  switch (row.kind) {
    case "task":
      return taskOffers(row.task, taskLabel(row.task));
    case "step": {
      const { task: id, name, state } = row.step;
      return id === null ? [] : taskOffers({ id, state, parent: row.run }, `step ${name}`);
    }
    case "node": {
      const { id, name, cordoned } = row.node;
      const verb = cordoned ? "uncordon" : "cordon";
      const question = cordoned
        ? `Uncordon ${name}?`
        : `Cordon ${name}? It will take no new tasks.`;
      return [{ key: "c", label: verb, verb, id, question }];
    }
    case "schedule": {
      const { name: id, state } = row.schedule;
      const label = state === "PAUSED" ? "resume" : "pause";
      const question = `${state === "PAUSED" ? "Resume" : "Pause"} schedule ${id}?`;
      return [
        { key: "r", label: "run now", verb: "run", id, question: `Run schedule ${id} now?` },
        { key: "p", label, verb: `${label}-schedule`, id, question },
      ];
    }
    case "more":
      return [];
  }
}

function taskOffers(
  task: Partial<TaskView> & { readonly id: string; readonly state: TaskState },
  name: string,
): readonly Offer[] {
  const { id, state, group, parent, retriedBy } = task;
  const offer = (key: string, verb: Action["verb"], question: string): readonly Offer[] => [
    { key, label: verb, verb, id, question },
  ];
  if (isFinal(state)) {
    if (parent) return [];
    const again = retriedBy ? ` It was already retried as ${shortId(retriedBy)}.` : "";
    return offer("r", "retry", `Retry ${group ? "the failed members of " : ""}${name}?${again}`);
  }
  const canPause = actionStates.pause.includes(state) || (group && state === "RUNNING");
  return [
    ...offer("c", "cancel", `Cancel ${name}${group ? " and all its members" : ""}?`),
    ...(canPause ? offer("p", "pause", `Pause ${name}?`) : []),
    ...(state === "PAUSED" ? offer("p", "resume", `Resume ${name}?`) : []),
  ];
}

const taskVerbs: Readonly<Record<string, string>> = { c: "cancel", r: "retry", p: "pause" };

/** Explains why an action's key does nothing for this row. */
export function refusal(state: State, row: Row, key: string): string {
  if (isPrivate(row)) return `Only ${ownerOf(row)} and admins can change this.`;
  const owner = state.caller?.own && otherOwner(state, row);
  return owner
    ? `This belongs to ${owner}, and your token can change only your own work.`
    : rowRefusal(row, key);
}

function rowRefusal(row: Row, key: string): string {
  const verb = taskVerbs[key];
  if (row.kind !== "task" && row.kind !== "step") {
    return `${key} does nothing here; press ? for the keys.`;
  }
  const { state } = row.kind === "task" ? row.task : row.step;
  const isMember = row.kind === "step" || row.task.parent !== null;
  if (verb === "retry" && isMember) return "Cannot retry one member; retry its group instead.";
  if (row.kind === "step" && row.step.task === null) {
    return `Step ${row.step.name} has no task of its own; ${verb} the workflow run instead.`;
  }
  return `Cannot ${verb} a task that is ${state}.`;
}

const done = (text: string): Message => ({ text, tone: "green" });

/** Carries out a confirmed action. @throws the node's error */
export async function perform(client: Client, { verb, id }: Action): Promise<Message> {
  switch (verb) {
    case "cancel": {
      const task = await client.cancelTask(id);
      if (task.state === "STOPPED") return done(`Cancelled ${taskLabel(task)}.`);
      return { text: cancelledSentence(task, Date.now()), tone: "yellow" };
    }
    case "retry": {
      const task = await client.retryTask(id);
      return done(`Retrying ${shortId(id)}${task.id === id ? "" : ` as ${shortId(task.id)}`}.`);
    }
    case "pause":
      return done(`Paused ${taskLabel(await client.pauseTask(id))}.`);
    case "resume":
      return done(`Resumed ${taskLabel(await client.resumeTask(id))}.`);
    case "run": {
      const runs = await client.runSchedule(id);
      return done(`Started ${id} as ${runs.map((run) => shortId(run.id)).join(", ")}.`);
    }
    case "pause-schedule":
    case "resume-schedule": {
      const paused = verb === "pause-schedule";
      await client.editSchedule(id, { paused });
      return done(`${paused ? "Paused" : "Resumed"} schedule ${id}.`);
    }
    case "cordon":
    case "uncordon": {
      const { name } = await client.cordonNode(id, verb === "cordon");
      return done(`${verb === "cordon" ? "Cordoned" : "Uncordoned"} ${name}.`);
    }
  }
}
