import { Command } from "@oclif/core/command";

import type { Client } from "../../client/client.ts";
import { withProgress } from "../actions/archive-progress.ts";
import { isArchiveName, saveDirectory, saveFile } from "../actions/save-archive.ts";
import { asJson } from "../actions/submit.ts";
import { idArgument, resolveId } from "../actions/task-ids.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readAttempt } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { bytesText } from "../present/bytes.ts";
import { countText } from "../present/count.ts";
import { shortId } from "../present/short-id.ts";
import { interruption, print } from "../terminal/terminal.ts";

const getFlags = {
  attempt: { kind: "text", value: "N", summary: "Of an earlier attempt.", fallback: "the newest" },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Get extends Command {
  static override summary = "Fetch all files of a task, from whichever node has them.";
  static override description = "Logs are among them. What breaks off leaves nothing behind.";
  static override examples = [
    "blanket get 0e4f",
    "blanket get last results/frogs",
    "blanket get 0e4f frogs.tar.gz",
    "blanket get 0e4f - | tar tz",
  ];
  static override args = {
    id: idArgument,
    dir: wordArgument({
      description:
        "A new or empty directory, a FILE.tar.gz, or - for a tar.gz on stdout. Default: the id's first digits.",
    }),
  };
  static override flags = oclifFlags(getFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Get);
    const attempt = readAttempt(flags.attempt);
    const client = connect(flags);
    const { id } = await client.task(await resolveId(client, args.id));
    const place = args.dir ?? shortId(id);
    const ask = async () => withProgress(await client.archive(id, attempt), shortId(id));
    if (place === "-") {
      for await (const chunk of await ask()) await print(chunk);
    } else if (isArchiveName(place)) {
      await untilStopped(client, () => saveFile(ask, place));
      await print(flags.json ? asJson({ id, place }) : `${shortId(id)} is in ${place}\n`);
    } else {
      const saved = await untilStopped(client, () => saveDirectory(ask, place));
      const { files, bytes: size, leftOut } = saved;
      const rest = leftOut === 0 ? "" : `; ${countText(leftOut)} had no place there`;
      const sentence = `${shortId(id)} is in ${place}: ${countText(files)} files, ${bytesText(size)}${rest}\n`;
      await print(flags.json ? asJson({ id, place, files, bytes: size, leftOut }) : sentence);
    }
  }
}

/** Ctrl-C and a polite kill break the download off, so that what there is of it is cleared away. */
async function untilStopped<T>(client: Client, save: () => Promise<T>): Promise<T> {
  const stopped = interruption();
  stopped.addEventListener("abort", client.close, { once: true });
  try {
    return await save();
  } catch (error) {
    // A shell ends its loop only where Ctrl-C has ended the command.
    if (stopped.aborted) process.kill(process.pid, "SIGINT");
    throw error;
  }
}
