import type { Client } from "../../client/client.ts";
import type { TaskList } from "../../client/follow/task-pages.ts";
import { submitterNames } from "../../core/access/owner.ts";
import { didYouMean } from "../../core/did-you-mean.ts";
import { currentState, gpuStates } from "../../core/gpu/view.ts";
import { describeUnanswered } from "../../core/hook/hook.ts";
import { limits } from "../../core/limits.ts";
import { nodeStates } from "../../core/membership/node-view.ts";
import { scheduleStates } from "../../core/schedule/view.ts";
import { tagsMatch } from "../../core/task/filter.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { workerStates } from "../../core/worker.ts";
import { asJson } from "../actions/submit.ts";
import { Command } from "../command.ts";
import { connect } from "../connect/connect.ts";
import { filterNames, readFilter, type Filter, readUtcTimes } from "../flags/filter.ts";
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
import { readStatesAmong, refuseFlags, usage } from "../flags/read-flag.ts";
import { wordArgument } from "../flags/word-argument.ts";
import { allocationsOn, renderAllocations } from "../present/allocations.ts";
import { gpuNotes, renderGpus } from "../present/gpus.ts";
import { renderHooks } from "../present/hooks.ts";
import {
  nodeNotes,
  renderNodes,
  renderTasks,
  renderTypes,
  renderWorkers,
} from "../present/lists.ts";
import type { ListScreen } from "../present/table.ts";
import { renderOwners, periodNote, renderDailyHours, renderHours } from "../ps/owners.ts";
import { cutOff } from "../ps/ps-table.ts";
import { asIdLines, asJsonArray, newestTasks, selectedPages } from "../ps/task-pages.ts";
import { readScreen } from "../terminal/screen.ts";
import { endWithoutReaders, print, printColoured, say } from "../terminal/terminal.ts";

const lsFlags = {
  ...filterFlags,
  archived: {
    kind: "switch",
    summary: "List the tasks in this node's archive, which the cluster no longer stores.",
  },
  daily: { kind: "switch", summary: "With `ls owners`, show the hours of each day." },
  ...outputFlag,
  quiet: { kind: "switch", char: "q", summary: "Print only ids or names." },
  ...connectionFlags,
  ...jsonFlag,
} as const satisfies FlagTable;

const kinds = [
  "tasks",
  "types",
  "tasktypes",
  "schedules",
  "hooks",
  "pools",
  "data",
  "workers",
  "nodes",
  "gpus",
  "allocations",
  "owners",
] as const;
type Kind = (typeof kinds)[number];

export class Ls extends Command {
  static override summary = "List tasks, types, schedules, pools, nodes and more.";
  static override description = [
    "`ls tasks` sorts tasks by state and tags. A waiting task is red if no live worker has its tags and its type. `ls types` shows whether each type is valid. `ls hooks` shows the webhooks, their recent deliveries and why any started no task. `ls pools` shows each cluster-wide limit, its holders and how many tasks wait. `ls workers` shows the workers on all nodes and their current tasks. `ls owners` shows what each person has running and waiting, and the CPU and GPU hours of the tasks that are kept. With --since, --until or --daily, it shows the hours of whole days in UTC, including deleted tasks.",
    "`ls nodes` shows each node's free slots, the time since its last message (SEEN), its round-trip time (RTT) and its free disk space. `-o wide` and piped output add the state of replication. See docs/clusters.md#node-status for all columns. `ls gpus` shows each card's memory and load, and the tasks and other programs that use it.",
    "--states also filters schedules (active, paused, held, finished), workers (idle, running, paused, stopping), gpus (free, reserved, outside, busy, broken) and nodes (alive, suspect, dead, left). --limit applies to every list, --requiredTags and --maxTags to all but hooks, pools, data, gpus and owners, --mine and --owner also to schedules and owners, --since and --until also to owners, and the other filters only to tasks.",
  ].join("\n\n");
  static override examples = [
    "blanket ls tasks -s WAITING",
    "blanket ls types",
    "blanket ls gpus",
    "blanket ls nodes -o wide",
    "blanket ls owners --since 30d",
  ];
  static override args = {
    kind: wordArgument({
      required: true,
      description:
        "tasks, types (or tasktypes), schedules, hooks, pools, data, workers, nodes, gpus, allocations or owners.",
    }),
  };
  static override flags = oclifFlags(lsFlags);
  static override usualFlags = {
    Filters: ["states", "types", "limit"],
    Output: ["output", "quiet", "json"],
  };

