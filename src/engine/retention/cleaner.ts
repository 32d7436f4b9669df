import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { taskStates } from "../../core/task/state.ts";
import type { EngineContext } from "../context.ts";
import type { Runs } from "../execution/runs.ts";
import type { Replica } from "../replica/replica.ts";
import { enforceArchiveQuota } from "./archive-quota.ts";
import { collectTasks, isArchiveRetryPending } from "./collect.ts";
import { createResultsQuota } from "./results-quota.ts";

/** Collects what is past its time: closed tasks with registers and results, unneeded uploads. */
export interface Cleaner {
  start(): void;
  stop(): void;
}

/** Often, so that nodes drop what is old at about the same time, and do not tell it each other. */
const roundEveryMs = 60_000;
/** Tasks collected in one batch, so that a long history leaves in many short steps. */
const batchTasks = 200;

export function createCleaner(context: EngineContext, runs: Pick<Runs, "all">): Cleaner {
  const { clock, log } = context.ports;
  /** None waits for another one to succeed. */
  const steps: readonly (readonly [failure: string, act: () => Promise<void>])[] = [
    ["old tasks could not be collected", () => collectOld(context, runs)],
    ["old uploads could not be removed", () => pruneUploads(context)],
    ["files of ended tasks could not be bounded", createResultsQuota(context, runs)],
    ["kept tasks could not be bounded", () => enforceArchiveQuota(context)],
  ];
  let cancel: (() => void) | undefined;

  async function round(): Promise<void> {
    for (const [failure, act] of steps) {
      await act().catch((error: unknown) => log.warn(failure, { error }));
    }
  }

  function plan(): void {
    cancel = clock.after(roundEveryMs, () => {
      void round().then(() => {
        if (cancel !== undefined) plan();
      });
    });
  }

  return {
    start: plan,
    stop() {
      cancel?.();
      cancel = undefined;
    },
  };
}

async function collectOld(context: EngineContext, runs: Pick<Runs, "all">): Promise<void> {
  const { replica, session, members } = context;
  if (session.phase === "ready") await context.tokens.forget();
  // What leaves one node leaves all of them: a clock that is ahead must not empty the cluster.
  const now = members.time();
  const isOver = (id: TaskId): boolean => replica.isOver(id, now);
  while (session.phase === "ready" && session.isRecovered) {
    // One that was given up may still run here, and needs its files.
    const running = new Set(runs.all().map(({ id }) => id));
    const mayGo = (id: TaskId): boolean => !running.has(id) && !isArchiveRetryPending(context, id);
    const ids = pastRetention(replica, now, (id) => isOver(id) && mayGo(id));
    if (ids.length === 0) break;
    await collectTasks(context, ids, isOver);
  }
}

async function pruneUploads(context: EngineContext): Promise<void> {
  // A task that is not read yet may need an upload that nobody else names.
  if (context.session.phase !== "ready") return;
  const needed = uploadsNeeded(context);
  await context.ports.files.pruneBlobs((sha256) => needed.has(sha256));
}

/**
 * Also those of tasks whose first batch is on its way to disk, and of edits that this node has
 * voted for: whoever claims the task may find that they hold.
 */
function uploadsNeeded({ replica, votes }: EngineContext): ReadonlySet<string> {
  const needed = new Set(replica.rows.blobs());
  for (const { id, working } of replica.liveTasks()) {
    const edited = votes.get(id, working.chain.length - 1)?.edited?.files ?? [];
    for (const { sha256 } of [...working.decided.spec.files, ...edited]) needed.add(sha256);
  }
  return needed;
}

/** Tasks whose time has come, up to a batch. */
function pastRetention(
  { rows, removed }: Replica,
  now: number,
  isLeaving: (id: TaskId) => boolean,
): readonly TaskId[] {
  const found = [...removed.keys()].filter(isLeaving).slice(0, batchTasks);
  for (const state of taskStates) {
    for (const { id, createdAt } of rows.bucket(state)) {
      // The oldest come first, and nothing leaves younger than this.
      if (createdAt >= now - limits.retentionMsMin || found.length >= batchTasks) break;
      if (isLeaving(id)) found.push(id);
    }
  }
  return found;
}
