import { isLive, type ProcessStat } from "../../contract/proc/stat.ts";
import type { RunTable } from "../run-table.ts";
import { startTicksOf, type Run } from "../run.ts";
import {
  childrenOf,
  createChildrenReader,
  isStill,
  listProcesses,
  nonceOf,
  readProcess,
  sharedNoncePrefix,
  withDescendants,
  userOf,
} from "./processes.ts";

/** Finds the processes of a run, wherever they went. */
export interface ProcessScan {
  /**
   * Whether anything of a run may have outlived its command, at the price of a few system calls:
   * by then whatever it left is a child of the keeper, or below one.
   */
  mayHaveLeftBehind(run: Run): boolean;
  /** All that is alive of it, the command included, at the price of a walk through `/proc`. */
  survivors(run: Run): Survivors;
  /** Its live processes, for measuring. May miss one, but usually reads only the run's own. */
  members(run: Run): readonly ProcessStat[];
  /** What carries the nonce of one of these runs, at the price of one walk for all of them. */
  marked(runs: readonly Run[]): readonly number[];
  /** Keeps other runs from killing the orphans that this run may have left, unmarked ones too. */
  spare(run: Run): void;
  /** This orphan has ended. */
  forget(pid: number): void;
}

export interface Survivors {
  readonly processes: readonly ProcessStat[];
  /** Else one that may be of it ended while it was looked at, and may have left one not seen. */
  readonly areAll: boolean;
}

/** `adoptsOrphans`: whether orphans come to the keeper, so that its children are all there is. */
export function createProcessScan(
  { byPid, liveByNonce }: RunTable,
  keeperPid: number,
  adoptsOrphans: boolean,
  isHelper: (pid: number) => boolean,
): ProcessScan {
  const spared = new Set<number>();
  const isOfNoRun = (pid: number): boolean => isHelper(pid) || spared.has(pid);
  const readChildren = adoptsOrphans ? createChildrenReader(keeperPid) : undefined;

  /** Undefined: it ended before it could be told. */
  function belongs(run: Run, process: ProcessStat): boolean | undefined {
    if (process.pid === run.pid) {
      return run.isChild ? run.exit === undefined : process.startTicks === run.startTicks;
    }
    if (byPid.has(process.pid) || process.startTicks < (run.startTicks ?? 0)) return false;
    if (isOfNoRun(process.pid)) return false;
    if (isInGroup(run, process)) return true;
    if (run.control !== undefined) return false;
    const nonce = nonceOf(process.pid);
    if (nonce !== undefined && nonce === run.nonce) return true;
    if (nonce === undefined && !isStill(process)) return undefined;
    return (
      run.isChild && process.parent === keeperPid && isOrphanOf(run, process, nonce, liveByNonce)
    );
  }

  /** An ended child stays until it is reaped; what it left was a child too before it ended. */
  function mayHaveLeftBehind(run: Run): boolean {
    if (readChildren === undefined) return true;
    const dead = new Set<number>();
    for (let before = -1; dead.size > before;) {
      before = dead.size;
      for (const pid of readChildren()) {
        if (pid === run.pid || byPid.has(pid) || isOfNoRun(pid) || dead.has(pid)) continue;
        const nonce = nonceOf(pid);
        const orphan = readProcess(pid);
        if (orphan === undefined || !isLive(orphan)) dead.add(pid);
        else if (isOrphanOf(run, orphan, nonce, liveByNonce)) return true;
      }
    }
    return false;
  }

  const scan: ProcessScan = {
    mayHaveLeftBehind,
    members(run) {
      if (run.isGone) return [];
      if (readChildren === undefined || !run.isChild) return scan.survivors(run).processes;
      const isOthers = (pid: number) => pid !== run.pid && (byPid.has(pid) || isOfNoRun(pid));
      const children = readChildren().filter((pid) => !isOthers(pid));
      return treesOf(run, children);
    },
    survivors: (run) => survivorsOf(run, keeperPid, belongs, mayHaveLeftBehind),
    marked,
    spare(run) {
      const children = readChildren?.().filter((pid) => !isOfNoRun(pid) && !byPid.has(pid)) ?? [];
      for (const orphan of children.flatMap((pid) => readProcess(pid) ?? []))
        if (mayBeOf(run, orphan, liveByNonce)) spared.add(orphan.pid);
    },
    forget: (pid) => void spared.delete(pid),
  };
  return scan;
}

