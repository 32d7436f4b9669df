import { rmSync } from "node:fs";
import { join } from "node:path";

import type { RunName } from "../../contract/keeper/line-fields.ts";
import { attemptKey } from "../../core/store/journal.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Log } from "../../ports/log.ts";
import type { RunnerListener } from "../../ports/runner.ts";
import { attach, connectIfRunning, disconnect, ensure, sayRecovered } from "./connect.ts";
import {
  type AttemptState,
  furtherNames,
  readAttempts,
  unusedName,
  usualName,
} from "./keeper-directory.ts";
import { endKeeper, type KeeperProgram } from "./keeper-socket.ts";
import { createRunnerState, type RunnerState } from "./runner-state.ts";

/**
 * The keepers of one data directory. Usually there is one, in `keeper/`.
 *
 * A running keeper cannot change its version, limits or groups, and only it can collect its
 * children's exit codes. So an outdated keeper finishes its runs while a second keeper, in a
 * further directory, takes new attempts. When the outdated one is done, a new keeper replaces it in
 * `keeper/`, and the further keeper finishes its runs in turn.
 */
export interface KeeperPool {
  readonly clock: Clock;
  readonly log: Log;
  readonly program: KeeperProgram;
  readonly listener: RunnerListener;
  readonly usual: RunnerState;
  /** Excludes a keeper that is being retired. */
  keepers: readonly RunnerState[];
  /** The keeper that an earlier daemon gave each attempt to. Empty if it left only one keeper. */
  inherited: ReadonlyMap<string, RunnerState>;
  isStarted: boolean;
  isRecovered: boolean;
  /** The keeper that is being retired, and the end of that work. */
  retiring: { readonly keeper: RunnerState; readonly done: Promise<void> } | undefined;
  cancelCheck: (() => void) | undefined;
  /** A check is scheduled with the shortest delay. */
  isCheckUrgent: boolean;
}

/** Backoff between checks for a finished keeper. Each acknowledgement resets it. */
const checkDelayMs = { first: 100, max: 30_000 };

export function createKeeperPool(
  { clock, log }: Pick<KeeperPool, "clock" | "log">,
  program: KeeperProgram,
  listener: RunnerListener,
): KeeperPool {
  const usual = createRunnerState({ clock, log, listener }, program, usualName);
  return {
    clock,
    log,
    program,
    listener,
    usual,
    keepers: [usual],
    inherited: new Map(),
    isStarted: false,
    isRecovered: false,
    retiring: undefined,
    cancelCheck: undefined,
    isCheckUrgent: false,
  };
}

/** Waits for the connections to existing keepers. A new keeper starts in the background. */
export async function startPool(pool: KeeperPool): Promise<void> {
  if (pool.isStarted) return;
  pool.isStarted = true;
  const { usual, program } = pool;
  try {
    attach(usual);
    for (const name of furtherNames(program.dataDirectory)) add(pool, name);
    for (const keeper of pool.keepers) await connectIfRunning(keeper);
    if (usual.isOutdated && ![...attemptsOf(usual).values()].includes("running")) {
      await retire(pool, usual);
    }
    if (!usual.isOutdated) ensure(usual);
    ensure(currentKeeper(pool));
    if (pool.keepers.length > 1) pool.inherited = inheritedAttempts(pool);
    checkSoon(pool);
  } catch (error) {
    await stopPool(pool);
    throw error;
  }
}

export async function stopPool(pool: KeeperPool): Promise<void> {
  const { keepers, usual } = pool;
  pool.isStarted = false;
  pool.isRecovered = false;
  pool.cancelCheck?.();
  pool.isCheckUrgent = false;
  pool.keepers = [usual];
  pool.inherited = new Map();
  await Promise.all([...keepers.map(disconnect), pool.retiring?.done]);
}

/** The keeper for new attempts. Adds one if all are outdated. */
export function currentKeeper(pool: KeeperPool): RunnerState {
  const { keepers, retiring } = pool;
  const usable = keepers.filter(({ isOutdated }) => !isOutdated);
  const found = usable.find(({ link }) => link?.hello() !== undefined) ?? usable[0];
  if (found !== undefined) return found;
  const used = [...keepers.map(({ name }) => name), retiring?.keeper.name ?? usualName];
  const added = add(pool, unusedName(used));
  ensure(added);
  checkSoon(pool);
  return added;
}