  async run(): Promise<void> {
    const { args, flags } = await this.parse(Ls);
    endWithoutReaders();
    const kind = readKind(args.kind);
    const filter = readListFilter(kind, flags);
    const form = readForm(flags);
    const client = connect(flags);
    if (kind === "tasks" && !flags.archived && (form === "json" || form === "name")) {
      const pages = selectedPages((page) => client.tasks({ ...filter, ...page }), filter.limit);
      for await (const part of (form === "json" ? asJsonArray : asIdLines)(pages))
        await print(part);
      return;
    }
    const list = await (flags.archived ? listArchived : lists[kind])(client, filter);
    await printList(kind, list, form);
  }
}

async function printList(kind: Kind, list: List, form: OutputForm | undefined): Promise<void> {
  if (form === "json") await print(asJson(list.rows));
  else if (form === "name") await print(list.names.map((name) => `${name}\n`).join(""));
  else if (list.names.length === 0) {
    await print(`no ${kind === "data" ? "data sets" : kind}\n`);
    // Another period may have some.
    if (kind === "owners") for (const note of list.notes ?? []) say(note);
  } else {
    const screen = { ...readScreen(process.env), now: Date.now() };
    await printColoured(list.render(screenFor(screen, form)));
    for (const note of list.notes ?? []) say(note);
    const { length } = list.rows;
    if (list.isCut)
      say(kind === "tasks" ? cutOff(length) : `showing only ${length} (omit -l for all)`);
  }
  for (const warning of list.warnings ?? []) say(warning);
}

interface ListFilter extends Filter {
  /** Schedule, worker, node or GPU states. */
  readonly ownStates?: readonly string[];
  readonly isDaily?: boolean | undefined;
}

const statesOf: Readonly<Partial<Record<Kind, readonly string[]>>> = {
  schedules: scheduleStates,
  workers: workerStates,
  nodes: nodeStates,
  gpus: gpuStates,
};

function readListFilter(kind: Kind, flags: GivenFlags<typeof lsFlags>): ListFilter {
  const { since: _since, until: _until, daily: isDaily, ...others } = flags;
  if (kind === "owners")
    return { ...readKindFilter(kind, others), ...readUtcTimes(flags), isDaily };
  refuseFlags(flags, ["daily"], `cannot be used when listing ${kind}`);
  return readKindFilter(kind, flags);
}

function readKindFilter(kind: Kind, flags: GivenFlags<typeof lsFlags>): ListFilter {
  if (kind === "tasks") return readFilter(flags);
  const known = statesOf[kind];
  const tags = ["hooks", "pools", "data", "gpus", "owners"].includes(kind)
    ? []
    : ["requiredTags", "maxTags"];
  const owners = ["schedules", "owners"].includes(kind) ? ["mine", "owner"] : [];
  const allowed = [...tags, ...owners, "limit", ...(known === undefined ? [] : ["states"])];
  const refused = [...filterNames.filter((name) => !allowed.includes(name)), "archived"];
  refuseFlags(flags, refused, `cannot be used when listing ${kind}`);
  const { states, ...others } = flags;
  if (states === undefined || known === undefined) return readFilter(others);
  return {
    ...readFilter(others),
    ownStates: readStatesAmong(known, "--states", states),
  };
}

function readForm(flags: GivenFlags<typeof lsFlags>): OutputForm | undefined {
  if (flags.json === true) return "json";
  return flags.quiet === true ? "name" : readOutputForm(flags);
}

