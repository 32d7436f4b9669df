// The answers that cover everybody's work, as one person may read them.

import { type Actor, viewpointOf } from "../../../core/access/owner.ts";
import type { TaskId } from "../../../core/ids.ts";
import { type PoolTaskView, type PoolView, unknownPool } from "../../../core/pool/view.ts";
import { isAdmin, mayAccess, privateEvent, privateTask } from "../../../core/rights/privacy.ts";
import { type ScheduleView, privateSchedule } from "../../../core/schedule/view.ts";
import { isPoolOfFile } from "../../../core/spec/submitted-file.ts";
import type { TaskFilter } from "../../../core/task/filter.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import type { EventItem } from "../../../ports/control/events.ts";
import type { PersonControl } from "../../../ports/control/people.ts";
import type { Replica } from "../../replica/replica.ts";
import type { Lookup } from "../../replication/lookup.ts";

export interface PrivateReadsDeps {
  readonly replica: Replica;
  readonly lookup: Lookup;
}

export function privateReads(
  { replica, lookup }: PrivateReadsDeps,
  actor: Actor,
  api: PersonControl,
): Partial<PersonControl> {
  /** A task that this node does not have could be anybody's. */
  function isTheirs(id: string): boolean {
    const row = replica.rows.get(id as TaskId);
    return row ? mayAccess(actor, row.account) : isAdmin(actor);
  }
  async function filterOf(given: TaskFilter): Promise<TaskFilter> {
    const parent = given.parent && (await idOf(given.parent));
    return { ...withoutGuesses(actor, given), ...(parent && { parent }) };
  }
  const idOf = (reference: string) => lookup.id(reference, viewpointOf(actor));
  const task = (view: TaskView) => (mayAccess(actor, view.account) ? view : privateTask(view));
  const schedule = (view: ScheduleView) =>
    mayAccess(actor, view.account) ? view : privateSchedule(view);
  const inPool = (view: PoolTaskView) => (isTheirs(view.id) ? view : { ...view, value: null });
  return {
    list: async (filter, page) => (await api.list(await filterOf(filter), page)).map(task),
    count: async (filter) => api.count(await filterOf(filter)),
    sizes: async (filter) => api.sizes(onlyOwn(actor, await filterOf(filter))),
    archived: async (filter, ...rest) =>
      (await api.archived(withoutGuesses(actor, filter), ...rest)).map(task),
    find: async (reference) => task(await api.find(await idOf(reference))),
    wait: async (id, signal) => task(await api.wait(id, signal)),
    async why(id) {
      const why = await api.why(id);
      const shown = task(why.task);
      if (!shown.private)
        return { ...why, ...(why.holders && { holders: why.holders.map(inPool) }) };
      const summary = shown.reason ?? `it belongs to ${shown.owner}, and the details are private`;
      return {
        task: shown,
        summary,
        nodes: [],
        tagsToRun: null,
        ...(why.queue && { queue: why.queue }),
      };
    },
    events: async (...request) => withPrivateEvents(await api.events(...request), isTheirs),
    schedules: async (filter) => (await api.schedules(filter)).map(schedule),
    schedule: async (name) => schedule(await api.schedule(name)),
    ...(!isAdmin(actor) && privatePools(api, isTheirs, inPool)),
    // The tasks of hooks have no account.
    hooks: (query) => api.hooks(mayAccess(actor, undefined) ? query : { deliveries: false }),
    async commandsOnNode(node) {
      const view = await api.commandsOnNode(node);
      return { ...view, commands: view.commands.filter((command) => isTheirs(command.task)) };
    },
  };
}

/** The pools of a submitted file are named after its steps, so they are as private as its tasks. */
function privatePools(
  api: PersonControl,
  isTheirs: (id: string) => boolean,
  inPool: (view: PoolTaskView) => PoolTaskView,
): Pick<PersonControl, "pools" | "pool"> {
  function pools(): readonly PoolView[] {
    return api.pools().flatMap((view) => {
      const { name, holders, waiters } = view;
      if (isPoolOfFile(name) && ![...holders, ...waiters].some(({ id }) => isTheirs(id))) return [];
      return { ...view, holders: holders.map(inPool), waiters: waiters.map(inPool) };
    });
  }
  function pool(name: string): PoolView {
    const all = pools();
    const names = all.map((view) => view.name);
    const found = all[names.indexOf(name)];
    if (found === undefined) throw unknownPool(name, names);
    return found;
  }
  return { pools, pool };
}

/** A series of searches would spell out a colleague's variables, labels and steps. */
function withoutGuesses(actor: Actor, filter: TaskFilter): TaskFilter {
  const readsPrivate =
    (filter.search ?? filter.step) !== undefined || (filter.labels ?? []).length > 0;
  return readsPrivate ? onlyOwn(actor, filter) : filter;
}

function onlyOwn(actor: Actor, filter: TaskFilter): TaskFilter {
  return isAdmin(actor) ? filter : { ...filter, accounts: [actor.account] };
}

async function* withPrivateEvents(
  items: AsyncIterable<EventItem>,
  isTheirs: (id: string) => boolean,
): AsyncGenerator<EventItem> {
  for await (const item of items) {
    if (item.kind === "idle" || !("id" in item.event) || isTheirs(item.event.id)) yield item;
    else yield { ...item, event: privateEvent(item.event) };
  }
}
