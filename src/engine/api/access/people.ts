// Decides as whom new work runs, and who may change it: whoever can change a task can run code as
// its person.

import { type Actor, type Person, viewpointOf } from "../../../core/access/owner.ts";
import { personOf } from "../../../core/access/person.ts";
import { sameData } from "../../../core/compare.ts";
import { BlanketError } from "../../../core/errors.ts";
import { scheduleSourceOf } from "../../../core/named/applied-type.ts";
import { scheduleOwner } from "../../../core/older-data/schedule-creator.ts";
import type { TaskRecord } from "../../../core/record/record.ts";
import { isAdmin, mayAccess, notTheirs } from "../../../core/rights/privacy.ts";
import {
  assertOutputsAccepted,
  type InputRules,
  usesSecrets,
} from "../../../core/rights/restriction.ts";
import type { ScheduleSettings } from "../../../core/schedule/change.ts";
import type { DependencyRequest } from "../../../core/spec/dependency.ts";
import type { QueuedSubmission } from "../../../core/spec/submission.ts";
import { isSubmittedType, type TaskFiles, authorOf } from "../../../core/spec/submitted-file.ts";
import type { PeopleControl, PersonControl } from "../../../ports/control/people.ts";
import type { UploadControl } from "../../../ports/control/submit.ts";
import { assertIsolated, type IsolationDeps } from "../../access/isolation.ts";
import { hasAccount } from "../../execution/absent-accounts.ts";
import type { NamedIndex } from "../../replica/named-index.ts";
import { validFile, reachedTypes } from "../../submission/check-file.ts";
import type { PinPlanDeps } from "../../submission/pin-plan.ts";
import { arrayUploads, retryUploads } from "../array-input.ts";
import { fetchAllRules } from "../input-rules.ts";
import { assertUploaded, blobsOfTasks, createOwnUploads } from "./own-uploads.ts";
import { privateReads, type PrivateReadsDeps } from "./private-reads.ts";
import {
  allowedRetry,
  allowedSubmission,
  assertMayEdit,
  type RestrictedInputDeps,
} from "./restricted-input.ts";

interface PeopleApiDeps extends PrivateReadsDeps, RestrictedInputDeps, IsolationDeps, PinPlanDeps {
  readonly named: NamedIndex;
}

export function createPeopleApi(deps: PeopleApiDeps): PeopleControl {
  const ownUploads = createOwnUploads(deps.ports.hash);
  return {
    checksAccount: (actor) => deps.options.hasAccounts === true || actor.account !== undefined,
    asPerson(actor, api) {
      const audience = {
        name: `account ${actor.account ?? ""}`,
        blobs: () => blobsOf(deps, actor),
      };
      const uploads = isAdmin(actor) ? undefined : ownUploads(audience, api);
      const allowed = (given: QueuedSubmission) => withPersonOf(deps, actor, given, uploads);
      return {
        ...uploads,
        ...privateReads(deps, actor, api),
        ...(uploads && changingTasks(deps, actor, api, uploads)),
        ...changingSchedules(deps, actor, api),
        submit: async (given, by) => api.submit(await allowed(given), by),
        previewSubmission: async (given, by) => api.previewSubmission(await allowed(given), by),
      };
    },
    async admitToTask(actor, reference, use) {
      const id = await deps.lookup.id(reference, viewpointOf(actor));
      if (use === "public" || isAdmin(actor)) return id;
      const { spec } = theirs(deps, actor, await deps.lookup.record(id)).decided;
      if (use === "restricted" || !spec.asTaskUser) return id;
      throw refused(
        `${id} runs as task_user because it uses secrets, so only an admin can do this.`,
      );
    },
  };
}

function* blobsOf({ replica, named }: PeopleApiDeps, { account }: Actor): Generator<string> {
  yield* blobsOfTasks(replica.rows, (row) => row.account === account);
  for (const { value } of named.all("schedule")) {
    if (value.account === account) yield* value.definition.task.files.map(({ sha256 }) => sha256);
  }
}

function theirs({ replica }: PeopleApiDeps, actor: Actor, task: TaskRecord): TaskRecord {
  const { account } = task.decided.spec;
  if (mayAccess(actor, account)) return task;
  throw notTheirs(task.id, replica.rows.ownerOf(task), account);
}

