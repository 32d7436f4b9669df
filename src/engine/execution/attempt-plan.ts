import type { Person } from "../../core/access/owner.ts";
import { runsAs } from "../../core/access/person.ts";
import type { Reason } from "../../core/causes.ts";
import { keeperDriverName } from "../../core/driver/names.ts";
import { BlanketError } from "../../core/errors.ts";
import { namedId } from "../../core/named/named.ts";
import { unsavedOn } from "../../core/output/checkpoint-paths.ts";
import { isComplete } from "../../core/output/creates.ts";
import { describeFullDisk } from "../../core/output/full-disk.ts";
import { bytesOfAll, largeBlobs, noRoom } from "../../core/output/large-files.ts";
import type { TypeFault } from "../../core/placement/why.ts";
import { type TaskRecord, votersOf } from "../../core/record/record.ts";
import { choosePorts } from "../../core/resources/ports.ts";
import { spareCards } from "../../core/resources/room.ts";
import type { FileReference } from "../../core/spec/file-reference.ts";
import { isInputFile } from "../../core/spec/group-files.ts";
import { isPack } from "../../core/spec/kinds.ts";
import type { Needs } from "../../core/spec/needs.ts";
import { isSubmittedType, refusesFiles, runTypeName } from "../../core/spec/submitted-file.ts";
import { attemptKey, type JournalStarting, noBootId } from "../../core/store/journal.ts";
import { type TypeEntry, clashingFile } from "../../core/task-type/type-entry.ts";
import { isToldToStop } from "../../core/task/preemption.ts";
import type { DirectoryPlan } from "../../ports/directory-plan.ts";
import type { StoreOperation } from "../../ports/store.ts";
import type { Secrets } from "../access/secrets.ts";
import type { TaskCredentialDeps } from "../access/task-credential.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage, startsFrom, type Session } from "../base/session.ts";
import type { Drivers } from "../drivers/drivers.ts";
import { dependencyNames } from "../files/dependency-names.ts";
import { everyNode } from "../files/fetch-blobs.ts";
import { fetchSlice } from "../files/fetch-slice.ts";
import { fetchFiles } from "../files/file-lists.ts";
import { isWorthSharing } from "../files/input-sharing.ts";
import { makeRoomAfter, type MakeRoomDeps } from "../files/make-room.ts";
import { entryOfTask } from "../files/submitted-files.ts";
import { chargeFor } from "../hours/meter.ts";
import type { Members } from "../membership/members.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import { writersOf } from "../replica/path-writers.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import { fetchTypeVersion, type FetchTypeDeps, standInForLostFile } from "./fetch-type.ts";
import { fittingVersion } from "./fitting-version.ts";
import { hasNewestCheckpoint } from "./newest-checkpoint.ts";
import { existsFor, whyNotAs } from "./person.ts";
import { planRun, type RunPlan, type ReadyPlan } from "./run-plan.ts";
import { placesOfAttempt } from "./shell-places.ts";
import { dropSavedFiles, lastRunHere } from "./spare-files.ts";
import type { Prepared, StartHook, StartingAttempt } from "./start-hooks.ts";
import type { Worker, Workers } from "./workers.ts";

export interface AttemptPlanDeps extends FetchTypeDeps, TaskCredentialDeps, MakeRoomDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly members: Members;
  readonly secrets: Secrets;
  readonly drivers: Drivers;
  readonly workers: Workers;
}

/** A claim, with everything that is needed to start its attempt. */
export interface AttemptPlan {
  readonly task: LiveTask;
  readonly attempt: number;
  readonly worker: Worker;
  readonly journal: JournalStarting;
  /** Written in the same batch as the claim. */
  readonly operations: readonly StoreOperation[];
  readonly plan: RunPlan;
}

/**
 * Plans an attempt on a free local worker. Returns undefined if this node cannot start tasks now,
 * or if the task's version of its type is missing or invalid.
 */
