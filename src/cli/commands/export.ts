import { Command } from "@oclif/core/command";

import type { StatusView } from "../../contract/routes/operations.ts";
import { parseDuration } from "../../core/duration.ts";
import { BlanketError } from "../../core/errors.ts";
import { parseTime, timeAdvice } from "../../core/parse-time.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { exportDirectory } from "../actions/export-directory.ts";
import { asJson } from "../actions/submit.ts";
import { taskCount } from "../actions/task-ids.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { invalidFlag, readNames } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { countText } from "../present/count.ts";
import { print } from "../terminal/terminal.ts";

const exportFlags = {
  since: {
    kind: "text",
    value: "TIME",
    summary: "Ended at this time or later; a duration such as 1h is that long ago.",
  },
  types: {
    kind: "text",
    char: "t",
    value: "TYPES",
    summary: "Of any of these types, with commas between them.",
  },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Export extends Command {
  static override summary = "Save tasks that have ended, with their files.";
  static override description = [
    "Their descriptions go to tasks.jsonl, one JSON object a line, and all files of each to ID.tar.gz (ID@1.tar.gz for the first attempt of several). Files that can't be had now, and damage on the node's disk, are told, with exit 1. docs/backup.md#export-and-import says when to use it.",
    "An export has secrets in it, since environments are whole: it takes an access token of scope admin, or the node's own machine.",
  ].join("\n\n");
  static override examples = [
    "blanket export backup",
    "blanket export --since 2026-11-24T00:00:00Z backup-monday",
    "blanket export - | jq .type",
  ];
  static override args = {
    dir: wordArgument({
      required: true,
      description: "A new or empty directory; - prints the tasks alone, one JSON object a line.",
    }),
  };
  static override flags = oclifFlags(exportFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Export);
    const client = connect(flags);
    const types = flags.types === undefined ? undefined : readNames("--types", flags.types);
    const options = { since: readSince(flags.since), types };
    if (args.dir === "-") {
      for await (const chunk of await client.exportTasks(options)) await print(chunk);
      return refuseDamage(await client.status());
    }
    const exported = await exportDirectory(client, options, args.dir);
    const { archives, incomplete, reason } = exported;
    const sentence = `${taskCount(exported.tasks)} with ${countText(archives)} archives of files in ${args.dir}\n`;
    await print(flags.json ? asJson(exported) : sentence);
    if (incomplete === 0) return refuseDamage(await client.status());
    throw new BlanketError(
      "DOWNLOAD_FAILED",
      `files of ${taskCount(incomplete)} are missing in the export (${reason}); make another one when they can be had.`,
      { incomplete },
    );
  }
}

/** A bare number is a time, as everywhere. */
function readSince(text: string | undefined): string | undefined {
  if (text === undefined || parseTime(text) !== undefined) return text;
  const agoMs = parseDuration(text);
  if (agoMs !== undefined) return rfc3339(Date.now() - agoMs);
  throw invalidFlag("--since", text, `${timeAdvice}, or how long ago, such as 1h`);
}

/** What can't be read is in no list, so that nothing else would say that it is missing. */
function refuseDamage({ store }: StatusView): void {
  if (store.damaged === 0 && !store.corrupted) return;
  throw new BlanketError(
    "DOWNLOAD_FAILED",
    "records on the node's disk are damaged, and their tasks may be missing in the export; make another one from another node, and keep older ones.",
    { damaged: store.damaged },
  );
}
