import { watchOmissions } from "../../archive/watch-omissions.ts";
import type { Client } from "../../client/client.ts";
import { findStep } from "../../client/files/download.ts";
import { checkExclude } from "../../client/files/exclude.ts";
import { fetchArchive } from "../../client/files/fetch.ts";
import { isArchiveName, saveFile } from "../../client/files/save-archive.ts";
import { assert } from "../../core/errors.ts";
import { isTaskId } from "../../core/ids.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { getFile } from "../actions/get-file.ts";
import { reportOmissions } from "../actions/omissions.ts";
import { savedSentence, saveRecorded, untilStopped } from "../actions/save.ts";
import { asJson } from "../actions/submit.ts";
import { refusePrivate } from "../actions/task-ids.ts";
import { createObserver } from "../actions/transfer-progress.ts";
import { Command } from "../command.ts";
import { connectWaking } from "../connect/waking.ts";
import { connectionFlags, jsonFlag, type FlagTable, type GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag, readAttempt, refuseFlags } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { shortId } from "../present/short-id.ts";
import { getInputs, resultFlags } from "../results/get-inputs.ts";
import { resolveRun, runArgument } from "../schedule/find.ts";
import { endWithoutReaders, print, say } from "../terminal/terminal.ts";

const getFlags = {
  file: {
    kind: "text",
    value: "PATH",
    summary: "Download only this file of the task's directory.",
  },
  output: {
    kind: "text",
    char: "o",
    value: "FILE",
    summary: "With --file, save to this file or directory; - prints the file.",
    fallback: "the file's name, if no such file exists",
  },
  step: {
    kind: "text",
    value: "NAME",
    summary:
      "Download only this step of a workflow run, into DIR itself, or DIR/INDEX for an array. Write a nested step as NAME/STEP.",
  },
  outputs: {
    kind: "switch",
    summary: "Save only the declared outputs, without logs, uploads or inputs.",
  },
  inputs: {
    kind: "switch",
    summary: "Save the uploads as they were sent, even if the task has changed them since.",
  },
  changed: {
    kind: "switch",
    summary: "Save only the files that the task created or changed, without its other inputs.",
  },
  exclude: {
    kind: "texts",
    value: "PATTERN",
    summary:
      "Leave out the files and directories that match, such as .venv or '*.ckpt'. Repeatable.",
  },
  attempt: { kind: "text", value: "N", summary: "Attempt number.", fallback: "the latest" },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Get extends Command {
  static override summary = "Download a task's files.";
  static override description =
    "Downloads the task's directory, including its logs, from the node that has it. A sleeping machine with wake_on_lan is woken first. If the download fails, the partial files are removed. Anything that is left out is named on stderr, and the exit code is 1 if that includes an unreadable file, a link outside a virtual environment, or part of a log. A group gets a folder for each member: DIR/INDEX, DIR/STEP or DIR/STEP/INDEX. DIR/items.tsv lists the folder, state and item of each member of an array. DIR/blanket.items.csv adds the columns, and is safe for spreadsheets.";
  static override examples = [
    "blanket get 0e4f",
    "blanket get last results/frogs",
    "blanket get last out --changed",
    "blanket get last sent --inputs",
    "blanket get 0e4f frogs.tar.gz",
    "blanket get 0e4f - | tar tz",
    "blanket get last --file out/report.csv -o -",
    "blanket get nightly results --outputs",
    "blanket get nightly --step report --file report.pdf",
  ];
  static override args = {
    id: runArgument,
    dir: wordArgument({
      description:
        "A new or empty directory, a FILE.tar.gz, or - to write a tarball to stdout. Default: a directory named after the short task id.",
    }),
  };
  static override flags = oclifFlags(getFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Get);
    const attempt = readAttempt(flags.attempt);
    const { file, output } = flags;
    checkDestination(args.dir, flags);
    checkExclude(flags.exclude);
    const client = connectWaking(flags, ({ details }) => !(flags.outputs && details["hasOutputs"]));
    const named = await client.task(await resolveRun(client, args.id));
    const { task, step } = await findStep(client, named, flags.step?.split("/"));
    const { id } = task;
    const place = args.dir ?? defaultDirectory(id);
    refusePrivate(task);
    if (flags.inputs) return getInputs(client, task, place, flags);
    if (task.group) return getGroup(client, task, place, { ...flags, step });
    if (file !== undefined) {
      const path = await getFile(client, id, { file, output, attempt });
      if (path === undefined) return;
      return print(flags.json ? asJson({ id, place: path }) : `saved ${file} to ${path}\n`);
    }
    return getTask(client, task, place, attempt, flags);
  }
}

