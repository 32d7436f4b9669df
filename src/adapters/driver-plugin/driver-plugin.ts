import type { TaskId } from "../../core/ids.ts";
import { pluginProblem, type PluginConfig } from "../../core/plugin/plugin.ts";
import { attemptKey, type JournalStarting } from "../../core/store/journal.ts";
import { parseDriverHello, parseReport, type DriverHello } from "../../plugins/driver-messages.ts";
import type { Plugin, PluginListener } from "../../plugins/supervisor.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Driver, DriverFacts, DriverRequest, JournaledAttempt } from "../../ports/driver.ts";
import { pluginKey, type Attempt } from "./attempt.ts";
import { advance } from "./calls.ts";
import { openLogs, type SecretValues } from "./logs.ts";
import {
  release,
  requestStop,
  setJob,
  setLease,
  setStart,
  takeReport,
  track,
  voidAttempt,
  type State,
} from "./progress.ts";
import { createSecretNotes } from "./secret-notes.ts";

export interface PluginDriverDeps {
  readonly clock: Clock;
  start(listener: PluginListener): Plugin;
  /** Receives the task types of each handshake. */
  offerTypes(types: DriverHello["types"]): void;
}

export interface PluginDriverOptions extends Pick<PluginConfig, "tasksMax" | "takesSecrets"> {
  readonly name: string;
  /** For the node's notes about attempts with secrets. */
  readonly notesDirectory: string;
  directoryOf(id: TaskId): string;
}

export interface PluginDriver extends Driver {
  /** Ends the plug-in's process. Attempts continue, and the next daemon recovers them. */
  close(): Promise<void>;
}

/**
 * Runs attempts through a plug-in, which it starts at once.
 * @see docs/plugins-reference.md#driver-plug-ins
 */
export function createPluginDriver(
  deps: PluginDriverDeps,
  options: PluginDriverOptions,
): PluginDriver {
  const { name, takesSecrets } = options;
  const state: State = {
    name,
    clock: deps.clock,
    notes: createSecretNotes(options.notesDirectory),
    attempts: new Map(),
    byPluginKey: new Map(),
    advance: (attempt) => advance(state, attempt),
    keepsLeases: false,
  };
  const plugin = deps.start(listenerFor(state, deps));

  function withAttempt(id: TaskId, number: number, work: (attempt: Attempt) => void): void {
    const attempt = state.attempts.get(attemptKey(id, number));
    if (attempt !== undefined) work(attempt);
  }

  return {
    name,
    traits: { isLocal: false, usesDirectory: true, isDurable: false, takesSecrets },
    attemptsMax: options.tasksMax,
    fingerprint() {
      const problem = pluginProblem(plugin.status());
      return problem === undefined ? {} : { problem };
    },
    listen: (listener) => void (state.listener = listener),
    launch: (request, journal) => launch(state, request, journal),
    recover: (journaled) => recover(state, journaled, options.directoryOf(journaled.id)),
    stop: (id, number, graceMs) =>
      withAttempt(id, number, (each) => requestStop(state, each, { cause: "stopped", graceMs })),
    extend: (id, number, leaseMs) =>
      withAttempt(id, number, (each) => setLease(state, each, leaseMs)),
    acknowledge: (id, number) =>
      withAttempt(id, number, (attempt) => {
        attempt.isAcknowledged = attempt.end !== undefined;
        advance(state, attempt);
      }),
    async close() {
      state.session = state.listener = undefined;
      await plugin.stop();
      for (const attempt of state.attempts.values()) {
        if (attempt.end === undefined) release(attempt, false);
      }
    },
  };
}

function listenerFor(state: State, deps: PluginDriverDeps): PluginListener {
  return {
    mask: (text) => state.notes.mask(text),
    notified(method, params) {
      const report = parseReport(method, params);
      if (typeof report === "string") return report;
      takeReport(state, report);
      return undefined;
    },
    ready(session, answer) {
      const hello = parseDriverHello(answer);
      if (typeof hello === "string") return hello;
      deps.offerTypes(hello.types);
      state.session = session;
      state.keepsLeases = hello.keepsLeases;
      for (const attempt of state.byPluginKey.values()) advance(state, attempt);
      state.listener?.problemChanged?.();
      return undefined;
    },
    down(problem) {
      state.session = undefined;
      for (const attempt of state.attempts.values()) {
        if (attempt.unsent === undefined)
          setJob(state, attempt, { ...attempt.job, status: problem });
        else voidAttempt(state, attempt, problem);
      }
      state.listener?.problemChanged?.();
    },
  };
}

function launch(state: State, request: DriverRequest, journal: JournalStarting): void {
  const { id, attempt: number, directory, leaseMs } = request;
  const key = pluginKey(id, number, journal);
  if (state.byPluginKey.has(key)) return;
  let secrets: SecretValues;
  try {
    secrets = state.notes.keep(key, request);
  } catch (error) {
    const reason = `could not note its secrets: ${(error as Error).message}`;
    return queueMicrotask(() => state.listener?.voided(id, number, reason));
  }
  const { timeoutMs, killGraceMs } = request;
  const terms = { ...journal, timeoutMs, killGraceMs };
  const attempt = newAttempt({ key, id, attempt: number, journal: terms, directory }, secrets);
  attempt.unsent = request;
  track(state, attempt);
  if (leaseMs !== undefined) setLease(state, attempt, leaseMs);
  advance(state, attempt);
}

async function recover(
  state: State,
  journaled: JournaledAttempt,
  directory: string,
): Promise<DriverFacts> {
  const { id, attempt: number, journal } = journaled;
  const key = pluginKey(id, number, journal);
  const recordedStart = await journaled.recordedStart();
  const hidden = journaled.hidden === undefined ? [] : await journaled.hidden();
  const known = state.byPluginKey.get(key);
  if (known !== undefined) return factsOf(state, known);
  const secrets = hidden && state.notes.recall(key, journaled, hidden);
  const attempt = newAttempt({ key, id, attempt: number, journal, directory }, secrets);
  track(state, attempt);
  if (recordedStart !== undefined) setStart(state, attempt, recordedStart);
  advance(state, attempt);
  return { kind: "pending" };
}

/** The engine has reloaded its store, and has forgotten what it was told. */
function factsOf(state: State, attempt: Attempt): DriverFacts {
  const { id, startedAt, end } = attempt;
  if (startedAt !== undefined) {
    return { pid: 0, startedAt, ...(end ? { kind: "ended", end } : { kind: "running" }) };
  }
  if (end) state.clock.after(0, () => state.listener?.ended(id, attempt.attempt, end));
  return { kind: "pending" };
}

function newAttempt(
  identity: Pick<Attempt, "key" | "id" | "attempt" | "journal" | "directory">,
  secrets: SecretValues,
): Attempt {
  const job = { id: "", status: "" };
  const logs = openLogs(identity.directory, secrets);
  const hasSecrets = secrets?.length !== 0;
  const canMask = secrets !== undefined;
  return { ...identity, logs, hasSecrets, canMask, timers: new Map(), job, jobReported: job };
}
