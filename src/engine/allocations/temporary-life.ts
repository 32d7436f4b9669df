import { formatDuration } from "../../core/duration.ts";
import { graceMsDefault, type TemporarySettings } from "../../core/membership/temporary.ts";
import { sleep } from "../../core/sleep.ts";
import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import type { DataFetcher } from "../data-trees/fetcher.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Drivers } from "../drivers/drivers.ts";
import { evacuationProgress, type ProgressDeps } from "../evacuation/progress.ts";
import type { Run } from "../execution/runs.ts";
import type { StartHooks } from "../execution/start-hooks.ts";
import type { Workers } from "../execution/workers.ts";
import type { Announce } from "../membership/membership-loop.ts";

interface TemporaryLifeDeps extends ProgressDeps {
  readonly ports: EnginePorts;
  readonly drivers: Drivers;
  readonly startHooks: StartHooks;
  readonly workers: Workers;
  readonly picker: Picker;
  readonly dataFetcher: DataFetcher;
  readonly announce: Announce;
}

/** How a temporary node ended. */
interface Departure {
  /** A phrase such as `it was idle for 2m`. */
  readonly reason: string;
  /** Set if it could not take part in the cluster. */
  readonly refusal?: "NODE_AWAY";
  /** The work that it could not hand over. Absent if nothing is lost with its data directory. */
  readonly unsent?: string;
}

/**
 * Decides when a temporary node ends, and evacuates it.
 * @see docs/protocol.md#temporary-nodes
 */
export interface TemporaryLife extends Loop {
  /** Resolves when the node should stop. */
  readonly departed: Promise<Departure>;
  /** Ends the node soon. Its tasks get TERM now and KILL after the grace, and end as lost. */
  terminate(): void;
}

const checkEveryMs = 250;
const joinMsMax = 60_000;
/** How long the node waits for an unreachable cluster after its last task. */
const handoverMsMax = 10 * 60_000;
const terminatedHandoverMsMax = 20_000;
/** The node must stop before its wall time ends. */
const exitMs = 500;

interface State {
  readonly deps: TemporaryLifeDeps;
  readonly idleTimeoutMs: number;
  readonly graceMs: number;
  /** The attempts that have been sent TERM. */
  readonly told: WeakSet<Run>;
  /** Monotonic, like the next two. */
  readonly startedAt: number;
  activeAt: number;
  terminatedAt: number;
  isEnding: boolean;
}

export function createTemporaryLife(
  deps: TemporaryLifeDeps,
  { idleTimeoutMs, graceMs = graceMsDefault }: TemporarySettings,
): TemporaryLife {
  const { ports, session } = deps;
  const { clock } = ports;
  const startedAt = clock.monotonic();
  const state: State = {
    deps,
    idleTimeoutMs,
    graceMs,
    told: new WeakSet(),
    startedAt,
    activeAt: startedAt,
    terminatedAt: Infinity,
    isEnding: false,
  };
  const departed = Promise.withResolvers<Departure>();

  // A short task can start and end between two checks.
  deps.startHooks.add(() => {
    state.activeAt = clock.monotonic();
    if (session.temporary?.hasWorked === true) return undefined;
    session.temporary = { ...session.temporary, hasWorked: true };
    deps.announce();
    return undefined;
  });

  function check(): void {
    if (!isIdle(deps)) state.activeAt = clock.monotonic();
    const cause = state.isEnding ? undefined : causeToEnd(state);
    if (cause === undefined) return;
    state.isEnding = true;
    ports.log.info(`this temporary node is leaving, because ${cause.reason}`);
    void evacuate(state).then((unsent) =>
      departed.resolve({ ...cause, ...(unsent && { unsent }) }),
    );
  }

  const checks = createPeriodic(clock, checkEveryMs, check);
  return {
    start: checks.start,
    stop() {
      // No daemon will ever adopt them.
      killRuns(deps);
      return checks.stop();
    },
    departed: departed.promise,
    terminate() {
      state.terminatedAt = Math.min(state.terminatedAt, clock.monotonic());
      check();
    },
  };
}

/** On a slow host, the start and the first claim can each take longer than the idle timeout. */
function isIdle(deps: TemporaryLifeDeps): boolean {
  const { session, runs, workers, picker, members, options, dataFetcher } = deps;
  if (session.isSyncing || session.served === undefined || runs.count() > 0) return false;
  if (workers.list().some(({ task }) => task !== undefined)) return false;
  if ([...dataFetcher.transfers().values()].some(({ state }) => state === "fetching")) return false;
  return !picker
    .queues()
    .some(({ front }) => members.preferred(front.needs).includes(options.nodeId));
}

