import type { TaskId } from "../../core/ids.ts";
import type { JournalEntry } from "../../core/journal.ts";
import { isClaimedBy } from "../../core/register/value.ts";
import { sleep } from "../../core/sleep.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import type { Decisions } from "../consensus/decisions.ts";
import type { Leases } from "../consensus/leases.ts";
import type { Completer } from "../dispatch/complete.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { ExternalRuns } from "../execution/external-runs.ts";
import type { Runs } from "../execution/runs.ts";
import type { UnrecordedTask, UnrecordedAttempts } from "../execution/unrecorded-attempts.ts";
import type { Workers } from "../execution/workers.ts";
import type { Replica } from "../replica/replica.ts";
import { recoverAttempt, recoverStray } from "./recover-attempt.ts";

interface RecoverUnrecordedDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly replica: Replica;
  readonly decisions: Decisions;
  readonly leases: Leases;
  readonly workers: Workers;
  readonly external: ExternalRuns;
  readonly unrecorded: UnrecordedAttempts;
  readonly runs: Runs;
  readonly picker: Picker;
  readonly completer: Completer;
}

/** The voters may be away; they are asked again after this, growing. */
const askAgainMs = { first: 500, most: 10_000 };

/**
 * Notes what this node has started of tasks of which its disk has no good record, or one from
 * before: others may have filled in what was damaged, and not have heard of the claim.
 */
export function noteUnrecorded(
  { replica, unrecorded }: RecoverUnrecordedDeps,
  journal: readonly (readonly [TaskId, number, JournalEntry])[],
): void {
  for (const [id, attempt, entry] of journal) {
    const value = replica.live(id)?.working.decided.value;
    const isOlder = value !== undefined && value.n < attempt;
    if (!isOlder && !replica.damaged.has(id)) continue;
    unrecorded.add(id, attempt, entry);
  }
}

/**
 * Has the voters of such a task say what stands, and finds out what became of its attempts. Nothing
 * is claimed of it before. To be called whenever there is a record of the task.
 */
export async function recoverUnrecorded(deps: RecoverUnrecordedDeps, id: TaskId): Promise<void> {
  const { unrecorded, ports } = deps;
  const starts = unrecorded.get(id);
  if (starts === undefined || starts.isAsked) return;
  starts.isAsked = true;
  let pauseMs = askAgainMs.first;
  while (!(await hasRecovered(deps, id, starts))) {
    await sleep(ports.clock, pauseMs);
    // Where the store was read anew this is told elsewhere.
    if (unrecorded.get(id) !== starts) return;
    pauseMs = Math.min(pauseMs * 2, askAgainMs.most);
  }
  if (unrecorded.get(id) !== starts) return;
  unrecorded.delete(id);
  deps.picker.reconsider(id);
}

/**
 * Whether an end that the keeper tells is of such an attempt. It is not taken yet: the keeper
 * remembers it until it is asked.
 */
export function isUnrecorded(
  { unrecorded, runs }: RecoverUnrecordedDeps,
  id: TaskId,
  attempt: number,
): boolean {
  return unrecorded.get(id)?.entries.has(attempt) === true && !runs.has(id, attempt);
}

/** False where voters, keeper or store don't answer now. */
async function hasRecovered(
  deps: RecoverUnrecordedDeps,
  id: TaskId,
  { entries }: UnrecordedTask,
): Promise<boolean> {
  const { replica, options, ports } = deps;
  try {
    if (!(await isReadUpTo(deps, id, Math.max(...entries.keys())))) return false;
    for (const [attempt, entry] of entries) {
      if (deps.runs.has(id, attempt)) continue;
      const task = replica.live(id);
      const value = task?.working.decided.value;
      const isOwn = isClaimedBy(value, options.nodeId) && value.n === attempt;
      if (task === undefined || !isOwn) await recoverStray(deps, id, attempt, entry);
      else await recoverAttempt(deps, task, new Map([[`${id}/${attempt}`, entry]]));
    }
    return true;
  } catch (error) {
    const reason = errorMessage(error);
    ports.log.warn("what became of an attempt is not known yet", { task: id, reason });
    return false;
  }
}

/** Whether the record knows of that attempt, or its voters do not either. */
async function isReadUpTo(
  { replica, decisions }: RecoverUnrecordedDeps,
  id: TaskId,
  attempt: number,
): Promise<boolean> {
  const task = replica.live(id);
  if (task === undefined || task.working.decided.value.n >= attempt) return true;
  const { kind } = await decisions.decide(task, { command: { kind: "read" } });
  return kind === "decided" || kind === "collected";
}
