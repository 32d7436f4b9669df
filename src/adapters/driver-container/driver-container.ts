import { existsSync } from "node:fs";

import type { TaskId } from "../../core/ids.ts";
import type { RunEnd } from "../../core/store/journal.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Driver, DriverListener, DriverRequest } from "../../ports/driver.ts";
import type { Log } from "../../ports/log.ts";
import type { Runner } from "../../ports/runner.ts";
import { createEngineHealth, type EngineHealth } from "./engine-health.ts";
import { containerName, type Host, type Runtime } from "./runtime.ts";

interface ContainerDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly runner: Runner;
}

interface Attempt {
  readonly id: TaskId;
  readonly attempt: number;
  readonly runtime: Runtime;
  isRunning: boolean;
  /** Set until the keeper has the request. Holds the calls that must follow it. */
  waiting: (() => void)[] | undefined;
}

interface State extends ContainerDeps {
  readonly host: Host;
  /** By container name, until they are acknowledged. */
  readonly attempts: Map<string, Attempt>;
  listener: DriverListener | undefined;
  /** Set if the node has Docker's client. */
  engine?: EngineHealth;
}

/** A node that restarts before a release is stored needs the attempt's files once more. */
const voidedFilesMs = 60_000;

/** Most nodes that have a runtime never use it. */
const load = () => import("./attempts.ts");

/**
 * Returns `container`, which uses the first runtime, and a driver for each runtime. They turn a
 * request into one for the keeper that runs the runtime's client.
 */
export function createContainerDrivers(
  deps: ContainerDeps,
  host: Host,
  runtimes: readonly Runtime[],
): readonly Driver[] {
  const [first] = runtimes;
  if (first === undefined) return [];
  const state: State = { ...deps, host, attempts: new Map(), listener: undefined };
  deps.runner.listen(
    {
      started: (...report) => state.listener?.started(...report),
      ended: (id, attempt, end) =>
        void conclude(state, id, attempt, end).then((own) => tell(state, { id, attempt }, own)),
      voided(id, attempt, reason) {
        forget(state, id, attempt);
        state.listener?.voided(id, attempt, reason);
      },
    },
    (id, attempt) => state.attempts.has(containerName(host, id, attempt)),
  );
  const docker = runtimes.find(({ name }) => name === "docker");
  if (docker)
    state.engine = createEngineHealth(deps.clock, host, docker, () => engineChanged(state));
  function recovered(): void {
    void state.engine?.check();
    if (existsSync(host.directory)) void sweep(state, runtimes);
  }
  return [
    { ...driverOf(state, first), name: "container", recovered },
    ...runtimes.map((runtime) => driverOf(state, runtime)),
  ];
}

function driverOf(state: State, runtime: Runtime): Driver {
  const { runner, clock, host, attempts } = state;
  const find = (id: TaskId, attempt: number) => attempts.get(containerName(host, id, attempt));
  return {
    name: runtime.name,
    traits: { isLocal: true, usesDirectory: true, isDurable: true, takesSecrets: true },
    fingerprint() {
      const problem = engineOf(state, runtime)?.problem();
      return problem === undefined ? {} : { problem };
    },
    listen(listener) {
      state.listener = listener;
    },
    launch: (request) => void launch(state, runtime, request),
    async recover({ id, attempt }) {
      const own = find(id, attempt) ?? {
        id,
        attempt,
        runtime,
        isRunning: true,
        waiting: undefined,
      };
      attempts.set(containerName(host, id, attempt), own);
      const facts = await runner.inquire(id, attempt);
      if (facts.kind !== "running") own.isRunning = false;
      if (facts.kind === "voided") forget(state, id, attempt);
      if (facts.kind !== "ended") return facts;
      const end = await conclude(state, id, attempt, facts.end);
      return isEngineFault(own, end) ? { kind: "voided" } : { ...facts, end };
    },
    stop(id, attempt, graceMs) {
      if (find(id, attempt)?.waiting === undefined) return runner.stop(id, attempt, graceMs);
      const reason = "the attempt was stopped before it started";
      endUnstarted(state, { id, attempt }, { cause: "stopped", at: clock.now(), reason });
    },
    extend(id, attempt, leaseMs) {
      const leftMs = countdown(clock, leaseMs);
      const waiting = find(id, attempt)?.waiting;
      if (waiting === undefined) runner.extend(id, attempt, leaseMs);
      else waiting.push(() => runner.extend(id, attempt, leftMs()));
    },
    acknowledge(id, attempt) {
      runner.acknowledge(id, attempt);
      forget(state, id, attempt);
    },
    usage: (id, attempt) => runner.usage(id, attempt),
    ...entranceOf(state, runtime),
  };
}

/** Apptainer cannot enter a container, so there, and after the end, `exec` gets a new one. */
function entranceOf(
  state: State,
  runtime: Runtime,
): Pick<Driver, "enter" | "isIsolated" | "hasExited"> {
  const { host, clock, log } = state;
  const isIsolated = runtime.name !== "apptainer";
  return {
    isIsolated,
    hasExited: async ({ id, attempt }) =>
      (await load()).hasExited(host, containerName(host, id, attempt)),
    async enter(request, running, signal) {
      const { enter, prepare, discard } = await load();
      if (running && isIsolated)
        return enter(host, runtime, request, containerName(host, running.id, running.attempt));
      const name = containerName(host, request.id, request.attempt);
      const remove = (): void =>
        void discard(host, name).catch((error: unknown) =>
          log.warn("could not remove a container's files", { name, error }),
        );
      signal.addEventListener("abort", () => clock.after(voidedFilesMs, remove));
      return prepare(host, runtime, request);
    },
  };
}

