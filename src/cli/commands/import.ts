import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";

import { readLines, readLinesOf } from "../../archive/read-lines.ts";
import type { Client } from "../../client/client.ts";
import type { ImportedTask } from "../../client/export-import.ts";
import { archiveNameOf, keptArchiveOf, uploadPathOf } from "../../contract/rest/exported-task.ts";
import { BlanketError, type ErrorCode } from "../../core/errors.ts";
import { startingFiles } from "../../core/record/record.ts";
import { carried } from "../../core/register/value.ts";
import { isService } from "../../core/spec/kinds.ts";
import { unfinishedFormat, type ExportedTask } from "../../core/task/exported-task.ts";
import { countText } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { asJson } from "../actions/submit.ts";
import { taskCount } from "../actions/task-ids.ts";
import { reportTransferProgress } from "../actions/transfer-progress.ts";
import { type DefinitionCounts, definitionsText } from "../apply/export-definitions.ts";
import { importDefinitions } from "../apply/import-definitions.ts";
import { sayNotExported } from "../backup/report.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { shortId } from "../present/short-id.ts";
import { createProgress } from "../terminal/progress.ts";
import { print, say } from "../terminal/terminal.ts";

export class Import extends Command {
  static override summary = "Import tasks from an export.";
  static override description =
    "Accepts an export from any cluster, or a node's archive/ directory. The files are stored on the node that you connect to. Tasks that already exist are left unchanged, but get their files if an earlier import had none. Unfinished tasks from `blanket export --all` arrive paused. Cluster types and schedules are restored unless they exist, and the schedules arrive paused. A task whose files cannot be imported whole, or a type or schedule that differs from the existing one, is refused and named on stderr.";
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
    if (dir !== "-") assertNoFile(dir);
    const counts = { imported: 0, known: 0, removed: 0, paused: 0, refused: 0 };
    let refusal: BlanketError | undefined;
    const progress = createProgress();
    const total = progress.isShown && dir !== "-" ? await countLines(dir) : undefined;
    const client = connect(flags);
    // Types come first, because unfinished tasks need them.
    const definitions = dir === "-" ? undefined : await importDefinitions(client, dir);
    let tasks = 0;
    for await (const line of dir === "-" ? readLines(process.stdin) : linesIn(dir)) {
      const outcome = await importLine(client, line, dir);
      if (typeof outcome !== "string") refusal ??= outcome;
      if (outcome !== "leftOut") counts[typeof outcome === "string" ? outcome : "refused"] += 1;
      if (outcome === "paused") counts.imported += 1;
      tasks += 1;
      reportTransferProgress(progress, tasks, total);
    }
    progress.end();
    await report(counts, definitions, flags.json);
    sayNotExported(dir !== "-");
    assertNoneRefused(counts, refusal, definitions?.refusal);
  }
}

function assertNoFile(dir: string): void {
  if (!existsSync(dir) || statSync(dir).isDirectory()) return;
  throw invalidFlag(
    "DIR",
    dir,
    "pass a directory written by `blanket export`, or - to read task lines from stdin; for a backup, use `blanket restore`",
  );
}

function report(counts: Counts, restored: DefinitionCounts | undefined, isJson: boolean) {
  if (restored === undefined) return print(isJson ? asJson(counts) : `${summaryOf(counts)}\n`);
  const { types, schedules, limits } = restored;
  if (isJson) return print(asJson({ ...counts, types, schedules, limits }));
  const advice = "; the schedules are paused until you run `blanket schedule resume NAME`";
  const line = `${definitionsText(restored)} imported${schedules > 0 ? advice : ""}`;
  return print(`${summaryOf(counts)}\n${line}\n`);
}

