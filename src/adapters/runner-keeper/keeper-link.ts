import { mkdirSync } from "node:fs";

import {
  type DaemonLine,
  type KeeperHello,
  keeperProtocol,
} from "../../contract/keeper/protocol.ts";
import { BlanketError } from "../../core/errors.ts";
import { sleep } from "../../core/sleep.ts";
import { version } from "../../core/version.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";
import {
  connectToKeeper,
  keeperDirectory,
  type KeeperProgram,
  startKeeper,
} from "./keeper-socket.ts";
import { type KeeperSession, openSession, type SaidLine } from "./session.ts";

/** The way to the keeper: there is one, or one is made. */
export interface KeeperLink {
  /** Undefined while there is no keeper to talk to. */
  hello(): KeeperHello | undefined;
  /**
   * Connects to the keeper that lives. Where there is none, starts one if `mayStart`, else gives
   * false. Calls during an attempt share it. @throws KEEPER_UNAVAILABLE
   */
  open(mayStart: boolean): Promise<boolean>;
  /** Says it to the keeper; nothing happens without one. */
  say(line: DaemonLine): void;
  /** Lets go of a keeper that keeps no leases: `open` waits for its end, and starts another. */
  renew(): void;
  /** Lets go, for good. */
  close(): Promise<void>;
}

export interface LinkEvents {
  line(line: SaidLine): void;
  /** The keeper went away by itself, `afterMs` after it was reached. */
  lost(afterMs: number): void;
}

export interface LinkOptions extends KeeperProgram {
  readonly dataDirectory: string;
}

/** An old keeper answers at once; a new one has to load first, on a machine that may be busy. */
const helloWithinMs = { old: 5_000, new: 15_000 } as const;
/** The exit code of a keeper that found another one. */
const anotherLives = 75;
/** Tries to reach or start a keeper, and the pauses between: one may be ending just now. */
const pausesMs = [50, 200, 1_000, 2_000];
const closeWithinMs = 1_000;

interface LinkState {
  readonly clock: Clock;
  readonly log: Log;
  readonly options: LinkOptions;
  readonly events: LinkEvents;
  open: { readonly session: KeeperSession; readonly hello: KeeperHello } | undefined;
  opening: Promise<boolean> | undefined;
  /** Talked to, but not yet or no longer of use. */
  pending: KeeperSession | undefined;
  isClosed: boolean;
  /** A keeper must keep leases. */
  mustLease: boolean;
}

export function createKeeperLink(
  { clock, log }: { readonly clock: Clock; readonly log: Log },
  options: LinkOptions,
  events: LinkEvents,
): KeeperLink {
  const state: LinkState = {
    clock,
    log,
    options,
    events,
    open: undefined,
    opening: undefined,
    pending: undefined,
    isClosed: false,
    mustLease: false,
  };
  return {
    hello: () => state.open?.hello,
    async open(mayStart) {
      if (state.isClosed) throw unavailable(options.dataDirectory, "another daemon has it");
      if (state.open !== undefined) return true;
      state.opening ??= reach(state, mayStart).finally(() => {
        state.opening = undefined;
      });
      return state.opening;
    },
    say: (line) => state.open?.session.say(line),
    renew() {
      state.mustLease = true;
      state.open?.session.end();
      state.open = undefined;
    },
    close: () => close(state),
  };
}

async function reach(state: LinkState, mayStart: boolean): Promise<boolean> {
  const { dataDirectory } = state.options;
  let failure: unknown;
  try {
    mkdirSync(keeperDirectory(dataDirectory), { recursive: true, mode: 0o700 });
    for (const pauseMs of pausesMs) {
      const way = await tryOnce(state, mayStart);
      if (way.kind === "open") return true;
      if (way.kind === "absent") return false;
      failure = way.error;
      await sleep(state.clock, pauseMs);
      if (state.isClosed) break;
    }
  } catch (error) {
    failure = error;
  }
  throw unavailable(dataDirectory, failure);
}

type Way =
  | { readonly kind: "open" }
  | { readonly kind: "absent" }
  | { readonly kind: "failed"; readonly error: unknown };

async function tryOnce(state: LinkState, mayStart: boolean): Promise<Way> {
  const { options, log } = state;
  try {
    const socket = await connectToKeeper(keeperDirectory(options.dataDirectory));
    if (socket !== undefined) return await greet(state, openSession(socket, log), "old", mayStart);
    if (!mayStart) return { kind: "absent" };
    const started = startKeeper(options, options.dataDirectory);
    const session = openSession(started.socket, log);
    const early = started.ended.then((code): never => {
      throw new Error(code === anotherLives ? "another keeper lives" : `it ended with ${code}`);
    });
    early.catch(() => undefined);
    return await Promise.race([greet(state, session, "new", true), early]);
  } catch (error) {
    return { kind: "failed", error };
  }
}

/**
 * Waits for the keeper's hello. One of another protocol can't be talked to: it ends when it runs
 * empty, and whoever needs a keeper waits for that.
 */
async function greet(
  state: LinkState,
  session: KeeperSession,
  age: keyof typeof helloWithinMs,
  mayWait: boolean,
): Promise<Way> {
  const { clock, log } = state;
  state.pending = session;
  const withinMs = helloWithinMs[age];
  const silence = new Error(`it said nothing for ${withinMs / 1000} s`);
  const cancel = clock.after(withinMs, () => session.destroy(silence));
  try {
    const hello = await session.hello;
    if (hello.protocol !== keeperProtocol || (state.mustLease && !hello.leases)) {
      if (!mayWait) {
        session.destroy();
        return { kind: "absent" };
      }
      const { version: keeperVersion, pid } = hello;
      const message = "a keeper of another version holds the runs; waiting until it has none";
      log.warn(message, { keeperVersion, pid });
      cancel();
      await session.closed;
      throw new Error("a keeper of another version has ended");
    }
    if (state.isClosed) throw new Error("it is not wanted any more");
    session.say({ kind: "hello", protocol: keeperProtocol, version });
    enter(state, session, hello);
    return { kind: "open" };
  } finally {
    cancel();
    state.pending = undefined;
  }
}

function enter(state: LinkState, session: KeeperSession, hello: KeeperHello): void {
  const since = state.clock.monotonic();
  state.open = { session, hello };
  session.listen((line) => state.events.line(line));
  void session.closed.then(() => {
    if (state.open?.session !== session) return;
    state.open = undefined;
    if (!state.isClosed) state.events.lost(state.clock.monotonic() - since);
  });
}

async function close(state: LinkState): Promise<void> {
  state.isClosed = true;
  state.pending?.destroy();
  const session = state.open?.session;
  if (session === undefined) return;
  state.open = undefined;
  session.end();
  const cancel = state.clock.after(closeWithinMs, () => session.destroy());
  await session.closed;
  cancel();
}

function unavailable(dataDirectory: string, cause: unknown): BlanketError {
  const why = cause instanceof Error ? cause.message : String(cause);
  return new BlanketError(
    "KEEPER_UNAVAILABLE",
    `The keeper, which starts tasks, can't be reached or started: ${why}. ` +
      `See ${keeperDirectory(dataDirectory)}/log.`,
    { dataDirectory },
    cause,
  );
}