/** The keeper that has the attempt, if one is known to. */
export function keeperOf(pool: KeeperPool, { id, attempt }: RunName): RunnerState | undefined {
  const key = attemptKey(id, attempt);
  const holder = pool.keepers.find(
    ({ held, unsettled }) => held.find(id, attempt) !== undefined || unsettled.has(key),
  );
  return holder ?? pool.keepers.find((keeper) => keeper === pool.inherited.get(key));
}

function add(pool: KeeperPool, name: string): RunnerState {
  const keeper = createRunnerState(pool, pool.program, name);
  keeper.isRecovered = pool.isRecovered;
  attach(keeper);
  pool.keepers = [...pool.keepers, keeper];
  return keeper;
}

function directoryOf({ program, name }: RunnerState): string {
  return join(program.dataDirectory, name);
}

function attemptsOf(keeper: RunnerState): ReadonlyMap<string, AttemptState> {
  return readAttempts(directoryOf(keeper), keeper.clock.now());
}

/** An inquiry leaves a trace in every journal, so the keeper that started the attempt must win. */
function inheritedAttempts({ keepers }: KeeperPool): ReadonlyMap<string, RunnerState> {
  const journals = keepers.map((keeper) => [keeper, attemptsOf(keeper)] as const);
  const inherited = new Map<string, RunnerState>();
  for (const wanted of ["acknowledged", "voided", "ended", "running"] as const) {
    for (const [keeper, attempts] of journals) {
      for (const [key, state] of attempts) if (state === wanted) inherited.set(key, keeper);
    }
  }
  return inherited;
}

/** Schedules the retirement of keepers that have finished. Does nothing if there is only one. */
export function checkSoon(pool: KeeperPool, delayMs = checkDelayMs.first): void {
  if (!pool.isStarted || pool.keepers.length === 1) return;
  const isUrgent = delayMs === checkDelayMs.first;
  // A steady stream of acknowledgements must not postpone the check for ever.
  if (isUrgent && pool.isCheckUrgent) return;
  pool.cancelCheck?.();
  pool.isCheckUrgent = isUrgent;
  pool.cancelCheck = pool.clock.after(delayMs, () => {
    pool.isCheckUrgent = false;
    void check(pool, delayMs);
  });
}

async function check(pool: KeeperPool, delayMs: number): Promise<void> {
  if (pool.retiring !== undefined) return;
  let nextMs = Math.min(2 * delayMs, checkDelayMs.max);
  try {
    const current = currentKeeper(pool);
    const finished = pool.keepers.find((keeper) => {
      const isKept = keeper === current || (keeper === pool.usual && !keeper.isOutdated);
      return !isKept && hasFinished(keeper);
    });
    if (finished !== undefined) {
      await retire(pool, finished);
      nextMs = checkDelayMs.first;
    }
  } catch (error) {
    pool.log.warn("failed to retire a keeper", { error });
  }
  if (!pool.isCheckUrgent) checkSoon(pool, nextMs);
}

/** Whether the keeper has no runs, and all of its outcomes are acknowledged. */
function hasFinished(keeper: RunnerState): boolean {
  const { held, inquiries, unsettled, isEnsuring } = keeper;
  if (isEnsuring || held.count() + inquiries.open().length + unsettled.size > 0) return false;
  if ([...attemptsOf(keeper).values()].every((state) => state === "acknowledged")) return true;
  // It has runs that this daemon never asked about. It may forget those that have ended.
  ensure(keeper);
  if (keeper.isRecovered) sayRecovered(keeper);
  return false;
}

/** Ends an idle keeper. Replaces it in the usual directory, or deletes its further directory. */
function retire(pool: KeeperPool, keeper: RunnerState): Promise<void> {
  const { usual, clock, log } = pool;
  const directory = directoryOf(keeper);
  const pid = keeper.link?.hello()?.pid;
  pool.keepers = pool.keepers.filter((each) => each !== keeper);

  async function work(): Promise<void> {
    await disconnect(keeper);
    try {
      const hasEnded = await endKeeper(clock, pool.program, keeper.name, pid);
      if (hasEnded && keeper !== usual) rmSync(directory, { recursive: true, force: true });
      log.info("retired a keeper that has finished its tasks", { directory, pid });
    } finally {
      if (keeper === usual && pool.isStarted) {
        usual.isRecovered = pool.isRecovered;
        attach(usual);
        pool.keepers = [usual, ...pool.keepers];
        ensure(usual);
      }
    }
  }

  const done = work()
    .catch((error: unknown) => log.warn("failed to retire a keeper", { directory, error }))
    .finally(() => {
      pool.retiring = undefined;
    });
  pool.retiring = { keeper, done };
  return done;
}
