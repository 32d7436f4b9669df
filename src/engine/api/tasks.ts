import { withEditor } from "../../core/access/caller.ts";
import { BlanketError } from "../../core/errors.ts";
import { stillCounts } from "../../core/group/rounds.ts";
import type { RetryOptions } from "../../core/group/view.ts";
import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isAlwaysRun } from "../../core/schedule/always.ts";
import { isGroup, isPack } from "../../core/spec/kinds.ts";
import type { Membership } from "../../core/spec/progress.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";
import { runLine } from "../../core/stream/run-line.ts";
import type { Listed } from "../../core/task/brief.ts";
import type { TaskFilter, TaskPage } from "../../core/task/filter.ts";
import { withStayOfRetry } from "../../core/task/stay.ts";
import type { NodeControl } from "../../ports/control/nodes.ts";
import type { TaskControl } from "../../ports/control/tasks.ts";
import { underRights } from "../access/task-rights.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { assertReady, assertLoaded, type Session } from "../base/session.ts";
import { recordHeartbeat, attemptNotOwned, refuseEnding } from "../execution/external-attempt.ts";
import type { ExternalRuns } from "../execution/external-runs.ts";
import { writesDirectory, type Runs } from "../execution/runs.ts";
import type { UnrecordedAttempts } from "../execution/unrecorded-attempts.ts";
import type { Workers } from "../execution/workers.ts";
import { openUpload } from "../files/open-upload.ts";
import { packInputs } from "../files/pack-inputs.ts";
import { readFilesToShow } from "../files/submitted-files.ts";
import { type AnswerDeps, answerStep } from "../groups/answer.ts";
import type { Cascade } from "../groups/cascade.ts";
import {
  assertNotContinued,
  assertNotMember,
  isResumable,
  retryGroup,
  type RetryGroupDeps,
} from "../groups/group-actions.ts";
import { assertKeepsItem } from "../groups/member-edit.ts";
import { memberViews } from "../groups/member-views.ts";
import { revisedSpec } from "../groups/replan.ts";
import { awaitMemberCleanups, type CleanupsDeps } from "../groups/retry/cleanups.ts";
import { withKeptWork } from "../groups/retry/continuation.ts";
import { withPathsChecked } from "../groups/retry/from-paths.ts";
import { showOne, showRenumbered } from "../groups/retry/renumbering.ts";
import { stepViews, type StepViewsDeps } from "../groups/step-views.ts";
import type { Health } from "../health/health.ts";
import { withResults } from "../items/member-results.ts";
import { rankMembers } from "../items/ranking.ts";
import { assertClusterSupports } from "../membership/feature-gate.ts";
import type { Members } from "../membership/members.ts";
import { holdersAhead, type PoolViewDeps } from "../pools/views.ts";
import { withGroupCommits } from "../query/group-commits.ts";
import type { Listing } from "../query/listing.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import {
  removeEvenOnFullDisk,
  type RemoveOnFullDiskDeps,
} from "../recovery/remove-on-full-disk.ts";
import { isUnattendedTask } from "../replica/root-task.ts";
import type { Lookup } from "../replication/lookup.ts";
import { type ManualRunDeps, retryInTurn } from "../schedules/manual-run.ts";
import { gatherSizes, type SizesDeps } from "../stats/sizes.ts";
import { assertSpecSize } from "../submission/submission-spec.ts";
import type { Submitter } from "../submission/submit.ts";
import { retriedUnderTimeoutMax } from "../submission/timeout-max.ts";
import { assertRevisionOf } from "../tasks/change-task.ts";
import type { Checkpoints } from "../tasks/checkpoint.ts";
import type { Editor } from "../tasks/edit.ts";
import type { TaskActions } from "../tasks/task-actions.ts";
import { assertCopyStandsAlone, copyGroup } from "./copy-group.ts";
import { explainTask, type ExplainDeps } from "./explain.ts";
import { assertDeclared, isStrict } from "./input-rules.ts";
import { asksForLast, newestTask, type NewestTaskDeps } from "./newest-task.ts";
import { sealSecrets, type SealSecretsDeps } from "./seal-environment.ts";

