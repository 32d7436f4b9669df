import { BlanketError } from "../../core/errors.ts";
import type { Store } from "../../ports/store.ts";
import type { Loop } from "../base/lifecycle.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage, type Session } from "../base/session.ts";
import type { Announce } from "../membership/membership-loop.ts";

interface StoreGuardDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly announce: Announce;
}

/** Keeps an engine alive through the loss of its store: a full disk, an I/O error. */
export type StoreGuard = Loop;

/** How long to wait before the store is tried again, growing up to the second figure. */
const reopenDelayMs = { first: 500, most: 15_000 };

/** A store that fails sooner than this after it came back is still the same trouble. */
const steadyMs = 60_000;

interface State {
  readonly deps: StoreGuardDeps;
  readonly store: Store;
  readonly load: () => Promise<unknown>;

  isStopped: boolean;
  delayMs: number;
  /** When it last worked again, by the steady clock. */
  backAt: number;
  /** Ends the pause before the next attempt. */
  wake: (() => void) | undefined;
}

/**
 * After a failed write nobody knows what is on disk, and LevelDB answers nothing but errors until
 * it is opened anew. So the engine forgets all that it holds in memory and reads what is there.
 * `store` is the store itself, which takes writes while the engine does not; `load` forgets what is
 * in memory, reads what is on disk and goes on from there.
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
    delayMs: reopenDelayMs.first,
    backAt: -Infinity,
    wake: undefined,
  };
  let regaining: Promise<void> | undefined;

  function lose(cause: unknown): void {
    session.storeProblem = errorMessage(cause);
    ports.metrics.count("store_failures_total");
    ports.log.error("the store failed; nothing is taken until it works again", { cause });
    if (session.phase === "stopping") return;
    session.phase = "storeless";
    session.isRecovered = false;
    regaining ??= regain(state).finally(() => {
      regaining = undefined;
    });
  }

  return {
    start: () => store.onFailure(lose),
    async stop() {
      state.isStopped = true;
      state.wake?.();
      await regaining;
    },
  };
}

/**
 * Opens the store again and again, until it takes a write and everything was read anew. On an
 * almost full disk that goes well each time, and the next larger write fails: what is read each
 * time is the whole history.
 */
async function regain(state: State): Promise<void> {
  const { session, ports } = state.deps;
  const { clock } = ports;
  if (clock.monotonic() - state.backAt >= steadyMs) state.delayMs = reopenDelayMs.first;
  while (!state.isStopped) {
    await pause(state, state.delayMs);
    if (state.isStopped) return;
    state.delayMs = Math.min(state.delayMs * 2, reopenDelayMs.most);
    try {
      if (await isBack(state)) {
        state.backAt = clock.monotonic();
        return;
      }
    } catch (error) {
      session.storeProblem = errorMessage(error);
      ports.log.warn("the store does not work yet", { error });
      if (!state.isStopped) session.phase = "storeless";
    }
  }
}

function pause(state: State, ms: number): Promise<void> {
  return new Promise((resolve) => {
    const cancel = state.deps.ports.clock.after(ms, resolve);
    state.wake = () => {
      cancel();
      resolve();
    };
  });
}

/** Whether it works again, and went on working while it was read. */
async function isBack(state: State): Promise<boolean> {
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
  deps.ports.log.info("the store works again");
  deps.announce();
  return true;
}

/** Who has voted and forgotten it must not vote again; only a start can mint a new identity. */
function lostRecords({ options }: StoreGuardDeps): BlanketError {
  return new BlanketError(
    "STORE_UNAVAILABLE",
    `the database of ${options.name} lost records; restart the node, which then goes on under a new identity`,
  );
}
