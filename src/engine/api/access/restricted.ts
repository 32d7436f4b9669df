import { submitterNames } from "../../../core/access/owner.ts";
import { BlanketError } from "../../../core/errors.ts";
import type { EventView } from "../../../core/events/event.ts";
import type { MembersView } from "../../../core/group/view.ts";
import type { TaskId } from "../../../core/ids.ts";
import type { Why } from "../../../core/placement/explanation.ts";
import {
  assertAnyUploadAllowed,
  assertOutputsAccepted,
  assertTypeAllowed,
  hiddenOutputs,
  inputRulesOf,
  type InputRules,
  withoutOtherTasks,
} from "../../../core/rights/restriction.ts";
import type { DependencyRequest } from "../../../core/spec/dependency.ts";
import type { TaskSpec } from "../../../core/spec/spec.ts";
import type { QueuedSubmission } from "../../../core/spec/submission.ts";
import type { TaskFilter } from "../../../core/task/filter.ts";
import type { EventItem } from "../../../ports/control/events.ts";
import type { RestrictedControl, RestrictionControl } from "../../../ports/control/restricted.ts";
import type { UploadControl } from "../../../ports/control/submit.ts";
import type { Plans } from "../../groups/plans.ts";
import type { Replica } from "../../replica/replica.ts";
import type { Lookup } from "../../replication/lookup.ts";
import { arrayUploads, retryUploads } from "../array-input.ts";
import { fetchAllRules } from "../input-rules.ts";
import { assertUploaded, blobsOfTasks, createOwnUploads } from "./own-uploads.ts";
import {
  allowedRetry,
  allowedSubmission,
  assertMayEdit,
  type RestrictedInputDeps,
} from "./restricted-input.ts";

interface RestrictedApiDeps extends RestrictedInputDeps {
  readonly plans: Plans;
  readonly replica: Replica;
  readonly lookup: Lookup;
}

interface Restriction {
  readonly deps: RestrictedApiDeps;
  /** The unrestricted API. */
  readonly api: RestrictedControl;
  readonly types: readonly string[];
  /** Finds only the content that was uploaded for those types. */
  readonly uploads: UploadControl;
}

/** Wraps the API for tokens that are restricted to some task types. */
export function createRestrictedApi(
  deps: RestrictedApiDeps,
  api: RestrictedControl,
): RestrictionControl {
  const ownUploads = createOwnUploads(deps.ports.hash);
  return {
    restrictedTo(types) {
      const blobs = () => blobsOfTasks(deps.replica.rows, ({ type }) => types.includes(type));
      const uploads = ownUploads({ name: types.join(), blobs }, api);
      const restriction = { deps, api, types, uploads };
      return { ...reading(restriction), ...changing(restriction), ...uploading(restriction) };
    },
  };
}

type Reading = Exclude<keyof RestrictedControl, Changing | keyof UploadControl>;
type Changing = "submit" | "previewSubmission" | "edit" | "retry";

