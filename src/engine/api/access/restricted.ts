import { submitterNames } from "../../../core/access/owner.ts";
import {
  assertAnyUploadAllowed,
  assertInputAllowed,
  assertNoneReserved,
  assertOutputsAccepted,
  assertStepKept,
  assertTagsKept,
  assertTypeAllowed,
  hiddenOutputs,
  inputRulesOf,
  type InputRules,
  isPassed,
  withoutOtherTasks,
} from "../../../core/access/restriction.ts";
import { driverWithin } from "../../../core/access/rights.ts";
import { BlanketError } from "../../../core/errors.ts";
import type { EventView } from "../../../core/events/event.ts";
import type { DependencyRequest } from "../../../core/group/dependency.ts";
import { uploadsOf } from "../../../core/group/plan.ts";
import type { TaskId } from "../../../core/ids.ts";
import { limits } from "../../../core/limits.ts";
import type { TaskEdit } from "../../../core/task/edit.ts";
import type { FileReference } from "../../../core/task/file-reference.ts";
import type { TaskFilter } from "../../../core/task/filter.ts";
import type { TaskSpec } from "../../../core/task/spec.ts";
import type { QueuedSubmission, Submission } from "../../../core/task/submission.ts";
import type { EventItem } from "../../../ports/control/events.ts";
import type { RestrictedControl, RestrictionControl } from "../../../ports/control/restricted.ts";
import { requireBlob } from "../../groups/availability.ts";
import type { Plans, PlansDeps } from "../../groups/plans.ts";
import type { Replica } from "../../replica/replica.ts";
import type { Lookup } from "../../replication/lookup.ts";
import { arrayUploads, arrayVariables, storedArrayInput } from "../array-input.ts";
import { fetchAllRules, type InputRulesDeps } from "../input-rules.ts";

interface RestrictedApiDeps extends InputRulesDeps, PlansDeps {
  readonly plans: Plans;
  readonly replica: Replica;
  readonly lookup: Lookup;
}

interface Restriction {
  readonly deps: RestrictedApiDeps;
  /** The unrestricted API. */
  readonly api: RestrictedControl;
  readonly types: readonly string[];
  /** Recent uploads as `TYPES/SHA256`, with the types of the token that sent them. Oldest first. */
  readonly uploaded: Set<string>;
}

/** Wraps the API for tokens that are restricted to some task types. */
export function createRestrictedApi(
  deps: RestrictedApiDeps,
  api: RestrictedControl,
): RestrictionControl {
  const uploaded = new Set<string>();
  return {
    restrictedTo(types) {
      const restriction = { deps, api, types, uploaded };
      return { ...reading(restriction), ...changing(restriction), ...uploading(restriction) };
    },
  };
}

type Reading = Exclude<keyof RestrictedControl, Changing | Uploading>;
type Changing = "submit" | "previewSubmission" | "edit" | "retry";
type Uploading = "upload" | "receivedBytes" | "findUploads" | "copyUploads";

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
    list: async (filter, page) => api.list(await visible(filter), page),
    count: async (filter) => api.count(await visible(filter)),
    archived: (filter, page, signal) => api.archived(narrowed(filter), page, signal),
    find: async (idOrPrefix) => api.find((await deps.lookup.record(idOrPrefix, types)).id),
    async why(idOrPrefix) {
      const {
        holders = [],
        queue: _others,
        ...why
      } = await api.why((await deps.lookup.record(idOrPrefix, types)).id);
      const shown = holders.filter(({ type }) => type !== null && types.includes(type));
      return { ...why, ...(shown.length > 0 && { holders: shown }) };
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
      if (step === undefined || types.includes(step.type)) return view;
      const members = view.members.map(({ index, state }) => ({ index, state, task: null }));
      return { ...view, members };
    },
    usage: (ids) =>
      api.usage(ids.filter((id) => types.includes(deps.replica.rows.get(id)?.type ?? ""))),
    events: async (...request) => visibleEvents(restriction, await api.events(...request)),
    types: async () => (await api.types()).filter(({ name }) => types.includes(name)),
    async type(name) {
      assertTypeAllowed(types, name);
      return api.type(name);
    },
    async nodes() {
      // An ssh destination names an account.
      return (await api.nodes()).map(({ installation: _hidden, ...node }) => ({
        ...node,
        types: Object.fromEntries(
          Object.entries(node.types).filter(([name]) => types.includes(name)),
        ),
      }));
    },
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
      await assertEditAllowed(deps, rules, edit);
      if ((decided.spec.step ?? decided.spec.member?.step) !== undefined) assertStepKept(edit);
      return api.edit(id, edit, ...rest);
    },
    async retry(idOrPrefix, submittedBy, isForced, revisions, asked = {}) {
      // The copy is this token's submission, even if another caller submitted the original.
      const { id, decided } = await deps.lookup.record(idOrPrefix, types);
      const { spec } = decided;
      const rules = await fetchAllRules(deps, spec.type);
      await assertSpecAllowed(deps, rules, spec);
      await assertEditAllowed(deps, rules, asked.edit ?? {});
      // The data of a dependency that has ended is in the spec already.
      const awaited = (spec.after ?? []).flatMap(({ id: task, on, ended }) =>
        ended ? [] : { task, on },
      );
      await visibleDependencies(restriction, rules, awaited, []);
      const inherits = (awaited.length > 0 || spec.workflow?.given) && {
        inherits: settable(rules),
      };
      return api.retry(id, submittedBy, isForced, revisions, { ...asked, ...inherits });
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
  assertInputAllowed(rules, { ...submission, files: placedFiles(submission) });
  await assertTreesAllowed(deps, submission.files);
  await assertArrayAllowed(restriction, rules, submission);
  const owners = submitterNames(submission.owner, submittedBy);
  const after =
    submission.after && (await visibleDependencies(restriction, rules, submission.after, owners));
  return { ...submission, ...(after && { after }), inherits: settable(rules) };
}

