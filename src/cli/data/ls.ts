import type { Client } from "../../client/client.ts";
import { bytesText } from "../../core/bytes.ts";
import type { DataFile } from "../../core/data/manifest.ts";
import type { DataSetView, DataVersionView } from "../../core/data/view.ts";
import { shownName } from "../../core/file-name.ts";
import { referenceText } from "../../core/spec/data-use.ts";
import { countText } from "../../present/count.ts";
import { escapedLine } from "../../present/escape.ts";
import { harmless } from "../../present/harmless.ts";
import { age } from "../../present/times.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { usage } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { renderTable } from "../present/table.ts";
import { readScreen } from "../terminal/screen.ts";
import { endWithoutReaders, print, say } from "../terminal/terminal.ts";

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
  static override args = { data: wordArgument({ description: "NAME or NAME@VERSION." }) };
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
    if (args.data === undefined) {
      if (flags.files) throw usage("--files needs a data set: `blanket data ls NAME --files`.");
      return listDataSets(client, flags);
    }
    if (flags.files) return listFiles(await client.dataFiles(args.data), flags.json);
    const set = await client.dataSet(args.data);
    if (flags.json) return print(asJson(set));
    if (flags.quiet) return print(set.versions.map((one) => `${referenceText(one)}\n`).join(""));
    const rows = set.versions.map((one) => [referenceText(one), one.createdBy, ...cellsOf(one)]);
    await print(renderTable(["VERSION", "BY", ...headings], rows, readScreen(process.env)));
    sayProblems([set]);
  }
}

const headings = ["FILES", "SIZE", "AGE", "NODES"];

function cellsOf({ files, bytes, createdAt, nodes }: DataVersionView): readonly string[] {
  return [countText(files), bytesText(bytes), age(createdAt, Date.now()), nodes.join(",") || "-"];
}

export async function listDataSets(
  client: Client,
  flags: { readonly json?: boolean | undefined; readonly quiet?: boolean | undefined },
): Promise<void> {
  const sets = await client.dataSets();
  if (flags.json) return print(asJson(sets));
  if (flags.quiet) return print(sets.map(({ name }) => `${name}\n`).join(""));
  if (sets.length === 0) return print("no data sets\n");
  const rows = sets.flatMap(({ owner, shared, versionCount, versions }) =>
    versions.map((newest) => [
      referenceText(newest),
      countText(versionCount),
      shared ? `${owner} (shared)` : owner,
      ...cellsOf(newest),
    ]),
  );
  const screen = readScreen(process.env);
  await print(renderTable(["NEWEST", "VERSIONS", "OWNER", ...headings], rows, screen));
  sayProblems(sets);
}

/** An outage can affect thousands of versions. */
const problemsSaidMax = 10;

function sayProblems(sets: readonly DataSetView[]): void {
  const lines = sets.flatMap(({ name, problems }) =>
    problems.map(({ version, text }) => `${name}@${version} ${text}.`),
  );
  for (const line of lines.slice(0, problemsSaidMax)) say(harmless(line));
  const more = lines.length - problemsSaidMax;
  if (more > 0) say(`There are ${countText(more)} more such problems; --json lists all.`);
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
