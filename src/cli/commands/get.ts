import { Command } from "@oclif/core/command";

import type { Client } from "../../client/client.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { withProgress } from "../actions/archive-progress.ts";
import { getFile } from "../actions/get-file.ts";
import { reportOmissions, watchOmissions } from "../actions/omissions.ts";
import {
  isArchiveName,
  saveDirectory,
  savedSentence,
  saveFile,
  untilStopped,
} from "../actions/save-archive.ts";
import { asJson } from "../actions/submit.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable, type GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag, readAttempt, refuseFlags } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { saveGroup } from "../groups/download.ts";
import { shortId } from "../present/short-id.ts";
import { resolveRun, runArgument } from "../schedule/find.ts";
import { print } from "../terminal/terminal.ts";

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
  attempt: { kind: "text", value: "N", summary: "Attempt number.", fallback: "the latest" },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Get extends Command {
  static override summary = "Download a task's files.";
  static override description =
    "Downloads the task's directory, including its logs, from the node that has it. If the download fails, the partial files are removed. Anything that is left out is named on stderr, and the exit code is 1 if that includes a file that the node cannot read. A group gets a folder for each member: DIR/INDEX, DIR/STEP or DIR/STEP/INDEX. DIR/items.tsv lists the folder, state and item of each member of an array.";
  static override examples = [
    "blanket get 0e4f",
    "blanket get last results/frogs",
    "blanket get 0e4f frogs.tar.gz",
    "blanket get 0e4f - | tar tz",
    "blanket get last --file out/report.csv -o -",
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
    if (file === undefined) refuseFlags(flags, ["output"], "requires --file");
    else if (args.dir !== undefined) throw invalidFlag("DIR", args.dir, "with --file, use -o");
    const client = connect(flags);
    const task = await client.task(await resolveRun(client, args.id));
    const { id } = task;
    if (task.group) return getGroup(client, task, args.dir ?? shortId(id), flags);
    if (file !== undefined) {
      const place = await getFile(client, id, { file, output, attempt });
      if (place === undefined) return;
      return print(flags.json ? asJson({ id, place }) : `saved ${file} to ${place}\n`);
    }
    const place = args.dir ?? shortId(id);
    const ask = async () => withProgress(await client.archive(id, attempt), shortId(id));
    const watch = watchOmissions();
    if (place === "-") {
      for await (const chunk of watch.through(await ask())) await print(chunk);
      reportOmissions(shortId(id), watch.result());
    } else if (isArchiveName(place)) {
      await untilStopped(client, () => saveFile(async () => watch.through(await ask()), place));
      await print(flags.json ? asJson({ id, place }) : `saved ${shortId(id)} to ${place}\n`);
      reportOmissions(shortId(id), watch.result());
    } else {
      const saved = await untilStopped(client, () => saveDirectory(ask, place));
      const { files, bytes: size, leftOut } = saved;
      const sentence = `${savedSentence(id, place, saved)}\n`;
      await print(flags.json ? asJson({ id, place, files, bytes: size, leftOut }) : sentence);
      reportOmissions(shortId(id), saved.omissions);
    }
  }
}

async function getGroup(
  client: Client,
  group: TaskView,
  place: string,
  flags: GivenFlags<typeof getFlags>,
): Promise<void> {
  const { id } = group;
  const advice = `pass a member's id from \`blanket ps --group ${shortId(id)}\``;
  refuseFlags(flags, ["file", "attempt"], `applies to one task, not to a group; ${advice}`);
  if (place === "-" || isArchiveName(place)) {
    throw invalidFlag("DIR", place, "a group is saved as folders, so name a directory");
  }
  const saved = await untilStopped(client, () => saveGroup(client, group, place));
  const { omissions, ...counts } = saved;
  const sentence = `${savedSentence(id, place, saved)}\n`;
  await print(flags.json === true ? asJson({ id, place, ...counts }) : sentence);
  reportOmissions(shortId(id), omissions);
}
