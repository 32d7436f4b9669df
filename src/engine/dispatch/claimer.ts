import type { TaskId } from "../../core/ids.ts";
import { claimableAt } from "../../core/task/claimable-at.ts";
import type { ChangeResult } from "../consensus/decisions.ts";
import { isOnlyVoter } from "../consensus/only-voter.ts";
import type { EngineContext } from "../context.ts";
import { makeDirectory, planAttempt, type AttemptPlan } from "../execution/attempt-plan.ts";
import type { Runs } from "../execution/runs.ts";
import type { Worker } from "../execution/workers.ts";
import type { LiveTask } from "../replica/replica.ts";
import type { Picker } from "./picker.ts";

/** What a claim is handed to. */
export interface ClaimerDeps {
  readonly context: EngineContext;
  readonly runs: Runs;
  picker(): Picker;
  /** Tasks that the last claim came to nothing for, and the pause in milliseconds after it. */
  readonly undecided: Map<TaskId, number>;
}

/**
 * A claim that its voters do not answer keeps a worker for seconds: others get it for longer and
 * longer in between.
 */
const undecidedMs = { first: 1_000, growth: 4, most: 60_000 };
const undecidedMax = 1_000;

/**
 * Has it decided that this node runs the next attempt of the task, and starts it. The worker is
 * taken from the first moment; it is given back where another node was faster. False where nothing
 * can be started now.
 */
export function takeTask(deps: ClaimerDeps, task: LiveTask, worker: Worker): boolean {
  const { context } = deps;
  const { options, workers, decisions } = context;
  const { value } = task.working.decided;
  const claim = planAttempt(context, task, value.n + 1, worker);
  if (claim === undefined) return false;
  workers.occupy(worker, task.id);
  // Where nobody else can have it the directory is made while the claim is on its way to disk.
  const isLone = isOnlyVoter(options.nodeId, task.working);
  const directory = isLone ? makeDirectory(context, claim) : undefined;
  const decided = decisions.decide(task, {
    command: { kind: "claim", by: options.nodeId, rev: value.rev, n: claim.attempt },
    notBefore: claimableAt(task.working, context.members.time),
    more: claim.operations,
  });
  decided.then(
    (result) => {
      if (result.kind !== "undecided") deps.undecided.delete(task.id);
      if (isWon(result)) deps.runs.launch(claim, directory ?? makeDirectory(context, claim));
      else giveUp(deps, claim, result);
    },
    // Who runs what is read anew once the store works again, the worker's task included.
    (error: unknown) => context.ports.log.warn("a claim was not stored", { task: task.id, error }),
  );
  return true;
}

function isWon(result: ChangeResult): boolean {
  return result.kind === "decided" && result.applied;
}

function giveUp(deps: ClaimerDeps, { task, worker }: AttemptPlan, result: ChangeResult): void {
  const picker = deps.picker();
  deps.context.workers.release(worker, task.id);
  if (result.kind === "decided") picker.reconsider(task.id);
  else if (result.kind === "undecided") picker.postpone(task.id, nextPauseMs(deps, task.id));
  else if (result.kind !== "collected") picker.postpone(task.id);
  picker.pick();
}

function nextPauseMs({ undecided }: ClaimerDeps, id: TaskId): number {
  // Others may have decided about many of them since.
  if (undecided.size >= undecidedMax) undecided.clear();
  const { first, growth, most } = undecidedMs;
  const before = undecided.get(id);
  const pauseMs = before === undefined ? first : Math.min(before * growth, most);
  undecided.set(id, pauseMs);
  return pauseMs;
}
