// Who may share a port. @see docs/interactive-reference.md#shared-ports

import { BlanketError } from "../errors.ts";
import { isSharedPort } from "../resources/ports.ts";
import type { TaskType } from "../task-type/task-type.ts";

type Guarded = Pick<TaskType, "ports" | "secrets" | "isStrict">;

/**
 * Only an admin may enter a task whose type has secrets or is strict. If its submitter could share
 * any port, they could reach a debugger in it. So the type must share the port, with that number.
 * `isMadeStrict` says that the node or the type's workflow is strict.
 */
export function mayShare(type: Guarded, isMadeStrict: boolean | undefined, port: string): boolean {
  const needsAdmin = isMadeStrict === true || type.isStrict === true || type.secrets.length > 0;
  return !needsAdmin || type.ports?.includes(port) === true;
}

/** @throws FIELD_INVALID */
export function assertMayShare(
  type: Guarded & Pick<TaskType, "name">,
  isNodeStrict: boolean | undefined,
  ports: readonly string[] = [],
): void {
  const port = ports.find((each) => isSharedPort(each) && !mayShare(type, isNodeStrict, each));
  if (port === undefined) return;
  const why = type.secrets.length > 0 ? "secrets" : "a strict environment";
  const message = `${type.name} has ${why}, so only its file can share a port; add "${port}" to its ports.`;
  throw new BlanketError("FIELD_INVALID", message, { field: "ports" });
}

/** For a caller of `forward`. `details` are those of the refusal to enter the task. */
export function sharesNoPort(what: string, details: BlanketError["details"]): BlanketError {
  const owner = String(details["owner"]);
  const relation = details["private"] === true ? "is private to" : "belongs to";
  const message = `${what} shares no port now, and ${relation} ${owner}; ask ${owner} to share one with --expose NAME:shared.`;
  return new BlanketError("SCOPE_EXCEEDED", message, details);
}
