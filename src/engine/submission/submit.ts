import { orderIn } from "../../core/cleanup/order.ts";
import { driverFor } from "../../core/driver/accounts.ts";
import { chooseDriver, tableOf } from "../../core/driver/choice.ts";
import { BlanketError } from "../../core/errors.ts";
import { describeTooFew } from "../../core/gang/lineup.ts";
import { assertGangFitsPool } from "../../core/gang/pool.ts";
import { type TaskId, idOfKey } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { describeNoChannel } from "../../core/notify/view.ts";
import { voterWarnings } from "../../core/placement/voter-warning.ts";
import { isUnrunnable, whyWaiting } from "../../core/placement/why.ts";
import { assertPoolKnown, perWarnings } from "../../core/pool/membership.ts";
import { describePausedType } from "../../core/pool/view.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { joinedPoolWarnings } from "../../core/rights/file-rights.ts";
import { withPerson } from "../../core/rights/rights.ts";
import { type Checkpoint, checkpointFiles, passedOn } from "../../core/spec/checkpoint.ts";
import type { Dependency } from "../../core/spec/dependency.ts";
import { usesDrivers, isGroup, isGang } from "../../core/spec/kinds.ts";
import { type Needs, needsOf } from "../../core/spec/needs.ts";
import { type TaskSpec, withRequirements } from "../../core/spec/spec.ts";
import type { QueuedSubmission, Submission } from "../../core/spec/submission.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import { withoutTimes } from "../../core/spec/user-fields.ts";
import { withSealedEnvironment } from "../../core/task/sealed-environment.ts";
import { ownState } from "../../core/task/state.ts";
import { stays } from "../../core/task/stay.ts";
import { rightsWarnings, underRights } from "../access/task-rights.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import { newestCheckpoint } from "../execution/newest-checkpoint.ts";
import { clusterTypeFault, withSleepers, workerGroups } from "../execution/worker-groups.ts";
import type { Workers } from "../execution/workers.ts";
import { fetchBlobs } from "../files/fetch-blobs.ts";
import { fetchUploads } from "../files/open-upload.ts";
import { namedHolders } from "../files/possible-holders.ts";
import { storeOnVoters } from "../files/seed-voters.ts";
import { entryOfTask } from "../files/submitted-files.ts";
import { channelNodes, recipientWarnings } from "../membership/channel-nodes.ts";
import { assertClusterSupports } from "../membership/feature-gate.ts";
import type { Members } from "../membership/members.ts";
import type { CleanupIndex } from "../replica/cleanup-index.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";
import { isUnattendedTask } from "../replica/root-task.ts";
import { assertFileIsClear, assertStepsGetVariables } from "./ambiguity.ts";
import { assertDriversRunPerson } from "./check-person.ts";
import type { Creator, RetryFacts } from "./create.ts";
import { latestOf, withoutStaleInputs } from "./latest-retry.ts";
import { linkedSpec, type LinkedSpecDeps } from "./linked-spec.ts";
import type { SubmitWithOptionalKey } from "./optional-keys.ts";
import { requiredBy } from "./submission-spec.ts";
import type { KeyedSubmitter } from "./submit-keyed.ts";
import { assertAllTimeouts, underTimeoutMax } from "./timeout-max.ts";

interface SubmitterDeps extends LinkedSpecDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly cleanupIndex: CleanupIndex;
  readonly members: Members;
  readonly workers: Workers;
  readonly creator: Creator;
  readonly keyedSubmitter: KeyedSubmitter;
  readonly submitWithOptionalKey: SubmitWithOptionalKey;
}

/** A stored task, either new or found by its idempotency key. */
export interface Accepted {
  readonly record: TaskRecord;
  readonly created: boolean;
  readonly warnings: readonly string[];
}

interface Checked {
  readonly spec: TaskSpec;
  readonly warnings: readonly string[];
}

type Prepare = (spec: TaskSpec) => Promise<void>;

