import type { Client } from "../../client/client.ts";
import { hasCode } from "../../client/failures.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import { untilStopped } from "../actions/save.ts";
import { asJson } from "../actions/submit.ts";
import { assertReplaceable, saveBackup } from "../backup/file.ts";
import { readPassphrase } from "../backup/passphrase.ts";
import { contentsText, reportLeftOut } from "../backup/report.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { refuseFlags } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { print } from "../terminal/terminal.ts";

export class Backup extends Command {
  static override summary = "Save the whole cluster to a file.";
  static override description = [
    "Saves cluster types, schedules, pools, access tokens, secrets, data sets, the owners' hours and all tasks, with their uploads, logs and results, while the cluster runs. If anything is missing, it saves the rest, names what is missing, and exits with code 1. See docs/backup.md.",
    "Secrets need a passphrase, from BLANKET_BACKUP_PASSPHRASE or a prompt. The rest of the file is not encrypted, and includes the variables of tasks. Needs the admin scope.",
  ].join("\n\n");
  static override examples = [
    "blanket backup cluster.backup",
    "blanket backup --no-results --no-data --no-secrets small.backup",
  ];
  static override args = {
    file: wordArgument({
      required: true,
      description:
        "An incomplete backup does not replace an existing file, and goes to FILE.partial.",
    }),
  };
  static override flags = oclifFlags({
    "no-results": { kind: "switch", summary: "Leave out logs and result files." },
    "no-data": { kind: "switch", summary: "Leave out the versions of data sets." },
    "no-secrets": { kind: "switch", summary: "Leave out secrets, and ask for no passphrase." },
    results: { kind: "switch", summary: "Save logs and result files, which is the default." },
    ...connectionFlags,
    ...jsonFlag,
  });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Backup);
    if (flags.results) refuseFlags(flags, ["no-results"], "cannot be combined with --results");
    const client = connect(flags);
    const nodes = (await client.nodes()).map(({ id }) => id);
    await assertReplaceable(args.file, nodes);
    const hasSecrets = !flags["no-secrets"] && (await client.secrets()).length > 0;
    const passphrase = hasSecrets ? await readPassphrase(true) : undefined;
    const task = process.env["BLANKET_TASK_ID"];
    const options = { results: !flags["no-results"], passphrase, task };
    const omissions = {
      ...(flags["no-secrets"] && { secrets: false }),
      ...(flags["no-data"] && { data: false }),
    };
    const ask = () => backUpWithout(client, options, omissions);
    const lacking = hasSecrets && passphrase === undefined ? [noPassphrase] : [];
    const { file, header, manifest } = await untilStopped(client, () =>
      saveBackup(ask, args.file, lacking),
    );
    const { counts, leftOut } = manifest;
    await print(
      flags.json
        ? asJson({ file, takenAt: rfc3339(header.at), counts, leftOut })
        : `saved to ${file}: ${contentsText(manifest)}\n`,
    );
    const kept = file === args.file ? "" : `, and ${args.file} is unchanged`;
    reportLeftOut(
      leftOut,
      `${file} lacks the missing data above, but restores the rest${kept}; fix the causes and back up again.`,
    );
  }
}

/** A node of the baseline release does not count such secrets as missing. */
const noPassphrase = {
  what: "a passphrase: set BLANKET_BACKUP_PASSPHRASE, or pass --no-secrets",
  isMissing: true,
};

type Options = Parameters<Client["backup"]>[0];

/** A node of the baseline release refuses these fields, and does the same without them. */
function backUpWithout(client: Client, options: Options, omissions: Options) {
  return client.backup({ ...options, ...omissions }).catch((error: unknown) => {
    if (!hasCode(error, "FIELD_INVALID") || Object.keys(omissions).length === 0) throw error;
    return client.backup(options);
  });
}