function causeToEnd(state: State): Departure | undefined {
  const { deps, idleTimeoutMs } = state;
  const { session, members, ports } = deps;
  const now = ports.clock.monotonic();
  if (session.isSyncing && members.others().length === 0 && now - state.startedAt >= joinMsMax) {
    const seeds = deps.options.seeds.join(", ");
    const reason = `it reached no member at ${seeds} in ${formatDuration(joinMsMax)}; check the address, the firewall and the join token`;
    return { reason, refusal: "NODE_AWAY" };
  }
  const interruption = whyInterrupts(state);
  if (interruption !== undefined) return { reason: interruption };
  if (now - state.activeAt < idleTimeoutMs) return undefined;
  return { reason: `it was idle for ${formatDuration(idleTimeoutMs)}` };
}

function whyInterrupts({ deps: { session, ports }, terminatedAt }: State): string | undefined {
  if (terminatedAt !== Infinity) return "it was asked to stop";
  const isClosed = ports.clock.now() >= (session.temporary?.closesAt ?? Infinity);
  return isClosed ? "its wall time is nearly over" : undefined;
}

/** Resolves with a description of what is left if time runs out. */
async function evacuate(state: State): Promise<string | undefined> {
  const { deps } = state;
  const { session, ports } = deps;
  const { clock } = ports;
  let left: string | undefined = "it had not finished";
  for (; !isOverdue(state); await sleep(clock, checkEveryMs / 5)) {
    // Set each time, because an operator can uncordon the node.
    session.isCordoned = true;
    deps.announce();
    interruptRuns(state);
    left = await workLeft(deps);
    if (left === undefined) break;
  }
  return left;
}

function interruptRuns(state: State): void {
  const { deps, told } = state;
  const why = whyInterrupts(state);
  if (why === undefined) return;
  deps.session.interruption ??= why;
  const leftMs = Math.ceil(graceLeftMs(state));
  if (leftMs <= 0) return killRuns(deps);
  for (const run of deps.runs.all()) {
    if (told.has(run)) continue;
    // An attempt that is still being prepared is told again once it has been launched.
    if (run.launched) told.add(run);
    deps.runs.stop(run.id, run.attempt, leftMs);
  }
}

/** A revoked lease ends an attempt as lost, so its task follows `on_lost`. */
function killRuns({ runs, drivers }: TemporaryLifeDeps): void {
  for (const { id, attempt } of runs.all()) drivers.extend(id, attempt, 0);
}

/** The grace ends no later than halfway between the last timeout and the end of the wall time. */
function graceLeftMs({ deps: { session, ports }, terminatedAt, graceMs }: State): number {
  const { clock } = ports;
  const { closesAt = Infinity, endsAt = Infinity } = session.temporary ?? {};
  return Math.min(
    terminatedAt + graceMs - clock.monotonic(),
    (closesAt + endsAt) / 2 - clock.now(),
  );
}

function isOverdue({ deps, activeAt, idleTimeoutMs, terminatedAt, graceMs }: State) {
  const { session, ports } = deps;
  const { clock } = ports;
  const deadline = Math.min(
    activeAt + idleTimeoutMs + handoverMsMax,
    terminatedAt + graceMs + terminatedHandoverMsMax,
  );
  const isOver = clock.now() >= (session.temporary?.endsAt ?? Infinity) - exitMs;
  return isOver || clock.monotonic() >= deadline || session.phase === "stopping";
}

async function workLeft(deps: TemporaryLifeDeps): Promise<string | undefined> {
  const { session } = deps;
  try {
    const { isSafe, running, votes, files, data, problem } = await evacuationProgress(deps);
    // A node that has run and accepted nothing has nothing to sync, and need not wait for a peer.
    const isUnused = session.temporary?.hasWorked !== true && session.seq === 0;
    if (isSafe || (isUnused && running + votes === 0)) return undefined;
    const counts = `running tasks: ${running}, votes: ${votes}, tasks with unsent files: ${files}`;
    const all = data === undefined ? counts : `${counts}, data set versions: ${data}`;
    return problem === undefined ? all : `${all}; ${problem}`;
  } catch (error) {
    return errorMessage(error).replace(/\.$/, "");
  }
}
