import { mkdirSync } from "node:fs";
import { join } from "node:path";

import {
  type DaemonLine,
  type KeeperHello,
  type KeeperNotice,
  keeperProtocol,
} from "../../contract/keeper/protocol.ts";
import { BlanketError } from "../../core/errors.ts";
import { afterGrace } from "../../core/peer/lag.ts";
import { sleep } from "../../core/sleep.ts";
import { version } from "../../core/version.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";
import { connectToKeeper, type KeeperProgram, startKeeper } from "./keeper-socket.ts";
import { type KeeperSession, openSession, type SaidLine } from "./session.ts";

export interface KeeperLink {
  /** Undefined while disconnected. */
  hello(): KeeperHello | undefined;
  /**
   * Connects to the running keeper. If there is none, starts one if `mayStart`, and otherwise
   * returns false. Concurrent calls share one attempt.
   * @throws KEEPER_UNAVAILABLE
   */
  open(mayStart: boolean): Promise<boolean>;
  /** Does nothing while disconnected. */
  say(line: DaemonLine): void;
  /** Whether this daemon started the connected keeper. */
  isOwn(): boolean;
  /** Disconnects permanently. */
  close(): Promise<void>;
}

export interface LinkEvents {
  line(line: SaidLine | KeeperNotice): void;
  /** The connection was lost unexpectedly, `afterMs` after it was made. */
  lost(afterMs: number): void;
}

export interface LinkOptions extends KeeperProgram {
  /** The name of the keeper's directory in the data directory. */
  readonly name: string;
}

/**
 * Timeouts that detect a hung keeper. A crash is noticed at once, because it closes the connection.
 * A new keeper gets longer, because it must load first and a restart would not load any faster.
 */
const helloWithinMs = { old: 5_000, new: 60_000 } as const;
/** Exit code of a keeper that found another keeper running. */
const anotherLives = 75;
/** Delays between connection attempts. A keeper may be exiting just as we connect. */
const pausesMs = [50, 200, 1_000, 2_000];
const closeWithinMs = 1_000;

interface LinkState {
  readonly clock: Clock;
  readonly log: Log;
  readonly options: LinkOptions;
  readonly events: LinkEvents;
  open: { readonly session: KeeperSession; readonly hello: KeeperHello } | undefined;
  opening: Promise<boolean> | undefined;
  /** A session that has not completed the hello exchange. */
  pending: KeeperSession | undefined;
  isClosed: boolean;
  /** The last keeper that this link started. */
  ownPid: number | undefined;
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
    ownPid: undefined,
  };
  return {
    hello: () => state.open?.hello,
    async open(mayStart) {
      if (state.isClosed) throw unavailable(options, "another node process has taken it over");
      if (state.open !== undefined) return true;
      state.opening ??= reach(state, mayStart).finally(() => {
        state.opening = undefined;
      });
      return state.opening;
    },
    say: (line) => state.open?.session.say(line),
    isOwn: () => state.open !== undefined && state.open.hello.pid === state.ownPid,
    close: () => close(state),
  };
}

async function reach(state: LinkState, mayStart: boolean): Promise<boolean> {
  const { options } = state;
  let failure: unknown;
  try {
    mkdirSync(directoryOf(options), { recursive: true, mode: 0o700 });
    for (const pauseMs of pausesMs) {
      const way = await tryOnce(state, mayStart);
      if (way.kind === "open") return true;
      if (way.kind === "absent") return false;
      failure = way.error;
      if (way.kind === "broken") break;
      await sleep(state.clock, pauseMs);
      if (state.isClosed) break;
    }
  } catch (error) {
    failure = error;
  }
  throw unavailable(options, failure);
}

type Way =
  | { readonly kind: "open" }
  | { readonly kind: "absent" }
  | { readonly kind: "failed"; readonly error: unknown }
  /** A new keeper cannot start, and an immediate retry would fail too. */
  | { readonly kind: "broken"; readonly error: unknown };

async function tryOnce(state: LinkState, mayStart: boolean): Promise<Way> {
  const { options, log } = state;
  try {
    const socket = await connectToKeeper(directoryOf(options));
    if (socket !== undefined) return await greet(state, openSession(socket, log), "old", mayStart);
    if (!mayStart) return { kind: "absent" };
    return await startAndGreet(state);
  } catch (error) {
    return { kind: "failed", error };
  }
}

async function startAndGreet(state: LinkState): Promise<Way> {
  const { options, log, clock } = state;
  const started = startKeeper(options, options.name);
  state.ownPid = started.pid;
  const ended = started.ended.catch((error: Error) => error);
  try {
    return await greet(state, openSession(started.socket, log), "new", true);
  } catch (error) {
    if (state.isClosed) throw error;
    // It has closed the connection, so it is exiting, or else it hangs.
    const cancel = clock.after(closeWithinMs, started.kill);
    const end = await ended;
    cancel();
    if (end instanceof Error) return { kind: "broken", error: end };
    if (end === anotherLives) throw new Error("another keeper is running", { cause: error });
    // A kill from outside may be an isolated event.
    const isKilled = end === "SIGKILL" || end === "SIGTERM";
    if (isKilled) return { kind: started.isKilled() ? "broken" : "failed", error };
    // A slow keeper exits cleanly when it finds that the daemon has given up.
    if (end === 0) return { kind: "broken", error };
    const how = typeof end === "number" ? `it exited with code ${end}` : `it was ended by ${end}`;
    const output = started.errorLine();
    return { kind: "broken", error: new Error(output === "" ? how : `${how} (${output})`) };
  }
}

/**
 * Waits for the keeper's hello. An incompatible keeper exits when its last run ends, and with
 * `mayWait` this waits for that.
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
  const silence = new Error(`it did not respond within ${withinMs / 1000} s`);
  const cancel = afterGrace(clock, withinMs, () => session.destroy(silence));
  try {
    const hello = await session.hello;
    if (hello.protocol !== keeperProtocol) {
      if (!mayWait) {
        session.destroy();
        return { kind: "absent" };
      }
      const { version: keeperVersion, pid } = hello;
      const message = "a keeper of another version is still running tasks; waiting for them to end";
      log.warn(message, { keeperVersion, pid });
      cancel();
      await session.closed;
      throw new Error("a keeper of another version has exited");
    }
    if (state.isClosed) throw new Error("the node is disconnecting");
    const { enforcement = "auto" } = state.options;
    session.say({ kind: "hello", protocol: keeperProtocol, version, liveLogs: true, enforcement });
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

function directoryOf({ dataDirectory, name }: LinkOptions): string {
  return join(dataDirectory, name);
}

function unavailable(options: LinkOptions, cause: unknown): BlanketError {
  const { dataDirectory } = options;
  const why = cause instanceof Error ? cause.message : String(cause);
  return new BlanketError(
    "KEEPER_UNAVAILABLE",
    `Cannot reach or start the keeper, the process that runs tasks: ${why}. ` +
      `See ${directoryOf(options)}/log.`,
    { dataDirectory },
    cause,
  );
}
