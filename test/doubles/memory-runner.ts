import { extendedLease } from "../../src/contract/keeper/protocol.ts";
import type { TaskId } from "../../src/core/ids.ts";
import type { LiveUsage } from "../../src/core/resources/usage.ts";
import type { RunEnd, RunFacts } from "../../src/core/store/journal.ts";
import { createStartQueue } from "../../src/keeper/start-queue.ts";
import type { Clock } from "../../src/ports/clock.ts";
import type { Runner, RunnerListener, RunRequest } from "../../src/ports/runner.ts";

/** A runner without processes: a test says when and how each run ends. */
export interface MemoryRunner extends Runner {
  /** All that was ever started, oldest first, over every daemon that used this runner. */
  readonly launched: readonly RunRequest[];
  /** Runs that have not ended. */
  running(): readonly RunRequest[];
  /** Ends a run as its command would; by default with exit code 0. */
  end(id: string, end?: Partial<RunEnd>): void;
  /** Sets the live usage of a run. Its end reports the last one, unless `end` gives another. */
  use(id: string, usage: LiveUsage): void;
  /** From now on a launch ends in `voided`, as where no keeper can be started. */
  refuse(reason: string | undefined): void;
  /** From now on runs ignore `stop`: their commands do not react. */
  deafen(isDeaf: boolean): void;
  /** From now on an inquiry is answered once this has resolved, by what is true then. */
  answerAfter(moment: Promise<void>): void;
  /** Forgets what runs, as a reboot does. */
  reboot(): void;
  readonly acknowledged: readonly string[];
}

interface Known {
  readonly request: RunRequest;
  readonly pid: number;
  readonly startedAt: number;
  end: RunEnd | undefined;
  /** By the steady clock. */
  leaseUntilMs: number | undefined;
  cancelLapse: () => void;
  usage?: LiveUsage;
}

