// The commands that `exec` and `shell` have open in tasks. Only their node knows of them.

import { shortIdDigits, type TaskId } from "../ids.ts";

/** An open command, as its node reports it to other nodes. */
export interface OpenCommand {
  readonly task: TaskId;
  /** Empty if the command line does not begin with a plain name. */
  readonly program: string;
  readonly by: string;
  /** In Unix milliseconds. */
  readonly startedAt: number;
  readonly endsWithTask: boolean;
}

export interface OpenCommandView extends Omit<OpenCommand, "task" | "startedAt"> {
  readonly task: string;
  readonly node: string;
  readonly startedAt: string;
}

export interface OpenCommandsView {
  /** Oldest first. */
  readonly commands: readonly OpenCommandView[];
  /** The live nodes that may have more, and did not respond. */
  readonly missingNodes: readonly string[];
}

/** The shell of a service account may be `nologin`, and an image may have only `sh`. */
export const shellCommand =
  'case $SHELL in *sh) exec "$SHELL" ;; esac; exec "$(command -v bash || echo sh)"';

/** Arguments and variables may hold passwords, so others see only the program's name. */
export function programOf(command: string): string {
  if (command === shellCommand) return "shell";
  const path = /^\s*([\w./+-]{1,256})(?:[\s;|&<>]|$)/.exec(command)?.[1] ?? "";
  return path.slice(path.lastIndexOf("/") + 1);
}

export const endingNotice = "blanket: the task has ended, so this command is being stopped.";

/** The reason in the command's last frame. A full-screen program hides the notice. */
export function endedWithTask(id: TaskId): string {
  return `The command ended with the task ${id.slice(0, shortIdDigits)}, whose resources go to other tasks.`;
}
