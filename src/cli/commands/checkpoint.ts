import { existsSync, realpathSync } from "node:fs";
import { relative, resolve } from "node:path";

import { string } from "@oclif/core/args";
import { string as stringFlag } from "@oclif/core/flags";

import { BlanketError } from "../../core/errors.ts";
import { Command } from "../command.ts";
import { acrossRestart, ownTask } from "../connect/own-task.ts";
import { connectionFlags } from "../flags/flag-table.ts";
import { oclifFlags, unmarkValue } from "../flags/oclif-flags.ts";
import { invalidFlag } from "../flags/read-flag.ts";

export class Checkpoint extends Command {
  static override summary = "Save state for the next attempt, from inside a task.";
  static override description =
    "The next attempt gets TEXT in $BLANKET_CHECKPOINT and finds the files in its directory, on whichever node it runs. The command returns once a majority of the task's voters have them. TEXT replaces only the earlier text, and --file replaces all earlier files. See docs/checkpoints.md.";
  static override examples = [
    'blanket checkpoint "frame 1200"',
    'blanket checkpoint "epoch 7" --file model.pt state/',
  ];
  static override args = {
    text: string({ ignoreStdin: true, description: "A string of at most 4 KiB." }),
  };
  static override flags = {
    file: stringFlag({
      char: "f",
      helpValue: "PATH",
      multiple: true,
      parse: unmarkValue,
      summary: "Files or directories in the task's directory. Put TEXT before this flag.",
    }),
    ...oclifFlags(connectionFlags),
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Checkpoint);
    const { client, id, attempt } = ownTask("checkpoint", flags);
    if (args.text === undefined && flags.file === undefined) {
      const message = "there is nothing to save; give TEXT, --file PATH or both.";
      throw new BlanketError("COMMAND_INVALID", message);
    }
    const checkpoint = {
      ...(args.text !== undefined && { checkpoint: args.text }),
      ...(flags.file && { files: flags.file.map(inTaskDirectory) }),
      ...attempt,
    };
    await acrossRestart(() => client.saveCheckpoint(id, checkpoint)).catch((error: unknown) => {
      throw args.text === undefined ? explainLateText(error, checkpoint.files) : error;
    });
  }
}

/** `--file` takes all the words after it, so a missing last file may have been meant as TEXT. */
function explainLateText(error: unknown, files: readonly string[] = []): unknown {
  if (!(error instanceof BlanketError) || error.code !== "FILE_UNKNOWN") return error;
  if (files.length < 2 || error.details["path"] !== files.at(-1)) return error;
  const message = `${error.message} If you meant it as TEXT, put it before --file.`;
  return new BlanketError(error.code, message, error.details, error);
}

/** Turns a path from the current directory into one from the task's directory. */
function inTaskDirectory(path: string): string {
  if (path === "") throw invalidFlag("--file", path, "name a file or a directory");
  const root = process.env["BLANKET_APP_TASK_RESULTS_DIRECTORY"];
  if (!root || !existsSync(root)) return path;
  // The current directory has its links resolved, and an absolute path may not.
  const inner = [realpathSync(root), root]
    .map((base) => relative(base, resolve(path)))
    .find((each) => each !== ".." && !each.startsWith("../"));
  if (inner !== undefined) return inner || ".";
  throw invalidFlag("--file", path, `use a path inside the task's directory, ${root}`);
}