export interface Submitter {
  /** `prepare` gets the checked spec before the task is created, and may refuse it. */
  submit(submission: QueuedSubmission, submittedBy: string, prepare?: Prepare): Promise<Accepted>;
  /** Makes the checks of `submit`, and creates nothing. */
  check(submission: QueuedSubmission, submittedBy: string): Promise<Checked>;
  /** The spec for a copy of a finished task. */
  copyOf(original: TaskRecord, submittedBy: string): Promise<TaskSpec>;
  /**
   * Creates that copy, by default with the checkpoint. @throws NODE_AWAY if no reachable node has
   * its files
   */
  retry(original: TaskRecord, copy: TaskSpec, isFresh?: boolean): Promise<Accepted>;
  /** Creates a task from a spec that has been checked, and has no key. */
  submitSpec(spec: TaskSpec): Promise<Accepted>;
  /** Reasons why a task with this spec may not start soon, or may not be reported. */
  warningsFor(spec: TaskSpec): readonly string[];
}

export function createSubmitter(deps: SubmitterDeps): Submitter {
  return {
    submit: async (...request) => submit(deps, ...request),
    async check(queued, submittedBy) {
      const { submission, spec, warnings } = await checkAll(deps, queued, submittedBy);
      const id = keyedId(deps, spec);
      const existing = id && (await deps.keyedSubmitter.existing(id, { submission, spec }));
      const own = existing
        ? [`the task ${existing.id} already has this key, so nothing would start`]
        : warningsFor(deps, spec);
      return { spec, warnings: [...own, ...warnings] };
    },
    copyOf: async (original, submittedBy) => copyOf(deps, original, submittedBy),
    async retry(original, copy, isFresh) {
      assertQueueNotFull(deps);
      assertClusterSupports(deps, copy);
      await fetchUploads(deps, original, copy.files);
      const checkpoint = isFresh ? undefined : await checkpointToResume(deps, original);
      const fresh = isFresh && isGroup(copy) && { freshIn: copy.progress?.plannedRound ?? 0 };
      const spec = afterCleanup(deps, original, { ...copy, ...fresh });
      return accept(deps, spec, { retryOf: original.id, checkpoint });
    },
    async submitSpec(spec) {
      assertQueueNotFull(deps);
      assertClusterSupports(deps, spec);
      return accept(deps, spec);
    },
    warningsFor: (spec) => warningsFor(deps, spec),
  };
}

async function submit(
  deps: SubmitterDeps,
  queued: QueuedSubmission,
  submittedBy: string,
  prepare?: Prepare,
): Promise<Accepted> {
  const { submission, spec, warnings } = await checkAll(deps, queued, submittedBy);
  await prepare?.(spec);
  const accepted = await acceptOnce(deps, submission, spec, queued.isKeyOptional);
  if (!accepted.created) return accepted;
  return { ...accepted, warnings: [...accepted.warnings, ...warnings] };
}

async function checkAll(
  deps: SubmitterDeps,
  {
    publishTo,
    owner,
    rights,
    person = {},
    sealed,
    directory,
    cwdGit,
    submittedFrom,
    isKeyOptional: _isKeyOptional,
    warnings: ofScript = [],
    ...submission
  }: QueuedSubmission,
  submittedBy: string,
): Promise<Checked & { readonly submission: Submission }> {
  assertQueueNotFull(deps);
  // Checked first, because the node that checks the type would drop what it does not know.
  assertClusterSupports(deps, { requires: requiredBy(submission) });
  const isSealed = sealed !== undefined;
  const fromRun = (await isUnattendedTask(deps.replica, submittedFrom)) && {
    isFromRun: true as const,
  };
  const { spec: checked, warnings } = await linkedSpec(deps, submission, submittedBy, {
    owner,
    person,
    isSealed,
    stays: stays({ ...submission, ...fromRun, submittedBy }),
  });
  const plain = {
    ...checked,
    ...fromRun,
    ...(owner && { owner }),
    ...(directory && { directory }),
    ...(cwdGit && checked.cwd && { cwdGit: { ...cwdGit, path: checked.cwd } }),
    ...(submittedFrom && { submittedFrom }),
  };
  const linked = sealed ? withSealedEnvironment(plain, sealed) : plain;
  const asked =
    publishTo === undefined
      ? linked
      : withRequirements({ ...linked, publishTo }, [...(linked.requires ?? []), "notify"]);
  const spec = underTimeoutMax(deps, withPerson(underRights(asked, rights), person));
  await assertAllTimeouts(deps, spec);
  assertFileIsClear(deps, spec);
  assertStepsGetVariables(deps, spec);
  assertClusterSupports(deps, spec);
  if (spec.account !== undefined) await assertDriversRunPerson(deps.ports, spec);
  assertPoolKnown(spec, (name) => deps.named.get("pool", name));
  assertGangFitsPool(spec, (name) => deps.named.get("pool", name));
  return {
    submission,
    spec,
    warnings: [...ofScript, ...warnings, ...rightsWarnings(asked, rights)],
  };
}