function survivorsOf(
  run: Run,
  keeperPid: number,
  belongs: (run: Run, process: ProcessStat) => boolean | undefined,
  mayHaveLeftBehind: ProcessScan["mayHaveLeftBehind"],
): Survivors {
  const { processes, isWhole } = listProcesses();
  const living = processes.filter((process) => isLive(process) && process.pid !== keeperPid);
  const roots: ProcessStat[] = [];
  const untold: ProcessStat[] = [];
  for (const process of living) {
    const belongsTo = belongs(run, process);
    if (belongsTo === true) roots.push(process);
    else if (belongsTo === undefined) untold.push(process);
  }
  const isConclusive = isWhole && (untold.length === 0 || !mayBeOrphans(untold, living));
  // On a busy machine no walk may be conclusive, but the keeper's own list of children is.
  const areAll = isConclusive || (run.isChild && !mayHaveLeftBehind(run));
  return { processes: withDescendants(roots, living), areAll };
}

function marked(runs: readonly Run[]): readonly number[] {
  if (runs.length === 0) return [];
  const nonces = new Set<string | undefined>(runs.map(({ nonce }) => nonce));
  return listProcesses()
    .processes.map(({ pid }) => pid)
    .filter((pid) => nonces.has(nonceOf(pid)));
}

/** An orphan that has shed both marks is not counted: it could get the wrong run killed. */
function isKnownToBelong(run: Run, process: ProcessStat): boolean {
  if (process.pid === run.pid) return run.exit === undefined;
  return isInGroup(run, process) || nonceOf(process.pid) === run.nonce;
}

function mayBeOf(run: Run, orphan: ProcessStat, liveByNonce: RunTable["liveByNonce"]): boolean {
  const isOthers = [...liveByNonce.values()].some(
    (other) => other !== run && isKnownToBelong(other, orphan),
  );
  return !isOthers && candidatesFor(orphan, run, liveByNonce).includes(run);
}

/** The children of the keeper that belong to the run, with their descendants. */
function treesOf(run: Run, children: readonly number[]): readonly ProcessStat[] {
  const roots = children
    .flatMap((pid) => readProcess(pid) ?? [])
    .filter((process) => isLive(process) && isKnownToBelong(run, process));
  const found = new Map(roots.map((root) => [root.pid, root]));
  for (const parent of found.values()) {
    for (const pid of childrenOf(parent)) {
      const child = readProcess(pid);
      if (child !== undefined && isLive(child)) found.set(pid, child);
    }
  }
  return [...found.values()];
}

/**
 * Whether a child of the keeper that is no command is the run's: by the nonce it carries or the
 * group it is in. One that shed both may be of any run that began before it; the last of those to
 * end takes it along.
 */
function isOrphanOf(
  run: Run,
  orphan: ProcessStat,
  nonce: string | undefined,
  liveByNonce: RunTable["liveByNonce"],
): boolean {
  if (run.control !== undefined || nonce?.startsWith(sharedNoncePrefix) === true) {
    return isInGroup(run, orphan);
  }
  const owner = nonce === undefined ? undefined : liveByNonce.get(nonce);
  if (owner !== undefined) return owner === run;
  if (isInGroup(run, orphan)) return true;
  const candidates = candidatesFor(orphan, run, liveByNonce);
  for (const other of candidates) {
    if (other === run) continue;
    if (isInGroup(other, orphan) || (startTicksOf(other) ?? 0) <= orphan.startTicks) return false;
  }
  return candidates.includes(run);
}

/** The live runs of the orphan's user. If there is none, as after `sudo`, all live runs. */
function candidatesFor(
  orphan: ProcessStat,
  run: Run,
  liveByNonce: RunTable["liveByNonce"],
): readonly Run[] {
  const all = [run, ...liveByNonce.values()].filter(
    (each) => each === run || (each.isChild && !each.isGone),
  );
  if (run.userId === undefined) return all;
  const userId = userOf(orphan.pid);
  const own = all.filter((each) => each.userId === userId);
  return own.length > 0 ? own : all;
}

/**
 * Whether one of them may have lost its parent, which else answers for it: what a run started is
 * the run's, and what another process started is not. Orphans go to the keeper, which is not among
 * the living here, or to a process outside of all sessions that a run can be in.
 */
function mayBeOrphans(untold: readonly ProcessStat[], living: readonly ProcessStat[]): boolean {
  const sessions = new Map(living.map(({ pid, session }) => [pid, session]));
  return untold.some(({ parent, session }) => sessions.get(parent) !== session);
}

/** Group numbers are pids, so they come back; a session keeps the groups of two keepers apart. */
export function isInGroup(run: Run, { group, session }: ProcessStat): boolean {
  return run.pid > 0 && group === run.pid && session === run.session;
}