function reading(restriction: Restriction): Pick<RestrictedControl, Reading> {
  const { deps, api, types } = restriction;
  const narrowed = (filter: TaskFilter): TaskFilter => ({
    ...filter,
    types: filter.types?.filter((type) => types.includes(type)) ?? types,
  });
  async function visible({ parent, ...filter }: TaskFilter): Promise<TaskFilter> {
    if (parent === undefined) return narrowed(filter);
    return narrowed({ ...filter, parent: (await deps.lookup.record(parent, types)).id });
  }
  return {
    list: async (filter, ...rest) => api.list(await visible(filter), ...rest),
    count: async (filter) => api.count(await visible(filter)),
    sizes: async (filter) => api.sizes(await visible(filter)),
    archived: (filter, page, signal) => api.archived(narrowed(filter), page, signal),
    find: async (idOrPrefix) => api.find((await deps.lookup.record(idOrPrefix, types)).id),
    async why(idOrPrefix) {
      const { id } = await deps.lookup.record(idOrPrefix, types);
      return visibleWhy(restriction, await api.why(id));
    },
    async steps(idOrPrefix) {
      const steps = await api.steps((await deps.lookup.record(idOrPrefix, types)).id);
      const hidden = { task: null, node: null, reason: null };
      return steps.map((step) => (types.includes(step.type) ? step : { ...step, ...hidden }));
    },
    async members(idOrPrefix, query) {
      const { id } = await deps.lookup.record(idOrPrefix, types);
      const view = await api.members(id, query);
      const step = (await api.steps(id)).find(({ name }) => name === query.step);
      if (step === undefined || types.includes(step.type)) return visibleResults(restriction, view);
      const members = view.members.map(({ index, state }) => ({ index, state, task: null }));
      return { ...view, members };
    },
    ranking: async (idOrPrefix, filter, ranking) =>
      api.ranking((await deps.lookup.record(idOrPrefix, types)).id, narrowed(filter), ranking),
    usage: (ids) =>
      api.usage(ids.filter((id) => types.includes(deps.replica.rows.get(id)?.type ?? ""))),
    events: async (...request) => visibleEvents(restriction, await api.events(...request)),
    types: async () => (await api.types()).filter(({ name }) => types.includes(name)),
    async type(name) {
      assertTypeAllowed(types, name);
      return api.type(name);
    },
    async nodes() {
      // An ssh destination names an account, and a watched file names another type.
      return (await api.nodes()).map(
        ({ installation: _hidden, unapplied: _files, diskWarning: _results, ...node }) => ({
          ...node,
          types: Object.fromEntries(
            Object.entries(node.types).filter(([name]) => types.includes(name)),
          ),
        }),
      );
    },
  };
}

/** A result is part of its task, so the type of that task decides, and not that of its step. */
function visibleResults({ deps, types }: Restriction, view: MembersView): MembersView {
  const members = view.members.map((member) => {
    const { result, ...rest } = member;
    const type = result && deps.replica.rows.get(member.task as TaskId)?.type;
    return types.includes(type ?? "") ? member : rest;
  });
  return { ...view, members };
}

function visibleWhy({ deps, types }: Restriction, full: Why): Why {
  const { holders = [], queue: _others, keptRoom, keptForOthers, ...why } = full;
  const canSee = (id: string | null): boolean =>
    types.includes(deps.replica.rows.get(id as TaskId)?.type ?? "");
  const shown = holders.filter(({ type }) => type !== null && types.includes(type));
  const nodes = (keptRoom?.nodes ?? []).map(({ node, blockers }) => ({
    node,
    blockers: blockers.filter(({ type }) => types.includes(type)),
  }));
  const others = keptForOthers?.map((room) => (canSee(room.task) ? room : { ...room, task: null }));
  return {
    ...why,
    ...(shown.length > 0 && { holders: shown }),
    ...(keptRoom && canSee(keptRoom.task) && { keptRoom: { ...keptRoom, nodes } }),
    ...(others && { keptForOthers: others }),
  };
}

/** While only hidden events occur, the reader gets an `idle` item this often as a heartbeat. */
const idleMs = 15_000;

async function* visibleEvents(
  restriction: Restriction,
  items: AsyncIterable<EventItem>,
): AsyncGenerator<EventItem> {
  const { clock } = restriction.deps.ports;
  let sentAt = clock.monotonic();
  for await (const item of items) {
    const isShown = item.kind === "idle" || isVisible(restriction, item.event);
    if (!isShown && clock.monotonic() < sentAt + idleMs) continue;
    sentAt = clock.monotonic();
    yield isShown ? item : { kind: "idle", position: item.position };
  }
}

function isVisible({ deps, types }: Restriction, event: EventView): boolean {
  if (!("id" in event)) return true;
  const type = "type" in event ? event.type : deps.replica.rows.get(event.id as TaskId)?.type;
  return type !== undefined && types.includes(type);
}