interface List {
  readonly rows: readonly object[];
  readonly names: readonly string[];
  /** Whether --limit left out any rows. */
  readonly isCut: boolean;
  /** Lines for stderr, so that stdout holds only the table. */
  readonly notes?: readonly string[];
  /** Like `notes`, but also for an empty list and for JSON: they say why rows are missing. */
  readonly warnings?: readonly string[];
  render(screen: ListScreen): string;
}

/** Keeps the last `limit` rows. */
function listOf<Row extends object>(
  found: readonly Row[],
  { limit = Infinity }: Filter,
  nameOf: (row: Row) => string,
  render: (rows: readonly Row[], screen: ListScreen) => string,
): List {
  const rows = found.slice(-limit);
  const isCut = rows.length < found.length;
  return { rows, names: rows.map(nameOf), isCut, render: (screen) => render(rows, screen) };
}

const lists: Readonly<Record<Kind, (client: Client, filter: ListFilter) => Promise<List>>> = {
  tasks: listTasks,
  types: listTypes,
  tasktypes: listTypes,
  schedules: listSchedules,
  hooks: listHooks,
  pools: listPools,
  data: listDataSets,
  workers: listWorkers,
  nodes: listNodes,
  gpus: listGpus,
  allocations: listAllocations,
  owners: listOwners,
};

async function listTasks(client: Client, filter: Filter): Promise<List> {
  const [tasks, workers, nodes] = await Promise.all([
    newestTasks((page) => client.tasks({ ...filter, ...page }), (filter.limit ?? Infinity) + 1),
    client.workers(),
    client.nodes(),
  ]);
  return listOf(
    tasks,
    filter,
    ({ id }) => id,
    (rows, screen) => renderTasks(rows, workers, nodes, screen),
  );
}

async function listArchived(client: Client, filter: Filter): Promise<List> {
  // The route has no tag filters, so they apply here, and the limit only after them.
  const { requiredTags, maxTags, limit = Infinity, ...query } = filter;
  const count = requiredTags === undefined && maxTags === undefined ? limit + 1 : Infinity;
  const found = await archivedTasks((page) => client.archivedTasks({ ...query, ...page }), count);
  const tasks = found.filter(({ tags }) => tagsMatch(tags, filter));
  return listOf(
    tasks,
    filter,
    ({ id }) => id,
    (rows, screen) => renderTasks(rows, [], [], screen),
  );
}

/** Pages only if one request is not enough, because each page reads the whole archive. */
async function archivedTasks(list: TaskList, count: number): Promise<readonly TaskView[]> {
  const tasks = await list({ limit: Math.min(count, limits.listMax) });
  return tasks.length < limits.listMax ? tasks : newestTasks(list, count, limits.listMax);
}

async function listTypes(client: Client, filter: Filter): Promise<List> {
  const types = (await client.taskTypes()).filter(({ tags }) =>
    tagsMatch(Array.isArray(tags) ? tags.map(String) : [], filter),
  );
  return listOf(types, filter, ({ name }) => name, renderTypes);
}

async function listSchedules(client: Client, filter: ListFilter): Promise<List> {
  const { renderSchedules } = await import("../schedule/render-list.ts");
  const all = await client.schedules({ mine: filter.mine, owner: filter.owner });
  const schedules = all.filter(({ state, task }) => fits({ state, tags: task.tags }, filter));
  return listOf(schedules, filter, ({ name }) => name, renderSchedules);
}

async function listHooks(client: Client, filter: Filter): Promise<List> {
  const hooks = await client.hooks();
  const unanswered = hooks[0]?.unanswered ?? [];
  const notes = unanswered.length === 0 ? [] : [describeUnanswered(unanswered)];
  return { ...listOf(hooks, filter, ({ name }) => name, renderHooks), notes };
}

async function listPools(client: Client, filter: Filter): Promise<List> {
  const { renderPools } = await import("../pools/render.ts");
  const pools = await client.pools();
  return listOf(pools, filter, ({ name }) => name, renderPools);
}

