import type { DataFile } from "../../core/data/manifest.ts";
import type { DataSetView } from "../../core/data/view.ts";
import { shownName } from "../../core/file-name.ts";
import { referenceText } from "../../core/spec/data-use.ts";
import { escapedLine } from "../../present/escape.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { usage } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { readScreen } from "../terminal/screen.ts";
import { endWithoutReaders, print, say } from "../terminal/terminal.ts";
import { problemNotes, renderDataSets, renderVersions } from "./render.ts";

export class DataLs extends Command {
  static override summary = "List data sets, the versions of one, or the files of a version.";
  static override description =
    "NODES are those that have a whole copy. Versions with too few copies are reported on stderr.";
  static override usage = "data ls [NAME[@VERSION]]";
  static override examples = [
    "blanket data ls",
    "blanket data ls cats",
    "blanket data ls cats@2 --files",
  ];
  static override args = { name: wordArgument({ description: "NAME or NAME@VERSION." }) };
  static override flags = oclifFlags({
    files: { kind: "switch", summary: "List the paths. --json adds sizes and hashes." },
    quiet: { kind: "switch", char: "q", summary: "Print only names." },
    ...connectionFlags,
    ...jsonFlag,
  });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(DataLs);
    const client = connect(flags);
    endWithoutReaders();
    if (args.name === undefined) {
      if (flags.files) throw usage("--files needs a data set: `blanket data ls NAME --files`.");
      return listDataSets(await client.dataSets(), flags);
    }
    if (flags.files) return listFiles(await client.dataFiles(args.name), flags.json);
    return listVersions(await client.dataSet(args.name), flags);
  }
}

interface Form {
  readonly json?: boolean | undefined;
  readonly quiet?: boolean | undefined;
}

async function listDataSets(sets: readonly DataSetView[], form: Form): Promise<void> {
  if (form.json) return print(asJson(sets));
  if (form.quiet) return print(sets.map(({ name }) => `${name}\n`).join(""));
  if (sets.length === 0) return print("no data sets\n");
  await print(renderDataSets(sets, { ...readScreen(process.env), now: Date.now() }));
  for (const note of problemNotes(sets)) say(note);
}

async function listVersions(set: DataSetView, form: Form): Promise<void> {
  if (form.json) return print(asJson(set));
  if (form.quiet) return print(set.versions.map((one) => `${referenceText(one)}\n`).join(""));
  await print(renderVersions(set, { ...readScreen(process.env), now: Date.now() }));
  for (const note of problemNotes([set])) say(note);
}

const batchChars = 64 * 1024;

/** Prints in batches, because a version can have millions of files. */
async function listFiles(files: Iterable<DataFile>, isJson: boolean): Promise<void> {
  const shown = process.stdout.isTTY ? escapedLine : (path: string) => path;
  let batch = isJson ? "[" : "";
  let separator = "\n";
  for (const file of files) {
    batch += isJson ? `${separator}  ${JSON.stringify(file)}` : `${shown(shownName(file.path))}\n`;
    separator = ",\n";
    if (batch.length < batchChars) continue;
    await print(batch);
    batch = "";
  }
  await print(isJson ? `${batch}\n]\n` : batch);
}