function refused(message: string): BlanketError {
  return new BlanketError("SCOPE_EXCEEDED", message);
}

/** Undefined unless the type, or one of its steps, has secrets. A file has no such rules. */
async function secretRules(deps: PeopleApiDeps, name: string): Promise<InputRules | undefined> {
  if (isSubmittedType(name)) return undefined;
  const type = deps.ports.types.lookup(name)?.type;
  if (type?.secrets.length === 0 && type.steps === undefined) return undefined;
  const rules = await fetchAllRules(deps, name);
  return usesSecrets(rules) ? rules : undefined;
}

/** Only an admin's file counts. Any other is refused for its secrets when it is checked. */
async function isFileWithSecrets(deps: PeopleApiDeps, task: TaskFiles): Promise<boolean> {
  if (!authorOf(task).isAdmin) return false;
  const { type } = await validFile(deps, task);
  return (await reachedTypes(deps, type)).some(({ secrets }) => secrets.length > 0);
}

/** No node looks up the account of a task that runs as `task_user`, and a token outlives it. */
async function assertStillListed({ ports, options }: PeopleApiDeps, { account = "" }: Actor) {
  if (await hasAccount(ports, account)) return;
  throw refused(
    `${options.name} has no listed account ${account}, so it takes no task with secrets from you; use another node, or ask an admin.`,
  );
}

/** The rules speak of a token, which a person may not have. */
function explainRules({ name }: InputRules): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof BlanketError) || error.code !== "SCOPE_EXCEEDED") throw error;
    const message = `${name} uses secrets, so the rules for restricted tokens apply to you: ${error.message}`;
    throw new BlanketError(error.code, message, error.details, error);
  };
}

async function withPersonOf(
  deps: PeopleApiDeps,
  actor: Actor,
  given: QueuedSubmission,
  uploads: UploadControl | undefined,
): Promise<QueuedSubmission> {
  if (uploads) await assertUploaded(uploads, await arrayUploads(deps.ports, given));
  const after = given.after && (await ownDependencies(deps, actor, given.after));
  const submission = { ...given, ...(after && { after }) };
  const { account } = actor;
  if (account === undefined) return submission;
  assertIsolated(deps);
  if (await isFileWithSecrets(deps, given))
    return { ...submission, person: { account, asTaskUser: true } };
  const rules = await secretRules(deps, given.type);
  if (rules === undefined) return { ...submission, person: { account } };
  const person = { account, asTaskUser: true } as const;
  if (isAdmin(actor)) return { ...submission, person };
  await assertStillListed(deps, actor);
  return { ...(await restricted(deps, rules, submission).catch(explainRules(rules))), person };
}

async function restricted(deps: PeopleApiDeps, rules: InputRules, submission: QueuedSubmission) {
  // A person can add outputs to their own task later, so every dependency counts as having some.
  for (const { task } of submission.after ?? []) assertOutputsAccepted(rules, task);
  return allowedSubmission(deps, rules, submission);
}

/** A task gets the outputs and results of its dependencies. Each reference becomes an id. */
async function ownDependencies(
  deps: PeopleApiDeps,
  actor: Actor,
  requests: readonly DependencyRequest[],
) {
  const own: DependencyRequest[] = [];
  for (const { task, on } of requests) {
    const { id } = theirs(deps, actor, await deps.lookup.dependency(task, viewpointOf(actor)));
    own.push({ task: id, on });
  }
  return own;
}