export function createMemoryRunner({ clock }: { readonly clock: Clock }): MemoryRunner {
  const runs = new Map<string, Known>();
  const voided = new Set<string>();
  /** What the daemon that listens now has launched or asked about. */
  const asked = new Set<string>();
  /** Acknowledged ends: no longer known, and never started again. */
  const forgotten = new Set<string>();
  const launched: RunRequest[] = [];
  const acknowledged: string[] = [];
  let listener: RunnerListener | undefined;
  let refusal: string | undefined;
  let deaf = false;
  let boots = 1;
  let answersAfter: Promise<void> | undefined;

  const running = () => [...runs.values()].filter((run) => run.end === undefined);
  const queue = createStartQueue<RunRequest>(() => running().length, launch);

  function refuseQueued({ id, attempt }: Pick<RunRequest, "id" | "attempt">): void {
    voided.add(keyOf(id, attempt));
    listener?.voided(id, attempt, "it was withdrawn");
  }

  function runningOf(id: string): Known {
    const known = [...runs.values()].findLast(
      ({ request, end: ended }) => request.id.startsWith(id) && ended === undefined,
    );
    if (known === undefined) throw new Error(`nothing runs for ${id}`);
    return known;
  }

  /** As a keeper does: it ends when its lease is over, whether a daemon listens or not. */
  function lease(known: Known, leaseMs: number): void {
    const now = clock.monotonic();
    const untilMs = extendedLease(known.leaseUntilMs, leaseMs > 0 ? now + leaseMs : 0);
    const lapse = (): void => endRun(known, { cause: "lapsed", signal: "SIGKILL", reason: cutOff });
    known.leaseUntilMs = untilMs;
    known.cancelLapse();
    if (untilMs <= now) lapse();
    else known.cancelLapse = clock.after(untilMs - now, lapse);
  }

  function endRun(known: Known, how: Partial<RunEnd>): void {
    known.cancelLapse();
    const natural: RunEnd = { cause: "exited", at: clock.now(), exitCode: 0 };
    known.end =
      how.cause === undefined || how.cause === "exited"
        ? { ...natural, ...how }
        : { cause: how.cause, at: clock.now(), ...how };
    if (known.usage !== undefined) {
      const { memoryBytes: _memoryBytes, ...usage } = known.usage;
      known.end = { usage, ...known.end };
    }
    listener?.ended(known.request.id, known.request.attempt, known.end);
    queue.advance();
  }

  function launch(request: RunRequest): void {
    const key = keyOf(request.id, request.attempt);
    asked.add(key);
    if (refusal !== undefined || voided.has(key)) {
      voided.add(key);
      return listener?.voided(request.id, request.attempt, refusal ?? "it was voided");
    }
    if (forgotten.has(key)) {
      const reason = "It was started before, and its end was acknowledged.";
      const lost = { cause: "lost", at: clock.now(), reason } as const;
      return listener?.ended(request.id, request.attempt, lost);
    }
    if (runs.has(key)) return;
    const { id, attempt, leaseMs } = request;
    if (leaseMs !== undefined && leaseMs <= 0) {
      voided.add(key);
      return listener?.voided(id, attempt, "its lease was over before it started");
    }
    launched.push(request);
    const pid = 1_000 + launched.length;
    const known: Known = {
      request,
      pid,
      startedAt: clock.now(),
      end: undefined,
      leaseUntilMs: undefined,
      cancelLapse: () => undefined,
    };
    runs.set(key, known);
    if (leaseMs !== undefined) lease(known, leaseMs);
    listener?.started(id, attempt, pid, clock.now());
  }

  return {
    launched,
    acknowledged,
    running: () => running().map((run) => run.request),
    end: (id, how = {}) => endRun(runningOf(id), how),
    use(id, usage) {
      runningOf(id).usage = usage;
    },
    async usage(id, attempt) {
      const known = runs.get(keyOf(id, attempt));
      return known?.end === undefined ? known?.usage : undefined;
    },
    /** Whatever runs beside a task succeeds at once. */
    async open() {
      async function* frames() {
        yield { kind: "exit", exitCode: 0 } as const;
      }
      return { frames: frames(), send: async () => undefined };
    },
    refuse(reason) {
      refusal = reason;
    },
    deafen(isDeaf) {
      deaf = isDeaf;
    },
    answerAfter(moment) {
      answersAfter = moment;
    },
    reboot() {
      for (const { cancelLapse } of runs.values()) cancelLapse();
      runs.clear();
      boots += 1;
    },
    listen(next) {
      listener = next;
      asked.clear();
      queue.removeAll();
    },
    launch(request) {
      if (request.maxRunning === undefined) return launch(request);
      queue.put(request);
      queue.advance();
    },
    withdraw: () => queue.removeAll().forEach(refuseQueued),
    async inquire(id, attempt): Promise<RunFacts> {
      asked.add(keyOf(id, attempt));
      await answersAfter;
      queue.remove({ id, attempt });
      const known = runs.get(keyOf(id, attempt));
      if (forgotten.has(keyOf(id, attempt))) return { kind: "vanished", pid: 0, startedAt: 0 };
      if (known === undefined) {
        voided.add(keyOf(id, attempt));
        return { kind: "voided" };
      }
      const { pid, startedAt } = known;
      if (known.end === undefined) return { kind: "running", pid, startedAt };
      return { kind: "ended", pid, startedAt, end: known.end };
    },
    stop(id, attempt) {
      if (queue.remove({ id, attempt })) return refuseQueued({ id, attempt });
      const known = runs.get(keyOf(id, attempt));
      if (deaf || known === undefined || known.end !== undefined) return;
      endRun(known, { cause: "stopped", signal: "SIGTERM" });
    },
    extend(id, attempt, leaseMs) {
      const known = runs.get(keyOf(id, attempt));
      if (known !== undefined && known.end === undefined) lease(known, leaseMs);
    },
    acknowledge(id, attempt) {
      const key = keyOf(id, attempt);
      acknowledged.push(key);
      if (runs.get(key)?.end !== undefined) runs.delete(key);
      forgotten.add(key);
    },
    recovered() {
      for (const [key, { end: ended }] of runs) {
        if (ended === undefined || asked.has(key)) continue;
        runs.delete(key);
        forgotten.add(key);
      }
    },
    kernelBootId: () => `boot-${boots}`,
    status: () => ({
      connected: true,
      keeperPid: null,
      keeperVersion: null,
      spawner: null,
      running: runs.size,
    }),
    start: async () => {},
    disconnect: async () => {
      listener = undefined;
      queue.removeAll();
    },
  };
}

const cutOff = "its node was cut off: the lease of this attempt ended";

function keyOf(id: TaskId, attempt: number): string {
  return `${id}/${attempt}`;
}