export function planAttempt(
  deps: AttemptPlanDeps,
  task: LiveTask,
  attempt: number,
  worker: Worker,
): AttemptPlan | undefined {
  const { session } = deps;
  const { working } = task;
  const current = entryFor(deps, working);
  if (current === undefined) return undefined;
  const { entry, refusal } = fittingVersion(deps, working.decided.spec, current, worker.tags);
  const served = startsFrom(session);
  if (served === undefined || entry.type === undefined || entry.missingSecrets) return undefined;
  const { driver = keeperDriverName } = working.decided.spec;
  const { traits } = deps.drivers.of({ driver, external: worker.external });
  const reserved = traits.isLocal ? reservationFor(deps, working) : undefined;
  const plan = planRun(deps, served, {
    record: working,
    attempt,
    entry,
    type: entry.type,
    refusal,
    traits,
    reserved,
    spareGpus: traits.isLocal
      ? spareCards(deps.workers.ledger.room(), session.busyGpus)
      : undefined,
    places: traits.isLocal ? placesOfAttempt(deps.ports, working, attempt, reserved) : undefined,
  });
  const journal = {
    ...startingEntry(deps, worker, entry, plan),
    charge: chargeFor(deps.replica, deps.options.nodeId, working),
    ...(reserved && { reserved }),
    ...(driver !== keeperDriverName && {
      driver,
      ...(!traits.isLocal && { kernelBootId: noBootId }),
    }),
  };
  const key = attemptKey(task.id, attempt);
  const operations = [{ kind: "put", table: "journal", key, value: journal }] as const;
  return { task, attempt, worker, journal, operations, plan };
}

function reservationFor({ workers: { ledger }, ports }: AttemptPlanDeps, task: TaskRecord) {
  const { spec } = task.decided;
  const { resources, ports: wanted } = spec;
  if (wanted === undefined) return resources && ledger.plan(spec);
  const taken = { used: ledger.room().used, listening: ports.sockets?.listening() ?? [] };
  return ledger.plan(spec, choosePorts(wanted, taken, ports.random.float()));
}

/** Begins to fetch the version if it is not here. The picker tries the task again soon. */
function entryFor(deps: AttemptPlanDeps, task: TaskRecord): TypeEntry | undefined {
  const { spec } = task.decided;
  const { type } = spec;
  const entry = entryOfTask(deps.ports, spec) ?? standInForLostFile(deps, task);
  if (entry !== undefined) return entry;
  fetchTypeVersion(deps, task).catch((error: unknown) =>
    deps.ports.log.warn("could not fetch a version of a task type", { type, error }),
  );
  return undefined;
}

/** May be called before the claim is on disk, because creating a directory commits to nothing. */
export function makeDirectory(
  deps: AttemptPlanDeps,
  { task, plan }: AttemptPlan,
): Promise<Prepared> {
  if (plan.kind === "impossible") return Promise.resolve({ kind: "failed", reason: plan.reason });
  const { spec } = task.working.decided;
  // A start hook fills the directory, once it has a pack's items or a person's account.
  if (isPack(spec) || runsAs(spec) !== undefined) return Promise.resolve({ kind: "ready" });
  return fillDirectory(deps, task, plan);
}

/** Gives an attempt and its directory to its person. Add it before the hooks that need either. */
export function createPersonHook(deps: AttemptPlanDeps): StartHook {
  async function prepare({ task, plan }: StartingAttempt, name: string): Promise<Prepared> {
    const reason = whyNotAs(name, task.working.decided.spec, plan.request);
    if (reason !== undefined) return { kind: "failed", reason };
    const account = await deps.ports.accounts?.find(name);
    if (account === undefined) return { kind: "incomplete" };
    const request = { ...plan.request, account };
    if (isPack(task.working.decided.spec)) return { kind: "ready", request };
    const made = await fillDirectory(deps, task, { ...plan, request });
    return made.kind === "ready" ? { ...made, request } : made;
  }
  return (starting) => {
    const name = runsAs(starting.task.working.decided.spec);
    return name === undefined ? undefined : prepare(starting, name);
  };
}

