import { rfc3339 } from "../../core/rfc3339.ts";
import { untilStopped } from "../actions/save.ts";
import { asJson } from "../actions/submit.ts";
import { saveBackup } from "../backup/file.ts";
import { readPassphrase } from "../backup/passphrase.ts";
import { contentsText, reportLeftOut } from "../backup/report.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { print } from "../terminal/terminal.ts";

export class Backup extends Command {
  static override summary = "Save the whole cluster to a file.";
  static override description = [
    "Saves cluster types, schedules, pools, access tokens, the owners' hours and all tasks, with their uploads and declared outputs, while the cluster runs. Ends with a list of what was left out, and exits with code 1 if data is missing. See docs/backup.md.",
    "Secrets are saved only encrypted, with a passphrase from BLANKET_BACKUP_PASSPHRASE or a prompt. The rest of the file is not encrypted, and includes the variables of tasks. Needs the admin scope.",
  ].join("\n\n");
  static override examples = [
    "blanket backup cluster.backup",
    "blanket backup --results everything.backup",
  ];
  static override args = {
    file: wordArgument({
      required: true,
      description: "An existing file is replaced once the new backup is whole.",
    }),
  };
  static override flags = oclifFlags({
    results: { kind: "switch", summary: "Also save the logs and result files of ended tasks." },
    ...connectionFlags,
    ...jsonFlag,
  });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Backup);
    const { file } = args;
    const client = connect(flags);
    const hasSecrets = (await client.secrets()).length > 0;
    const passphrase = hasSecrets ? await readPassphrase(true) : undefined;
    const options = { results: flags.results, passphrase, task: process.env["BLANKET_TASK_ID"] };
    const ask = () => client.backup(options);
    const { header, manifest } = await untilStopped(client, () => saveBackup(ask, file));
    const { counts, leftOut } = manifest;
    await print(
      flags.json
        ? asJson({ file, takenAt: rfc3339(header.at), counts, leftOut })
        : `saved to ${file}: ${contentsText(manifest)}\n`,
    );
    reportLeftOut(
      leftOut,
      `${file} lacks the missing data above, but restores the rest; fix the causes and back up again.`,
    );
  }
}
