import type { TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { taskStates } from "../../core/task/state.ts";
import type { Tokens } from "../access/tokens.ts";
import { type Loop, createPeriodic } from "../base/lifecycle.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Votes } from "../consensus/votes.ts";
import type { Runs } from "../execution/runs.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import type { Collector } from "./collect.ts";
import { diskShare } from "./disk-share.ts";
import { createResultsQuota } from "./results-quota.ts";

interface CleanerDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly votes: Votes;
  readonly tokens: Tokens;
  readonly runs: Runs;
  readonly collector: Collector;
}

/** Collects what is past its time: closed tasks with registers and results, unneeded uploads. */
export interface Cleaner extends Loop {
  /** Disk space taken by archived tasks, as of the last round. */
  archiveBytes(): number;
}

/** Often, so that nodes drop what is old at about the same time, and do not tell it each other. */
const roundEveryMs = 60_000;
/** Tasks collected in one batch, so that a long history leaves in many short steps. */
const batchTasks = 200;

export function createCleaner(deps: CleanerDeps): Cleaner {
  const { clock, log, files, host } = deps.ports;
  let archiveBytes = 0;
  /** None waits for another one to succeed. */
  const steps: readonly (readonly [failure: string, act: () => Promise<void>])[] = [
    ["old tasks could not be collected", () => collectOld(deps)],
    ["old uploads could not be removed", () => pruneUploads(deps)],
    ["files of ended tasks could not be bounded", createResultsQuota(deps)],
    ["kept tasks could not be bounded", enforceArchiveQuota],
  ];

  async function enforceArchiveQuota(): Promise<void> {
    const bytesMax = deps.options.retention.archiveBytesMax ?? diskShare(host(), 1 / 4);
    archiveBytes = await files.boundKept(bytesMax);
  }

  async function round(): Promise<void> {
    for (const [failure, act] of steps) {
      await act().catch((error: unknown) => log.warn(failure, { error }));
    }
  }

  return { ...createPeriodic(clock, roundEveryMs, round), archiveBytes: () => archiveBytes };
}

async function collectOld(deps: CleanerDeps): Promise<void> {
  const { replica, session, members } = deps;
  if (session.phase === "ready") await deps.tokens.forget();
  // What leaves one node leaves all of them: a clock that is ahead must not empty the cluster.
  const now = members.time();
  const isOver = (id: TaskId): boolean => replica.isOver(id, now);
  while (session.phase === "ready" && session.isRecovered) {
    // One that was given up may still run here, and needs its files.
    const running = new Set(deps.runs.all().map(({ id }) => id));
    const mayGo = (id: TaskId): boolean =>
      !running.has(id) && !deps.collector.isArchiveRetryPending(id);
    const ids = pastRetention(replica, now, (id) => isOver(id) && mayGo(id));
    if (ids.length === 0) break;
    await deps.collector.collect(ids, isOver);
  }
}

async function pruneUploads(deps: CleanerDeps): Promise<void> {
  // A task that is not read yet may need an upload that nobody else names.
  if (deps.session.phase !== "ready") return;
  const needed = uploadsNeeded(deps);
  await deps.ports.files.pruneBlobs((sha256) => needed.has(sha256));
}

/**
 * Also those of tasks whose first batch is on its way to disk, and of edits that this node has
 * voted for: whoever claims the task may find that they hold.
 */
function uploadsNeeded({ replica, votes }: CleanerDeps): ReadonlySet<string> {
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
