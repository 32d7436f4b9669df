import type { StoredData } from "../../client/data/put.ts";
import { bytesText } from "../../core/bytes.ts";
import { referenceText } from "../../core/spec/data-use.ts";
import { harmless } from "../../present/harmless.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { refuseFlags, usage } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { print, say, sayWarnings } from "../terminal/terminal.ts";
import { contentText, transfer } from "./report.ts";

export class DataPut extends Command {
  static override summary = "Store a file or a directory as the next version of a data set.";
  static override description = [
    "Prints NAME@VERSION once two nodes keep the version. Only the files that the data set lacks are sent, and content that equals the newest version makes no new one. After an interruption, run the command again to continue.",
    "It follows all links, and sends everything except .git and .env files, whatever Git ignores. A file that changes meanwhile is an error. With NAME@VERSION, it repairs that version from a copy of its files.",
    "With --from, the cluster takes the files from the results of a task, and none passes through this machine. If the task's name or key has a colon, give PATH as the argument, or . for all results.",
  ].join("\n\n");
  static override usage = "data put NAME PATH|--from TASK[:PATH]";
  static override examples = [
    "blanket data put cats ./images",
    "blanket data put labels labels.csv --shared",
    "blanket data put bert --from ft:model",
  ];
  static override args = {
    name: wordArgument({ required: true, description: "The name of the data set." }),
    path: wordArgument({ description: "A file or a directory: here, or with --from in the task." }),
  };
  static override flags = oclifFlags({
    from: { kind: "text", value: "TASK[:PATH]", summary: "Take the results of this task." },
    force: { kind: "switch", summary: "With --from, accept a task that did not succeed." },
    shared: { kind: "switch", summary: "With accounts, let everybody read the data set." },
    ...connectionFlags,
    ...jsonFlag,
  });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(DataPut);
    const { from, shared, force } = flags;
    if (from === undefined) refuseFlags(flags, ["force"], "needs --from TASK");
    const { task, path } = readOrigin(from, args.path);
    const client = connect(flags);
    const stored = await transfer((observer) =>
      task === undefined
        ? client.putData(args.name, path, { ...observer, shared })
        : client.importData(args.name, task, { ...observer, path, shared, force }),
    );
    if (stored === undefined) return;
    sayWarnings(stored.warnings);
    if (flags.json) return print(asJson(stored));
    say(harmless(storedText(stored, args.name.includes("@"))));
    await print(`${referenceText(stored)}\n`);
  }
}

/** The colon of `name:` or `key:` belongs to the task, and the next one starts the path. */
function readOrigin(
  from: string | undefined,
  path: string | undefined,
): { readonly task?: string; readonly path: string } {
  if (from === undefined) {
    if (path !== undefined) return { path };
    throw usage("missing the files: use `blanket data put NAME PATH`, or --from TASK[:PATH].");
  }
  const [, task = "", inner = ""] = /^((?:name:|key:)?[^:]*):?(.*)$/s.exec(from) ?? [];
  if (task === "") throw usage("--from needs a task's id, name or key, as in --from train:model.");
  return path === undefined ? { task, path: inner } : { task: from, path };
}

function storedText(stored: StoredData, isRepair: boolean): string {
  const { created, sentBytes, keepers } = stored;
  const sent = sentBytes > 0 ? `; sent ${bytesText(sentBytes)}` : "";
  const outcome = created ? "was stored" : `is ${isRepair ? "intact" : "unchanged"}`;
  return `${referenceText(stored)} ${outcome}: ${contentText(stored)}${sent}; kept by ${keepers.join(" and ")}.`;
}
