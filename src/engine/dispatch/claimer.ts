import { backoffMs } from "../../core/backoff.ts";
import type { TaskId } from "../../core/ids.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { claimableAt } from "../../core/task/claimable-at.ts";
import type { Secrets } from "../access/secrets.ts";
import type { Tokens } from "../access/tokens.ts";
import type { Resettable } from "../base/lifecycle.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { ChangeResult, Decisions } from "../consensus/decisions.ts";
import { isOnlyVoter } from "../consensus/only-voter.ts";
import type { Drivers } from "../drivers/drivers.ts";
import { makeDirectory, planAttempt, type AttemptPlan } from "../execution/attempt-plan.ts";
import { hasNewestCheckpoint, mayHaveSaved } from "../execution/newest-checkpoint.ts";
import type { Runs } from "../execution/runs.ts";
import type { Prepared } from "../execution/start-hooks.ts";
import type { Worker, Workers } from "../execution/workers.ts";
import type { MakeRoom } from "../files/make-room.ts";
import type { Members } from "../membership/members.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { LiveTask, Replica } from "../replica/replica.ts";
import type { TypeVersions } from "../replica/type-versions.ts";
import type { GpuCap } from "./gpu-cap.ts";
import type { Picker } from "./picker.ts";

interface ClaimerDeps {
  readonly makeRoom: MakeRoom;
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly secrets: Secrets;
  readonly tokens: Tokens;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly members: Members;
  readonly decisions: Decisions;
  readonly workers: Workers;
  readonly drivers: Drivers;
  readonly runs: Runs;
  readonly picker: Picker;
  readonly gpuCap: GpuCap;
  readonly typeVersions: TypeVersions;
}

/**
 * A claim that gets no response ties up a worker for seconds. Back off, so that other tasks can use
 * the worker in between.
 */
const undecidedBackoffMs = { first: 1_000, growth: 4, max: 60_000 };
const undecidedMax = 1_000;

export interface Claimer extends Resettable {
  /**
   * Claims the task's next attempt for this node, and starts it. The worker is reserved at once,
   * and released if the claim fails. Returns false if the attempt cannot be started now.
   */
  take(task: LiveTask, worker: Worker): boolean;
}

interface State {
  readonly deps: ClaimerDeps;
  /** Tasks whose last claim was undecided, with the number of such claims in a row. */
  readonly undecided: Map<TaskId, number>;
  /** The number of times that the store was reloaded, which frees all workers. */
  reloads: number;
}

export function createClaimer(deps: ClaimerDeps): Claimer {
  const state: State = { deps, undecided: new Map(), reloads: 0 };
  return {
    take: (task, worker) => takeTask(state, task, worker),
    reset: () => void (state.reloads += 1),
  };
}

function takeTask(state: State, task: LiveTask, worker: Worker): boolean {
  const { deps, reloads } = state;
  const { options, workers, decisions } = deps;
  const planned = task.working;
  const { value } = planned.decided;
  const claim = planAttempt(deps, task, value.n + 1, worker);
  if (claim === undefined) return false;
  workers.occupy(worker, task.id, claim.journal.reserved);
  // No other node can decide a claim, so prepare the directory while the claim is being written.
  const isSingleVoter = isOnlyVoter(options.nodeId, task.working);
  const directory = isSingleVoter ? makeDirectory(deps, claim) : undefined;
  const decided = decisions.decide(task, {
    command: { kind: "claim", by: options.nodeId, rev: value.rev, n: claim.attempt },
    notBefore: claimableAt(task.working, deps.members.time),
    more: claim.operations,
  });
  decided.then(
    (result) => {
      // Recovery has taken over, and the worker may have a newer claim on the same task.
      if (state.reloads !== reloads) return;
      if (result.kind !== "undecided") state.undecided.delete(task.id);
      if (isWon(result)) deps.runs.launch(claim, directory ?? prepare(deps, claim, planned));
      else onClaimFailed(state, claim, result);
    },
    // No cleanup is needed: worker assignments are reloaded when the store recovers.
    (error: unknown) => deps.ports.log.warn("could not store a claim", { task: task.id, error }),
  );
  return true;
}

function prepare(deps: ClaimerDeps, claim: AttemptPlan, planned: TaskRecord): Promise<Prepared> {
  if (!mayHaveSaved(planned)) return makeDirectory(deps, claim);
  return hasNewestCheckpoint(deps, claim.task, planned).then((isNewest) =>
    isNewest ? makeDirectory(deps, claim) : { kind: "unstarted" },
  );
}

function isWon(result: ChangeResult): boolean {
  return result.kind === "decided" && result.applied;
}

function onClaimFailed(state: State, { task, worker }: AttemptPlan, result: ChangeResult): void {
  const { picker, gpuCap, replica } = state.deps;
  gpuCap.pause({ owner: replica.rows.ownerOf(task.working), needs: task.working.decided.spec });
  state.deps.workers.release(worker, task.id);
  if (result.kind === "decided") picker.reconsider(task.id);
  else if (result.kind === "undecided") picker.postpone(task.id, nextBackoffMs(state, task.id));
  else if (result.kind !== "collected") picker.postpone(task.id);
  picker.refill();
}

function nextBackoffMs({ undecided }: State, id: TaskId): number {
  // Bound the map: other nodes may have claimed many of these tasks since.
  if (undecided.size >= undecidedMax) undecided.clear();
  const waits = undecided.get(id) ?? 0;
  undecided.set(id, waits + 1);
  return backoffMs(undecidedBackoffMs, waits);
}
