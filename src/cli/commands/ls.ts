import { Command } from "@oclif/core/command";

import type { Client } from "../../client/client.ts";
import { didYouMean } from "../../core/did-you-mean.ts";
import { BlanketError } from "../../core/errors.ts";
import { nodeStates, type NodeView } from "../../core/membership/node-view.ts";
import { workerStates, type WorkerView } from "../../core/worker.ts";
import { asJson } from "../actions/submit.ts";
import { connect } from "../connect/connect.ts";
import { readFilter, type Filter } from "../flags/filter.ts";
import {
  connectionFlags,
  filterFlags,
  jsonFlag,
  outputFlag,
  type FlagTable,
  type GivenFlags,
} from "../flags/flag-table.ts";
import { oclifFlags } from "../flags/oclif-flags.ts";
import { readOutputForm, screenFor, type OutputForm } from "../flags/output-form.ts";
import { readStatesAmong } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { renderNodes, renderTasks, renderTypes, renderWorkers } from "../present/lists.ts";
import type { ListScreen } from "../present/table.ts";
import { readScreen } from "../terminal/screen.ts";
import { print } from "../terminal/terminal.ts";

const lsFlags = {
  ...filterFlags,
  archived: {
    kind: "switch",
    summary: "List the tasks in this node's archive, which the cluster no longer stores.",
  },
  ...outputFlag,
  quiet: { kind: "switch", char: "q", summary: "Print only ids or names." },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

const kinds = ["tasks", "types", "tasktypes", "workers", "nodes"] as const;
type Kind = (typeof kinds)[number];

export class Ls extends Command {
  static override summary = "List tasks, task types, workers or nodes.";
  static override description = [
    "`ls tasks` sorts tasks by state and tags. A waiting task is red if no live worker has its tags and its type. `ls types` shows whether each type is valid. `ls workers` shows the workers on all nodes and their current tasks.",
    "`ls nodes` shows each node's free slots, the time since its last message (SEEN), its round-trip time (RTT) and its replication lag in seconds (LAG). See docs/clusters.md#node-status for the other columns.",
    "--states also filters workers (idle, running, paused, stopping) and nodes (alive, suspect, dead, left). --types applies only to tasks.",
  ].join("\n\n");
  static override examples = [
    "blanket ls tasks -s WAITING",
    "blanket ls types",
    "blanket ls nodes -o wide",
  ];
  static override args = {
    kind: wordArgument({
      required: true,
      description: "tasks, types (or tasktypes), workers or nodes.",
    }),
  };
  static override flags = oclifFlags(lsFlags);

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Ls);
    const kind = readKind(args.kind);
    const filter = readListFilter(kind, flags);
    const form = readForm(flags);
    if (kind !== "tasks") refuseTaskFilter(kind, filter);
    if (flags.archived && kind !== "tasks") throw notFor("--archived", kind);
    const client = connect(flags);
    const list = await (flags.archived
      ? listArchived(client, filter)
      : lists[kind](client, filter));
    if (form === "json") await print(asJson(list.rows));
    else if (form === "name") await print(list.names.map((name) => `${name}\n`).join(""));
    else if (list.names.length === 0) await print(`no ${kind}\n`);
    else {
      const screen = { ...readScreen(process.env), now: Date.now() };
      await print(list.render(screenFor(screen, form)));
    }
  }
}

interface ListFilter extends Filter {
  /** Worker or node states. */
  readonly ownStates?: readonly string[];
}

function readListFilter(kind: Kind, flags: GivenFlags<typeof lsFlags>): ListFilter {
  const { states, ...others } = flags;
  if (states === undefined || (kind !== "workers" && kind !== "nodes")) return readFilter(flags);
  const known = kind === "workers" ? workerStates : nodeStates;
  return { ...readFilter(others), ownStates: readStatesAmong(known, "--states", states) };
}

function readForm(flags: GivenFlags<typeof lsFlags>): OutputForm | undefined {
  if (flags.json === true) return "json";
  return flags.quiet === true ? "name" : readOutputForm(flags);
}

interface List {
  readonly rows: readonly object[];
  readonly names: readonly string[];
  render(screen: ListScreen): string;
}

const lists: Readonly<Record<Kind, (client: Client, filter: ListFilter) => Promise<List>>> = {
  tasks: listTasks,
  types: listTypes,
  tasktypes: listTypes,
  workers: listWorkers,
  nodes: listNodes,
};

async function listTasks(client: Client, filter: Filter): Promise<List> {
  const [newestFirst, workers, nodes] = await Promise.all([
    client.tasks({ ...filter, reverseSort: true }),
    client.workers(),
    client.nodes(),
  ]);
  const rows = newestFirst.toReversed();
  return {
    rows,
    names: rows.map(({ id }) => id),
    render: (screen) => renderTasks(rows, workers, nodes, screen),
  };
}

async function listArchived(client: Client, filter: Filter): Promise<List> {
  const { states, types, limit } = filter;
  const kept = await client.archivedTasks({ states, types, limit });
  const rows = kept.filter(({ tags }) => tagsFit(tags, filter));
  return {
    rows,
    names: rows.map(({ id }) => id),
    render: (screen) => renderTasks(rows, [], [], screen),
  };
}

async function listTypes(client: Client, filter: Filter): Promise<List> {
  const rows = (await client.taskTypes()).filter(({ tags }) =>
    tagsFit(Array.isArray(tags) ? tags.map(String) : [], filter),
  );
  return {
    rows,
    names: rows.map(({ name }) => name),
    render: (screen) => renderTypes(rows, screen),
  };
}

async function listWorkers(client: Client, filter: ListFilter): Promise<List> {
  const rows = (await client.workers()).filter((worker) => fits(worker, filter));
  return {
    rows,
    names: rows.map(({ id }) => id),
    render: (screen) => renderWorkers(rows, screen),
  };
}

async function listNodes(client: Client, filter: ListFilter): Promise<List> {
  const rows = (await client.nodes()).filter((node) => fits(node, filter));
  return {
    rows,
    names: rows.map(({ name }) => name),
    render: (screen) => renderNodes(rows, screen),
  };
}

function fits({ state, tags }: WorkerView | NodeView, filter: ListFilter): boolean {
  return (filter.ownStates?.includes(state) ?? true) && tagsFit(tags, filter);
}

function tagsFit(tags: readonly string[], { requiredTags, maxTags }: Filter): boolean {
  const hasAll = requiredTags?.every((tag) => tags.includes(tag)) ?? true;
  return hasAll && (maxTags === undefined || tags.every((tag) => maxTags.includes(tag)));
}

function readKind(text: string): Kind {
  const wanted = text.toLowerCase().replaceAll(/[-_]/g, "");
  const kind = kinds.find((known) => known === wanted || known === `${wanted}s`);
  if (kind !== undefined) return kind;
  const close = didYouMean(wanted, kinds);
  const advice =
    close === undefined ? "use tasks, types, workers or nodes." : `did you mean ${close}?`;
  throw new BlanketError("COMMAND_INVALID", `\`blanket ls\` cannot list ${text}; ${advice}`);
}

function refuseTaskFilter(kind: Kind, { states, types }: Filter): void {
  if (states === undefined && types === undefined) return;
  throw notFor(states === undefined ? "--types" : "--states", kind);
}

function notFor(flag: string, kind: Kind): BlanketError {
  return new BlanketError("COMMAND_INVALID", `${flag} cannot be used when listing ${kind}.`);
}
