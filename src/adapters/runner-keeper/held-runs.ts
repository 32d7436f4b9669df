import type { TaskId } from "../../core/ids.ts";
import type { RunFacts } from "../../core/store/journal.ts";
import { attemptKey } from "../../core/store/journal.ts";
import type { RunnerListener, RunRequest } from "../../ports/runner.ts";
import type { SaidLine } from "./session.ts";

/** A run that the daemon is waiting on. */
export interface HeldRun {
  readonly id: TaskId;
  readonly attempt: number;
  /** Cleared once the request has been sent to a keeper. */
  request: RunRequest | undefined;
  isStartedTold: boolean;
  /** Set if a stop was requested. Sent again to a replacement keeper. */
  stopGraceMs: number | undefined;
  /** Lease expiry in milliseconds since boot. Sent again to a replacement keeper. */
  leaseUntilMs: number | undefined;
  /** The same for a changed timeout. */
  timeoutMs?: number;
}

/** Tracks runs and reports each event to the listener once, `started` before `ended`. */
export interface HeldRuns {
  hold(run: HeldRun): void;
  find(id: TaskId, attempt: number): HeldRun | undefined;
  all(): readonly HeldRun[];
  drop(run: HeldRun): void;
  count(): number;
  /** Messages about untracked runs are ignored. */
  take(line: Exclude<SaidLine, { kind: "replaced" }>): void;
}

export function createHeldRuns(listener: () => RunnerListener): HeldRuns {
  const runs = new Map<string, HeldRun>();

  function started(run: HeldRun, pid: number, at: number): void {
    if (run.isStartedTold) return;
    run.isStartedTold = true;
    listener().started(run.id, run.attempt, pid, at);
  }

  function drop(run: HeldRun): void {
    runs.delete(attemptKey(run.id, run.attempt));
  }

  /**
   * Handles the status of a run that was requested from another keeper or over another connection.
   */
  function learn(run: HeldRun, facts: RunFacts): void {
    const { id, attempt } = run;
    if (facts.kind === "voided") {
      drop(run);
      return listener().voided(id, attempt, "the keeper was killed before it started this attempt");
    }
    if (facts.pid > 0) started(run, facts.pid, facts.startedAt);
    if (facts.kind === "running") return;
    drop(run);
    const reason = "the keeper was killed, so the exit status is unknown";
    const lost = { cause: "lost", at: facts.startedAt, reason } as const;
    listener().ended(id, attempt, facts.kind === "ended" ? facts.end : lost);
  }

  return {
    hold: (run) => void runs.set(attemptKey(run.id, run.attempt), run),
    find: (id, attempt) => runs.get(attemptKey(id, attempt)),
    all: () => [...runs.values()],
    drop,
    count: () => runs.size,
    take(line) {
      const run = runs.get(attemptKey(line.id, line.attempt));
      if (run === undefined) return;
      switch (line.kind) {
        case "started":
          return started(run, line.pid, line.at);
        case "ended":
          drop(run);
          return listener().ended(line.id, line.attempt, line.end);
        case "voided":
          drop(run);
          return listener().voided(line.id, line.attempt, line.reason);
        case "facts":
          return learn(run, line.facts);
      }
    },
  };
}
