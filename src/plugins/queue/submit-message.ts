import { parseJson } from "../../contract/rest/json-text.ts";
import { parseSubmission } from "../../contract/rest/submission.ts";
import { decodeText } from "../../core/decode-text.ts";
import { BlanketError, errorKinds, type ErrorCode, type ErrorKind } from "../../core/errors.ts";
import { isTable } from "../../core/input/is-table.ts";
import { queueChannel, queueKey } from "../../core/plugin/queue.ts";
import type { QueuedSubmission } from "../../core/spec/submission.ts";
import type { SubmitControl } from "../../ports/control/submit.ts";
import type { TaskControl } from "../../ports/control/tasks.ts";
import type { QueueMessage } from "./messages.ts";

export interface QueueTarget {
  readonly name: string;
  readonly publishesOutcomes: boolean;
  /** With the queue's restriction, if it has one. */
  readonly control: Pick<SubmitControl, "submit"> & Pick<TaskControl, "find">;
}

export type Verdict =
  | { readonly kind: "accepted"; readonly task: string }
  | { readonly kind: "rejected"; readonly code: ErrorCode; readonly reason: string }
  | { readonly kind: "later"; readonly reason: string };

const messageFaults: ReadonlySet<ErrorKind> = new Set([
  "malformed",
  "unacceptable",
  "unknown",
  "conflict",
  "gone",
  "forbidden",
  "too-large",
] as const);

/** These are 4xx in REST too, but the message is valid once an operator has fixed the node. */
const nodeFaults: ReadonlySet<ErrorCode> = new Set([
  "TYPE_INVALID",
  "SECRET_MISSING",
  "FEATURE_UNSUPPORTED",
] as const);

/**
 * Never rejects. `earlier` settles when the messages before this one have been tried, which a
 * message with dependencies waits for.
 */
export async function submitMessage(
  target: QueueTarget,
  message: QueueMessage,
  earlier: () => Promise<unknown>,
): Promise<Verdict> {
  const { control, name } = target;
  const key = queueKey(name, message.id);
  try {
    const submission = submissionOf(target, key, message.task);
    if (submission.after !== undefined) await earlier();
    const { task, created } = await control.submit(submission, `queue ${name}`);
    // REST's 202: the cluster has not decided the key, and only this node has the task.
    if (created && task.state === "HELD") return { kind: "later", reason: task.reason ?? "HELD" };
    return { kind: "accepted", task: task.id };
  } catch (error) {
    if (!isMessageFault(error)) return later(error);
    const rejected = { kind: "rejected", code: error.code, reason: reasonOf(error, name) } as const;
    if (error.code === "KEY_REUSED") return rejected;
    // An earlier delivery may have been stored before its type was changed or removed.
    return control.find(`key:${key}`).then(
      (task) => ({ kind: "accepted", task: task.id }),
      (cause: unknown) => (isMessageFault(cause) ? rejected : later(cause)),
    );
  }
}

/** A queue has no token, although the errors of its restriction speak of one. */
function reasonOf({ code, message, details }: BlanketError, queue: string): string {
  if (code !== "SCOPE_EXCEEDED") return message;
  const setting = `plugins.${queue}.types`;
  const { type, types } = details;
  return Array.isArray(types) && typeof type === "string"
    ? `this queue may submit only the task types ${types.join(", ")}; add ${type} to ${setting} in the node's config.`
    : `${setting} gives this queue the rules of a restricted token: ${message}`;
}

function later(error: unknown): Verdict {
  return { kind: "later", reason: error instanceof Error ? error.message : String(error) };
}

function isMessageFault(error: unknown): error is BlanketError {
  if (!(error instanceof BlanketError)) return false;
  return messageFaults.has(errorKinds[error.code]) && !nodeFaults.has(error.code);
}

function submissionOf(target: QueueTarget, key: string, task: unknown): QueuedSubmission {
  const body = bodyOf(task);
  for (const [field, why] of Object.entries(refusedFields)) {
    if (!isTable(body) || (body[field] ?? null) === null) continue;
    throw new BlanketError("FIELD_INVALID", `${why}; remove the field ${field}.`, { field });
  }
  const publishTo = target.publishesOutcomes ? { publishTo: queueChannel(target.name) } : {};
  return { ...parseSubmission(body, key), files: [], ...publishTo };
}

const refusedFields = {
  key: "the message's id is the task's key",
  uploads: "a message cannot carry files",
};

function bodyOf(task: unknown): unknown {
  const example = '{"type": "bash_task"}';
  if (typeof task === "string") return parseJson(task, example);
  if (!(task instanceof Uint8Array)) return task;
  const { text, problem } = decodeText(task);
  if (problem === undefined) return parseJson(text, example);
  throw new BlanketError("BODY_MALFORMED", `the message ${problem}`);
}
