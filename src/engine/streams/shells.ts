// Makes the directories that keep the shells of tasks apart, and removes those for sockets.

import type { Person } from "../../core/access/owner.ts";
import { isInContainer } from "../../core/driver/choice.ts";
import { BlanketError } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import type { ShellPlaces } from "../../core/stream/shell-variables.ts";
import { hasCallersEnvironment } from "../../core/task/sealed-environment.ts";
import { createPeriodic, type Loop } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import { accountOf } from "../execution/person.ts";
import type { Run, Runs } from "../execution/runs.ts";
import { historyOf, socketsOf } from "../execution/shell-places.ts";
import type { Prepared, StartHooks } from "../execution/start-hooks.ts";
import type { Replica } from "../replica/replica.ts";

interface ShellsDeps {
  readonly ports: Pick<EnginePorts, "accounts" | "clock" | "log" | "shellDirectories">;
  readonly replica: Replica;
  readonly runs: Runs;
  readonly startHooks: StartHooks;
}

export interface Shells extends Loop {
  /**
   * Makes the directories of the `exec` with this id, and keeps them until `signal` aborts.
   * @throws STREAM_REFUSED
   */
  enter(
    target: { readonly record: TaskRecord; readonly run: Run | undefined },
    execId: TaskId,
    signal: AbortSignal,
  ): Promise<ShellPlaces | undefined>;
}

/** Far below the days after which a cleaner of /tmp takes a directory for unused. */
const refreshMs = 3_600_000;

interface State extends ShellsDeps {
  /** The number of attempts and commands that use each directory for sockets. */
  readonly users: Map<string, { readonly count: number; readonly person: Person }>;
  /** The directories among those that an attempt uses. */
  readonly ofAttempts: Set<string>;
}

export function createShells(deps: ShellsDeps): Shells {
  const { ports, runs, startHooks } = deps;
  const state: State = { ...deps, users: new Map(), ofAttempts: new Set() };
  const refresher = createPeriodic(ports.clock, refreshMs, async () => {
    for (const [sockets, { person }] of state.users)
      await make(state, { sockets }, person).catch(warner(state));
  });

  startHooks.add(
    ({ task, plan: { places } }) => places && prepare(state, places, task.working.decided.spec),
  );
  runs.onFinish((id, attempt) => {
    const sockets = state.ofAttempts.size > 0 ? socketsOf(ports, id, attempt) : undefined;
    if (sockets !== undefined && state.ofAttempts.delete(sockets)) release(state, sockets);
  });

  return {
    start() {
      if (ports.shellDirectories === undefined) return;
      inherit(state, ports.shellDirectories.listSockets());
      refresher.start();
    },
    stop: refresher.stop,
    async enter({ record, run }, execId, signal) {
      const { spec } = record.decided;
      if (isInContainer(spec)) return undefined;
      // In an ended task, the shared server could lend the command the GPUs of another task.
      const own = run ? socketsOf(ports, run.id, run.attempt) : socketsOf(ports, execId, 1);
      const sockets = own !== undefined && (!run || state.ofAttempts.has(own)) ? own : undefined;
      const history = run && hasCallersEnvironment(spec) ? undefined : historyOf(ports, spec);
      const places = { sockets, history };
      if (sockets !== undefined) use(state, sockets, spec);
      await make(state, places, spec).finally(() => {
        if (sockets === undefined) return;
        if (signal.aborted) release(state, sockets);
        else signal.addEventListener("abort", () => release(state, sockets));
      });
      return places;
    },
  };
}

async function prepare(state: State, places: ShellPlaces, person: Person): Promise<Prepared> {
  if (places.sockets !== undefined) useForAttempt(state, places.sockets, person);
  try {
    await make(state, places, person);
    return { kind: "ready" };
  } catch (error) {
    return { kind: "failed", reason: errorMessage(error) };
  }
}

/** Most commands never use the directories, so a full or read-only disk does not stop them. */
async function make(state: State, places: ShellPlaces, person: Person): Promise<void> {
  try {
    await state.ports.shellDirectories?.make(places, await accountOf(state.ports, person));
  } catch (error) {
    if (!(error instanceof BlanketError) || error.code !== "STORE_UNAVAILABLE") throw error;
    warner(state)(error);
  }
}

/** Keeps the directories of the attempts that have outlived the last daemon. */
function inherit(state: State, found: readonly string[]): void {
  const running = new Map(
    state.runs.all().map(({ id, attempt }) => [socketsOf(state.ports, id, attempt), id]),
  );
  for (const sockets of found) {
    const id = running.get(sockets);
    if (id) useForAttempt(state, sockets, state.replica.live(id)?.working.decided.spec ?? {});
    else if (!state.users.has(sockets)) remove(state, sockets);
  }
}

function useForAttempt(state: State, sockets: string, person: Person): void {
  if (!state.ofAttempts.has(sockets)) use(state, sockets, person);
  state.ofAttempts.add(sockets);
}

function use({ users }: State, sockets: string, person: Person): void {
  users.set(sockets, { count: (users.get(sockets)?.count ?? 0) + 1, person });
}

function release(state: State, sockets: string): void {
  const used = state.users.get(sockets);
  if (used && used.count > 1)
    return void state.users.set(sockets, { ...used, count: used.count - 1 });
  state.users.delete(sockets);
  remove(state, sockets);
}

function remove(state: State, sockets: string): void {
  state.ports.shellDirectories?.removeSockets(sockets).catch(warner(state));
}

function warner({ ports }: State): (error: unknown) => void {
  return (error) =>
    ports.log.warn("could not maintain a directory for tmux, screen or a shell's history", {
      error,
    });
}
