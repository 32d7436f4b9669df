// The archive holds each task as the REST API of its release showed it, without later fields.

interface Archived {
  readonly submittedBy: string;
  readonly attempts: readonly object[];
}

/** The view of an archived task, with a value for each field that its release did not know. */
export function withLaterFields<View extends Archived>(task: View): View {
  const attempts = task.attempts.map((each) => ({ cause: null, ...each }));
  return { retriedBy: null, owner: task.submittedBy, actions: [], ...task, attempts };
}