function changingTasks(
  deps: PeopleApiDeps,
  actor: Actor,
  api: PersonControl,
  uploads: UploadControl,
): Partial<PersonControl> {
  const own = async (id: string) => theirs(deps, actor, await deps.lookup.record(id));
  function guarded<Rest extends unknown[], Result>(
    change: (id: string, ...rest: Rest) => Promise<Result>,
  ) {
    return async (id: string, ...rest: Rest) => change((await own(id)).id, ...rest);
  }
  /** A type without secrets may take its command from a variable, so it has no safe rules. */
  async function rulesOf({ id, decided: { spec } }: TaskRecord): Promise<InputRules | undefined> {
    if (!spec.asTaskUser) return undefined;
    await assertStillListed(deps, actor);
    const rules = await secretRules(deps, spec.type);
    if (rules !== undefined) return rules;
    throw refused(`${id} runs as task_user, so only an admin can change it; submit a new task.`);
  }
  return {
    cancel: guarded(api.cancel),
    teardown: guarded(api.teardown),
    remove: guarded(api.remove),
    pause: guarded(api.pause),
    resume: guarded(api.resume),
    async edit(id, edit, ...rest) {
      const task = await own(id);
      const rules = await rulesOf(task);
      if (rules)
        await assertMayEdit(deps, rules, task.decided.spec, edit).catch(explainRules(rules));
      return api.edit(task.id, edit, ...rest);
    },
    async retry(id, by, isForced, revisions, asked = {}) {
      const task = await own(id);
      await assertUploaded(uploads, await retryUploads(deps.ports, asked));
      const rules = await rulesOf(task);
      const options = rules
        ? await allowedRetry(deps, rules, task.decided.spec, asked).catch(explainRules(rules))
        : asked;
      return api.retry(task.id, by, isForced, revisions, options);
    },
  };
}

function changingSchedules(
  deps: PeopleApiDeps,
  actor: Actor,
  api: PersonControl,
): Partial<PersonControl> {
  /** It fails for a schedule that has not reached this node, which could be anybody's. */
  async function own(name: string): Promise<string> {
    if (isAdmin(actor)) return name;
    const { owner, account } = await api.schedule(name);
    if (mayAccess(actor, account)) return name;
    throw notTheirs(`the schedule ${name}`, owner, account);
  }
  async function allowed(name: string, settings: ScheduleSettings): Promise<ScheduleSettings> {
    assertMaySet(deps, actor, name, settings);
    return { ...settings, person: await schedulePerson(deps, actor, name, settings) };
  }
  return {
    setSchedule: async (name, settings, ...rest) =>
      api.setSchedule(name, await allowed(name, settings), ...rest),
    editSchedule: async (name, edit, ...rest) =>
      api.editSchedule(
        await own(name),
        async (before) => allowed(name, await edit(before)),
        ...rest,
      ),
    removeSchedule: async (name) => api.removeSchedule(await own(name)),
    runSchedule: async (name, ...rest) => api.runSchedule(await own(name), ...rest),
    backfillSchedule: async (name, ...rest) => api.backfillSchedule(await own(name), ...rest),
  };
}

function assertMaySet(
  { named, replica }: PeopleApiDeps,
  actor: Actor,
  name: string,
  { definition }: ScheduleSettings,
): void {
  const before = named.get("schedule", name);
  const removeRuns = `\`blanket rm all --schedule ${name}\``;
  if (before && !mayAccess(actor, before.account)) {
    throw refused(
      before.account === undefined
        ? `${scheduleOwner(before)} made a schedule ${name} without an account, so you cannot change it; choose another name, or ask an admin to run \`blanket schedule rm ${name}\` and ${removeRuns}.`
        : `${scheduleOwner(before)} already has a schedule ${name}; choose another name.`,
    );
  }
  // A schedule cancels and deletes the runs that have its name.
  if (!before && replica.rows.bySchedule(name).some(({ account }) => !mayAccess(actor, account)))
    throw refused(
      `an earlier schedule ${name} has left runs that do not belong to your account; choose another name, or ask an admin to run ${removeRuns}.`,
    );
  // `apply` would put the type's own task into a schedule that runs as this person.
  if (
    (before ?? actor).account !== undefined &&
    definition.source?.startsWith(scheduleSourceOf(""))
  )
    throw refused("a person's schedule cannot be managed by a task type; leave out source.");
}

/** A schedule keeps its account, also if an admin changes it. */
async function schedulePerson(
  deps: PeopleApiDeps,
  actor: Actor,
  name: string,
  { definition: { task } }: ScheduleSettings,
): Promise<Person> {
  const before = deps.named.get("schedule", name);
  if (before && sameData(before.definition.task, task)) return personOf(before);
  const { account } = before ?? actor;
  if (account === undefined) return {};
  assertIsolated(deps);
  const rules = await secretRules(deps, task.type);
  if (rules === undefined && !(await isFileWithSecrets(deps, task))) return { account };
  if (isAdmin(actor)) return { account, asTaskUser: true };
  throw refused(
    `${task.type} uses secrets, so only an admin can schedule it; ask one, or schedule \`blanket submit -t ${task.type}\`.`,
  );
}
