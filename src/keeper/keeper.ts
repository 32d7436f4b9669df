import type { Socket } from "node:net";

import type { DaemonLine, KeeperLine, StartLine } from "../contract/keeper/protocol.ts";
import { msPerTick } from "../contract/proc/stat.ts";
import { createControls } from "./control/controls.ts";
import type { Helpers } from "./control/helpers.ts";
import { createDeadlines } from "./deadlines.ts";
import type { JournalLine, Past } from "./journal-lines.ts";
import type { Journal } from "./journal.ts";
import type { KeeperState } from "./keeper-state.ts";
import { createLeases } from "./leases.ts";
import { createLimiter } from "./limits/limiter.ts";
import { createMonitor } from "./monitor.ts";
import { createNonces } from "./nonces.ts";
import { createOutputs, type Pipes } from "./output/outputs.ts";
import { createProcessScan, isInGroup } from "./process/process-scan.ts";
import { readProcess } from "./process/processes.ts";
import type { Spawner } from "./process/spawner.ts";
import { createIntroductions, createSender, drainAndFinish, introduce } from "./report.ts";
import { handleRequest } from "./requests.ts";
import { restoreRuns } from "./restore.ts";
import { createRunTable, type RunTable } from "./run-table.ts";
import { isExec, isSparing, linesOf, type Run } from "./run.ts";
import { createStartQueue } from "./start-queue.ts";
import { start } from "./start.ts";
import { serveStream } from "./streams/serve-stream.ts";
import { createTerminator } from "./terminator.ts";
import { createTombstones, type Tombstones } from "./tombstones.ts";
import { addReaped } from "./usage/meter.ts";

/** Starts each attempt at most once, supervises it, and keeps its outcome until acknowledged. */
export interface Keeper {
  /** Handles a daemon message. Any response is sent by the next `turn`. */
  take(line: DaemonLine): void;
  serveStream(socket: Socket): void;
  /** Starts what may start, flushes the journal and sends reports. Call it after each batch. */
  turn(): void;
  /** Call it when the daemon has gone, so that nothing new starts without one. */
  dropQueued(): void;
  /** True if any run may still have live processes. */
  isBusy(): boolean;
}

export interface KeeperDeps {
  readonly spawner: Spawner;
  readonly pipes: Pipes | undefined;
  readonly helpers: Helpers;
  /** The journal left by earlier keepers of this data directory. */
  readonly past: Past;
  readonly openJournal: (allLines: () => readonly JournalLine[]) => Journal;
  readonly report: (line: KeeperLine) => void;
  /** Sends pending reports. Called after the journal has been flushed. */
  readonly send: () => void;
}

export interface KeeperOptions {
  readonly pid: number;
  readonly startTicks: number;
  readonly kernelBootId: string;
}

export function createKeeper(deps: KeeperDeps, options: KeeperOptions): Keeper {
  const { spawner, pipes, helpers, past, report } = deps;
  const table = createRunTable();
  const tombstones = createTombstones(past.acknowledged);
  const outputs = createOutputs(pipes);
  restoreRuns(table, outputs, past, options.kernelBootId);

  const journal = deps.openJournal(() => allLines(options, tombstones, table));

  const queue = createStartQueue<StartLine>(
    () => [...table.liveByNonce.values()].filter((run) => !isSparing(run) && !isExec(run)).length,
    (line) => start(state, line),
  );
  const send = createSender(deps.send, queue.size);

  function turn(): void {
    queue.advance();
    journal.flush();
    send();
  }

  const isOwn = (pid: number): boolean => helpers.has(pid) || pipes?.pool.isStandby(pid) === true;
  const scan = createProcessScan(table, options.pid, spawner.adoptsOrphans, isOwn);
  const controls = createControls(helpers);
  const terminator = createTerminator(scan, controls, (run) => drainAndFinish(state, run), turn);
  const introduceSoon = createIntroductions((run) => introduce(state, run), turn);
  const limitTime = createDeadlines(
    () => table.liveByNonce.values(),
    (run) => {
      terminator.stop(run, "timedout", run.killGraceMs);
      turn();
    },
  );
  const leases = createLeases(() => table.liveByNonce.values(), terminator.kill);
  const limiter = createLimiter({
    members: scan.members,
    report: (enforcement) => report({ kind: "enforcement", enforcement }),
  });
  const monitor = createMonitor({
    all: () => table.liveByNonce.values(),
    members: scan.members,
    breached(run) {
      terminator.breached(run);
      turn();
    },
  });
  const state: KeeperState = {
    table,
    queue,
    tombstones,
    spawner,
    outputs,
    journal,
    terminator,
    controls,
    limiter,
    monitor,
    nonce: createNonces(),
    report,
    turn,
    limitTime,
    leases,
    introduceSoon,
  };

  watchChildren(state, deps);
  watchInherited(state, options.startTicks);
  return keeperOf(state);
}