function hideOtherTasks(error: unknown): never {
  throw error instanceof BlanketError && error.code === "KEY_REUSED"
    ? withoutOtherTasks(error)
    : error;
}

async function assertEditAllowed(deps: RestrictedApiDeps, rules: InputRules, edit: TaskEdit) {
  assertInputAllowed(rules, edit);
  if (edit.tags !== undefined) assertTagsKept(rules, edit.tags);
  await assertTreesAllowed(deps, edit.files ?? []);
}

/** A spec also has the options that came from its type. */
async function assertSpecAllowed(deps: RestrictedApiDeps, rules: InputRules, spec: TaskSpec) {
  const files = uploadsOf(spec);
  const { driver, resources, ...options } = spec;
  const chosen = spec.workflow?.given ? spec.workflow.given.resources : resources;
  assertInputAllowed(rules, {
    ...options,
    ...(driver !== undefined && driver !== driverWithin(spec.rights, rules.driver) && { driver }),
    ...(chosen && { resources: chosen }),
    files,
  });
  assertInputAllowed(rules, await storedArrayInput(deps, spec));
  await assertTreesAllowed(deps, files);
}

/** A directory that is uploaded as `.` can contain a file that the token may not upload alone. */
async function assertTreesAllowed(deps: RestrictedApiDeps, files: readonly FileReference[]) {
  for (const tree of files.filter(({ path, unpack }) => unpack && path === ".")) {
    await requireBlob(deps, tree, "the uploaded directory");
    const paths = (await deps.ports.files.listTree(tree.sha256)).map(({ path }) => path);
    assertNoneReserved(paths);
  }
}

/** The token chooses the names of its dependencies and the columns of its tables. */
export function settable(rules: InputRules): readonly string[] {
  return rules.variables.flatMap(({ name }) => (isPassed(rules, name) ? [] : name));
}

/** The node reads the file of an array's items, and no member gets it. */
function placedFiles({ array, files }: Submission): Submission["files"] {
  const itemsUpload = array && "path" in array.items ? array.items.path : undefined;
  return files.filter(({ path }) => path !== itemsUpload);
}

async function assertArrayAllowed(
  restriction: Restriction,
  rules: InputRules,
  submission: Submission,
): Promise<void> {
  const { ports } = restriction.deps;
  const files = await arrayUploads(ports, submission);
  assertInputAllowed(rules, { environment: await arrayVariables(ports, submission), files });
  const hashes = files.map(({ sha256 }) => sha256);
  const found = await uploading(restriction).findUploads(hashes, true);
  const missing = files.find(({ sha256 }) => !found.has(sha256));
  if (missing === undefined) return;
  throw new BlanketError(
    "UPLOAD_INVALID",
    `the content of ${missing.path} has not been uploaded; PUT it to /blob/${missing.sha256}.`,
  );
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

/**
 * Knowing a hash must neither confirm nor grant another task's upload. So a token finds only the
 * content that tasks of its types have, or that was recently uploaded for those types.
 */
function uploading(restriction: Restriction): Pick<RestrictedControl, Uploading> {
  const { deps, api, types, uploaded } = restriction;
  const keyOf = (sha256: string) => `${types.join()}/${sha256}`;
  /** The name of an unfinished upload, which only tokens of the same types can continue. */
  const nameOf = (sha256: string) => deps.ports.hash(keyOf(sha256));
  function hiddenAmong(hashes: readonly string[]): ReadonlySet<string> {
    const hidden = new Set(hashes.filter((sha256) => !uploaded.has(keyOf(sha256))));
    if (hidden.size > 0) for (const sha256 of blobsOf(deps.replica, types)) hidden.delete(sha256);
    return hidden;
  }
  return {
    async upload(chunks, expected) {
      await assertMayUpload(restriction);
      const blob = await api.upload(
        chunks,
        expected && { ...expected, name: nameOf(expected.sha256) },
      );
      uploaded.delete(keyOf(blob.sha256));
      uploaded.add(keyOf(blob.sha256));
      const [oldest] = uploaded.size > limits.restrictedUploadsMax ? uploaded : [];
      if (oldest !== undefined) uploaded.delete(oldest);
      return blob;
    },
    receivedBytes: (sha256) => api.receivedBytes(nameOf(sha256)),
    async copyUploads({ blobs, task }) {
      await assertMayUpload(restriction);
      if (task !== undefined) assertTypeAllowed(types, task.type);
      const hidden = hiddenAmong(blobs.map(({ sha256 }) => sha256));
      const own = blobs.map(({ sha256, sizeBytes }) => {
        return { sha256: hidden.has(sha256) ? nameOf(sha256) : sha256, sizeBytes };
      });
      return api.copyUploads({ blobs: own, task });
    },
    async findUploads(hashes, isSubmitting) {
      const hidden = hiddenAmong(hashes);
      const visible = hashes.filter((sha256) => !hidden.has(sha256));
      return api.findUploads(visible, isSubmitting);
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

function* blobsOf({ rows }: Replica, types: readonly string[]): Generator<string> {
  for (const bucket of rows.buckets()) {
    for (const { blobs, type } of rows.bucket(bucket)) {
      if (blobs.length > 0 && types.includes(type)) yield* blobs;
    }
  }
}
