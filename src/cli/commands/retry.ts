import type { Client } from "../../client/client.ts";
import type { RetryChanges } from "../../client/edit.ts";
import { hasCode } from "../../client/failures.ts";
import type { UploadFile } from "../../client/multipart.ts";
import { withFiles } from "../../client/uploads/with-uploads.ts";
import { actionStates } from "../../core/task/bulk-action.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { changeFlags, changeTasks, forceFlag, heldAdvice } from "../actions/change-tasks.ts";
import { followToEnd } from "../actions/submit.ts";
import { idsArgument } from "../actions/task-ids.ts";
import {
  changedTarget,
  checkUploads,
  warnOfLeftovers,
  withUploads,
} from "../actions/with-uploads.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import type { FlagTable, GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { refuseFlags, usage } from "../flags/read-flag.ts";
import { argumentsBeforeEnd, type Word } from "../flags/read-words.ts";
import { planLines, type Retried, resumeLine, retrySentence } from "../groups/retry-plan.ts";
import { skippedBehind } from "../groups/skipped-behind.ts";
import { shortId } from "../present/short-id.ts";
import { interruptedExitCode, say, sayWarnings } from "../terminal/terminal.ts";
import { createFileRetry, type FileRetry } from "../type-file/retry.ts";
import { editFlags, readChanges } from "./edit.ts";

const { name: _name, label: _label, ...editableFlags } = editFlags;

const retryFlags = {
  from: {
    kind: "texts",
    value: "PATH",
    summary: "Also repeat this step or member, and what depends on it; repeatable.",
  },
  copy: {
    kind: "switch",
    summary: "Run all of a group again as a new group, and keep the original with its results.",
  },
  each: {
    kind: "text",
    value: "FILE",
    summary: "Replace the items of an array with the lines of this file; - reads stdin.",
  },
  "upload-items": {
    kind: "switch",
    summary: "With --each, upload the local file that each line names, as `run` does.",
  },
  fresh: { kind: "switch", summary: "Start over instead of resuming from checkpoints." },
  "dry-run": { kind: "switch", summary: "Print what would run, and change nothing." },
  wait: {
    kind: "switch",
    summary: "Wait for the retried tasks to end. Exit with code 1 unless all succeed.",
  },
  follow: {
    kind: "switch",
    summary:
      "Like --wait, and also stream the output. For a group, that includes the kept members.",
  },
  ...changeFlags,
  ...forceFlag,
  ...editableFlags,
} as const satisfies FlagTable;

export class Retry extends Command {
  static override summary = "Run ended tasks again, optionally with changes.";
  static override description = [
    "Submits a copy of each task and prints the new id. `all` selects every ERROR, TIMEDOUT, STOPPED or LOST task of the last 7 days, or of --since and --until, that has not been retried yet; with --force, it selects every HELD task instead.",
    "A group keeps its id. An array reruns only the members that did not succeed, unless a variable or a file that they use has changed, also in their --cwd. A workflow run is planned again from its current file, keeps the successful steps that have not changed, and prints its plan on stderr. To repeat a whole group with the files that it was sent with, also one that succeeded, pass --copy.",
    "A task from `submit ./flow.toml` keeps the file as it was sent. To use your edits to it or to its included files, pass -f flow.toml, or put the file after the id. Each edited upload needs its own -f too.",
    "--from takes the paths that `logs` prints, such as build, align/7, sub/step or an index of an array. align/failed names the members that failed under allow_failure.",
    "A task or member that did not succeed resumes from its checkpoint, if it saved one.",
    "A retry keeps the versions of its data sets. To use the newest, pass --data NAME. If its files are the items, or --each gives an array new items, only the members with new or changed items run.",
    "The flags of `edit`, such as --memory, -e and -f, change the retry. --name and --label are filters here.",
    heldAdvice,
  ].join("\n\n");
  static override examples = [
    "blanket retry 0e4f",
    "blanket retry last -f flow.toml",
    "blanket retry thumbs --memory 8GB --wait",
    "blanket retry release --from build --dry-run",
    "blanket retry sweep --copy --wait",
    "blanket retry all -s ERROR -t render",
  ];
  static override args = { id: idsArgument };
  static override flags = oclifFlags(retryFlags);
  static override usualFlags = {
    Flags: ["wait", "follow", "from", "copy", "dry-run", "yes"],
    Changes: ["env", "file", "memory", "timeout"],
    Filters: ["states", "since"],
  };

