import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";

import { Command } from "@oclif/core/command";

import { readLines, readLinesOf } from "../../archive/read-lines.ts";
import type { Client } from "../../client/client.ts";
import { archiveNameOf, keptArchiveOf } from "../../contract/rest/exported-task.ts";
import { BlanketError } from "../../core/errors.ts";
import type { ExportedTask } from "../../core/task/exported-task.ts";
import { asJson } from "../actions/submit.ts";
import { taskCount } from "../actions/task-ids.ts";
import { reportTransferProgress } from "../actions/transfer-progress.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { createProgress } from "../terminal/progress.ts";
import { print } from "../terminal/terminal.ts";

export class Import extends Command {
  static override summary = "Import ended tasks from an export.";
  static override description =
    "Accepts an export from any cluster, or a node's archive/ directory. The files are stored on the node that you connect to. Tasks that already exist are left unchanged.";
  static override examples = ["blanket import backup", "blanket import - < backup/tasks.jsonl"];
  static override args = {
    dir: wordArgument({
      required: true,
      description:
        "A directory written by `blanket export`. Use - to read tasks from stdin without their files.",
    }),
  };
  static override flags = oclifFlags({ ...connectionFlags, ...jsonFlag });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Import);
    const { dir } = args;
    const counts = { imported: 0, known: 0, removed: 0 };
    const progress = createProgress();
    const total = progress.isShown && dir !== "-" ? await countLines(dir) : undefined;
    const client = connect(flags);
    let tasks = 0;
    for await (const line of dir === "-" ? readLines(process.stdin) : linesIn(dir)) {
      counts[await importLine(client, line, dir)] += 1;
      tasks += 1;
      reportTransferProgress(progress, tasks, total);
    }
    progress.end();
    await print(flags.json ? asJson(counts) : `${summaryOf(counts)}\n`);
  }
}

/** Reads the task lines of an export or of a node's archive directory. */
async function* linesIn(dir: string): AsyncGenerator<string> {
  const names = existsSync(dir) ? readdirSync(dir) : [];
  const lists = names.filter((name) => /\.jsonl(?:\.gz)?$/.test(name)).toSorted();
  if (lists.length === 0) {
    throw invalidFlag(
      "DIR",
      dir,
      "it contains no tasks.jsonl, so pass a directory written by `blanket export`",
    );
  }
  for (const name of lists) yield* readLinesOf(join(dir, name));
}

async function countLines(dir: string): Promise<number> {
  let count = 0;
  const lines = linesIn(dir);
  while ((await lines.next()).done !== true) count += 1;
  return count;
}

type Counts = Readonly<Record<"imported" | "known" | "removed", number>>;

async function importLine(client: Client, line: string, dir: string): Promise<keyof Counts> {
  try {
    const { created } = await client.importTask(line, dir === "-" ? [] : archivesOf(line, dir));
    return created ? "imported" : "known";
  } catch (error) {
    if (error instanceof BlanketError && error.code === "TASK_GONE") return "removed";
    throw error;
  }
}

/** Earlier attempts go first, because the node creates their directories in this order. */
function archivesOf(line: string, dir: string) {
  const task = readTask(line);
  return task.attempts.flatMap(({ attempt }) => {
    const destination = archiveNameOf(task.id, attempt === task.attempt ? undefined : attempt);
    const paths = [keptArchiveOf(task, attempt), destination].map((name) => join(dir, name));
    const path = paths.find((one) => existsSync(one));
    return path === undefined ? [] : [{ path, destination }];
  });
}

function readTask(line: string): ExportedTask {
  try {
    return JSON.parse(line) as ExportedTask;
  } catch (cause) {
    const sentence =
      "the input contains a line that is not JSON; pass the output of `blanket export`.";
    throw new BlanketError("COMMAND_INVALID", sentence, {}, cause);
  }
}

function summaryOf({ imported, known, removed }: Counts): string {
  return [
    `${taskCount(imported)} imported`,
    ...(known === 0 ? [] : [`${taskCount(known)} already present`]),
    ...(removed === 0
      ? []
      : [`${taskCount(removed)} skipped (previously removed from this cluster)`]),
  ].join(", ");
}
