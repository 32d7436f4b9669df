// Release 0.2.0 stored only the order of a workflow run's steps, and each step read its command
// when it started. Up to 0.5.0, later releases did the same while a node of 0.2.0 was live.

interface MayBeRun {
  readonly workflow?: { readonly given?: object };
}

/**
 * Whether the task is a workflow run that keeps the commands with which it was submitted. Only such
 * a run can be planned again, or continue the nested run that it replaces.
 */
export function hasPinnedPlan({ workflow }: MayBeRun): boolean {
  return workflow?.given !== undefined;
}