  /** Otherwise the old command would run again, and the new one would be looked up as an id. */
  protected override interpret(words: readonly Word[]): readonly Word[] {
    if (argumentsBeforeEnd(words).length === 0 || words.at(-1)?.kind === "end") return words;
    throw usage(
      "`blanket retry` takes no command after --; to change that of `run`, pass -e DEFAULT_COMMAND='COMMAND'.",
    );
  }

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Retry);
    const { from, "dry-run": dryRun, force, quiet, json } = flags;
    if (dryRun) refuseFlags(flags, ["wait", "follow"], "cannot be used with --dry-run");
    if (args.id.includes("-")) refuseFlags(flags, ["stdin"], "and - cannot both read stdin");
    if (flags.copy) refuseFlags(flags, ["from", "force"], "cannot be used with --copy");
    const changes = {
      ...readChanges({ ...flags, name: undefined, label: undefined }),
      ...(from && { from }),
      ...(dryRun && { dryRun }),
      ...(force && { force }),
      ...(flags.copy && { copy: true }),
      ...(flags.fresh && { fresh: true }),
    };
    const client = connect(flags);
    const fromFile = await createFileRetry(client, args.id, flags.file);
    const declared = async () =>
      (await import("../uploads/declared.ts")).declaredByRetried(client, fromFile.ids, changes);
    // One upload serves all tasks.
    const tasks = await withNewItems(client, flags, args.id, (items, list) =>
      withUploads(
        flags,
        (given, options) =>
          withFiles(client, given, { ...options, declared }, (fields) => {
            options.end();
            return retryAll(fromFile, flags, { ...changes, ...items, ...fields });
          }),
        list,
      ),
    );
    fromFile.sayIfUnchanged(tasks);
    warnOfChangedSchedules(tasks);
    if (!flags.fresh && !flags.copy && !quiet && !json) await sayResumed(client, tasks, dryRun);
    await saySkipped(client, tasks, args.id, flags);
    await warnOfLeftovers(tasks[0], flags);
    await awaitEnds(client, tasks, flags);
  }
}

/** Calls `retry` with the field and the upload for `--each`, if that is given. */
async function withNewItems<T>(
  client: Client,
  flags: GivenFlags<typeof retryFlags>,
  ids: readonly string[],
  retry: (items: Pick<RetryChanges, "array">, list: readonly UploadFile[]) => Promise<T>,
): Promise<T> {
  if (flags.each === undefined) {
    refuseFlags(flags, ["upload-items"], "requires --each");
    return retry({}, []);
  }
  if (flags.each === "-" && (ids.includes("-") || flags.stdin))
    throw usage("--each - reads stdin, so nothing else can; put the items into a file.");
  const { formatOfPath } = await import("../../core/group/item-file.ts");
  if (formatOfPath(flags.each) === "table" && !flags["upload-items"])
    throw usage(`${flags.each} is a table, and a retry takes only lines; submit a new array.`);
  const { readEachFile, withEachFile } = await import("../groups/each-file.ts");
  const asLines = { ...flags, "each-format": "lines" };
  const file = await readEachFile(client, { type: "bash_task" }, flags.each, asLines);
  return withEachFile(client, file, asLines, (array, list) => retry({ array }, [list]));
}

async function awaitEnds(
  client: Client,
  tasks: readonly TaskView[],
  { follow, wait, quiet, json }: GivenFlags<typeof retryFlags>,
): Promise<void> {
  if (follow) {
    for (const task of tasks) {
      if (process.exitCode !== interruptedExitCode)
        await followToEnd(client, task, { quiet, json });
    }
  } else if (wait) {
    const { waitForAll } = await import("../actions/wait-for-all.ts");
    await waitForAll(
      client,
      tasks.map(({ id }) => id),
      { quiet: quiet || json },
    );
  }
}

