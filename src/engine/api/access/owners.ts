import {
  type Actor,
  assertMayChange,
  assertMaySetPreemptible,
  assertPriority,
  type Changer,
  namesOf,
  viewpointOf,
} from "../../../core/access/owner.ts";
import { sameData } from "../../../core/compare.ts";
import { BlanketError } from "../../../core/errors.ts";
import { isTaskId, type TaskId } from "../../../core/ids.ts";
import { isTable } from "../../../core/input/is-table.ts";
import { scheduleOwner } from "../../../core/older-data/schedule-creator.ts";
import { actionsOf, type UserAction, withAction } from "../../../core/record/actions.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import { withAuthor } from "../../../core/rights/file-rights.ts";
import { assertKillGrace } from "../../../core/rights/options.ts";
import { isAdmin } from "../../../core/rights/privacy.ts";
import type { ScheduleSettings } from "../../../core/schedule/change.ts";
import type { Submission } from "../../../core/spec/submission.ts";
import { isSubmittedType } from "../../../core/spec/submitted-file.ts";
import type { TaskEdit } from "../../../core/task/edit.ts";
import type { TaskFilter } from "../../../core/task/filter.ts";
import {
  assertOthersMayEdit,
  assertOthersMaySchedule,
} from "../../../core/task/sealed-environment.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import type { ActorControl, OwnerControl } from "../../../ports/control/owners.ts";
import type { SavedSchedule } from "../../../ports/control/schedules.ts";
import type { TypeControl } from "../../../ports/control/task-types.ts";
import type { EngineOptions, EnginePorts } from "../../base/ports.ts";
import type { NamedIndex } from "../../replica/named-index.ts";
import type { Replica } from "../../replica/replica.ts";
import { parseTaskReference } from "../../replica/resolve-id.ts";
import type { Lookup } from "../../replication/lookup.ts";

interface OwnerApiDeps {
  readonly ports: Pick<EnginePorts, "clock" | "hash" | "log" | "types">;
  readonly options: Pick<EngineOptions, "hasAccounts">;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly lookup: Lookup;
  readonly typeApi: Pick<TypeControl, "types">;
}

export function createOwnerApi(deps: OwnerApiDeps): OwnerControl {
  const { rows } = deps.replica;
  return {
    actingAs: (actor, api) => ({
      list: (filter, ...rest) => api.list(withMine(actor, filter), ...rest),
      count: (filter) => api.count(withMine(actor, filter)),
      sizes: (filter) => api.sizes(withMine(actor, filter)),
      ranking: (id, filter, ranking) => api.ranking(id, withMine(actor, filter), ranking),
      archived: (filter, ...rest) => api.archived(withMine(actor, filter), ...rest),
      schedules: (filter = {}) => api.schedules(withMine(actor, filter)),
      applyType: (update, by) => api.applyType(update, by, actor.owner),
      async submit(given, by) {
        const result = await api
          .submit(await ownedBy(deps, actor, given), by)
          .catch(namingNoPerson(deps, actor));
        const foreign = ifForeign(actor, "the task with this key", result.task.owner);
        return {
          ...result,
          warnings: [...result.warnings, ...foreign, ...ifNoPerson(deps, actor)],
        };
      },
      previewSubmission: async (given, by) =>
        api
          .previewSubmission(await ownedBy(deps, actor, given), by)
          .catch(namingNoPerson(deps, actor)),
      ...changingTasks(deps, actor, api),
      ...changingSchedules(deps, actor, api),
    }),
    isSharedName(reference) {
      const { name } = parseTaskReference(deps.ports.hash, reference);
      const named = name === undefined ? [] : rows.byName(name).flatMap((id) => rows.get(id) ?? []);
      return new Set(named.map(rows.ownerOf)).size > 1;
    },
    idFor: (actor, reference) => deps.lookup.id(reference, viewpointOf(actor)),
    ownerOf(id) {
      const row = isTaskId(id) ? rows.get(id) : undefined;
      return row && rows.ownerOf(row);
    },
  };
}

async function ownedBy(deps: OwnerApiDeps, actor: Actor, given: Submission) {
  const { owner, rights, task } = actor;
  return {
    ...(await capped(deps, actor, withAuthor(actor, given))),
    owner,
    rights,
    submittedFrom: task,
  };
}

function withMine(actor: Actor, { mine, ...filter }: TaskFilter): TaskFilter {
  if (!mine) return filter;
  const owners = namesOf(actor).filter((name) => filter.owners?.includes(name) ?? true);
  return { ...filter, owners };
}

