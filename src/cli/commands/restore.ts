import { existsSync, realpathSync } from "node:fs";

import type { Client } from "../../client/client.ts";
import { BlanketError } from "../../core/errors.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { counted } from "../../present/count.ts";
import { asJson } from "../actions/submit.ts";
import { partialOf, verifyFile } from "../backup/file.ts";
import { readPassphrase } from "../backup/passphrase.ts";
import { contentsText, reportLeftOut } from "../backup/report.ts";
import { sendBackup } from "../backup/send.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { print, say } from "../terminal/terminal.ts";

export class Restore extends Command {
  static override summary = "Fill a new cluster from a backup.";
  static override description = [
    "Checks the whole file before it changes anything, and can be repeated after an interruption. Secrets need the backup's passphrase, from BLANKET_BACKUP_PASSPHRASE or a prompt. Ends with a list of what was left out, and exits with code 1 if data is missing.",
    "Nothing starts until you run `blanket restore --resume`. A task that was running at the backup is treated as lost, and one that was waiting may have run since. See docs/backup.md.",
  ].join("\n\n");
  static override examples = ["blanket restore cluster.backup", "blanket restore --resume"];
  static override args = {
    file: wordArgument({ description: "A file that `blanket backup` wrote." }),
  };
  static override flags = oclifFlags({
    resume: { kind: "switch", summary: "Resume the tasks and schedules that the restore paused." },
    ...connectionFlags,
    ...jsonFlag,
  });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Restore);
    const isJson = flags.json;
    if ((args.file !== undefined) === flags.resume) {
      const message = "use `blanket restore FILE` first, and then `blanket restore --resume`.";
      throw new BlanketError("COMMAND_INVALID", message);
    }
    const client = connect(flags);
    if (args.file !== undefined) return restore(client, args.file, isJson);
    const resumed = await client.resumeRestore();
    const text = `resumed ${counted(resumed.tasks, "task")} and ${counted(resumed.schedules, "schedule")}\n`;
    await print(isJson ? asJson(resumed) : text);
    if (resumed.schedules > 0)
      say(
        "Ticks that were due since the backup do not run; to run them, use `blanket schedule backfill`.",
      );
  }
}

async function restore(client: Client, file: string, isJson: boolean): Promise<void> {
  const { header, manifest } = await verifyFile(file);
  const partial = partialOf(realpathSync(file));
  if (existsSync(partial)) say(`${partial} is a later backup, but incomplete.`);
  const source = { header, passphrase: header.lock && (await readPassphrase(false)) };
  await client.beginRestore(source, manifest.requires);
  const sent = await sendBackup(client, file, source, manifest);
  const { present, interrupted, rerun } = sent;
  const leftOut = [...manifest.leftOut, ...sent.leftOut];
  const takenAt = rfc3339(header.at);
  const lines = [
    `restored the backup of ${takenAt}, which has ${contentsText(manifest)}`,
    ...tasksLine("already here, and unchanged", present),
    ...tasksLine("running at the backup, and treated as lost", interrupted - rerun),
    ...tasksLine('running at the backup, and to run again (on_lost = "rerun")', rerun),
    sent.isResumed
      ? "This cluster was already resumed, so nothing was paused.\n"
      : "Nothing starts until you run: blanket restore --resume\n",
  ];
  await print(
    isJson ? asJson({ takenAt, counts: manifest.counts, ...sent, leftOut }) : lines.join("\n"),
  );
  reportLeftOut(leftOut, "the cluster lacks the missing data above; everything else was restored.");
}

function tasksLine(what: string, count: number): readonly string[] {
  return count > 0 ? [`${what}: ${counted(count, "task")}`] : [];
}
