// Tells cheaply whether a command may run a job script. Every submission loads this.

import { splitScript } from "../task-type/command-words.ts";
import { unquoted } from "../task-type/shell-document.ts";

/** A task finds its uploads there, also if it runs in another directory. */
export const ownDirectory = '"$BLANKET_APP_TASK_RESULTS_DIRECTORY"';

export interface ScriptPath {
  /** Without quotes. It may be absolute, or start with `~/`. */
  readonly path: string;
  /** It is relative to the task's own directory, and not to its working directory. */
  readonly isUpload: boolean;
}

const shell = /^(?:(?:ba|da|k|z|t?c)?sh|source|\.)$/;

/** The files that a command runs as scripts, as in `./job.sh` or `cd jobs && bash -l job.sh`. */
export function scriptsRunBy(command: string): readonly ScriptPath[] {
  const { tokens, calls } = splitScript(command);
  let directory = "";
  return calls.flatMap(({ program = "", launchers, start, end }) => {
    const [first, ...rest] = tokens
      .flatMap((token) => (token.start >= start && token.end <= end ? token.text : []))
      .filter((text) => !/^\w+=|^-/.test(text))
      .slice(launchers.length);
    if (program === "cd") directory = `${below(directory, unquoted(rest[0] ?? "~"))}/`;
    // A name without a slash is looked up on the PATH.
    const word = shell.test(program) ? rest[0] : first?.includes("/") ? first : undefined;
    if (word === undefined) return [];
    const isUpload = word.startsWith(`${ownDirectory}/`);
    const path = unquoted(isUpload ? word.slice(ownDirectory.length + 1) : word);
    return [{ path: isUpload ? path : below(directory, path), isUpload }];
  });
}

function below(directory: string, path: string): string {
  return /^[/~]/.test(path) ? path : directory + path;
}
