import type { SavedData } from "../../client/data/get.ts";
import { shownName } from "../../core/file-name.ts";
import { parseDataReference, referenceText } from "../../core/spec/data-use.ts";
import { countText } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { usage } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { print, sayWarnings } from "../terminal/terminal.ts";
import { contentText, transfer } from "./report.ts";

export class DataGet extends Command {
  static override summary = "Download a version of a data set.";
  static override description =
    "Checks the hash of each file, and skips those that the directory has already. Other files in it stay. After an interruption, run the command again to continue.";
  static override usage = "data get NAME[@VERSION] [DIR]";
  static override examples = ["blanket data get cats", "blanket data get bert@3 ./model"];
  static override args = {
    name: wordArgument({ required: true, description: "NAME for the newest, or NAME@VERSION." }),
    dir: wordArgument({ description: "Where to save the files. The default is ./NAME." }),
  };
  static override flags = oclifFlags({
    force: { kind: "switch", summary: "Replace files that differ from the version's." },
    ...connectionFlags,
    ...jsonFlag,
  });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(DataGet);
    const { force } = flags;
    const directory = args.dir ?? parseDataReference(args.name).name;
    if (directory === "-") throw usage("`data get` saves to a directory; use ./- for that name.");
    const client = connect(flags);
    const saved = await transfer((observer) =>
      client.getData(args.name, directory, { ...observer, force }),
    );
    if (saved === undefined) return;
    await print(flags.json ? asJson(saved) : `${harmless(savedText(saved))}\n`);
    if (saved.otherPath === undefined) return;
    const other = `${directory}/${shownName(saved.otherPath)}`;
    sayWarnings([
      `${directory} also has files that ${referenceText(saved)} lacks, such as ${other}`,
    ]);
  }
}

function savedText(saved: SavedData): string {
  const { directory, files, savedFiles } = saved;
  const name = referenceText(saved);
  if (savedFiles === 0) return `${name} is already in ${directory}: ${contentText(saved)}`;
  const kept = savedFiles < files ? ` (${countText(files - savedFiles)} already there)` : "";
  return `${name} was saved in ${directory}: ${contentText(saved)}${kept}`;
}
