import { backoffMs } from "../../core/backoff.ts";
import { isDiskFull } from "../../core/disk-full.ts";
import { BlanketError } from "../../core/errors.ts";
import type { Store } from "../../ports/store.ts";
import type { Loop } from "../base/lifecycle.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import type { Announce } from "../membership/membership-loop.ts";
import { largestResults } from "../retention/largest-results.ts";

interface StoreGuardDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly announce: Announce;
}

/** Keeps the engine running through a store failure, such as a full disk or an I/O error. */
export interface StoreGuard extends Loop {
  /** Whether the store is unavailable because the disk is full. */
  isDiskFull(): boolean;
  /** Resolves when no attempt to reopen the store is in progress. */
  attemptDone(): Promise<void>;
  /** Skips the backoff, because space was freed. Resolves when the attempt has ended. */
  retryNow(): Promise<void>;
}

/** Exponential backoff between attempts to reopen the store. */
const reopenDelayMs = { first: 500, max: 15_000 };

/** The backoff is reset only if the store has worked for this long. */
const stableMs = 60_000;

/** Minimum interval between searches for the largest results, which walk all task directories. */
const measureIntervalMs = 60_000;

interface State {
  readonly deps: StoreGuardDeps;
  readonly store: Store;
  readonly load: () => Promise<unknown>;
  isStopped: boolean;
  /** Attempts to reopen the store since it last worked for `stableMs`. */
  reopens: number;
  /** When the store last recovered, in monotonic milliseconds. */
  recoveredAt: number;
  /** Interrupts the sleep before the next attempt. */
  wake: (() => void) | undefined;
  /** The attempt to reopen the store that is in progress. Resolves with whether it succeeded. */
  attempt: Promise<boolean> | undefined;
  /** The latest failure. */
  cause: unknown;
  /** The largest results, and when they were measured, in monotonic milliseconds. */
  largest: { text: string; readonly at: number } | undefined;
}

/**
 * After a failed write, the state of the disk is unknown, and LevelDB returns only errors until it
 * is reopened. The engine therefore discards its in-memory state and reloads it.
 *
 * `store` is the ungated store, which accepts writes while the engine refuses them. `load` resets
 * the engine, reads the store and resumes work.
 */
export function createStoreGuard(
  deps: StoreGuardDeps,
  store: Store,
  load: () => Promise<unknown>,
): StoreGuard {
  const { ports, session } = deps;
  const state: State = {
    deps,
    store,
    load,
    isStopped: false,
    reopens: 0,
    recoveredAt: -Infinity,
    wake: undefined,
    attempt: undefined,
    cause: undefined,
    largest: undefined,
  };
  let reopening: Promise<void> | undefined;

  function onFailure(cause: unknown): void {
    noteProblem(state, cause);
    ports.metrics.count("store_failures_total");
    ports.log.error("the store failed; refusing changes until it recovers", { cause });
    if (session.phase === "stopping") return;
    session.phase = "storeless";
    session.isRecovered = false;
    reopening ??= reopenWithBackoff(state).finally(() => {
      reopening = undefined;
    });
  }

  return {
    start: () => store.onFailure(onFailure),
    async stop() {
      state.isStopped = true;
      state.wake?.();
      await reopening;
    },
    isDiskFull: () => session.storeProblem !== undefined && isDiskFull(state.cause),
    async attemptDone() {
      await state.attempt;
    },
    async retryNow() {
      await state.attempt;
      if (session.storeProblem === undefined || state.isStopped) return;
      await measure(state);
      await attemptReopen(state);
      // Ends the loop if the store has recovered.
      if (session.storeProblem === undefined) state.wake?.();
    },
  };
}

function noteProblem(state: State, cause: unknown): void {
  state.cause = cause;
  describeProblem(state);
  const ageMs = state.deps.ports.clock.monotonic() - (state.largest?.at ?? -Infinity);
  if (isDiskFull(cause) && ageMs >= measureIntervalMs) void measure(state);
}

function describeProblem({ deps, cause, largest }: State): void {
  const hint =
    isDiskFull(cause) && largest?.text
      ? ` The largest results are ${largest.text}; \`blanket rm ID\` deletes them.`
      : "";
  deps.session.storeProblem = errorMessage(cause) + hint;
}

async function measure(state: State): Promise<void> {
  const { ports, session } = state.deps;
  const largest = { text: "", at: ports.clock.monotonic() };
  state.largest = largest;
  largest.text = await largestResults(ports.files, (id) => id.slice(0, 8)).catch(() => "");
  if (session.storeProblem !== undefined) describeProblem(state);
}

/**
 * Reopens the store until a write and a full reload succeed. The backoff carries over between
 * failures: on a nearly full disk each reopen succeeds and the next large write fails, and every
 * reload reads the whole history.
 */
async function reopenWithBackoff(state: State): Promise<void> {
  const { session, ports } = state.deps;
  const { clock } = ports;
  if (clock.monotonic() - state.recoveredAt >= stableMs) state.reopens = 0;
  while (!state.isStopped) {
    await sleep(state, backoffMs(reopenDelayMs, state.reopens));
    await state.attempt;
    if (state.isStopped || session.storeProblem === undefined) return;
    state.reopens += 1;
    if (await attemptReopen(state)) return;
  }
}

/** Concurrent calls share one attempt. */
function attemptReopen(state: State): Promise<boolean> {
  const { session, ports } = state.deps;
  state.attempt ??= tryReopen(state)
    .catch((error: unknown) => {
      noteProblem(state, error);
      ports.log.warn("failed to reopen the store; will retry", { error });
      if (!state.isStopped) session.phase = "storeless";
      return false;
    })
    .finally(() => {
      state.attempt = undefined;
    });
  return state.attempt;
}

function sleep(state: State, ms: number): Promise<void> {
  return new Promise((resolve) => {
    const cancel = state.deps.ports.clock.after(ms, resolve);
    state.wake = () => {
      cancel();
      resolve();
    };
  });
}

/** Returns true if the store reopened and did not fail again during the reload. */
async function tryReopen(state: State): Promise<boolean> {
  const { deps, store, load } = state;
  const { session } = deps;
  await store.reopen();
  if ((await store.get("meta", "corrupted")) !== undefined) throw lostRecords(deps);
  await store.write([{ kind: "put", table: "meta", key: "boot", value: session.boot }]);
  if (state.isStopped) return false;
  session.phase = "loading";
  await load();
  if (!session.isRecovered) return false;
  session.storeProblem = undefined;
  state.recoveredAt = deps.ports.clock.monotonic();
  state.largest = undefined;
  deps.ports.log.info("the store has recovered");
  deps.announce();
  return true;
}

/** A voter that has lost votes must never vote again, and only a restart creates a new identity. */
function lostRecords({ options }: StoreGuardDeps): BlanketError {
  return new BlanketError(
    "STORE_UNAVAILABLE",
    `the database of ${options.name} lost records; restart the node, which will continue with a new identity`,
  );
}
