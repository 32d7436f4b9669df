import { scopes } from "../../core/access/scope.ts";
import { eventNames } from "../../core/events/event.ts";
import { notifyEvents } from "../../core/spec/notify-rule.ts";
import { actionStates } from "../../core/task/bulk-action.ts";
import { taskStates, type TaskState } from "../../core/task/state.ts";
import { workerChanges } from "../../core/worker.ts";

/** Shells that `blanket completion` has a script for. */
export const shells = ["bash", "zsh", "fish"] as const;

/** A completion and its description. */
export interface Candidate {
  readonly word: string;
  readonly text: string;
}

/** Fixed candidates, and those that come from the node or the file system. */
export interface Values {
  readonly words?: readonly Candidate[];
  readonly asked?: Asked;
}

export type Asked =
  | {
      readonly kind: "tasks";
      readonly states: readonly TaskState[] | undefined;
      /** Whether a schedule's name is accepted too. */
      readonly hasSchedules?: true;
    }
  | {
      readonly kind:
        | "types"
        | "schedules"
        | "pools"
        | "data"
        | "nodes"
        | "workers"
        | "contexts"
        | "files";
    };

const known: Readonly<Record<string, readonly string[]>> = {
  STATE: taskStates,
  STATES: taskStates,
  SCOPE: scopes,
  EVENTS: eventNames,
  KIND: [
    "tasks",
    "types",
    "schedules",
    "hooks",
    "pools",
    "data",
    "workers",
    "nodes",
    "allocations",
    "gpus",
    "owners",
  ],
  ACTION: ["rotate", "create", "ls", "rm"],
  OPERATION: ["set", "ls", "rm"],
  CHOICE: ["ls", "use", "rm"],
  WORDS: ["ls", "show", "set", "reset"],
  SUBCOMMAND: ["ls", "test"],
  TRIGGERS: notifyEvents,
  TEST: ["test"],
  INSTALL: ["install"],
  VERB: ["install", "remove", "link"],
  CHANGE: workerChanges,
  SCHEMA: ["type", "config"],
  SHELL: shells,
};

const asked: Readonly<Record<string, Exclude<Asked["kind"], "tasks">>> = {
  TYPE: "types",
  TYPES: "types",
  SCHEDULE: "schedules",
  CONTEXT: "contexts",
  POOL: "pools",
  "NAME[@VERSION][:PATH]": "data",
  NODE: "nodes",
  NODES: "nodes",
  WORKER: "workers",
  FILE: "files",
  DIR: "files",
  COMMAND: "files",
  "PATH[:DEST]": "files",
};

const askedByData: typeof asked = { NAME: "data", PATH: "files" };

/** Limits id completion to the states that each command accepts. */
const statesOf: Readonly<Record<string, readonly TaskState[]>> = {
  ...actionStates,
  edit: actionStates.pause,
  wait: actionStates.cancel,
  approve: actionStates.cancel,
  reject: actionStates.cancel,
};

/** The placeholder shown in help, such as TYPES or FILE, determines how a value is completed. */
export function valuesOf(command: string, label: string): Values {
  if (label === "ID" && ["show", "logs", "get", "why"].includes(command)) {
    return { asked: { kind: "tasks", states: undefined, hasSchedules: true } };
  }
  if (label === "IDS" || label === "TASK[:PATH]")
    return { asked: { kind: "tasks", states: undefined } };
  if (label === "ID") return { asked: { kind: "tasks", states: statesOf[command] } };
  const kind = (command.startsWith("data ") ? askedByData[label] : undefined) ?? asked[label];
  if (kind !== undefined) return { asked: { kind } };
  // Placeholders are uppercase, so a lowercase label such as stdout|stderr|both lists choices.
  const words = known[label] ?? (/^[a-z|]+$/.test(label) ? label.split("|") : []);
  return { words: words.map((word) => ({ word, text: "" })) };
}