export async function fillDirectory(
  deps: AttemptPlanDeps,
  task: LiveTask,
  plan: ReadyPlan,
): Promise<Prepared> {
  const { files } = deps.ports;
  const planned = task.working;
  const { spec } = planned.decided;
  const { account } = plan.request;
  try {
    if (plan.creates !== undefined && (await isCreated(deps, spec, plan.creates))) {
      // A new node does not know all the writers of the path yet.
      if (deps.session.isSyncing) return { kind: "incomplete" };
      // Readers of logs and results expect every ended task to have a directory.
      const { cwd: _cwd, links: _links, ...directory } = plan.directory;
      await files.prepare({ ...directory, account, files: [], include: [] });
      return { kind: "skipped", reason: `skipped: ${plan.creates} exists` };
    }
    const uploads = await fetchUnlessStopped(deps, task, plan.directory);
    if (uploads === "stopped") return { kind: "unstarted" };
    if (uploads === undefined) return { kind: "incomplete" };
    const last = lastRunHere(deps, planned);
    if (last !== undefined) await freeLastAttempt(deps, planned, last);
    await files.prepare({
      ...plan.directory,
      ...unsavedFiles(deps, planned),
      account,
      files: uploads,
      dependencies: dependencyNames(deps, spec),
    });
    return { kind: "ready" };
  } catch (error) {
    return afterError(deps, task, planned, error);
  }
}

async function afterError(
  deps: AttemptPlanDeps,
  task: LiveTask,
  planned: TaskRecord,
  error: unknown,
): Promise<Prepared> {
  const obstacle = obstacleOf(error);
  // For the next try. The attempt must not hold its slot meanwhile.
  if (obstacle?.cause === "disk-full") void makeRoomAfter(deps, error);
  if (obstacle !== undefined) return { kind: "unprepared", ...obstacle };
  // A checkpoint's files go as soon as it is superseded.
  const lacksFile = error instanceof BlanketError && error.code === "FILE_UNKNOWN";
  if (lacksFile && planned.checkpoint && !(await hasNewestCheckpoint(deps, task, planned)))
    return { kind: "unstarted" };
  return { kind: "failed", reason: errorMessage(error) };
}

/** Without this, each attempt would add a copy of the checkpoint, and one of the uploads. */
async function freeLastAttempt(deps: AttemptPlanDeps, record: TaskRecord, attempt: number) {
  const { files } = deps.ports;
  const { tree } = record.checkpoint ?? {};
  // If no node has the blob any more, the directory has the last copy.
  if (tree === undefined || (await files.hasBlob(tree.sha256))) await dropSavedFiles(deps, record);
  if (isWorthSharing(record.decided.spec)) await files.shareInputs(record.id, attempt);
}

function unsavedFiles({ options }: AttemptPlanDeps, record: TaskRecord) {
  const source = unsavedOn(record, options.nodeId);
  const patterns = record.decided.spec.checkpointPaths ?? [];
  return source && { unsaved: { ...source, patterns, instead: record.checkpoint?.tree?.sha256 } };
}

const passingErrnos: ReadonlySet<unknown> = new Set(["EMFILE", "ENFILE", "EROFS"]);

/** Set if the error says nothing about the task, so another node or a later try may succeed. */
function obstacleOf(error: unknown): Reason | undefined {
  const full = describeFullDisk(error);
  if (full !== undefined) return { cause: "disk-full", text: full };
  const isPassing = error instanceof BlanketError && passingErrnos.has(error.details["errno"]);
  return isPassing ? { cause: "unprepared", text: error.message } : undefined;
}

/** Whether the path exists, and is not what an attempt left that failed or has not ended. */
async function isCreated(deps: AttemptPlanDeps, person: Person, path: string): Promise<boolean> {
  if (!(await existsFor(deps.ports, person, path))) return false;
  return isComplete(writersOf(deps, path), person.account);
}

/** A transfer can take hours. It goes on without the attempt, and the next one here joins it. */
async function fetchUnlessStopped(
  deps: AttemptPlanDeps,
  task: LiveTask,
  { files, attempt }: DirectoryPlan,
) {
  if (files.length === 0) return files;
  const stopped = Promise.withResolvers<"stopped">();
  const unwatch = deps.replica.watch(task.id, (record) => {
    if (isToldToStop(record, attempt)) stopped.resolve("stopped");
  });
  return Promise.race([fetchUploads(deps, task, files), stopped.promise]).finally(unwatch);
}

/**
 * Fetches missing uploads, and returns all of them with their lists expanded. Undefined if an
 * unreachable node may have one that is missing.
 * @throws FILE_UNKNOWN if no node has a list, UPLOAD_TOO_LARGE if there is no room
 */
