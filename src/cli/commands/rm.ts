import type { Client } from "../../client/client.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { defaultStates } from "../../core/task/bulk-action.ts";
import { secretWarning } from "../../present/recovery.ts";
import { changeFlags } from "../actions/change-tasks.ts";
import { forEachId, taskChangesAtOnce } from "../actions/for-each-id.ts";
import { confirmRemoval, removeNode } from "../actions/remove-nodes.ts";
import { asJson } from "../actions/submit.ts";
import { idsArgument, readAllFilter, resolveBatches, resolveIds } from "../actions/task-ids.ts";
import { changeLines } from "../apply/report.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { filterNames } from "../flags/filter.ts";
import type { FlagTable, GivenFlags } from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { refuseFlags } from "../flags/read-flag.ts";
import { removedSentence } from "../present/sentence.ts";
import { shortId } from "../present/short-id.ts";
import { confirm, say, sayWarnings } from "../terminal/terminal.ts";

const rmFlags = {
  force: { kind: "switch", summary: "Also remove HELD tasks that cannot be cancelled." },
  ...changeFlags,
} as const satisfies FlagTable;

export class Rm extends Command {
  static override summary = "Remove tasks, schedules, cluster types, workers or nodes.";
  static override description = [
    "Removing a task deletes its files and logs. Its uploads stay for up to an hour, unless the disk is short; `blanket doctor` shows their size. A running task is stopped first. Removing a group removes all its members. With --until, `all` selects only tasks that have ended, unless you pass --states.",
    "`rm type` takes the names of types that `blanket apply` stored. It also removes the schedules of their files, and names the waiting tasks and other schedules that still use them.",
    "`rm worker` takes worker ids. Each worker finishes its current task and then exits.",
    "`rm node` takes node names. Use it only for machines that will never return: the cluster gives up on their running tasks and permanently rejects their identities. A removed node refuses to start until you run `blanket add HOST` or pass it --rejoin. You must stop a live node before you can remove it. The command first reports any tasks that would be stranded or lose their files, and asks on a terminal. Elsewhere it needs -y if anything would be lost. It returns once the other nodes have taken over the node's votes. To lose nothing, run `blanket drain NAME --evacuate` before you stop the node.",
    "`rm cluster accounts` stops isolating people, so that you can remove the setting `accounts` from the nodes.",
  ].join("\n\n");
  static override usage = "rm [task|schedule|type|worker|node] ID…";
  static override examples = [
    "blanket rm 0e4f",
    "blanket ps -q -a -s ERROR | blanket rm -",
    "blanket rm all --until 90d",
    "blanket rm all -t render -y",
    "blanket rm schedule backup",
    "blanket rm type backup",
    "blanket rm worker rabbit-3",
    "blanket rm node badger",
  ];
  static override args = { id: idsArgument };
  static override flags = oclifFlags(rmFlags);
  static override usualFlags = {
    Flags: ["yes", "force"],
    Filters: ["states", "types", "label", "until"],
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Rm);
    const { kind, words } = splitKind(args.id);
    if (kind !== "task") {
      refuseFlags(flags, [...filterNames, "force"], `applies only to tasks, not to a ${kind}`);
    }
    const client = connect(flags);
    const { batches, atOnce, remove } = await removals[kind](client, words, flags);
    let isAnyRemoved = false;
    async function removeOne(word: string): Promise<string> {
      const { id, line } = await remove(word);
      isAnyRemoved = true;
      if (flags.json) return asJson({ id });
      return flags.quiet ? `${id}\n` : `${line}\n`;
    }
    for (const batch of batches) await forEachId(batch, removeOne, atOnce);
    if (kind === "node" && isAnyRemoved) say(secretWarning);
  }
}

interface Removal {
  /** Each batch of ids is removed before the next. */
  readonly batches: readonly (readonly string[])[];
  readonly atOnce?: number;
  remove(id: string): Promise<{ readonly id: string; readonly line: string }>;
}

type Kind = "task" | "schedule" | "type" | "worker" | "node" | "cluster";

const removals: Readonly<
  Record<
    Kind,
    (
      client: Client,
      words: readonly string[],
      flags: GivenFlags<typeof rmFlags>,
    ) => Promise<Removal>
  >
> = {
  task: taskRemoval,
  schedule: scheduleRemoval,
  type: typeRemoval,
  worker: workerRemoval,
  node: nodeRemoval,
  cluster: accountsRemoval,
};