async function launch(state: State, runtime: Runtime, request: DriverRequest): Promise<void> {
  const { runner, clock, host, attempts } = state;
  const name = containerName(host, request.id, request.attempt);
  if (attempts.has(name)) return;
  const own: Attempt = {
    id: request.id,
    attempt: request.attempt,
    runtime,
    isRunning: true,
    waiting: [],
  };
  attempts.set(name, own);
  const leftMs = request.leaseMs === undefined ? undefined : countdown(clock, request.leaseMs);
  try {
    const run = await (await load()).prepare(host, runtime, request);
    const { waiting } = own;
    if (waiting === undefined) return await (await load()).discard(host, name);
    own.waiting = undefined;
    runner.launch({ ...run, ...(leftMs && { leaseMs: leftMs() }) });
    for (const call of waiting) call();
  } catch (error) {
    const reason = (error as Error).message;
    if (own.waiting)
      endUnstarted(state, request, { cause: "unstartable", at: clock.now(), reason });
  }
}

/** A lease counts from the call that gave it, however long the preparation takes. */
function countdown(clock: Clock, leaseMs: number): () => number {
  const untilMs = clock.monotonic() + leaseMs;
  return () => Math.max(0, untilMs - clock.monotonic());
}

function endUnstarted(state: State, run: Pick<DriverRequest, "id" | "attempt">, end: RunEnd): void {
  const own = state.attempts.get(containerName(state.host, run.id, run.attempt));
  if (own !== undefined) Object.assign(own, { waiting: undefined, isRunning: false });
  state.clock.after(0, () => void tell(state, run, end));
}

function engineOf({ engine }: State, { name }: Runtime): EngineHealth | undefined {
  return name === "docker" ? engine : undefined;
}

/** A container may outlive its engine, so its task waits for that to return. */
function engineChanged({ engine, attempts, listener }: State): void {
  const problem = engine?.problem();
  const status = problem === undefined ? "" : `its container may still be running, but ${problem}`;
  for (const { id, attempt, runtime, isRunning } of attempts.values()) {
    if (isRunning && runtime.name === "docker")
      listener?.jobChanged(id, attempt, { id: "", status });
  }
  listener?.problemChanged?.();
}

/** The client's words for an engine that is down, or went down during the call. */
const unreachable = /connect to the docker|error during connect|: (?:unexpected )?EOF\.?(?: |$)/i;

function isEngineFault({ runtime }: Attempt, { cause, reason = "" }: RunEnd): boolean {
  return (
    runtime.name === "docker" &&
    cause === "unstartable" &&
    unreachable.test(reason) &&
    !/Error response from daemon/.test(reason)
  );
}

/** A command that the engine's absence kept from starting has not failed, and waits again. */
async function tell(
  state: State,
  { id, attempt }: Pick<Attempt, "id" | "attempt">,
  end: RunEnd,
): Promise<void> {
  const own = state.attempts.get(containerName(state.host, id, attempt));
  const isSuspect = own && (end.cause === "unstartable" || end.cause === "lost");
  const problem = isSuspect ? await engineOf(state, own.runtime)?.check() : undefined;
  const isVoid = own && ((problem && end.cause === "unstartable") || isEngineFault(own, end));
  if (!isVoid) return state.listener?.ended(id, attempt, end);
  state.listener?.voided(id, attempt, problem ?? end.reason ?? "");
  state.clock.after(voidedFilesMs, () => forget(state, id, attempt));
}

/** Never rejects: without the attempt's files, the client's end is all that is known. */
async function conclude(state: State, id: TaskId, attempt: number, end: RunEnd): Promise<RunEnd> {
  const name = containerName(state.host, id, attempt);
  const own = state.attempts.get(name);
  if (own === undefined) return end;
  own.isRunning = false;
  try {
    return await (await load()).conclude(state.host, own.runtime, name, end);
  } catch (error) {
    state.log.warn("could not read a container's report", { task: id, error });
    return end;
  }
}

function forget({ host, attempts, log }: State, id: TaskId, attempt: number): void {
  const name = containerName(host, id, attempt);
  if (!attempts.delete(name)) return;
  load()
    .then(({ discard }) => discard(host, name))
    .catch((error: unknown) => log.warn("could not remove a container's files", { name, error }));
}

/** Finds what a reboot or a failed teardown has left. The node does not wait for it. */
async function sweep({ host, attempts, log }: State, runtimes: readonly Runtime[]): Promise<void> {
  const warn = (error: unknown): void => log.warn("could not remove stray containers", { error });
  const isRunning = (name: string): boolean => attempts.get(name)?.isRunning === true;
  const { discardOthers, removeStrays } = await load();
  await discardOthers(host, (name) => attempts.has(name)).catch(warn);
  for (const runtime of runtimes) {
    const names = (await removeStrays(host, runtime, isRunning).catch(warn)) ?? [];
    if (names.length > 0) log.info("removed stray containers", { runtime: runtime.name, names });
  }
}
