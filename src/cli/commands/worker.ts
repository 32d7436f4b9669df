import { setTimeout as sleep } from "node:timers/promises";

import { Command } from "@oclif/core/command";

import type { Client } from "../../client/client.ts";
import { mayPass } from "../../client/failures.ts";
import type { NewWorkers } from "../../client/workers.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import type { WorkerView } from "../../core/worker.ts";
import { changeWorkers } from "../actions/change-workers.ts";
import { asJson } from "../actions/submit.ts";
import { connect } from "../connect/connect.ts";
import { connectionFlags, jsonFlag, type FlagTable } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readList, readWholeNumber, refuseFlags } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { interruption, print, say } from "../terminal/terminal.ts";

const workerFlags = {
  tags: {
    kind: "text",
    char: "t",
    value: "TAGS",
    summary: "Their tags; none of them are detected.",
  },
  number: { kind: "text", char: "n", value: "N", summary: "How many.", fallback: "1" },
  node: {
    kind: "text",
    value: "NODE",
    summary: "The node that they are added to.",
    fallback: "the one that is asked",
  },
  detach: {
    kind: "switch",
    char: "d",
    summary: "Leave them there, over restarts too, until `blanket rm worker`.",
  },
  quiet: { kind: "switch", char: "q", summary: "Print their ids only." },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

/** Pauses before the workers of a node that went away are added again. */
const pausesMs = [500, 1_000, 2_000, 4_000, 8_000, 15_000];

export class Worker extends Command {
  static override summary =
    "Add workers to a node, for as long as this command runs; or pause, resume, restart or drain some.";
  static override description =
    "A worker runs one task at a time, of those whose tags it has. A node starts some by itself; one that restarts is given these again. After `pause` a worker takes no more tasks; `drain` also waits until its task has ended. `resume` takes that back, and so does `restart`, which is content with a worker that was not paused. None of them ends a task.";
  static override usage = "worker [pause|resume|restart|drain ID…]";
  static override examples = [
    "blanket worker -t unix,bash,python",
    "blanket worker -t gpu -n 2 -d --node otter",
    "blanket worker drain rabbit-1 rabbit-2",
  ];
  static override args = {
    change: wordArgument({
      multiple: true,
      description: "pause, resume, restart or drain, with ids of workers; absent: add workers.",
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
        `is for new workers; leave it out, or ${JSON.stringify(words[0])}`,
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
      await tell(workers, `\`blanket rm worker ${idsOf(workers)}\` ends them.`);
    } else {
      await holdWorkers(client, wanted, (workers) => tell(workers, "Ctrl-C ends them."));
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

/** Until Ctrl-C. A node that restarts is given its workers again. */
async function holdWorkers(
  client: Client,
  wanted: NewWorkers,
  tell: (workers: readonly WorkerView[]) => Promise<void>,
): Promise<void> {
  const signal = interruption();
  let pauses: number[] = [];
  while (!signal.aborted) {
    try {
      const { workers, lost } = await client.attachWorkers(wanted, signal);
      pauses = [...pausesMs];
      await Promise.all([tell(workers), lost]);
    } catch (error) {
      if (signal.aborted) return;
      const pause = mayPass(error) || isAway(error) ? pauses.shift() : undefined;
      if (pause === undefined) throw error;
      if (pause === pausesMs[0])
        say(`blanket: ${messageOf(error)} Trying to add the workers again.`);
      await sleep(pause, undefined, { signal }).catch(() => undefined);
    }
  }
}

/** Their node, where another one was asked for them. */
function isAway(error: unknown): boolean {
  if (!(error instanceof BlanketError)) return false;
  return error.code === "NODE_AWAY" || error.code === "PEER_UNREACHABLE";
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