function changing(restriction: Restriction): Pick<RestrictedControl, Changing> {
  const { deps, api, types } = restriction;
  return {
    submit: async (submission, submittedBy) =>
      api
        .submit(await allowed(restriction, submission, submittedBy), submittedBy)
        .catch(hideOtherTasks),
    previewSubmission: async (submission, submittedBy) =>
      api
        .previewSubmission(await allowed(restriction, submission, submittedBy), submittedBy)
        .catch(hideOtherTasks),
    async edit(idOrPrefix, edit, ...rest) {
      const { id, decided } = await deps.lookup.record(idOrPrefix, types);
      const rules = await fetchAllRules(deps, decided.spec.type);
      await assertMayEdit(deps, rules, decided.spec, edit);
      return api.edit(id, edit, ...rest);
    },
    async retry(idOrPrefix, submittedBy, isForced, revisions, asked = {}) {
      const { id, decided } = await deps.lookup.record(idOrPrefix, types);
      const { spec } = decided;
      const rules = await fetchAllRules(deps, spec.type);
      const options = await allowedRetry(deps, rules, spec, asked);
      await assertUploaded(restriction.uploads, await retryUploads(deps.ports, asked));
      // The data of a dependency that has ended is in the spec already.
      const awaited = (spec.after ?? []).flatMap(({ id: task, on, ended }) =>
        ended ? [] : { task, on },
      );
      await visibleDependencies(restriction, rules, awaited, []);
      return api.retry(id, submittedBy, isForced, revisions, options);
    },
  };
}

async function allowed(
  restriction: Restriction,
  submission: QueuedSubmission,
  submittedBy: string,
): Promise<QueuedSubmission> {
  const { deps, types } = restriction;
  assertTypeAllowed(types, submission.type);
  const rules = await fetchAllRules(deps, submission.type);
  const checked = await allowedSubmission(deps, rules, submission);
  await assertUploaded(restriction.uploads, await arrayUploads(deps.ports, submission));
  const owners = submitterNames(submission.owner, submittedBy);
  const after =
    submission.after && (await visibleDependencies(restriction, rules, submission.after, owners));
  return { ...checked, ...(after && { after }) };
}

function hideOtherTasks(error: unknown): never {
  throw error instanceof BlanketError && error.code === "KEY_REUSED"
    ? withoutOtherTasks(error)
    : error;
}

/** Replaces each reference with an id, so that the engine cannot find a task of another type. */
async function visibleDependencies(
  restriction: Restriction,
  rules: InputRules,
  requests: readonly DependencyRequest[],
  owners: readonly string[],
): Promise<readonly DependencyRequest[]> {
  const { deps, types } = restriction;
  const visible: DependencyRequest[] = [];
  for (const { task, on } of requests) {
    const { id, decided } = await deps.lookup.dependency(task, { types, owners });
    const { outputs = [], workflow } = decided.spec;
    if (outputs.length > 0 || workflow !== undefined) assertOutputsAccepted(rules, id);
    if (await hasHiddenOutputs(restriction, decided.spec)) throw hiddenOutputs(id);
    visible.push({ task: id, on });
  }
  return visible;
}

async function hasHiddenOutputs(restriction: Restriction, spec: TaskSpec): Promise<boolean> {
  const { deps, types } = restriction;
  if (spec.workflow === undefined) return spec.outputs !== undefined && !types.includes(spec.type);
  for (const step of await deps.plans.of(spec)) {
    // The outermost run keeps the plans of those inside it.
    if (await hasHiddenOutputs(restriction, { ...step.spec, files: spec.files })) return true;
  }
  return false;
}

function uploading(restriction: Restriction): UploadControl {
  const { types, uploads } = restriction;
  return {
    ...uploads,
    async upload(chunks, expected) {
      await assertMayUpload(restriction);
      return uploads.upload(chunks, expected);
    },
    async copyUploads(planned) {
      await assertMayUpload(restriction);
      if (planned.task !== undefined) assertTypeAllowed(types, planned.task.type);
      return uploads.copyUploads(planned);
    },
  };
}

async function assertMayUpload({ deps, api, types }: Restriction): Promise<void> {
  const local = types.flatMap((name) => deps.ports.types.lookup(name) ?? []);
  const entries = local.length === types.length ? local : await api.types();
  assertAnyUploadAllowed(
    entries
      .filter(({ name, problems }) => types.includes(name) && problems.length === 0)
      .map(({ name, document }) => inputRulesOf(name, document ?? {})),
  );
}
