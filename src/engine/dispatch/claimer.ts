import type { TaskId } from "../../core/ids.ts";
import { claimableAt } from "../../core/task/claimable-at.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { ChangeResult, Decisions } from "../consensus/decisions.ts";
import { isOnlyVoter } from "../consensus/only-voter.ts";
import { makeDirectory, planAttempt, type AttemptPlan } from "../execution/attempt-plan.ts";
import type { Runs } from "../execution/runs.ts";
import type { Worker, Workers } from "../execution/workers.ts";
import type { Members } from "../membership/members.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import type { Picker } from "./picker.ts";

interface ClaimerDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly decisions: Decisions;
  readonly workers: Workers;
  readonly runs: Runs;
  readonly picker: Picker;
}

/**
 * A claim that its voters do not answer keeps a worker for seconds: others get it for longer and
 * longer in between.
 */
const undecidedMs = { first: 1_000, growth: 4, most: 60_000 };
const undecidedMax = 1_000;

export interface Claimer {
  take(task: LiveTask, worker: Worker): boolean;
}

interface State {
  readonly deps: ClaimerDeps;
  /** Tasks whose last claim stayed undecided, with the backoff after it in milliseconds. */
  readonly undecided: Map<TaskId, number>;
}

export function createClaimer(deps: ClaimerDeps): Claimer {
  const state: State = { deps, undecided: new Map() };
  return { take: (task, worker) => takeTask(state, task, worker) };
}

/**
 * Has it decided that this node runs the next attempt of the task, and starts it. The worker is
 * taken from the first moment; it is given back where another node was faster. False where nothing
 * can be started now.
 */
function takeTask(state: State, task: LiveTask, worker: Worker): boolean {
  const { deps } = state;
  const { options, workers, decisions } = deps;
  const { value } = task.working.decided;
  const claim = planAttempt(deps, task, value.n + 1, worker);
  if (claim === undefined) return false;
  workers.occupy(worker, task.id);
  // Where nobody else can have it the directory is made while the claim is on its way to disk.
  const isLone = isOnlyVoter(options.nodeId, task.working);
  const directory = isLone ? makeDirectory(deps, claim) : undefined;
  const decided = decisions.decide(task, {
    command: { kind: "claim", by: options.nodeId, rev: value.rev, n: claim.attempt },
    notBefore: claimableAt(task.working, deps.members.time),
    more: claim.operations,
  });
  decided.then(
    (result) => {
      if (result.kind !== "undecided") state.undecided.delete(task.id);
      if (isWon(result)) deps.runs.launch(claim, directory ?? makeDirectory(deps, claim));
      else giveUp(state, claim, result);
    },
    // Who runs what is read anew once the store works again, the worker's task included.
    (error: unknown) => deps.ports.log.warn("a claim was not stored", { task: task.id, error }),
  );
  return true;
}

function isWon(result: ChangeResult): boolean {
  return result.kind === "decided" && result.applied;
}

function giveUp(state: State, { task, worker }: AttemptPlan, result: ChangeResult): void {
  const { picker } = state.deps;
  state.deps.workers.release(worker, task.id);
  if (result.kind === "decided") picker.reconsider(task.id);
  else if (result.kind === "undecided") picker.postpone(task.id, nextPauseMs(state, task.id));
  else if (result.kind !== "collected") picker.postpone(task.id);
  picker.pick();
}

function nextPauseMs({ undecided }: State, id: TaskId): number {
  // Others may have decided about many of them since.
  if (undecided.size >= undecidedMax) undecided.clear();
  const { first, growth, most } = undecidedMs;
  const before = undecided.get(id);
  const pauseMs = before === undefined ? first : Math.min(before * growth, most);
  undecided.set(id, pauseMs);
  return pauseMs;
}
