// What others see of a person's work. @see docs/security.md#accounts

import type { Actor, Changer, Person } from "../access/owner.ts";
import type { TaskCause } from "../causes.ts";
import { BlanketError } from "../errors.ts";
import type { EventView } from "../events/event.ts";
import { publicPorts } from "../resources/ports.ts";
import { isPoolOfFile } from "../spec/submitted-file.ts";
import type { AttemptView, TaskView } from "../task/task-view.ts";

/** A caller without a token has no scope, and is admitted only if they may do everything. */
export function isAdmin({ scope = "admin" }: Pick<Changer, "scope">): boolean {
  return scope === "admin";
}

/** Callers without an account share the work that has none, as they share its Unix user. */
export function mayAccess(actor: Actor, account: Person["account"]): boolean {
  return isAdmin(actor) || actor.account === account;
}

export function notTheirs(what: string, owner: string, account: Person["account"]): BlanketError {
  const message =
    account === undefined
      ? `${what} was submitted by ${owner} without an account, so it is private; ask an admin.`
      : `${what} is private to the account ${account}; ask ${account} or an admin.`;
  return new BlanketError("SCOPE_EXCEEDED", message, { owner, private: true });
}

/** The task's own reason can quote a path, a variable or an item. */
const publicReasons: ReadonlyMap<TaskCause | null, string> = new Map([
  ["slots-busy", "it waits for a free slot"],
  ["resources-busy", "it waits for free resources"],
  ["gpus-unavailable", "it waits for a free GPU"],
  ["gpu-cap", "its owner has reached the limit on GPUs"],
  ["pool", "it waits for its pool"],
  ["dependency", "it waits for another task"],
] as const);

/** A field that is not listed here is private. */
const publicFields = [
  "id",
  "type",
  "name",
  "owner",
  "account",
  "submittedBy",
  "state",
  "cause",
  "node",
  "workerId",
  "tags",
  "requires",
  "priority",
  "resources",
  "gpus",
  "gpuMemory",
  "gpuModel",
  "preemptible",
  "usage",
  "pool",
  "driver",
  "timeout",
  "timeoutMax",
  "nodeClosesAt",
  "isFileUnread",
  "onLost",
  "retries",
  "attempt",
  "parent",
  "index",
  "cleanupOf",
  "schedule",
  "scheduledAt",
  "foldedRuns",
  "kept",
  "retryOf",
  "retriedBy",
  "revision",
  "notBefore",
  "expires",
  "createdTs",
  "createdAt",
  "startedTs",
  "startedAt",
  "finishedTs",
  "finishedAt",
  "lastUpdatedTs",
  "lastUpdatedAt",
] as const;

type PublicFields = Pick<TaskView, (typeof publicFields)[number]>;

const emptyFields: Omit<TaskView, keyof PublicFields> = {
  private: true,
  reason: null,
  group: null,
  attempts: [],
  labels: {},
  cwd: null,
  stdin: null,
  tty: false,
  interactive: false,
  here: false,
  ports: [],
  notify: null,
  outputs: [],
  killGrace: null,
  checkpointPaths: [],
  data: [],
  oomPolicy: null,
  image: null,
  driverOptions: {},
  step: null,
  item: null,
  after: [],
  result: null,
  progress: 0,
  progressNote: null,
  checkpoint: null,
  checkpointBytes: null,
  cleanups: [],
  defaultEnv: {},
  job: null,
  pid: 0,
  resultDir: "",
  copies: null,
  typeDigest: "",
  key: null,
  exitCode: null,
  signal: null,
  addresses: {},
  files: [],
  voters: [],
  actions: [],
  notifications: [],
};

/** Has every key, because an object that gets many keys one by one is slow to serialize. */
const template = {
  ...Object.fromEntries(publicFields.map((field) => [field, undefined])),
  ...emptyFields,
};

export function privateTask(task: TaskView): TaskView {
  const view = { ...template };
  for (const field of publicFields) Reflect.set(view, field, task[field]);
  view.reason = publicReasons.get(task.cause) ?? null;
  view.ports = publicPorts(task.ports);
  // It is named after a step.
  if (task.pool && isPoolOfFile(task.pool)) Reflect.set(view, "pool", null);
  if (task.group) {
    const { columns: _columns, data: _data, ...counts } = task.group;
    view.group = { ...counts, status: null };
  }
  view.attempts = task.attempts.map(privateAttempt);
  return view as TaskView;
}

function privateAttempt(view: AttemptView): AttemptView {
  const { attempt, node, workerId, startedAt, finishedAt, usage, cause } = view;
  return {
    attempt,
    node,
    workerId,
    startedAt,
    finishedAt,
    usage,
    cause,
    pid: 0,
    exitCode: null,
    signal: null,
    reason: null,
  };
}

export function privateEvent(event: Extract<EventView, { id: string }>): EventView {
  if (event.event === "task:progress") return { ...event, progress: 0, note: null };
  return { ...event, exitCode: null, signal: null };
}
