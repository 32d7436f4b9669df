import { credentialText, isSameSecret, type Credential } from "../../core/access/credential.ts";
import type { Rights } from "../../core/access/owner.ts";
import { canonicalText } from "../../core/canonical.ts";
import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import {
  type CallerLimits,
  confinedRights,
  isWithin,
  storedLimits,
  submitterRights,
} from "../../core/rights/rights.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Tokens } from "./tokens.ts";

export interface TaskCredentialDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly tokens: Tokens;
}

type AttemptCredential = Exclude<Credential, { kind: "access" }>;
type Attempt = Omit<AttemptCredential, "secret">;

/** The `BLANKET_TASK_TOKEN` with which an attempt authenticates to this node. */
export function taskCredential(deps: TaskCredentialDeps, id: TaskId, attempt: number): string {
  return textOf(deps, { kind: "task", id, attempt });
}

/** The variables with which an attempt calls this node as its submitter, if it gets any. */
export function submitterVariables(
  deps: TaskCredentialDeps,
  task: TaskRecord,
  attempt: number,
): Readonly<Record<string, string>> {
  if (credentialRights(deps, task) === undefined) return {};
  return variablesWith(deps, textOf(deps, { kind: "submitter", id: task.id, attempt }));
}

/**
 * Replaces the task's credential in an `exec`, if the caller has less than the task. Without any
 * credential, the command would be a local caller.
 */
export function entrantVariables(
  deps: TaskCredentialDeps,
  task: TaskRecord,
  caller: CallerLimits | undefined,
): Readonly<Record<string, string>> {
  if (caller === undefined || isWithin(credentialRights(deps, task), caller)) return {};
  return variablesWith(deps, taskCredential(deps, task.id, task.decided.value.n));
}

/** The address is repeated, because a script may point `BLANKET_URL` at another cluster. */
function variablesWith({ session }: TaskCredentialDeps, token: string) {
  return { BLANKET_SUBMITTER_TOKEN: token, BLANKET_SUBMITTER_URL: session.served?.url ?? "" };
}

/** What `BLANKET_SUBMITTER_TOKEN` allows on this node. Undefined if the task gets none. */
export function credentialRights(deps: TaskCredentialDeps, task: TaskRecord): Rights | undefined {
  const { spec } = task.decided;
  // Every task of `task_user` could read it, and act as the person.
  if (spec.asTaskUser) return undefined;
  if (deps.options.confinesTasks !== true) return storedLimits(spec);
  if (spec.rights !== undefined) return confinedRights(spec, spec.rights);
  const named = deps.tokens.where(({ name }) => name === spec.submittedBy);
  return confinedRights(spec, submitterRights(spec.submittedBy, task.createdAt, named));
}

/** Whether this node issued the credential. */
export function isOwnCredential(deps: TaskCredentialDeps, credential: AttemptCredential): boolean {
  return isSameSecret(credential.secret, secretOf(deps, credential));
}

function textOf(deps: TaskCredentialDeps, attempt: Attempt): string {
  return credentialText({ ...attempt, secret: secretOf(deps, attempt) });
}

/** Derived from the node's token key, so it does not need to be stored. */
function secretOf({ ports, session }: TaskCredentialDeps, { kind, id, attempt }: Attempt): string {
  return ports.hash(canonicalText([`${kind} token`, session.tokenKey, id, attempt]));
}
