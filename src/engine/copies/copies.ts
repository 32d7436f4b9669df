import { backoffMs } from "../../core/backoff.ts";
import type { NodeId, TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { referencedFiles } from "../../core/output/referenced-files.ts";
import { copiesWanted, existsOnlyOn, tailAttemptOf } from "../../core/placement/copy-plan.ts";
import { endedAttemptsOf, hasHoldings, holderOf, holdingsOf } from "../../core/record/holder.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { isFinal, taskStates } from "../../core/task/state.ts";
import { chunksOf } from "../base/chunks.ts";
import type { Loop, Resettable } from "../base/lifecycle.ts";
import { errorMessage } from "../base/session.ts";
import { createWorkQueue, type WorkQueue } from "../base/work-queue.ts";
import { readLogEnd } from "../logs/kept-tail.ts";
import { readRecords } from "../replica/read-records.ts";
import type { Row } from "../replica/rows/row.ts";
import { createCopyReceiver, type CopyReceiver } from "./receive.ts";
import { sendFiles, sendTail, type SendDeps } from "./send.ts";

/**
 * Keeps logs and results on other nodes: the log tail of every task that did not succeed or ran on
 * a machine that sleeps, whole directories if `retention.copies` asks for them, and everything if
 * this node is leaving. Each holder compares the records with its disk, so the work resumes after
 * any restart.
 * @see docs/protocol.md#copies-of-logs-and-results
 */
export interface Copies extends Loop, Resettable, Pick<CopyReceiver, "receive"> {
  /**
   * The tasks whose files this leaving node may still have to copy away. It is 0 only if all of
   * them are on a live node that stays, or if this node is not leaving.
   */
  remaining(): number;
  /** Whether a copy is due or on its way, other than one that the nodes have refused. */
  isSending(): boolean;
  /** Why the last try to copy some task's files failed, if a retry alone may not fix that. */
  problem(): string | undefined;
  /** The ended tasks of which some logs and results exist only on these nodes. */
  onlyOn(nodes: readonly NodeId[]): Promise<number>;
  /**
   * The end of the log of a task's last attempt, from whichever node has it.
   * @throws NODE_AWAY, FILES_GONE
   */
  logEnd(record: TaskRecord, bytesMax: number): Promise<string>;
}

interface State {
  readonly deps: SendDeps;
  /** Tails have their own queue, so that they never wait behind a large directory. */
  readonly tails: WorkQueue<TaskId>;
  readonly directories: WorkQueue<TaskId>;
  isStarted: boolean;
  /** The `situationOf` that the last complete scan started with. */
  scannedIn: string | undefined;
  /** Set from when a scan is scheduled until it has ended. */
  cancelScan: (() => void) | undefined;
}

/** Membership changes come in bursts. */
const scanDelayMs = 100;
const scanRetryMs = 1_000;
/** Gives the broadcast a head start, because a node only accepts a copy of a task that it knows. */
const startDelayMs = 25;
const retryMs = { first: 250, max: 15_000 };
/** Records per store read. */
const chunkTasks = 200;

export function createCopies(deps: SendDeps): Copies {
  const { replica, members, session } = deps;
  const receiver = createCopyReceiver(deps);
  const failures = new Map<TaskId, string>();
  const tailFailures = new Map<TaskId, string>();
  const state: State = {
    deps,
    tails: queueFor(deps, "log_tails", sendTail, tailFailures),
    directories: queueFor(deps, "copies", sendFiles, failures),
    isStarted: false,
    scannedIn: undefined,
    cancelScan: undefined,
  };
  const queues = [state.tails, state.directories];

  function forget(): void {
    failures.clear();
    tailFailures.clear();
    state.scannedIn = undefined;
  }

  members.onChange(() => scheduleScan(state));
  replica.onPublished(({ record }) => {
    if (isActive(state) && !record.removed && isInvolved(deps, record)) consider(state, record);
  });

  return {
    start() {
      state.isStarted = true;
      for (const queue of queues) queue.start();
      scheduleScan(state);
    },
    stop() {
      state.isStarted = false;
      state.cancelScan?.();
      for (const queue of queues) queue.stop();
      forget();
    },
    reset() {
      for (const queue of queues) queue.reset();
      forget();
      scheduleScan(state);
    },
    receive: receiver.receive,
    remaining() {
      if (!session.isLeaving) return 0;
      scheduleScan(state);
      const { size } = new Set([...queues.flatMap((queue) => queue.keys()), ...receiver.ids()]);
      if (state.cancelScan === undefined && state.isStarted) return size;
      // The scan has not queued everything yet, so estimate from the tasks that ran here.
      const ran = rowsWhere(deps, ({ node }) => node === deps.options.nodeId).length;
      return size > 0 ? size : Math.max(1, ran);
    },
    isSending: () =>
      state.tails.keys().some((id) => !tailFailures.has(id)) ||
      state.directories.keys().some((id) => !failures.has(id)),
    problem() {
      const [first] = failures;
      return first && `the files of ${first[0]} cannot be copied: ${first[1].replace(/\.$/, "")}`;
    },
    onlyOn: (nodes) => countOnlyOn(deps, nodes),
    logEnd: ({ id, decided }, bytesMax) =>
      readLogEnd(deps, id, Math.max(1, decided.value.n), bytesMax),
  };
}

/** `failures` holds the error of each task whose last try threw one. */
function queueFor(
  deps: SendDeps,
  name: string,
  send: typeof sendTail,
  failures: Map<TaskId, string>,
): WorkQueue<TaskId> {
  const { ports, session } = deps;
  return createWorkQueue<TaskId>(deps, {
    name,
    concurrency: limits.copiesSentMax,
    startDelayMs,
    async work(id, retries) {
      const isDone = session.phase === "ready" && session.isRecovered && (await send(deps, id));
      failures.delete(id);
      return isDone ? undefined : backoffMs(retryMs, retries);
    },
    onError(error, id, retries) {
      const reason = errorMessage(error);
      if (!failures.has(id)) ports.log.warn("failed to copy a task's files", { task: id, reason });
      failures.set(id, reason);
      return backoffMs(retryMs, retries);
    },
  });
}

/** A node without peers does no work for copies. */
function isActive({ deps, isStarted }: State): boolean {
  return isStarted && (deps.session.isLeaving || !deps.members.isAlone());
}

/** Whether this node may have files of the task. This runs for every write, so it is cheap. */
function isInvolved(deps: SendDeps, record: TaskRecord): boolean {
  const { options, members, session } = deps;
  if (session.isLeaving) return true;
  if (!needsCopies(deps, record)) return false;
  if (holdingsOf(record).has(options.nodeId)) return true;
  return endedAttemptsOf(record).some((attempt) => {
    const original = holderOf(record, attempt);
    return original === options.nodeId || (original !== undefined && !members.isAlive(original));
  });
}

function needsCopies({ options, members }: SendDeps, record: TaskRecord): boolean {
  return (
    copiesWanted(record, options.retention.copies) > 1 ||
    tailAttemptOf(record, members.sleeps) !== undefined ||
    hasHoldings(record)
  );
}

function consider({ deps, tails, directories }: State, record: TaskRecord): void {
  const hasUploads = deps.session.isLeaving && referencedFiles(record).length > 0;
  if (tailAttemptOf(record, deps.members.sleeps) !== undefined) tails.add(record.id);
  if (hasUploads || endedAttemptsOf(record).length > 0) directories.add(record.id);
}

/** Everything about the members that decides where copies belong. */
function situationOf(deps: SendDeps): string {
  const { members, session } = deps;
  // A temporary node neither takes a copy nor counts as a holder.
  const permanent = members.all().filter(({ member }) => member.temporary === undefined);
  const all = permanent.map(({ member: { id } }) => {
    const flags = [members.isAlive(id), members.isRetired(id), members.isLeaving(id)];
    return [id, ...flags].join();
  });
  return [session.isLeaving, session.isSyncing, ...all].join(" ");
}

function scheduleScan(state: State, delayMs = scanDelayMs): void {
  const { deps } = state;
  if (state.cancelScan !== undefined || !isActive(state)) return;
  if (state.scannedIn === situationOf(deps)) return;
  state.cancelScan = deps.ports.clock.after(delayMs, () => {
    void scan(state)
      .catch((error: unknown) => {
        deps.ports.log.warn("failed to look for missing copies", { reason: errorMessage(error) });
        return false;
      })
      .then((isComplete) => {
        state.cancelScan = undefined;
        scheduleScan(state, isComplete ? scanDelayMs : scanRetryMs);
      });
  });
}

/** Queues every task whose files on this node may need a copy. False if it is too early. */
async function scan(state: State): Promise<boolean> {
  const { deps } = state;
  const { ports, replica, session } = deps;
  const isReady = (): boolean => session.phase === "ready" && session.isRecovered;
  if (!isReady()) return false;
  const situation = situationOf(deps);
  const ids = new Set(
    (await ports.files.ids()).filter((id) => mayNeed(deps, replica.rows.get(id))),
  );
  if (session.isLeaving) {
    for (const { id } of rowsWhere(deps, ({ blobs }) => blobs.length > 0)) ids.add(id);
  }
  if (!isReady() || !state.isStarted) return false;
  for (const id of ids) {
    const row = replica.rows.get(id);
    if (row?.bucket !== "SUCCESS" || hasRunOnSleeper(deps, row)) state.tails.add(id);
    state.directories.add(id);
  }
  state.scannedIn = situation;
  return true;
}

/** Spares reading the record of the usual task, which succeeded here and needs no copy. */
function mayNeed(deps: SendDeps, row: Row | undefined): boolean {
  const { options, session } = deps;
  if (row === undefined) return false;
  if (session.isLeaving || (options.retention.copies ?? 1) > 1) return true;
  const isUsual = row.bucket === "SUCCESS" && row.node === options.nodeId;
  return !isUsual || row.details?.hasCopies === true || hasRunOnSleeper(deps, row);
}

function hasRunOnSleeper({ members }: SendDeps, { node }: Row): boolean {
  return node !== undefined && members.sleeps(node);
}

function rowsWhere(
  { replica: { rows } }: SendDeps,
  isWanted: (row: Row) => boolean,
): readonly Row[] {
  return rows.buckets().flatMap((bucket) => rows.bucket(bucket).filter(isWanted));
}

async function countOnlyOn(deps: SendDeps, nodes: readonly NodeId[]): Promise<number> {
  const { replica, members } = deps;
  const ids = taskStates
    .filter(isFinal)
    .flatMap((ended) => Array.from(replica.rows.bucket(ended), ({ id }) => id));
  let count = 0;
  for (const chunk of chunksOf(ids, chunkTasks)) {
    const records = await readRecords(deps, chunk);
    count += records.filter((record) => existsOnlyOn(record, nodes, members.isRetired)).length;
  }
  return count;
}
