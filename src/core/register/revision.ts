import { BlanketError } from "../errors.ts";

/** The revisions of a task to which a change may apply. Undefined accepts any revision. */
export type Revisions = readonly number[] | undefined;

export function acceptsRevision(revisions: Revisions, revision: number): boolean {
  return revisions?.includes(revision) ?? true;
}

/** @throws TASK_CHANGED */
export function assertRevision(id: string, revision: number, revisions: Revisions): void {
  if (acceptsRevision(revisions, revision)) return;
  throw new BlanketError(
    "TASK_CHANGED",
    `${id} has changed since you read it, so this request was not applied; review revision ${revision} and send it again.`,
    { id, revision },
  );
}