async function taskRemoval(
  client: Client,
  words: readonly string[],
  flags: GivenFlags<typeof rmFlags>,
): Promise<Removal> {
  const filter = readAllFilter(words, flags);
  const all = {
    verb: "Remove",
    filter,
    ...(filter.until !== undefined && { states: defaultStates("remove", true) }),
    yes: flags.yes === true,
    freesSpace: flags.quiet !== true,
  };
  return {
    batches: await resolveBatches(client, words, all),
    atOnce: taskChangesAtOnce,
    async remove(word) {
      // A node with a full disk cannot show an ended task, but it can remove it.
      const before = await client.task(word).catch(undefinedIf("STORE_UNAVAILABLE"));
      const now = Date.now();
      const { id } = await client.removeTask(before?.id ?? word, flags.force);
      const line = before === undefined ? `${shortId(id)} removed` : removedSentence(before, now);
      return { id, line };
    },
  };
}

async function scheduleRemoval(client: Client, words: readonly string[]): Promise<Removal> {
  const { removedSentence: sentenceOf } = await import("../schedule/change.ts");
  return {
    batches: [[...new Set(words)]],
    remove: async (name) => ({ id: name, line: sentenceOf(await client.removeSchedule(name)) }),
  };
}

async function typeRemoval(client: Client, names: readonly string[]): Promise<Removal> {
  return {
    batches: [[...new Set(names)]],
    async remove(name) {
      const removed = await client.removeTaskType(name);
      sayWarnings(removed.warnings);
      return { id: name, line: changeLines(removed) };
    },
  };
}

async function workerRemoval(
  client: Client,
  words: readonly string[],
  { yes }: GivenFlags<typeof rmFlags>,
): Promise<Removal> {
  const isAll = words.includes("all");
  const ids = isAll
    ? (await client.workers()).map(({ id }) => id)
    : await resolveIds(client, words);
  if (isAll && ids.length > 0 && yes !== true) {
    await confirm(`Remove ${ids.length === 1 ? "1 worker" : `${ids.length} workers`}?`);
  }
  return {
    batches: [ids],
    async remove(word) {
      const { id } = await client.removeWorker(word);
      return { id, line: `${id} will exit after any task that it is running` };
    },
  };
}

/** Node removal is irreversible, so `all` is not supported. */
async function nodeRemoval(
  client: Client,
  words: readonly string[],
  { yes }: GivenFlags<typeof rmFlags>,
): Promise<Removal> {
  await confirmRemoval(client, words, yes === true);
  return {
    batches: [words],
    async remove(word) {
      const { id } = await removeNode(client, word);
      return {
        id,
        line: `${word} was permanently removed; it stays out until you add it again`,
      };
    },
  };
}

async function accountsRemoval(
  client: Client,
  words: readonly string[],
  { yes }: GivenFlags<typeof rmFlags>,
): Promise<Removal> {
  if (yes !== true) {
    await confirm(
      "Stop isolating people? Their tasks will no longer start, and a node without accounts shows their work to everyone.",
    );
  }
  return {
    batches: [words],
    async remove(id) {
      const { wasIsolated } = await client.liftIsolation();
      if (!wasIsolated) return { id, line: "people were not isolated, so nothing changed" };
      return {
        id,
        line: "people are no longer isolated; now remove the setting accounts from every node",
      };
    },
  };
}

/** No task id can start with these words. A task with such a name is `rm task NAME`. */
function splitKind(words: readonly string[]): {
  readonly kind: Kind;
  readonly words: readonly string[];
} {
  const [first, ...rest] = words;
  if (first === "cluster" && rest.join() === "accounts") return { kind: first, words: rest };
  if (first === "data" && rest.length > 0) {
    const message =
      "to remove a data set, use `blanket data rm NAME`; for a task named data, `blanket rm task data`.";
    throw new BlanketError("COMMAND_INVALID", message);
  }
  const isKind =
    first === "task" ||
    first === "schedule" ||
    first === "type" ||
    first === "worker" ||
    first === "node";
  const kind = isKind ? first : "task";
  const own = isKind ? rest : words;
  if (own.length > 0) return { kind, words: own };
  throw new BlanketError(
    "COMMAND_INVALID",
    `missing the ${kind} to remove; see \`blanket rm --help\`.`,
  );
}