interface TaskApiDeps
  extends
    CleanupsDeps,
    RemoveOnFullDiskDeps,
    RetryGroupDeps,
    ManualRunDeps,
    StepViewsDeps,
    PoolViewDeps,
    AnswerDeps,
    NewestTaskDeps,
    SealSecretsDeps,
    SizesDeps,
    ExplainDeps {
  readonly cascade: Cascade;
  readonly health: Health;
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly members: Members;
  readonly workers: Workers;
  readonly external: ExternalRuns;
  readonly unrecorded: UnrecordedAttempts;
  readonly runs: Runs;
  readonly presenter: TaskPresenter;
  readonly listing: Listing;
  readonly lookup: Lookup;
  readonly submitter: Submitter;
  readonly editor: Editor;
  readonly taskActions: TaskActions;
  readonly checkpoints: Checkpoints;
  readonly nodeApi: NodeControl;
}

export function createTaskApi(deps: TaskApiDeps): TaskControl {
  const { presenter, taskActions, editor } = deps;

  /** Runs an action that changes a task. It is rejected while the store is unavailable. */
  async function change(idOrPrefix: string, act: (id: TaskId) => Promise<TaskRecord>) {
    assertReady(deps);
    return presenter.show(await act(await deps.lookup.id(idOrPrefix)));
  }

  return {
    ...queries(deps),
    find: async (idOrPrefix) => showWithFile(deps, await deps.lookup.record(idOrPrefix)),
    async why(idOrPrefix) {
      const record = await deps.lookup.record(idOrPrefix);
      const holders = holdersAhead(deps, record);
      return { ...(await explainTask(deps, record)), ...(holders.length > 0 && { holders }) };
    },
    steps: async (idOrPrefix) => stepViews(deps, await deps.lookup.record(idOrPrefix)),
    async members(idOrPrefix, query) {
      const view = await memberViews(deps, await deps.lookup.record(idOrPrefix), query);
      return query.results ? withResults(deps, view) : view;
    },
    async wait(id, signal) {
      assertLoaded(deps);
      return showWithFile(deps, await taskActions.closed(id, signal));
    },
    cancel: async (idOrPrefix, isForced, revisions) =>
      change(idOrPrefix, (id) => taskActions.cancel(id, isForced, revisions)),
    teardown: async (idOrPrefix, revisions) =>
      change(idOrPrefix, (id) => taskActions.teardown(id, revisions)),
    answer: async (idOrPrefix, answer) =>
      change(idOrPrefix, async (id) => answerStep(deps, await deps.lookup.record(id), answer)),
    async remove(idOrPrefix, isForced, revisions) {
      const remove = () =>
        change(idOrPrefix, (id) => removeWithMembers(deps, id, isForced, revisions));
      // A precondition cannot be checked without the store, so no files may be deleted first.
      if (revisions !== undefined) return remove();
      return removeEvenOnFullDisk(deps, idOrPrefix, isForced === true, remove);
    },
    edit: async (idOrPrefix, edit, ...rest) =>
      change(idOrPrefix, async (id) => {
        const isNodeStrict = deps.options.strictEnvironment === true;
        if (!isNodeStrict && (edit.secrets ?? edit.environment) === undefined)
          return editor.edit(id, edit, ...rest);
        const { spec, value } = (await deps.lookup.record(id)).decided;
        const { type } = spec;
        if (value.phase === "OPEN") await assertKeepsItem(deps, spec, edit);
        if (isNodeStrict) await assertDeclared(deps, { ...edit, type });
        return editor.edit(id, await sealSecrets(deps, type, edit), ...rest);
      }),
    taskFile: async (idOrPrefix, path) =>
      openUpload(deps, await deps.lookup.record(idOrPrefix), path),
    async taskInputs(idOrPrefix) {
      const record = await deps.lookup.record(idOrPrefix);
      return { id: record.id, bytes: await packInputs(deps, record) };
    },
    pause: async (idOrPrefix, revisions) =>
      change(idOrPrefix, (id) => editor.setPaused(id, true, revisions)),
    resume: async (idOrPrefix, revisions) =>
      change(idOrPrefix, (id) => editor.setPaused(id, false, revisions)),
    retry: (...request) => retry(deps, ...request),
    progress: (...report) => reportProgress(deps, ...report),
    async checkpoint(idOrPrefix, text, attempt, files) {
      const record = await deps.lookup.record(idOrPrefix);
      const parts = { ...(text !== undefined && { text }), ...(files && { files }) };
      return presenter.show(await deps.checkpoints.save(record, parts, attempt));
    },
  };
}

