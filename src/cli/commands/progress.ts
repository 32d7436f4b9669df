import { string } from "@oclif/core/args";
import { Command } from "@oclif/core/command";

import { createClient } from "../../client/client.ts";
import { BlanketError } from "../../core/errors.ts";
import { configuredUrl } from "../connect/configured-url.ts";
import { readConnection } from "../connect/connection.ts";
import { connectionFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";

export class Progress extends Command {
  static override summary = "Say how far a task is, from inside it.";
  static override description =
    "`ps` and `show` then tell it, and so does a terminal that waits for the task with `--wait` or `--follow`. Which task and which node stands in the environment of every task. Where starting a program costs too much, write to $BLANKET_PROGRESS_FILE (docs/task-types.md#what-a-running-task-sees).";
  static override examples = ['blanket progress 40 "half way"', "blanket progress 100"];
  static override args = {
    percent: wordArgument({ required: true, description: "0 to 100." }),
    note: string({ ignoreStdin: true, description: "What it is doing." }),
  };
  static override flags = oclifFlags(connectionFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Progress);
    const { env } = process;
    const id = env["BLANKET_TASK_ID"];
    if (id === undefined || id === "") throw notInTask();
    const token = env["BLANKET_TASK_TOKEN"] || env["BLANKET_TOKEN"];
    const client = createClient(
      readConnection(flags, { ...env, BLANKET_TOKEN: token }, configuredUrl),
    );
    await client.tellProgress(id, {
      progress: readPercent(args.percent),
      ...(args.note === undefined ? {} : { note: args.note }),
      ...(env["BLANKET_ATTEMPT"] ? { attempt: Number(env["BLANKET_ATTEMPT"]) } : {}),
    });
  }
}

function readPercent(text: string): number {
  const percent = Number(text.replace(/\s*%$/, ""));
  if (text.trim() !== "" && percent >= 0 && percent <= 100) return percent;
  throw invalidFlag("PERCENT", text, "write a number from 0 to 100");
}

function notInTask(): BlanketError {
  return new BlanketError(
    "COMMAND_INVALID",
    "`blanket progress` is for commands that run as a task, and BLANKET_TASK_ID is not set; `blanket run -- COMMAND` runs one.",
  );
}