function assertNoneRefused(
  { refused }: Counts,
  task?: BlanketError,
  definition?: BlanketError,
): void {
  const first = task ?? definition;
  if (first === undefined) return;
  const subject = task === undefined ? "some cluster types or schedules" : taskCount(refused);
  const sentence = `${subject} could not be imported; fix the causes above and import again.`;
  throw new BlanketError(first.code, sentence, { refused }, first);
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

/** `imported` includes `paused`. */
type Counts = Readonly<Record<"imported" | "paused" | "known" | "removed" | "refused", number>>;

/** Errors that concern only one task, so the import continues with the next. */
const refusals: ReadonlySet<ErrorCode> = new Set([
  "UPLOAD_INVALID",
  "UPLOAD_TOO_LARGE",
  "FILE_UNKNOWN",
  "KEY_REUSED",
  "FEATURE_UNSUPPORTED",
  "ENVIRONMENT_INVALID",
  "TYPE_UNKNOWN",
  "TYPE_INVALID",
]);

async function importLine(
  client: Client,
  line: string,
  dir: string,
): Promise<keyof Counts | "leftOut" | BlanketError> {
  const task = readTask(line);
  try {
    if (task.format === unfinishedFormat) {
      if (leaveToSchedule(task)) return "leftOut";
      const { task: copy, created } = await importUnfinished(client, line, task, dir);
      if (created) warnIfStarted(task, copy.id);
      return created ? "paused" : "known";
    }
    const { created } = await client.importTask(line, dir === "-" ? [] : archivesOf(task, dir));
    return created ? "imported" : "known";
  } catch (error) {
    if (!(error instanceof BlanketError)) throw error;
    if (error.code === "TASK_GONE") return "removed";
    if (!refusals.has(error.code)) throw error;
    say(harmless(`${task.id} was refused: ${error.message}`));
    return error;
  }
}

/** An `@always` schedule starts a run of its own, so a copy of the old one would be a second. */
function leaveToSchedule({ id, schedule, requires }: ExportedTask): boolean {
  if (!schedule || !Array.isArray(requires) || !isService({ requires })) return false;
  say(
    harmless(
      `${shortId(id)} was left out, because only the @always schedule ${schedule} starts its runs`,
    ),
  );
  return true;
}

/** Sends only the uploads that the node lacks, because many tasks may share a large one. */
async function importUnfinished(
  client: Client,
  line: string,
  task: ExportedTask,
  dir: string,
): Promise<ImportedTask> {
  try {
    return await client.importUnfinished(line, []);
  } catch (error) {
    const missing = error instanceof BlanketError ? error.details["missing"] : undefined;
    if (dir === "-" || !Array.isArray(missing)) throw error;
    const uploads = [...new Set(startingFiles(task.record).map(({ sha256 }) => sha256))]
      .filter((sha256) => missing.includes(sha256))
      .map((sha256) => ({ path: join(dir, uploadPathOf(sha256)), destination: sha256 }));
    return client.importUnfinished(line, uploads);
  }
}

function warnIfStarted({ id, record }: ExportedTask, copyId: string): void {
  const { value } = record.decided;
  if (carried(value).phase !== "CLAIMED") return;
  say(
    `${shortId(id)} was running when it was exported, and is paused here as ${shortId(copyId)}; resuming it runs the command again, so check the original first`,
  );
}

/** Earlier attempts go first, because the node creates their directories in this order. */
function archivesOf(task: ExportedTask, dir: string) {
  // The node explains what is wrong with a line that is not a task.
  const attempts: ExportedTask["attempts"] = Array.isArray(task.attempts) ? task.attempts : [];
  return attempts.flatMap(({ attempt }) => {
    const destination = archiveNameOf(task.id, attempt === task.attempt ? undefined : attempt);
    const paths = [keptArchiveOf(task, attempt), destination].map((name) => join(dir, name));
    const path = paths.find((one) => existsSync(one));
    return path === undefined ? [] : [{ path, destination }];
  });
}

function readTask(line: string): ExportedTask {
  try {
    return { ...(JSON.parse(line) as ExportedTask) };
  } catch (cause) {
    const sentence =
      "the input contains a line that is not JSON; pass the output of `blanket export`.";
    throw new BlanketError("COMMAND_INVALID", sentence, {}, cause);
  }
}

function summaryOf({ imported, paused, known, removed }: Counts): string {
  return [
    `${taskCount(imported)} imported${paused === 0 ? "" : ` (${countText(paused)} paused)`}`,
    ...(known === 0 ? [] : [`${taskCount(known)} already present`]),
    ...(removed === 0
      ? []
      : [`${taskCount(removed)} skipped (previously removed from this cluster)`]),
  ].join(", ");
}