/** Refuses a grace or a priority above the actor's limit, and lowers the priority of a type. */
async function capped<Task extends Pick<Submission, "type" | "priority" | "killGraceMs">>(
  deps: OwnerApiDeps,
  actor: Actor,
  task: Task,
): Promise<Task> {
  assertKillGrace(actor, task);
  const { maxPriority } = actor;
  if (task.priority !== undefined) assertPriority(actor, task.priority);
  if (task.priority !== undefined || maxPriority === undefined) return task;
  // A file is checked against the limit of its author whenever it is planned.
  if (isSubmittedType(task.type)) return task;
  const [own = 0, ...steps] = await prioritiesOf(deps, task.type);
  const isAbove = Math.max(own, ...steps) > maxPriority;
  // The priority of a run replaces those of its steps.
  return isAbove ? { ...task, priority: Math.min(own, maxPriority) } : task;
}

/** That of the type, then those of its steps and their types, at any depth. */
async function prioritiesOf({ ports, typeApi }: OwnerApiDeps, type: string): Promise<number[]> {
  const priorities: number[] = [];
  const names = new Set([type]);
  for (const name of names) {
    const entry =
      ports.types.lookup(name) ?? (await typeApi.types()).find((each) => each.name === name);
    const document = entry?.document ?? {};
    for (const table of [document, ...Object.values(document["steps"] ?? {})].filter(isTable)) {
      priorities.push(Number(table["priority"] ?? 0));
      if (typeof table["type"] === "string") names.add(table["type"]);
    }
  }
  return priorities;
}

function ifForeign(actor: Actor, what: string, owner: string): readonly string[] {
  return namesOf(actor).includes(owner) ? [] : [`${what} belongs to ${owner}`];
}

/** A token that was stored before the cluster had accounts hides its holder's own login. */
function ifNoPerson({ options }: OwnerApiDeps, actor: Actor): readonly string[] {
  if (options.hasAccounts !== true || isAdmin(actor)) return [];
  if ((actor.account ?? actor.types ?? actor.task) !== undefined) return [];
  return [
    "your token has no account, so this runs as task_user and not as you. To use your own account, unset BLANKET_TOKEN and run `blanket context use local` on a node's machine, or `blanket login ssh://HOST` elsewhere",
  ];
}

/** For `catch`. Such a token is the likely reason why its holder's directory is closed. */
function namingNoPerson(deps: OwnerApiDeps, actor: Actor): (error: unknown) => never {
  return (error) => {
    const [advice] = ifNoPerson(deps, actor);
    if (!advice || !(error instanceof BlanketError) || error.details["field"] !== "cwd")
      throw error;
    throw new BlanketError(error.code, `${error.message} Also, ${advice}.`, error.details, error);
  };
}

type TaskChanges = Pick<
  ActorControl,
  "cancel" | "teardown" | "remove" | "edit" | "pause" | "resume" | "retry"
>;

function changingTasks(deps: OwnerApiDeps, actor: Actor, api: ActorControl): TaskChanges {
  /** Returns the id, because a name could mean another task a moment later. */
  async function own(reference: string): Promise<string> {
    if (!actor.own) return reference;
    const record = await deps.lookup.record(reference);
    assertMayChange(actor, record.id, deps.replica.rows.ownerOf(record));
    return record.id;
  }
  /** Like `own`, for a change that could use the owner's sealed environment or secrets. */
  async function editable(reference: string, edit: TaskEdit): Promise<TaskRecord> {
    const record = await deps.lookup.record(await own(reference));
    const owner = deps.replica.rows.ownerOf(record);
    if (owner !== actor.owner) assertOthersMayEdit(record.decided.spec, owner, edit);
    if (edit.preemptible) assertMaySetPreemptible(actor, owner, undefined, true);
    return record;
  }
  function recorded<Rest extends unknown[]>(
    action: UserAction,
    change: (id: string, ...rest: Rest) => Promise<TaskView>,
  ) {
    return async (id: string, ...rest: Rest): Promise<TaskView> => {
      const task = await change(await own(id), ...rest);
      return { ...task, ...(await note(deps, actor, task.id, action)) };
    };
  }
  return {
    cancel: recorded("cancelled", api.cancel),
    teardown: recorded("cancelled", api.teardown),
    pause: recorded("paused", api.pause),
    resume: recorded("resumed", api.resume),
    remove: async (id, ...rest) => api.remove(await own(id), ...rest),
    async edit(reference, edit, revisions, by) {
      if (edit.priority !== undefined) assertPriority(actor, edit.priority ?? 0);
      assertKillGrace(actor, edit);
      const record = await editable(reference, edit);
      return recorded("edited", api.edit)(record.id, authored(actor, record, edit), revisions, by, {
        ...changerOf(deps, actor, record),
        scope: actor.scope,
      });
    },
    async retry(reference, by, isForced, revisions, options = {}) {
      const record = await editable(reference, options.edit ?? {});
      const { id, decided } = record;
      assertPriority(actor, options.edit?.priority ?? decided.spec.priority);
      assertKillGrace(actor, { ...decided.spec, ...options.edit });
      const task = await api.retry(id, by, isForced, revisions, {
        ...options,
        ...(options.edit && { edit: authored(actor, record, options.edit) }),
        ...changerOf(deps, actor, record),
        task: actor.task,
      });
      const noted = !options.isDryRun && (await note(deps, actor, id, "retried"));
      return { ...task, ...(task.id === id && noted) };
    },
  };
}