function defaultDirectory(id: string): string {
  assert(isTaskId(id), `the node sent the invalid task id ${id}`);
  return shortId(id);
}

function checkDestination(dir: string | undefined, flags: GivenFlags<typeof getFlags>): void {
  const { file } = flags;
  if (flags.inputs) refuseFlags(flags, resultFlags, "cannot be used with --inputs");
  if (file === undefined) refuseFlags(flags, ["output"], "requires --file");
  else if (dir !== undefined) throw invalidFlag("DIR", dir, "with --file, use -o");
  if (file !== undefined) refuseFlags(flags, ["changed", "exclude"], "cannot be used with --file");
  if (file !== undefined || dir === "-" || isArchiveName(dir ?? "")) {
    refuseFlags(
      flags,
      ["outputs"],
      "saves into a directory, so it cannot be used with --file or a tarball",
    );
  }
  if (dir === "-" && process.stdout.isTTY) {
    throw invalidFlag("DIR", "-", "pipe the tarball, as in `| tar tz`, or name a directory");
  }
}

async function getTask(
  client: Client,
  task: TaskView,
  place: string,
  attempt: number | undefined,
  flags: GivenFlags<typeof getFlags>,
): Promise<void> {
  const { id } = task;
  const { outputs, changed = false, exclude = [] } = flags;
  async function* tarball(): AsyncGenerator<Uint8Array> {
    const observer = createObserver(shortId(id));
    try {
      yield* await fetchArchive(client, id, attempt, { changed, exclude }, observer);
    } finally {
      observer.end();
    }
  }
  const watch = watchOmissions();
  if (place === "-") {
    endWithoutReaders();
    for await (const chunk of watch.through(tarball())) await print(chunk);
    reportOmissions(shortId(id), watch.result());
  } else if (isArchiveName(place)) {
    await untilStopped(client, () => saveFile(async () => watch.through(tarball()), place));
    await print(flags.json ? asJson({ id, place }) : `saved ${shortId(id)} to ${place}\n`);
    reportOmissions(shortId(id), watch.result());
  } else {
    const wanted = { attempt, outputs, changed, exclude };
    const saved = await saveRecorded(client, task, place, wanted);
    const { files, bytes: size, leftOut } = saved;
    const sentence = `${savedSentence(id, place, saved)}\n`;
    await print(flags.json ? asJson({ id, place, files, bytes: size, leftOut }) : sentence);
    reportOmissions(shortId(id), saved.omissions);
  }
}

async function getGroup(
  client: Client,
  group: TaskView,
  place: string,
  flags: GivenFlags<typeof getFlags>,
): Promise<void> {
  const { id } = group;
  const other = group.group?.kind === "workflow" && flags.step === undefined ? "--step, or " : "";
  const advice = `pass ${other}a member's id from \`blanket ps --group ${shortId(id)}\``;
  refuseFlags(flags, ["file", "attempt"], `applies to one task, not to a group; ${advice}`);
  if (place === "-" || isArchiveName(place)) {
    throw invalidFlag("DIR", place, "a group is saved as folders, so name a directory");
  }
  const { step, outputs, changed, exclude } = flags;
  const wanted = { step, outputs, changed, exclude };
  const saved = await saveRecorded(client, group, place, wanted);
  const { omissions, ...counts } = saved;
  if (flags.outputs === true && saved.members === 0 && omissions === undefined)
    say("no member that ran declares outputs");
  const sentence = `${savedSentence(id, place, saved)}\n`;
  await print(flags.json === true ? asJson({ id, place, ...counts }) : sentence);
  reportOmissions(shortId(id), omissions);
}
