import type { StoredData } from "../../client/data/put.ts";
import { bytesText } from "../../core/bytes.ts";
import { referenceText } from "../../core/spec/data-use.ts";
import { harmless } from "../../present/harmless.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { print, say, sayWarnings } from "../terminal/terminal.ts";
import { contentText, transfer } from "./report.ts";

export class DataPut extends Command {
  static override summary = "Store a file or a directory as the next version of a data set.";
  static override description = [
    "Prints NAME@VERSION once two nodes keep the version. Only the files that the data set lacks are sent, and content that equals the newest version makes no new one. After an interruption, run the command again to continue.",
    "It follows all links, and sends everything except .env files, whatever Git ignores. A file that changes meanwhile is an error.",
  ].join("\n\n");
  static override usage = "data put NAME PATH";
  static override examples = [
    "blanket data put cats ./images",
    "blanket data put labels labels.csv --shared",
  ];
  static override args = {
    data: wordArgument({ required: true, description: "The name of the data set." }),
    path: wordArgument({ required: true, description: "A file or a directory." }),
  };
  static override flags = oclifFlags({
    shared: { kind: "switch", summary: "With accounts, let everybody read the data set." },
    ...connectionFlags,
    ...jsonFlag,
  });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(DataPut);
    const { shared } = flags;
    const client = connect(flags);
    const stored = await transfer((observer) =>
      client.putData(args.data, args.path, { ...observer, shared }),
    );
    if (stored === undefined) return;
    sayWarnings(stored.warnings);
    if (flags.json) return print(asJson(stored));
    say(harmless(storedText(stored)));
    await print(`${referenceText(stored)}\n`);
  }
}

function storedText(stored: StoredData): string {
  const { created, sentBytes, keepers } = stored;
  const sent = sentBytes > 0 ? `; sent ${bytesText(sentBytes)}` : "";
  const outcome = created ? "was stored" : "is unchanged";
  return `${referenceText(stored)} ${outcome}: ${contentText(stored)}${sent}; kept by ${keepers.join(" and ")}.`;
}
