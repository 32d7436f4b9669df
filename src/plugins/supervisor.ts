import { backoffMs } from "../core/backoff.ts";
import { pluginProblem, type PluginStatus } from "../core/plugin/plugin.ts";
import type { Log } from "../ports/log.ts";
import type { PluginLaunch } from "./child.ts";
import {
  openSession,
  shakeHands,
  type Params,
  type Session,
  type SessionListener,
} from "./session.ts";
import { limitRate } from "./stderr.ts";

export interface PluginListener extends Omit<SessionListener, "stderr"> {
  /**
   * A new process has answered `hello`. Returns what is wrong with the answer, if anything. That
   * ends the session.
   */
  ready(session: Session, hello: Params): string | undefined;
  /** The process is gone, or never became ready. Not called for `stop`. */
  down?(problem: string): void;
}

/** A plug-in that is kept running. There is never more than one process of it. */
export interface Plugin {
  /** Undefined unless the plug-in is ready. */
  session(): Session | undefined;
  status(): PluginStatus;
  stop(): Promise<void>;
}

const restartDelayMs = { first: 100, max: 30_000 };
/** A process that lived this long resets the backoff. */
const stableMs = 60_000;
const pingIntervalMs = 5_000;
const exitGraceMs = 2_000;

interface State {
  readonly log: Log;
  readonly launch: PluginLaunch;
  readonly listener: PluginListener;
  logLine(line: string): void;
  status: Omit<PluginStatus, "name" | "kind" | "pid">;
  session?: Session | undefined;
  /** Failures since the plug-in last ran for `stableMs`. */
  failures: number;
  timer?: NodeJS.Timeout;
  isStopped: boolean;
}

/** Returns at once. The listener is first called in a later turn of the event loop. */
export function supervise(log: Log, launch: PluginLaunch, listener: PluginListener): Plugin {
  const { name, kind } = launch;
  const state: State = {
    log,
    launch,
    listener,
    logLine: limitRate((line) => log.info("plug-in wrote to stderr", { plugin: name, line })),
    status: { state: "starting", restarts: 0, lastFailure: null },
    failures: 0,
    isStopped: false,
  };
  void run(state);
  return {
    session: () => (state.status.state === "ready" ? state.session : undefined),
    status: () => ({ name, kind, pid: state.session?.pid ?? null, ...state.status }),
    async stop() {
      state.isStopped = true;
      clearTimeout(state.timer);
      await state.session?.close(exitGraceMs);
    },
  };
}

async function run(state: State): Promise<void> {
  const { log, launch, listener } = state;
  const startedAt = performance.now();
  const session = openSession(launch, { ...listener, stderr: (line) => state.logLine(line) });
  state.session = session;
  const hello = await shakeHands(session, launch);
  if (hello !== undefined && !state.isStopped) accept(state, session, hello);
  const cause = await session.ended;
  clearTimeout(state.timer);
  state.session = undefined;
  if (state.isStopped) return;
  state.status = { ...state.status, state: "failing", lastFailure: cause };
  if (performance.now() - startedAt >= stableMs) state.failures = 0;
  const restartInMs = backoffMs(restartDelayMs, state.failures);
  log.warn("plug-in failed", { plugin: launch.name, cause, restartInMs });
  state.timer = setTimeout(() => {
    state.status = { ...state.status, restarts: state.status.restarts + 1 };
    void run(state);
  }, restartInMs);
  state.failures += 1;
  listener.down?.(pluginProblem({ ...launch, ...state.status, pid: null }) ?? cause);
}

function accept(state: State, session: Session, hello: Params): void {
  const before = state.status;
  state.status = { ...before, state: "ready" };
  const problem = state.listener.ready(session, hello);
  if (problem === undefined) {
    state.log.info("plug-in is ready", { plugin: state.launch.name, pid: session.pid });
    return pingLater(state, session);
  }
  state.status = before;
  session.fail(problem);
}

/** Any answer will do, even an error. Silence ends the session. */
function pingLater(state: State, session: Session): void {
  const ping = async (): Promise<void> => {
    const { kind } = await session.call("ping");
    if (kind !== "down" && state.session === session && !state.isStopped) pingLater(state, session);
  };
  state.timer = setTimeout(() => void ping(), Math.min(pingIntervalMs, state.launch.timeoutMs));
}
