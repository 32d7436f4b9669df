import type { UserFieldsBody } from "../contract/rest/user-fields.ts";
import { BlanketError } from "../core/errors.ts";
import type { ArrayLimits } from "../core/spec/array.ts";
import { automaticKeyOf, isAutomaticKey } from "../core/spec/automatic-key.ts";
import { formatGitHeader } from "../core/spec/git-state.ts";
import type { TaskView } from "../core/task/task-view.ts";
import { requestOf } from "./api/call.ts";
import type { Observer } from "./api/observer.ts";
import { timeoutFor, type Upload } from "./blobs.ts";
import { mayPass, notBlanket, perhapsTaken } from "./failures.ts";
import type { Http, HttpRequest } from "./http.ts";
import { policies, withRetries as withPolicy } from "./retry.ts";
import { type TaskSecrets, withSecretValues } from "./task-secrets.ts";

/** The request body of a submission (`SubmitBody` in the contract). */
export interface NewTask extends UserFieldsBody {
  readonly type: string;
  /** For a `bash_task`: as for `blanket run`, with `{}` and `{NAME}` in an array. */
  readonly command?: string | string[];
  /** Values must be scalars. The node rejects any other value and names the variable. */
  readonly environment?: Readonly<Record<string, unknown>>;
  /** The variables of the caller's shell, which are stored encrypted. It needs `cwd`. */
  readonly sealedEnvironment?: Readonly<Record<string, string>>;
  /** Variables that are stored only encrypted, and masked in the task's logs. */
  readonly secrets?: TaskSecrets;
  /** The text of a script with `#SBATCH` lines. `submit` finds a local one by itself. */
  readonly jobScript?: string;
  readonly tags?: readonly string[];
  /** Idempotency key: makes the submission safe to retry. */
  readonly key?: string;
  readonly uploads?: readonly Upload[];
  /** Start after all of these have succeeded. Each is an id, or a unique prefix, name or key. */
  readonly after?: readonly string[];
  /** Start after all of these have ended. */
  readonly afterAny?: readonly string[];
  /** Start after all of these have ended, if at least one has failed. */
  readonly afterFailure?: readonly string[];
  readonly array?: NewArray;
  /** Starts one member on each of this many nodes together, or none. */
  readonly gang?: number;
  /** With `here`: the id of your directory. See docs/protocol.md#local-directories. */
  readonly cwdId?: string;
}

type Value = string | number | boolean;

/** Callers may pass variables of any type, because the node checks them. */
type WithScalars<T> = T & { readonly environment?: Readonly<Record<string, Value | null>> };

/** The request body of a submission or an edit. @throws FIELD_INVALID if a secret is not set */
export function bodyOf<T extends Pick<NewTask, "environment" | "secrets">>(fields: T) {
  const body = withSecretValues(fields);
  return body as WithScalars<typeof body>;
}

/** Makes a task a group with one member for each item. Set exactly one source of items. */
export interface NewArray extends ArrayLimits {
  /** Such as `1-1000`, `0-100:5` or `1,3,7-9`. */
  readonly range?: string;
  readonly matrix?: Readonly<Record<string, readonly Value[]>>;
  readonly items?: readonly Value[];
  /** The path of an upload: lines, or a .csv or .tsv table. */
  readonly each?: string;
  /** The path of an upload in the format of `sha256sum`. Send its blobs first. */
  readonly uploads?: string;
  /** The path of one of the task's data sets, or a glob below it. Each file is an item. */
  readonly data?: string;
  readonly everyNode?: boolean;
}

export interface SubmittedTask {
  readonly task: TaskView;
  /** False if a task with this key already existed. */
  readonly created: boolean;
  readonly warnings: readonly string[];
}

/** With several addresses, gives the task a key, so that it can be sent to a second node. */
export function withKey(task: NewTask, { urls }: Pick<Http, "urls">): NewTask {
  return urls.length === 1
    ? task
    : { ...task, key: task.key ?? automaticKeyOf(crypto.randomUUID()) };
}

/** @throws the node's error, or NODE_UNREACHABLE */
export async function submitTask(
  http: Http,
  given: NewTask,
  signal?: AbortSignal,
): Promise<SubmittedTask> {
  const { cwdId, ...task } = withKey(given, http);
  const notices: string[] = [];
  const cwdGit = await gitOfOwnDirectory(task, {
    onNotice: ({ message }) => notices.push(message),
  });
  const headers = {
    ...(cwdId !== undefined && { "blanket-cwd-id": cwdId }),
    ...(cwdGit && { "blanket-cwd-git": formatGitHeader(cwdGit) }),
  };
  const request = requestOf("POST /task/", {}, bodyOf(task), timeoutFor(task));
  const answer = await sendKeyed(http, { ...request, headers, signal }, [task]);
  const submitted = readAnswer(http.url, answer);
  return { ...submitted, warnings: [...notices, ...submitted.warnings] };
}

/** Only `--here` runs in this very directory. Any other `cwd` may be a node's own copy. */
async function gitOfOwnDirectory({ cwd, here, sealedEnvironment }: NewTask, observer: Observer) {
  if (!(here || sealedEnvironment) || cwd !== process.cwd()) return undefined;
  return (await import("./uploads/git-status.ts")).gitStateAround(cwd, observer);
}

/** Sends a submission. Retries transient failures only if every task has an idempotency key. */
export async function sendKeyed(
  http: Http,
  request: HttpRequest,
  tasks: readonly NewTask[],
): Promise<{ readonly status: number; readonly text: string }> {
  // A `--from` line may set the key to null.
  const isKeyed = tasks.every(({ key }) => typeof key === "string");
  if (isKeyed && http.urls.length > 1) return sendToAny(http, request, tasks[0]?.key);
  if (isKeyed) return withRetries(() => http.text(request), request.signal);
  // The node may have accepted the task before the failure, so a retry needs a key.
  return http.text(request).catch((error: unknown) => {
    throw perhapsTaken(error);
  });
}

async function sendToAny(http: Http, request: HttpRequest, key = "") {
  const connect = () => http.connect(() => Promise.resolve(), request.signal);
  const send = () => http.text({ ...request, isRepeatable: true });
  // If no node answers here, then none has the task.
  await withRetries(connect, request.signal);
  return withRetries(send, request.signal).catch((error: unknown) => {
    if (!(error instanceof BlanketError) || !isAutomaticKey(key) || !mayPass(error)) throw error;
    const message = `${error.message} A node may have accepted the task, so check \`blanket show ${key}\` first.`;
    throw new BlanketError(error.code, message, { ...error.details, key }, error);
  });
}

/** `send` must be safe to repeat. */
function withRetries<T>(send: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  return withPolicy(policies.submission, send, { signal });
}

function readAnswer(
  url: string,
  { status, text }: { readonly status: number; readonly text: string },
): SubmittedTask {
  try {
    return submittedTask(status, JSON.parse(text) as AnsweredTask);
  } catch (error) {
    throw notBlanket(url, error);
  }
}

/** The response body of a submission. */
export type AnsweredTask = TaskView & { readonly warnings?: readonly string[] };

export function submittedTask(
  status: number,
  { warnings = [], ...task }: AnsweredTask,
): SubmittedTask {
  // Only an earlier try of this submission can have used a generated key.
  const created = status !== 200 || isAutomaticKey(task.key ?? "");
  return { task, created, warnings };
}