async function retryAll(
  fromFile: FileRetry,
  flags: GivenFlags<typeof retryFlags>,
  changes: RetryChanges,
) {
  const { "dry-run": isDryRun = false, follow = false } = flags;
  const tasks = await changeTasks(fromFile.ids, isDryRun ? { ...flags, yes: true } : flags, {
    verb: "Retry",
    states: flags.force ? ["HELD"] : actionStates.retry,
    skipsRetried: true,
    isRecentOnly: !flags.force,
    // A copy waits for the copies of its dependencies, so those must exist first.
    isOrdered: true,
    risk: flags.force
      ? "A HELD task may still be running on its node, so a retry could run it twice."
      : undefined,
    preview: previewOf(fromFile, changes),
    async change(client, id) {
      await checkUploads(client, () => changedTarget(client, id, changes, flags), flags);
      const { task, steps } = await client
        .retryWith(id, await fromFile.changesFor(id, changes))
        .catch(async (error: unknown) => {
          if (!hasCode(error, "TRANSITION_ILLEGAL")) throw error;
          // A leftover upload or an unsent edit is a likely reason why nothing has changed.
          const original = await client.task(id);
          await warnOfLeftovers(original, flags);
          if (original.state === "SUCCESS") fromFile.sayIfUnchanged([original]);
          throw error;
        });
      return { ...task, steps };
    },
    tell: (task) =>
      [
        retrySentence(task, isDryRun, flags.copy),
        ...(isDryRun ? planLines(task, flags.from) : []),
      ].join("\n"),
    // stdout is reserved for the output of the tasks.
    isSilent: follow,
  });
  if (!isDryRun && !flags.quiet && !flags.json) sayPlans(tasks, flags);
  return tasks;
}

function warnOfChangedSchedules(tasks: readonly Retried[]): void {
  const outdated = tasks.filter(({ scheduleChanged }) => scheduleChanged);
  for (const name of new Set(outdated.map(({ schedule }) => schedule))) {
    const advice = `to run the current version, use \`blanket schedule run ${name}\``;
    sayWarnings([`the schedule ${name} has changed, and a retry ignores that change; ${advice}`]);
  }
}

async function saySkipped(
  client: Client,
  tasks: readonly Retried[],
  words: readonly string[],
  flags: GivenFlags<typeof retryFlags>,
): Promise<void> {
  if (flags["dry-run"]) return;
  const filters = words.includes("all") ? flags : undefined;
  // The retry has been accepted, so a failure here must not fail the command.
  const line = await skippedBehind(client, tasks, filters).catch(
    () => "could not look for tasks that stay skipped; see `blanket ps -s SKIPPED`",
  );
  if (line !== undefined) say(line);
}

/** Each costs a request, and `retry all` may have thousands. */
const restartsCheckedMax = 20;

async function sayResumed(client: Client, tasks: readonly Retried[], isDryRun: boolean) {
  for (const [index, task] of tasks.entries()) {
    if (index >= restartsCheckedMax && !task.group && task.checkpoint === null) continue;
    const line = await resumeLine(client, task, isDryRun);
    if (line !== undefined) say(line);
  }
}

function sayPlans(
  tasks: readonly Retried[],
  { force, follow, from, copy }: GivenFlags<typeof retryFlags>,
): void {
  for (const task of tasks) {
    const plan = force ? [] : planLines(task, from);
    if (follow) say(retrySentence(task, false, copy));
    else if (plan.length > 0 && tasks.length > 1) say(`${shortId(task.id)}:`);
    for (const line of plan) say(line);
  }
}

/**
 * A forced retry may repeat work, so it says beforehand which. Its own request reports any error.
 */
function previewOf(fromFile: FileRetry, changes: RetryChanges) {
  if (!changes.force || changes.dryRun) return undefined;
  return async (client: Client, id: string): Promise<void> => {
    const planned = await client
      .retryWith(id, { ...(await fromFile.changesFor(id, changes)), dryRun: true })
      .catch(() => undefined);
    if (!planned?.task.group) return;
    const task = { ...planned.task, steps: planned.steps };
    for (const line of [retrySentence(task, true), ...planLines(task, changes.from)]) say(line);
  };
}