function queries(deps: TaskApiDeps): Pick<TaskControl, "list" | "count" | "sizes" | "ranking"> {
  async function selected(filter: TaskFilter): Promise<TaskFilter> {
    assertLoaded(deps);
    const { folds: _folds, ...selection } = await resolved(deps, filter);
    return selection;
  }
  return {
    async list(...request) {
      assertLoaded(deps);
      return list(deps, ...request);
    },
    count: async (filter) => deps.listing.count(await selected(filter)),
    sizes: async (filter) => gatherSizes(deps, await deps.listing.ids(await selected(filter))),
    async ranking(idOrPrefix, filter, ranking) {
      const group = await deps.lookup.record(idOrPrefix);
      await readFilesToShow(deps, [group.decided.spec], "local");
      const current = await selected({ ...filter, parent: group.id, retried: false });
      return rankMembers(deps, group, current, ranking);
    },
  };
}

async function showWithFile(deps: TaskApiDeps, record: TaskRecord): ReturnType<typeof showOne> {
  await readFilesToShow(deps, [record.decided.spec], "cluster");
  return withGroupCommits(deps.replica, record, await showOne(deps, record));
}

async function list<IsBrief extends boolean>(
  deps: TaskApiDeps,
  filter: TaskFilter,
  page: TaskPage,
  isBrief?: IsBrief,
): Promise<readonly Listed<IsBrief>[]> {
  const { folds, ...selection } = await resolved(deps, filter);
  const records = asksForLast(selection, page)
    ? await newestTask(deps, selection)
    : await deps.listing.page(selection, page);
  const specs = records.map(({ decided }) => decided.spec);
  await readFilesToShow(deps, specs, "local");
  const parent = selection.parent as TaskId | undefined;
  const views = await showRenumbered(deps, records, parent, isBrief);
  return views.map((task) => {
    const foldedRuns = folds?.get(task.id);
    return foldedRuns ? Object.assign(task, { foldedRuns }) : task;
  });
}

async function reportProgress(
  deps: TaskApiDeps,
  ...[idOrPrefix, percent, note, attempt]: Parameters<TaskControl["progress"]>
): ReturnType<TaskControl["progress"]> {
  const { presenter, runs } = deps;
  const record = await deps.lookup.record(idOrPrefix);
  // An item names its own attempt, not that of its pack.
  if (attempt !== undefined && !isPack(record.decided.spec)) fence(deps, record, attempt);
  const state = presenter.stateOf(record);
  // A command can report progress before the keeper has reported its start.
  if (state !== "RUNNING" && !runs.ofTask(record.id).some(writesDirectory)) {
    throw illegal(record, presenter, `is ${state}; only a running task has progress`);
  }
  runs.progress.set(record.id, { percent, note });
  return presenter.show(record);
}

async function removeWithMembers(
  deps: TaskApiDeps,
  ...request: Parameters<TaskActions["remove"]>
): Promise<TaskRecord> {
  assertNotMember(deps, request[0], "rm");
  assertNotContinued(deps, request[0]);
  const record = await deps.taskActions.remove(...request);
  if (record.decided.spec.progress !== undefined) await deps.cascade.remove(record.id);
  return record;
}

/** `folds` has the number of runs that each run of a folded list stands for. */
type Resolved = TaskFilter & { readonly folds?: ReadonlyMap<string, number> };

function withFolds({ named, listing }: TaskApiDeps, filter: TaskFilter): Resolved {
  const series = named.all("schedule").map(({ name }) => listing.successes(name, filter));
  const hidden = new Set(series.flatMap((runs) => runs.slice(1)));
  const folds = new Map(series.map((runs) => [runs[0] ?? "", runs.length - 1]));
  return hidden.size === 0 ? filter : { ...filter, hidden, folds };
}

async function resolved(deps: TaskApiDeps, { folded, ...filter }: TaskFilter): Promise<Resolved> {
  const { lookup, plans } = deps;
  if (folded && (filter.parent ?? filter.ids ?? filter.search) !== undefined)
    throw new BlanketError(
      "QUERY_INVALID",
      "folded cannot be combined with ids, parent or search.",
      { field: "folded" },
    );
  if (filter.parent === undefined) return folded ? withFolds(deps, filter) : filter;
  const { id, decided } = await lookup.record(filter.parent);
  const { progress } = decided.spec;
  if (progress?.since === undefined) return { ...filter, parent: id };
  const parents = { parent: id, ...(progress.earlier && { earlierParents: progress.earlier }) };
  if (filter.retried === undefined) return { ...filter, ...parents };
  const plan = await plans.of(decided.spec);
  const steps = new Map(plan.map((step, number) => [step.name, { number, step }]));
  function counts(member: Membership): boolean {
    const step = steps.get(member.step ?? "");
    return step !== undefined && stillCounts(progress, step, member);
  }
  return { ...filter, ...parents, counts };
}

