import { credentialText, isSameSecret, type Credential } from "../../core/access/credential.ts";
import { canonicalText } from "../../core/canonical.ts";
import type { TaskId } from "../../core/ids.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";

interface TaskCredentialDeps {
  readonly ports: EnginePorts;
  readonly session: Session;
}

/** The `BLANKET_TASK_TOKEN` with which an attempt authenticates to this node. */
export function taskCredential(deps: TaskCredentialDeps, id: TaskId, attempt: number): string {
  return credentialText({ kind: "task", id, attempt, secret: secretOf(deps, id, attempt) });
}

/** Whether this node issued the credential. */
export function isOwnCredential(
  deps: TaskCredentialDeps,
  { id, attempt, secret }: Extract<Credential, { kind: "task" }>,
): boolean {
  return isSameSecret(secret, secretOf(deps, id, attempt));
}

/** Derived from the node's token key, so it does not need to be stored. */
function secretOf({ ports, session }: TaskCredentialDeps, id: TaskId, attempt: number): string {
  return ports.hash(canonicalText(["task token", session.tokenKey, id, attempt]));
}
