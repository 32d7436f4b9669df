import { credentialText, isSameSecret, type Credential } from "../../core/access/credential.ts";
import { canonicalBytes } from "../../core/canonical.ts";
import { hexOf, type TaskId } from "../../core/ids.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";

interface TaskCredentialDeps {
  readonly ports: EnginePorts;
  readonly session: Session;
}

/** What a task shows to this node to speak of itself: `BLANKET_TASK_TOKEN`. */
export function taskCredential(deps: TaskCredentialDeps, id: TaskId, attempt: number): string {
  return credentialText({ kind: "task", id, attempt, secret: secretOf(deps, id, attempt) });
}

/** Whether this node has made it. */
export function isOwnCredential(
  deps: TaskCredentialDeps,
  { id, attempt, secret }: Extract<Credential, { kind: "task" }>,
): boolean {
  return isSameSecret(secret, secretOf(deps, id, attempt));
}

/** Nothing is kept of it: whoever knows the node's own key can make it again. */
function secretOf({ ports, session }: TaskCredentialDeps, id: TaskId, attempt: number): string {
  return hexOf(ports.hash(canonicalBytes(["task token", session.tokenKey, id, attempt])));
}