function keyedId({ ports }: SubmitterDeps, { key, account }: TaskSpec): TaskId | undefined {
  return key === undefined ? undefined : idOfKey(ports.hash, key, account);
}

async function acceptOnce(
  deps: SubmitterDeps,
  submission: Submission,
  spec: TaskSpec,
  isKeyOptional = false,
): Promise<Accepted> {
  const id = keyedId(deps, spec);
  if (id === undefined) return accept(deps, spec);
  const submitKeyed = isKeyOptional ? deps.submitWithOptionalKey : deps.keyedSubmitter.submit;
  const keyed = await submitKeyed(id, { submission, spec });
  return { ...keyed, warnings: keyed.created ? warningsOnNew(deps, spec, keyed.record) : [] };
}

async function accept(deps: SubmitterDeps, spec: TaskSpec, retry?: RetryFacts): Promise<Accepted> {
  const { creator } = deps;
  const record = await creator.create(spec, retry);
  // The Create request has only the spec.
  if (retry?.checkpoint) await storeOnVoters(deps, record, votersOf(record));
  deps.ports.metrics.count("tasks_submitted_total");
  return { record, created: true, warnings: warningsOnNew(deps, spec, record) };
}

/** Undefined if the task succeeded, or if no node has the checkpoint's files. @throws NODE_AWAY */
async function checkpointToResume(
  deps: SubmitterDeps,
  original: TaskRecord,
): Promise<Checkpoint | undefined> {
  const { id, checkpoint } = original;
  if (checkpoint === undefined || ownState(original) === "SUCCESS") return undefined;
  const files = checkpointFiles(checkpoint);
  const away = await fetchBlobs(deps, files, namedHolders(original));
  const found = await Promise.all(files.map(({ sha256 }) => deps.ports.files.hasBlob(sha256)));
  if (found.every(Boolean)) return passedOn(checkpoint);
  // The files go as soon as they are superseded, of which this node may not have heard.
  const { checkpoint: newest } = await newestCheckpoint(deps, original);
  if (newest && newest !== checkpoint)
    return checkpointToResume(deps, { ...original, checkpoint: newest });
  if (away.length === 0) return undefined;
  const nodes = away.map(deps.members.nameOf);
  const message = `no reachable node has the checkpoint files of ${id}; try again when ${nodes.join(" or ")} is back, or start over with --fresh.`;
  throw new BlanketError("NODE_AWAY", message, { id, nodes });
}

async function copyOf(
  deps: SubmitterDeps,
  original: TaskRecord,
  submittedBy: string,
): Promise<TaskSpec> {
  const fresh = withoutStaleInputs(deps.replica, original.decided.spec);
  const { key: _key, givenHash: _givenHash, ...spec } = withoutTimes(fresh);
  const { progress: _progress, cancelledIn: _cancelledIn, grownAfter: _grown, ...own } = spec;
  const {
    member: _member,
    typeVersion: _version,
    resumes: _resumes,
    repeats: _repeats,
    startBy: _startBy,
    hours: _hours,
    freshIn: _freshIn,
    submittedFrom: _submittedFrom,
    cwdGit: _cwdGit,
    ...rest
  } = own;
  const after =
    spec.after && (await Promise.all(spec.after.map((each) => latestOf(deps.replica, each))));
  const times = timesToKeep(original, deps.ports.clock.now());
  const owner = deps.replica.rows.ownerOf(original);
  return { ...rest, ...times, ...(after && { after }), submittedBy, owner };
}

/** A retry waits for the cleanup of the original, as a further attempt would. */
function afterCleanup(deps: SubmitterDeps, original: TaskRecord, spec: TaskSpec): TaskSpec {
  const id = deps.cleanupIndex.unended(original);
  const order = orderIn(original.decided.value);
  if (id === undefined || order === undefined) return spec;
  const { origin, boot, seq } = order;
  const after: readonly Dependency[] = [
    ...(spec.after ?? []),
    { id, origin, boot, seq, on: "always", name: "cleanup" },
  ];
  return withRequirements({ ...spec, after }, [...(spec.requires ?? []), "after"]);
}

