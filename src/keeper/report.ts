import type { RunName } from "../contract/keeper/line-fields.ts";
import { maskText } from "../core/log/masker.ts";
import type { RunEnd } from "../core/store/journal.ts";
import { awaitGuests, dismissGuests } from "./guests.ts";
import { runKey } from "./journal-lines.ts";
import type { KeeperState } from "./keeper-state.ts";
import type { Loss } from "./output/disk.ts";
import { endOf, pidLine, startTicksOf, type Run } from "./run.ts";
import { setLongTimeout } from "./timer.ts";

/** Reports a run's state again, because the daemon that first received it may be gone. */
export function repeat({ report }: KeeperState, run: Run): void {
  const { id, attempt, pid, startedAt, end, voided } = run;
  if (voided !== undefined) return report({ kind: "voided", id, attempt, reason: voided });
  if (pid > 0) report({ kind: "started", id, attempt, pid, at: startedAt });
  if (end !== undefined) report({ kind: "ended", id, attempt, end });
}

/** Journals and reports the run's pid. Anyone who learns of a running attempt finds its logs. */
export function introduce({ journal, report }: KeeperState, run: Run): void {
  const { id, attempt, pid, startedAt } = run;
  run.isIntroduced = true;
  run.output?.createLogs();
  if (startTicksOf(run) !== undefined) journal.append(pidLine(run));
  report({ kind: "started", id, attempt, pid, at: startedAt });
}

/**
 * Finishes a run whose processes are gone: stops its guests, runs its teardown, removes its
 * cgroups, then completes its logs.
 */
export function drainAndFinish(state: KeeperState, run: Run): void {
  let isLater = false;

  function drained(loss?: Loss): void {
    finish(state, run, endOf(run, Date.now(), loss));
    if (isLater) state.turn();
  }

  const drain = (): void => (run.output === undefined ? drained() : run.output.close(drained));
  const release = (): void => state.monitor.release(run, drain);
  dismissGuests(state, run);
  state.controls.tearDown(run, () => awaitGuests(run, release));
  isLater = true;
}

/** Journals and reports the outcome. */
export function finish(state: KeeperState, run: Run, outcome: RunEnd): void {
  const { table, journal, report } = state;
  const { id, attempt, pid, startedAt } = run;
  // The reason may quote the program, its PATH or the names of its processes.
  const { reason } = outcome;
  const end =
    reason === undefined ? outcome : { ...outcome, reason: maskText(reason, run.secrets) };
  run.secrets = [];
  run.started = undefined;
  run.end = end;
  run.output?.tap?.ended({ ...end, kind: "exit" });
  run.output = undefined;
  run.guards = [];
  run.phase = "over";
  table.liveByNonce.delete(run.nonce);
  journal.append({ kind: "exit", id, attempt, pid, startedAt, end });
  if (!run.isIntroduced && pid > 0) report({ kind: "started", id, attempt, pid, at: startedAt });
  report({ kind: "ended", id, attempt, end });
  if (run.isAcknowledged) forget(state, run);
  run.left?.();
}

/** The daemon has stored the outcome. Only a tombstone remains, to prevent a second start. */
export function forget({ table, tombstones, journal }: KeeperState, run: Run): void {
  const { id, attempt, key } = run;
  table.byKey.delete(key);
  tombstones.add({ id, attempt });
  journal.append({ kind: "ack", id, attempt, at: Date.now() });
}

/** Forgets ended runs whose acknowledgement was lost, or that belong to no daemon. */
export function forgetOthers(state: KeeperState, open: readonly RunName[]): void {
  const wanted = new Set(open.map(runKey));
  for (const run of state.table.byKey.values()) {
    if (run.phase === "over" && !wanted.has(run.key)) forget(state, run);
  }
}

/** Runs that end sooner are reported, and looked up in `/proc`, only once. */
const introductionDelayMs = 20;

/** Collects started runs for a moment, then reports those that are still running. */
export function createIntroductions(
  introduceOne: (run: Run) => void,
  turn: () => void,
): (run: Run) => void {
  let waiting: Run[] = [];

  function elapse(): void {
    const due = waiting.filter(({ phase }) => phase === "running");
    waiting = [];
    for (const run of due) introduceOne(run);
    if (due.length > 0) turn();
  }

  return (run) => {
    waiting.push(run);
    if (waiting.length === 1) setLongTimeout(introductionDelayMs, elapse);
  };
}

/** While this many starts are queued, no slot waits for the daemon, so reports may wait. */
const relaxedQueueSize = 12;
const reportDelayMs = 15;

/** Sends reports in batches while it can. The daemon handles a batch at half the cost per run. */
export function createSender(send: () => void, queued: () => number): () => void {
  let cancel: (() => void) | undefined;

  function sendNow(): void {
    cancel?.();
    cancel = undefined;
    send();
  }

  return () => {
    if (queued() < relaxedQueueSize) sendNow();
    else cancel ??= setLongTimeout(reportDelayMs, sendNow);
  };
}
