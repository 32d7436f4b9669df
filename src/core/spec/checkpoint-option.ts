// The rules for `checkpointPaths`. A path without a match is no error when the attempt ends, so
// paths that can never match are refused at the start.

import { BlanketError } from "../errors.ts";
import { outputPatternProblem } from "../input/output-patterns.ts";
import type { UserFields } from "./user-fields.ts";

type Options = Pick<UserFields, "checkpointPaths" | "cwd" | "here" | "interactive">;

/** Why `path` cannot be saved, as the end of a sentence; undefined if it can. */
export function checkpointPathProblem(path: string): string | undefined {
  if (/^(?:~(?:\/|$)|[A-Za-z]:[/\\])/.test(path))
    return "is outside the task's directory; use a relative path";
  if (/\$[A-Za-z_{]/.test(path)) return "has a variable, which is not expanded; use * instead";
  return outputPatternProblem(path);
}

/** @throws FIELD_INVALID */
export function assertCheckpointFits({
  checkpointPaths = [],
  cwd,
  here,
  interactive,
}: Options): void {
  if (checkpointPaths.length === 0) return;
  if (cwd !== undefined || here) {
    throw refused(
      `with --here, --cwd or a type's cwd, the files already stay in ${cwd ?? "that directory"}, so the task needs no checkpoint paths`,
    );
  }
  if (interactive)
    throw refused("an interactive task has no next attempt, so it cannot have checkpoint paths");
}

/** The same in a file: for a type, a step or a schedule's run, with what they inherit. */
export function checkCheckpointPaths(
  { checkpointPaths = [], cwd }: Options,
  note: (key: string, message: string) => void,
): void {
  if (checkpointPaths.length === 0 || cwd === undefined) return;
  note(
    "checkpoint_paths",
    `with cwd, the files already stay in ${cwd}: remove cwd, or write checkpoint_paths = [].`,
  );
}

function refused(problem: string): BlanketError {
  const message = `${problem}; leave out --checkpoint, or pass --checkpoint '' to remove existing ones.`;
  return new BlanketError("FIELD_INVALID", message, { field: "checkpointPaths" });
}