/** The retry of a task that was given up takes its place, so it keeps the times that lie ahead. */
function timesToKeep({ forced, decided }: TaskRecord, now: number): Partial<TaskSpec> {
  if (!forced && decided.value.phase === "CLOSED") return {};
  const { notBefore = 0, expires = 0 } = decided.spec;
  return { ...(notBefore > now && { notBefore }), ...(expires > now && { expires }) };
}

function warningsOnNew(deps: SubmitterDeps, spec: TaskSpec, record: TaskRecord): readonly string[] {
  const [first, second] = votersOf(record);
  const needsVoters = record.decided.value.phase !== "CLOSED";
  const few = needsVoters && first && !second ? voterWarnings(first, deps.members.all()) : [];
  return [...warningsFor(deps, spec), ...few];
}

function warningsFor(deps: SubmitterDeps, spec: TaskSpec): readonly string[] {
  const unknown = (spec.notify?.to ?? []).filter((name) => channelNodes(deps, name).length === 0);
  return [
    ...startWarnings(deps, spec),
    ...perWarnings(spec),
    ...(isSubmittedType(spec.type) ? joinedPoolWarnings(entryOfTask(deps.ports, spec)?.type) : []),
    ...oomPolicyWarnings(spec),
    ...(deps.named.get("pause", spec.type) ? [describePausedType(spec.type)] : []),
    ...recipientWarnings(deps, spec.notify?.to ?? [], spec.account),
    ...unknown.map(
      (name) =>
        `${describeNoChannel(name)}, so its messages will wait; restart its node if the channel is new, or see \`blanket notify ls\``,
    ),
  ];
}

function oomPolicyWarnings({ oomPolicy, driver }: TaskSpec): readonly string[] {
  const table = tableOf(driver);
  if (oomPolicy === undefined || table === undefined || table === "container") return [];
  return [`the OOM policy has no effect, because the driver ${driver} enforces the memory limit`];
}

function startWarnings(deps: SubmitterDeps, spec: TaskSpec): readonly string[] {
  const { ports, members, options } = deps;
  const fault = clusterTypeFault(deps, needsOf(spec));
  const reasons = needsByDriver(deps, spec).flatMap((needs) => {
    const groups = workerGroups(deps, needs);
    if (!isUnrunnable(needs, fault, groups)) return [];
    return withSleepers(deps, needs, whyWaiting(needs, fault, groups));
  });
  const unrunnable = reasons.length > 0 ? [...new Set(reasons)] : gangWarnings(deps, spec);
  const localDigest = ports.types.lookup(spec.type)?.digest;
  const differing = members.others().filter((id) => {
    const digest = members.find(id)?.member.types[spec.type];
    return digest !== undefined && localDigest !== undefined && digest !== localDigest;
  });
  if (differing.length === 0) return unrunnable;
  const names = [options.name, ...differing.map(members.nameOf)].join(", ");
  return [...unrunnable, `nodes have different versions of the task type ${spec.type} (${names})`];
}

/** A workflow needs the drivers of its steps, as far as this node knows them. */
function needsByDriver({ ports }: SubmitterDeps, spec: TaskSpec): readonly Needs[] {
  if (spec.workflow === undefined || !usesDrivers(spec)) return [needsOf(spec)];
  const steps = entryOfTask(ports, spec)?.type?.steps ?? [];
  const byDriver = new Map<string | undefined, Needs>();
  for (const { name: step, work } of steps) {
    if (work.kind !== "inline") continue;
    const driver = driverFor(spec, chooseDriver(work.type, spec));
    if (!byDriver.has(driver))
      byDriver.set(driver, needsOf({ ...spec, step, ...(driver && { driver }) }));
  }
  return [...byDriver.values()];
}

function gangWarnings({ members }: SubmitterDeps, spec: TaskSpec): readonly string[] {
  if (!isGang(spec)) return [];
  const [size, eligible] = [spec.array?.total ?? 0, members.preferred(needsOf(spec)).length];
  return eligible < size ? [describeTooFew(size, eligible)] : [];
}

/** @throws QUEUE_FULL */
export function assertQueueNotFull({
  replica,
  options,
}: Pick<SubmitterDeps, "replica" | "options">): void {
  const { openTasksMax } = limits;
  if (replica.liveCount() < openTasksMax) return;
  throw new BlanketError(
    "QUEUE_FULL",
    `${options.name} has reached its limit of ${openTasksMax} unfinished tasks; wait for some to finish, or remove some.`,
    { openTasksMax },
  );
}
