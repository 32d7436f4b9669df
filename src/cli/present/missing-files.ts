import type { TaskView } from "../../core/task/task-view.ts";

/** A word such as `./run`, `bin/run` or `run.sh`. Absolute paths, URLs and options do not match. */
const relativePath =
  /(?:^|[\s;&|('"`])(?:[\p{L}\p{N}_.][\p{L}\p{N}_.-]*\/|[\p{L}\p{N}_.-]+\.sh\b)/u;

/** Explains exit code 127 ("command not found") if the command refers to a relative path. */
export function missingFilesHint({
  exitCode,
  cwd,
  defaultEnv,
  files,
}: TaskView): string | undefined {
  if (exitCode !== 127 || cwd) return undefined;
  if (!Object.values(defaultEnv).some((value) => relativePath.test(value))) return undefined;
  // The whole directory was sent, so something else is missing, such as an interpreter.
  if (files.some(({ path }) => path === ".")) return undefined;
  const which = files.length === 0 ? "your files" : "your other files";
  return `The task ran in a new directory, and ${which} were not sent; send them with \`-f PATH\`, or the whole current directory with \`-f .\``;
}
