import { scopes } from "../../core/access/scope.ts";
import { eventNames } from "../../core/events/event.ts";
import { actionStates } from "../../core/task/bulk-action.ts";
import { taskStates, type TaskState } from "../../core/task/state.ts";
import { workerChanges } from "../../core/worker.ts";

/** Shells that `blanket completion` has a script for. */
export const shells = ["bash", "zsh", "fish"] as const;

/** A word that can be typed, and what it is. */
export interface Candidate {
  readonly word: string;
  readonly text: string;
}

/** What can stand somewhere: known words, and what a node or the file system knows. */
export interface Values {
  readonly words?: readonly Candidate[];
  readonly asked?: Asked;
}

/** What has to be asked for. */
export type Asked =
  | { readonly kind: "tasks"; readonly states: readonly TaskState[] | undefined }
  | { readonly kind: "types" | "nodes" | "workers" | "files" };

const known: Readonly<Record<string, readonly string[]>> = {
  STATE: taskStates,
  STATES: taskStates,
  SCOPE: scopes,
  EVENTS: eventNames,
  KIND: ["tasks", "types", "workers", "nodes"],
  ACTION: ["create", "ls", "rm"],
  CHANGE: workerChanges,
  SHELL: shells,
};

const asked: Readonly<Record<string, Exclude<Asked["kind"], "tasks">>> = {
  TYPE: "types",
  TYPES: "types",
  NODE: "nodes",
  WORKER: "workers",
  FILE: "files",
  DIR: "files",
  COMMAND: "files",
  "PATH[:DEST]": "files",
};

/** What a command can be done to, where that is not every task. */
const statesOf: Readonly<Record<string, readonly TaskState[]>> = {
  ...actionStates,
  edit: actionStates.pause,
  wait: actionStates.cancel,
};

/** The values of an argument or flag, by what stands for it in help. */
export function valuesOf(command: string, label: string): Values {
  if (label === "ID") return { asked: { kind: "tasks", states: statesOf[command] } };
  const kind = asked[label];
  if (kind !== undefined) return { asked: { kind } };
  // Such as stdout|stderr|both; what stands for something is in capitals.
  const words = known[label] ?? (/^[a-z|]+$/.test(label) ? label.split("|") : []);
  return { words: words.map((word) => ({ word, text: "" })) };
}
