import { statSync } from "node:fs";
import { posix } from "node:path";

import { orUndefined } from "../../core/errors.ts";
import { shellWord } from "../../core/shell-word.ts";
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

/** Names a file in the current directory that a failed command mentions, but did not receive. */
export function unsentFileHint(task: TaskView): string | undefined {
  const { state, exitCode, cwd, step, defaultEnv, files } = task;
  // A step also gets files from other steps.
  if (state !== "ERROR" || !exitCode || cwd || step) return undefined;
  const isSent = (word: string) =>
    files.some(({ path }) => path === "." || `${word}/`.startsWith(`${path}/`));
  // The target of a redirection or of `tee` need not exist.
  const words = (defaultEnv["DEFAULT_COMMAND"] ?? "").replaceAll(/>\s*\S+|\btee\b[^\n;&|]*/g, "");
  const file = words
    .split(/[\s;&|()<='"`]+/)
    .map((word) => posix.normalize(word))
    .find((word) => !/^(?:\.\.)?\//.test(word) && !isSent(word) && isLocalFile(word));
  if (file === undefined) return undefined;
  const flag = `-f ${shellWord(file.split("/")[0] ?? file)}`;
  return `The task ran in a new directory, and ${file} was not sent; if the task needs it, add \`${flag}\`, or send the whole current directory with \`-f .\``;
}

/** Completion on Windows writes `.\go.sh`, and the node's shell drops that backslash. */
export function backslashHint({ exitCode, defaultEnv }: TaskView): string | undefined {
  if (!exitCode || process.platform !== "win32") return undefined;
  const words = (defaultEnv["DEFAULT_COMMAND"] ?? "").split(/[\s;&|()<>='"`]+/);
  const path = words.find((word) => /^[^\\]+\\/.test(word) && isLocalFile(word));
  return path && `The command runs on Linux, so write ${path} with / instead of \\`;
}

export function isLocalFile(path: string): boolean {
  return orUndefined(() => statSync(path).isFile()) === true;
}