async function retry(
  deps: TaskApiDeps,
  ...[idOrPrefix, submittedBy, isForced, revisions, options = {}]: Parameters<TaskControl["retry"]>
): ReturnType<TaskControl["retry"]> {
  const { presenter, taskActions, submitter } = deps;
  const { edit: given = {}, from = [], isFresh, isCopy } = options;
  assertReady(deps);
  const found = await deps.lookup.record(idOrPrefix);
  const { spec, value } = found.decided;
  assertNotMember(deps, found.id, "retry");
  assertNotKeptRunning(found, presenter);
  if (deps.options.strictEnvironment) await assertDeclared(deps, { ...given, type: spec.type });
  if (isCopy) assertCopyStandsAlone(from, isForced);
  const isFinished = value.phase === "CLOSED" || found.forced;
  if (isFinished) assertRevisionOf(found, revisions);
  else if (isForced !== true)
    throw illegal(found, presenter, "has not ended and cannot be retried; cancel it first");
  await awaitMemberCleanups(deps, found, options);
  const edit = await sealSecrets(deps, spec.type, given, options.isDryRun);
  if (isResumable(found) && !isCopy) {
    const asked = { ...options, edit, by: submittedBy };
    const { record, steps } = await retryGroup(deps, found, asked, (start) =>
      retryInTurn(deps, found, start),
    );
    return { ...presenter.show(record), steps };
  }
  const limited = await revisedCopy(deps, found, submittedBy, { ...options, edit });
  if (isCopy && isGroup(spec)) {
    const record = options.isDryRun ? found : await copyGroup(deps, found, limited);
    return { ...presenter.show(record), steps: [] };
  }
  const checked = await withPathsChecked(deps, found, limited, from);
  const { spec: copy, steps } = await withKeptWork(deps, found, checked, from);
  if (options.isDryRun) return { ...presenter.show(found), steps };
  const resubmit = (original: TaskRecord) => submitter.retry(original, copy, isFresh);
  const { record } = await retryInTurn(deps, found, () =>
    isFinished ? resubmit(found) : taskActions.replace(found.id, resubmit, revisions),
  );
  return { ...presenter.show(record), steps };
}

/** The spec of the new task, with the caller's changes and rights. */
async function revisedCopy(
  deps: TaskApiDeps,
  found: TaskRecord,
  submittedBy: string,
  { edit = {}, inherits, ...options }: RetryOptions,
): Promise<TaskSpec> {
  const { spec } = found.decided;
  assertClusterSupports(deps, spec);
  const copied = withEditor(await deps.submitter.copyOf(found, submittedBy), options.editor);
  const kept = withStayOfRetry(copied, await isUnattendedTask(deps.replica, options.task));
  const plain = { ...kept, ...(inherits && { inherits }) };
  const revised = underRights(
    await revisedSpec(deps, found, plain, edit, options.items),
    options.rights,
  );
  assertNotInteractive(deps, found, revised);
  assertSpecSize(revised);
  if (isStrict(deps, spec.type)) await assertDeclared(deps, revised);
  return retriedUnderTimeoutMax(deps, revised, edit, options.rights);
}

/** A copy would run beside the schedule's own next run. */
function assertNotKeptRunning(record: TaskRecord, presenter: TaskPresenter): void {
  if (!isAlwaysRun(record.decided.spec)) return;
  const problem = "cannot be retried, because only its @always schedule starts runs";
  throw illegal(record, presenter, `${problem}; see \`blanket schedule ls\``);
}

/** A copy would hold its resources while it waits for a client that does not come. */
function assertNotInteractive(
  { ports, presenter }: TaskApiDeps,
  record: TaskRecord,
  copy: TaskSpec,
): void {
  if (!copy.interactive) return;
  const line = runLine(copy, ports.types.lookup(copy.type)?.type?.tags);
  const advice = line === undefined ? "submit a new task and attach to it" : `run \`${line}\``;
  throw illegal(record, presenter, `is interactive, so a retry would have no client; ${advice}`);
}

/** Rejects requests from a finished attempt, so that they do not affect the attempt after it. */
function fence(deps: TaskApiDeps, record: TaskRecord, attempt: number): void {
  if (record.decided.value.n !== attempt) throw attemptNotOwned(deps, record, attempt);
  if (deps.external.has(record.id, attempt)) {
    refuseEnding(recordHeartbeat(deps, record, attempt));
  }
}

function illegal(record: TaskRecord, presenter: TaskPresenter, problem: string): BlanketError {
  const { id } = record;
  return new BlanketError("TRANSITION_ILLEGAL", `${id} ${problem}.`, {
    id,
    state: presenter.stateOf(record),
  });
}
