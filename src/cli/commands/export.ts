import { fchmodSync, fstatSync } from "node:fs";

import type { StatusView } from "../../contract/routes/operations.ts";
import { BlanketError, orUndefined } from "../../core/errors.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { countText } from "../../present/count.ts";
import { countUnfinished, exportDirectory } from "../actions/export-directory.ts";
import { asJson } from "../actions/submit.ts";
import { taskCount } from "../actions/task-ids.ts";
import { definitionsText, exportDefinitions } from "../apply/export-definitions.ts";
import { sayNotExported } from "../backup/report.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readNames } from "../flags/read-flag.ts";
import { readPastTime } from "../flags/read-time.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { endWithoutReaders, print, printChunks, say } from "../terminal/terminal.ts";

const exportFlags = {
  all: { kind: "switch", summary: "Also export unfinished tasks and their uploads." },
  since: {
    kind: "text",
    value: "TIME",
    summary:
      "Only tasks that ended at or after this time. A duration such as 1h means that long ago.",
  },
  types: {
    kind: "texts",
    char: "t",
    value: "TYPES",
    summary: "Only tasks of these comma-separated types.",
  },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Export extends Command {
  static override summary = "Export tasks and their files.";
  static override description = [
    "Writes the tasks to tasks.jsonl, one JSON object per line, and each task's files to ID.tar.gz. Earlier attempts go to ID@1.tar.gz, ID@2.tar.gz and so on. Cluster types and schedules go to definitions.json; secrets are never exported. Unfinished tasks are counted on stderr, and exported only with --all. Exits with code 1 if some files cannot be downloaded, a log was cut, an import would refuse one of the tasks, or the node has damaged records. See docs/backup.md#export-and-import.",
    "An export contains unmasked environment variables, which may include secrets. It needs the admin scope.",
  ].join("\n\n");
  static override examples = [
    "blanket export backup",
    "blanket export --all everything",
    "blanket export --since 2026-11-24T00:00:00Z backup-monday",
    "blanket export - | jq .type",
  ];
  static override args = {
    dir: wordArgument({
      required: true,
      description:
        "A new or empty directory. Use - to print the tasks to stdout without their files.",
    }),
  };
  static override flags = oclifFlags(exportFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Export);
    const client = connect(flags);
    const types = flags.types === undefined ? undefined : readNames("--types", flags.types);
    const options = { since: readSince(flags.since), types, all: flags.all };
    // Counted first, so that a task that ends during the export is not missed by both.
    const leftBehind = flags.all ? 0 : await countUnfinished(client, options);
    if (args.dir === "-") {
      endWithoutReaders();
      closeRedirectedOutput();
      await printChunks(await client.exportTasks(options));
      sayLeftBehind(leftBehind);
      sayNotExported(false);
      return refuseDamage(await client.status());
    }
    const exported = await exportDirectory(client, options, args.dir);
    const definitions = await exportDefinitions(client, args.dir, types);
    const { archives, incomplete, reason } = exported;
    const sentence = `exported ${taskCount(exported.tasks)} and ${countText(archives)} ${archives === 1 ? "tarball" : "tarballs"} to ${args.dir}\n`;
    await print(flags.json ? asJson({ ...exported, leftBehind, ...definitions }) : sentence);
    if (definitions && !flags.json) await print(`exported ${definitionsText(definitions)}\n`);
    sayLeftBehind(leftBehind);
    sayNotExported(true);
    if (incomplete === 0) return refuseDamage(await client.status());
    throw new BlanketError(
      "DOWNLOAD_FAILED",
      `the export is incomplete for ${taskCount(incomplete)} (${reason}), and has everything else; if you can fix the causes above, export again, or use \`blanket backup\`.`,
      { incomplete },
    );
  }
}

/** The shell has created the file of `> FILE` with the usual mode. Another user's file keeps it. */
function closeRedirectedOutput(): void {
  const { fd } = process.stdout;
  const file = fstatSync(fd);
  if (file.isFile() && file.uid === process.geteuid?.()) orUndefined(() => fchmodSync(fd, 0o600));
}

function readSince(text: string | undefined): string | undefined {
  if (text === undefined) return undefined;
  return rfc3339(readPastTime("--since", text));
}

/** Damaged records appear in no listing, so the export would omit them silently. */
function refuseDamage({ store }: StatusView): void {
  if (store.damaged === 0 && !store.corrupted) return;
  throw new BlanketError(
    "DOWNLOAD_FAILED",
    "the node has damaged records, so the export may be missing tasks; export from another node, and keep your older exports.",
    { damaged: store.damaged },
  );
}

function sayLeftBehind(count: number): void {
  if (count === 0) return;
  const tasks = count === 1 ? "task stays" : "tasks stay";
  say(`${countText(count)} unfinished ${tasks} behind; use --all to export unfinished tasks too`);
}
