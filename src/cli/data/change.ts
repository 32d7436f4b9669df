import type { Client } from "../../client/client.ts";
import { undefinedIf } from "../../core/errors.ts";
import { parseDataReference } from "../../core/spec/data-use.ts";
import { counted } from "../../present/count.ts";
import { harmless } from "../../present/harmless.ts";
import { forEachId } from "../actions/for-each-id.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { confirm, print } from "../terminal/terminal.ts";

export class DataRm extends Command {
  static override summary = "Remove versions of a data set, or all of it.";
  static override description =
    "A name without a version removes all versions, and asks first. A version that an unfinished task needs cannot be removed. Its number is never used again.";
  static override usage = "data rm NAME[@VERSION]…";
  static override examples = ["blanket data rm cats@1 cats@2", "blanket data rm cats -y"];
  static override args = {
    name: wordArgument({ required: true, multiple: true, description: "NAME or NAME@VERSION." }),
  };
  static override flags = oclifFlags({
    yes: { kind: "switch", char: "y", summary: "Skip the confirmation prompt." },
    ...connectionFlags,
    ...jsonFlag,
  });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(DataRm);
    const references = [...new Set(args.name)];
    const wholes = references.filter((text) => parseDataReference(text).version === undefined);
    const client = connect(flags);
    if (!flags.yes) await confirmRemoval(client, wholes);
    async function remove(reference: string): Promise<string> {
      const result = await client.removeData(reference);
      if (flags.json) return asJson(result);
      const count = wholes.includes(reference) && counted(result.removed.length, "version");
      return `${reference} was removed${count ? `, with ${count}` : ""}\n`;
    }
    await forEachId(references, remove, 1);
  }
}

async function confirmRemoval(client: Client, names: readonly string[]): Promise<void> {
  const each: string[] = [];
  for (const name of names) {
    // The removal reports an unknown name, and goes on with the others.
    const set = await client.dataSet(name).catch(undefinedIf("DATA_UNKNOWN"));
    if (set !== undefined) each.push(`${name} (${counted(set.versionCount, "version")})`);
  }
  if (each.length > 0) await confirm(`Permanently remove ${each.join(", ")}?`);
}

export class DataShare extends Command {
  static override summary = "Let everybody read a data set, or make it private again.";
  static override description =
    "This matters only if the cluster has accounts. It applies to all versions. Only the owner or an admin can change a shared data set.";
  static override usage = "data share NAME";
  static override examples = ["blanket data share cats", "blanket data share cats --off"];
  static override args = {
    name: wordArgument({ required: true, description: "The name of the data set." }),
  };
  static override flags = oclifFlags({
    off: { kind: "switch", summary: "Make it private again." },
    ...connectionFlags,
    ...jsonFlag,
  });

  async run(): Promise<void> {
    const { args, flags } = await this.parse(DataShare);
    const set = await connect(flags).shareData(args.name, !flags.off);
    if (flags.json) return print(asJson(set));
    const closed =
      set.account === undefined
        ? "is not shared, which makes it private only if the cluster has accounts"
        : `is private to ${harmless(set.account)}`;
    await print(`${set.name} ${set.shared ? "is shared with everybody" : closed}\n`);
  }
}