function keeperOf(state: KeeperState): Keeper {
  const { turn, queue, table } = state;
  return {
    take: (line) => handleRequest(state, line),
    serveStream: (socket) => serveStream(state, socket),
    turn,
    dropQueued: queue.removeAll,
    isBusy: () => table.liveByNonce.size > 0,
  };
}

function allLines(options: KeeperOptions, tombstones: Tombstones, table: RunTable): JournalLine[] {
  return [
    { kind: "keeper", ...options },
    ...tombstones.all().map((run) => ({ kind: "ack" as const, ...run })),
    ...[...table.byKey.values()].flatMap(linesOf),
  ];
}

function watchChildren(state: KeeperState, { pipes, helpers }: KeeperDeps): void {
  const { spawner, table, terminator } = state;
  spawner.listen(
    (pid, exit, usage) => {
      if (pipes?.pool.childEnded(pid, exit.signal !== undefined) === true) return;
      if (helpers.childEnded(pid, exit)) return;
      const run = table.byPid.get(pid);
      const owner = run ?? ownerOfOrphan(table, pid);
      if (owner !== undefined) addReaped(owner.meter, usage);
      if (run === undefined) return terminator.orphanEnded(pid);
      table.byPid.delete(pid);
      run.exit = exit;
      terminator.commandEnded(run);
    },
    () => {
      terminator.turn();
      state.turn();
    },
  );
}

/** An ended process has no environment, so only its process group identifies its run. */
function ownerOfOrphan({ liveByNonce }: RunTable, pid: number): Run | undefined {
  const orphan = readProcess(pid);
  return orphan && [...liveByNonce.values()].find((run) => isInGroup(run, orphan));
}

/**
 * Inherited runs are not our children, so their exit status is lost. Still enforce their timeouts,
 * leases and limits, and detect when they end.
 */
function watchInherited(state: KeeperState, keeperStartTicks: number): void {
  // A run of `exec` lost its client with its keeper, and must be gone before its task ends.
  for (const run of [...state.table.liveByNonce.values()].filter(isExec)) {
    run.isAcknowledged = true;
    state.limiter.inherit(run);
    state.terminator.stop(run, "stopped", 0);
  }
  for (const run of state.table.liveByNonce.values()) {
    if (isExec(run)) continue;
    const { timeoutMs } = run;
    if (timeoutMs > 0) state.limitTime(run, Math.max(0, timeoutMs - ranMs(run, keeperStartTicks)));
    state.leases.keep(run);
    state.limiter.inherit(run);
    state.monitor.wake();
    state.terminator.watch(run);
  }
}

/** Elapsed time of an inherited run. Uses ticks because the wall clock may have been changed. */
function ranMs({ startTicks }: Run, keeperStartTicks: number): number {
  const beforeTicks = keeperStartTicks - (startTicks ?? keeperStartTicks);
  return beforeTicks * msPerTick + performance.now();
}