async function listDataSets(client: Client, filter: Filter): Promise<List> {
  const { problemNotes, renderDataSets } = await import("../data/render.ts");
  const sets = await client.dataSets();
  return { ...listOf(sets, filter, ({ name }) => name, renderDataSets), notes: problemNotes(sets) };
}

async function listWorkers(client: Client, filter: ListFilter): Promise<List> {
  const workers = (await client.workers()).filter((worker) => fits(worker, filter));
  return listOf(workers, filter, ({ id }) => id, renderWorkers);
}

async function listNodes(client: Client, filter: ListFilter): Promise<List> {
  const nodes = (await client.nodes()).filter((node) => fits(node, filter));
  return { ...listOf(nodes, filter, ({ name }) => name, renderNodes), notes: nodeNotes(nodes) };
}

/** Each request waits a second for a node that is reading its cards. */
const gpuRequestsMax = 15;

async function listGpus(client: Client, filter: ListFilter): Promise<List> {
  let view = await client.gpus();
  for (let count = 1; count < gpuRequestsMax; count += 1) {
    if (!view.gpus.some((gpu) => currentState(gpu) === "unknown")) break;
    view = await client.gpus();
  }
  const gpus = view.gpus.filter((gpu) => fits({ state: currentState(gpu), tags: [] }, filter));
  const list = listOf(gpus, filter, ({ node, id }) => `${node}:${id}`, renderGpus);
  return { ...list, warnings: gpuNotes(view) };
}

async function listAllocations(client: Client, filter: Filter): Promise<List> {
  const all = allocationsOn(await client.nodes()).filter(({ tags }) => tagsMatch(tags, filter));
  return listOf(all, filter, ({ name }) => name, renderAllocations);
}

async function listOwners(client: Client, filter: ListFilter): Promise<List> {
  if (filter.since ?? filter.until ?? filter.isDaily) return listHours(client, filter);
  const all = await client.owners();
  const owners = await selectedOwners(client, all, filter);
  const hint = "These hours cover only the tasks that are kept. For all, add --since 30d.";
  // Cron would mail it after every run of a script.
  const notes = process.stderr.isTTY ? [hint] : [];
  return { ...listOf(owners, filter, ({ name }) => name, renderOwners), notes };
}

async function listHours(client: Client, filter: ListFilter): Promise<List> {
  const { since, until, isDaily } = filter;
  const view = await client.hours({ since, until });
  const owners = await selectedOwners(client, view.owners, filter);
  return {
    ...listOf(owners, filter, ({ name }) => name, isDaily ? renderDailyHours : renderHours),
    notes: [periodNote(view)],
    warnings: view.gaps.map(({ message }) => message),
  };
}

async function selectedOwners<Row extends { readonly name: string }>(
  client: Client,
  rows: readonly Row[],
  { owner, mine }: Filter,
): Promise<readonly Row[]> {
  const named = rows.filter(({ name }) => owner?.split(",").includes(name) ?? true);
  if (!mine) return named;
  const caller = await client.whoami();
  const own = submitterNames(caller.owner, caller.name);
  return named.filter(({ name }) => own.includes(name));
}

function fits(
  { state, tags }: { readonly state: string; readonly tags: readonly string[] },
  filter: ListFilter,
): boolean {
  return (filter.ownStates?.includes(state) ?? true) && tagsMatch(tags, filter);
}

function readKind(text: string): Kind {
  const wanted = text.toLowerCase().replaceAll(/[-_]/g, "");
  const kind = kinds.find((known) => known === wanted || known === `${wanted}s`);
  if (kind !== undefined) return kind;
  const close = didYouMean(wanted, kinds);
  const advice =
    close === undefined
      ? "use tasks, types, schedules, hooks, pools, data, workers, nodes, gpus, allocations or owners."
      : `did you mean ${close}?`;
  throw usage(`\`blanket ls\` cannot list ${text}; ${advice}`);
}