async function fetchUploads(
  deps: AttemptPlanDeps,
  { id, working }: LiveTask,
  wanted: readonly FileReference[],
): Promise<readonly FileReference[] | undefined> {
  const files = await withSlicesCut(deps, wanted);
  if (files === undefined) return undefined;
  // A cluster type's included files are on the voters of its own record.
  const type = deps.replica.live(namedId(deps.ports.hash, "type", working.decided.spec.type));
  const likely = [working.origin, ...votersOf(working), ...(type ? votersOf(type.working) : [])];
  if (files.some(isInputFile)) likely.push(...everyNode(deps));
  const { expanded, unreachable } = await fetchFiles(deps, files, likely);
  if (unreachable.length === 0) {
    const path = expanded.find(({ isList }) => isList)?.path;
    if (path === undefined) return withSlicesCut(deps, expanded);
    const message = `no node has the list of files for ${path} any more; submit the task again.`;
    throw new BlanketError("FILE_UNKNOWN", message, { path });
  }
  assertRoomToFetch(deps, expanded);
  const nodes = unreachable.map(deps.members.nameOf);
  deps.ports.log.warn("could not fetch task files: the nodes that may have them are unreachable", {
    task: id,
    nodes,
  });
  return undefined;
}

async function withSlicesCut(deps: AttemptPlanDeps, wanted: readonly FileReference[]) {
  const files: FileReference[] = [];
  for (const file of wanted) {
    const whole = file.slice ? await fetchSlice(deps, file) : file;
    if (whole === undefined) return undefined;
    files.push(whole);
  }
  return files;
}

/** A fetch that failed for lack of room looks like one from an unreachable node. */
function assertRoomToFetch({ ports }: AttemptPlanDeps, files: readonly FileReference[]): void {
  const blobs = largeBlobs(files);
  const heldBytes = blobs.reduce((sum, { sha256 }) => sum + ports.files.heldBytes(sha256), 0);
  const missingBytes = bytesOfAll(blobs) - heldBytes;
  const spareBytes = ports.files.spareBytes();
  // The directory needs a copy too.
  if (missingBytes > spareBytes)
    throw noRoom("the node", missingBytes + bytesOfAll(files), spareBytes);
}

/** Why this node cannot run tasks of this type; undefined if it can. */
export function typeFault(entry: TypeEntry | undefined): TypeFault {
  if (entry === undefined) return "missing";
  if (entry.type === undefined) return "invalid";
  const ownFile = clashingFile(entry.ownFile, entry.document);
  if (ownFile !== undefined) return { ownFile };
  return entry.missingSecrets && { secrets: entry.missingSecrets };
}

/** Like `typeFault`, for a task with these needs. */
export function ownTypeFault(
  { ports, options }: Pick<AttemptPlanDeps, "ports" | "options">,
  needs: Needs,
): TypeFault {
  if (!isSubmittedType(needs.type)) return typeFault(ports.types.lookup(needs.type));
  if (refusesFiles(options) || typeFault(ports.types.lookup(runTypeName))) return "missing";
  return fileFault(ports, needs);
}

/** Why no node can run a submitted file. A file that this node has not read yet has no fault. */
export function fileFault({ types }: AttemptPlanDeps["ports"], needs: Needs): TypeFault {
  const secrets = needs.fileVersion && types.lookup(needs.type, needs.fileVersion)?.missingSecrets;
  return secrets ? { secrets } : undefined;
}

function startingEntry(
  { ports }: AttemptPlanDeps,
  worker: Worker,
  entry: TypeEntry,
  plan: RunPlan,
): JournalStarting {
  const isReady = plan.kind === "ready";
  const { external } = worker;
  const image = isReady ? plan.request.input?.options["image"] : undefined;
  return {
    kind: "starting",
    kernelBootId: ports.runner.kernelBootId(),
    startedAt: ports.clock.now(),
    worker: worker.id,
    typeDigest: entry.digest,
    timeoutMs: isReady ? plan.request.timeoutMs : 0,
    killGraceMs: isReady ? plan.request.killGraceMs : 0,
    typeEnvironment: isReady ? plan.typeEnvironment : {},
    ...(typeof image === "string" && { image }),
    ...(external === undefined ? {} : { external }),
  };
}