function authored(actor: Actor, { decided: { spec } }: TaskRecord, edit: TaskEdit): TaskEdit {
  if (edit.files === undefined) return edit;
  return { ...edit, files: withAuthor(actor, { type: spec.type, files: edit.files }, spec).files };
}

function changerOf({ replica }: OwnerApiDeps, { owner, rights }: Actor, task: TaskRecord): Changer {
  return { rights, ...(owner !== replica.rows.ownerOf(task) && { editor: owner }) };
}

/** The action has taken effect, so a failure here must not make the caller repeat it. */
async function note(
  { ports, replica }: OwnerApiDeps,
  { owner }: Actor,
  id: string,
  action: UserAction,
): Promise<Partial<Pick<TaskView, "actions">>> {
  try {
    return await replica.hold(id as TaskId, async () => {
      const task = await replica.load(id as TaskId);
      if (task?.published === undefined) return {};
      const record = withAction(task.working, action, owner, ports.clock.now());
      await replica.commit(task, record);
      return { actions: actionsOf(record) };
    });
  } catch (error) {
    ports.log.warn("could not record who changed a task", { task: id, action, by: owner, error });
    return {};
  }
}

type ScheduleChanges = Pick<ActorControl, keyof ActorControl & `${string}Schedule`>;

function changingSchedules(deps: OwnerApiDeps, actor: Actor, api: ActorControl): ScheduleChanges {
  const taskOf = (name: string) => deps.named.get("schedule", name)?.definition.task;
  function own(name: string): string {
    const schedule = deps.named.get("schedule", name);
    // A person's schedule is checked by its account.
    if (schedule && actor.account === undefined)
      assertMayChange(actor, `the schedule ${name}`, scheduleOwner(schedule));
    return name;
  }
  function runnable(name: string): string {
    assertPriority(actor, taskOf(own(name))?.priority ?? -Infinity);
    return name;
  }
  async function allowed(name: string, settings: ScheduleSettings): Promise<ScheduleSettings> {
    const given = withAuthor(actor, settings.definition.task, taskOf(name));
    const definition = { ...settings.definition, task: given };
    // A token can pause a schedule whose priority it could not have set.
    if (sameData(definition.task, taskOf(name)))
      return { ...settings, definition, rights: renewed(name) };
    const before = deps.named.get("schedule", name);
    const owner = before ? scheduleOwner(before) : actor.owner;
    if (owner !== actor.owner) assertOthersMaySchedule(definition.task, owner);
    assertMaySetPreemptible(actor, owner, taskOf(name)?.preemptible, definition.task.preemptible);
    const task = await capped(deps, actor, definition.task);
    return {
      ...settings,
      definition: { ...definition, task },
      owner: actor.owner,
      rights: actor.rights,
      scope: actor.scope,
    };
  }
  /** An owner who resumes a schedule with a new token moves it to that token. */
  function renewed(name: string): Actor["rights"] {
    const schedule = deps.named.get("schedule", name);
    return schedule?.rights && scheduleOwner(schedule) === actor.owner ? actor.rights : undefined;
  }
  function withOwnerNamed(saved: SavedSchedule): SavedSchedule {
    const foreign = ifForeign(actor, "this schedule, like its runs,", saved.schedule.owner);
    return { ...saved, warnings: [...saved.warnings, ...foreign, ...ifNoPerson(deps, actor)] };
  }
  return {
    setSchedule: async (name, settings, ...rest) =>
      api
        .setSchedule(own(name), await allowed(name, settings), ...rest)
        .then(withOwnerNamed, namingNoPerson(deps, actor)),
    editSchedule: async (name, edit, ...rest) =>
      api.editSchedule(
        own(name),
        async (before) => allowed(own(name), await edit(before)),
        ...rest,
      ),
    removeSchedule: async (name) => api.removeSchedule(own(name)),
    runSchedule: async (name, by) => api.runSchedule(runnable(name), by, actor.rights),
    backfillSchedule: async (name, ...rest) => api.backfillSchedule(runnable(name), ...rest),
  };
}
