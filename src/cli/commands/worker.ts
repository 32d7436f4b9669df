import type { Client } from "../../client/client.ts";
import { createRetry, policies } from "../../client/retry.ts";
import type { NewWorkers } from "../../client/workers.ts";
import { limits } from "../../core/limits.ts";
import type { WorkerView } from "../../core/worker.ts";
import { changeWorkers } from "../actions/change-workers.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readList, readWholeNumber, refuseFlags } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { interruption, print, say } from "../terminal/terminal.ts";

const workerFlags = {
  tags: {
    kind: "texts",
    char: "t",
    value: "TAGS",
    summary: "Comma-separated tags for the new workers. No tags are detected automatically.",
  },
  number: {
    kind: "text",
    char: "n",
    value: "N",
    summary: "Number of workers to add.",
    fallback: "1",
  },
  node: {
    kind: "text",
    value: "NODE",
    summary: "Node to add the workers to.",
    fallback: "the node that you connect to",
  },
  detach: {
    kind: "switch",
    char: "d",
    summary:
      "Exit immediately and keep the workers, even across node restarts. Remove them with `blanket rm worker`.",
  },
  quiet: { kind: "switch", char: "q", summary: "Print only worker ids." },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

export class Worker extends Command {
  static override summary = "Add, pause, resume or drain workers.";
  static override description = [
    "A worker runs one task at a time, and only tasks whose tags it has. Each node starts one worker per slot. Without arguments, this command adds more workers and keeps them until you press Ctrl-C. If the node restarts, the command adds them again.",
    "`pause` stops a worker from accepting tasks, even after a restart of its node. `drain` pauses it and waits for its current task to end. `resume` undoes both. `restart` is like `resume`, but also succeeds if the worker is not paused. None of these actions stops a running task.",
  ].join("\n\n");
  static override usage = "worker [pause|resume|restart|drain ID…]";
  static override examples = [
    "blanket worker -t unix,bash,python",
    "blanket worker -t gpu -n 2 -d --node otter",
    "blanket worker drain rabbit-1 rabbit-2",
  ];
  static override args = {
    change: wordArgument({
      multiple: true,
      description:
        "pause, resume, restart or drain, followed by worker ids. Omit it to add workers.",
    }),
  };
  static override flags = oclifFlags(workerFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Worker);
    const words = args.change ?? [];
    if (words.length > 0) {
      refuseFlags(
        flags,
        ["tags", "number", "node", "detach"],
        `applies only to new workers and cannot be used with ${JSON.stringify(words[0])}`,
      );
      return changeWorkers(connect(flags), words, flags);
    }
    const wanted: NewWorkers = {
      tags: readList(flags.tags ?? ""),
      count:
        flags.number === undefined
          ? 1
          : readWholeNumber("--number", flags.number, 1, limits.slotsMax),
      ...(flags.node === undefined ? {} : { node: flags.node }),
    };
    const client = connect(flags);
    const tell = async (workers: readonly WorkerView[], end: string) => {
      if (flags.json) await print(asJson(workers));
      else if (flags.quiet) await print(workers.map(({ id }) => `${id}\n`).join(""));
      else await print(`${sentence(workers)}. ${end}\n`);
    };
    if (flags.detach) {
      const workers = await client.addWorkers(wanted);
      await tell(workers, `Remove them with \`blanket rm worker ${idsOf(workers)}\`.`);
    } else {
      await attachRemoteWorkers(client, wanted, (workers) =>
        tell(workers, "Press Ctrl-C to remove them."),
      );
    }
  }
}

function sentence(workers: readonly WorkerView[]): string {
  const [first] = workers;
  const tags = first === undefined || first.tags.length === 0 ? "no tags" : first.tags.join(" ");
  const noun = workers.length === 1 ? "worker" : "workers";
  return `${workers.length} ${noun} on ${first?.node ?? "the node"} with ${tags}: ${idsOf(workers)}`;
}

function idsOf(workers: readonly WorkerView[]): string {
  return workers.map(({ id }) => id).join(" ");
}

/** Keeps the workers attached until Ctrl-C, and adds them again after a node restart. */
async function attachRemoteWorkers(
  client: Client,
  wanted: NewWorkers,
  tell: (workers: readonly WorkerView[]) => Promise<void>,
): Promise<void> {
  const signal = interruption();
  const retry = createRetry(policies.workers, { signal, onOutage: sayOutage });
  for (let attachments = 0; !signal.aborted;) {
    try {
      const { workers, lost } = await client.attachWorkers(wanted, signal);
      attachments += 1;
      await Promise.all([tell(workers), lost]);
    } catch (error) {
      if (attachments === 0 && !signal.aborted) throw error;
      await retry(error, attachments).catch((last: unknown) => {
        if (!signal.aborted) throw last;
      });
    }
  }
}

function sayOutage(error: unknown): void {
  say(`blanket: ${(error as Error).message} Trying to add the workers again.`);
}
