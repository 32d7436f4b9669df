import {
  announcedState,
  type Breaker,
  type BreakerInput,
  closedBreaker,
  isFailingOn,
  isTripped,
  quickMs,
  stepBreaker,
  waitMsOf,
} from "../../core/health/breaker.ts";
import { isFailure, isSuccess, marksOf, type Verdict } from "../../core/health/verdict.ts";
import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { Fence } from "../../core/membership/health.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { type Needs, needsOf } from "../../core/spec/needs.ts";
import { isSubmittedType } from "../../core/spec/submitted-file.ts";
import type { Loop } from "../base/lifecycle.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import { createTimer } from "../base/timer.ts";
import type { Workers } from "../execution/workers.ts";
import { isRemoteDriver } from "../membership/known-drivers.ts";
import type { Members } from "../membership/members.ts";
import type { Announce } from "../membership/membership-loop.ts";
import type { Replica } from "../replica/replica.ts";

export interface FencesDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly workers: Workers;
  readonly announce: Announce;
}

/** Keeps this node from taking the task types that keep failing on it, but not elsewhere. */
export interface Fences extends Loop {
  /** Whether this node may take such a task now. */
  admits(needs: Needs): boolean;
  /** Report this node's own attempts before their workers are freed. */
  observe(record: TaskRecord, verdict: Verdict): void;
  /** Forgets all failures. */
  clear(): void;
}

interface Entry {
  readonly breaker: Breaker;
  /** The version of the type that failed. */
  readonly digest: string | undefined;
  /** The needs of the last task that failed here. */
  readonly needs: Needs;
}

interface State {
  readonly deps: FencesDeps;
  /** By type, least recently changed first. */
  readonly entries: Map<string, Entry>;
  /** Calls `review` after a delay, unless it is due sooner anyway. */
  reviewIn(delayMs: number): void;
}

/** Nothing reports a changed type file or a trial that keeps running, so poll for them. */
const pollMs = 1_000;
const forgetAfterMs = 24 * 3_600_000;
/** Anti-entropy also delivers old results, which say nothing about the present. */
const verdictAgeMsMax = 60_000;

/** `pick` is called when a task that was refused may be admitted. */
export function createFences(deps: FencesDeps, pick: () => void): Fences {
  const { clock } = deps.ports;
  const timer = createTimer(clock);
  let dueAt = Infinity;
  const state: State = {
    deps,
    entries: new Map(),
    reviewIn(delayMs) {
      if (clock.monotonic() + delayMs >= dueAt) return;
      dueAt = clock.monotonic() + delayMs;
      timer.set(delayMs, () => {
        dueAt = Infinity;
        review(state);
        pick();
      });
    },
  };
  return {
    admits: (needs) => state.entries.size === 0 || admits(state, needs),
    observe: (record, verdict) => observe(state, record, verdict),
    clear() {
      state.entries.clear();
      review(state);
    },
    start() {},
    stop() {
      timer.clear();
      dueAt = -Infinity;
    },
  };
}

function admits(state: State, needs: Needs): boolean {
  const { deps } = state;
  const breaker = entryOf(state, needs.type)?.breaker;
  if (breaker === undefined || !isTripped(breaker)) return true;
  if (!hasAlternative(deps, breaker, needs)) return true;
  const waitMs = waitMsOf(breaker, deps.ports.clock.monotonic());
  if (waitMs === 0 && runningMs(deps, needs.type).every((ms) => ms >= quickMs)) return true;
  state.reviewIn(Math.min(waitMs || pollMs, pollMs));
  return false;
}

function otherRunners({ members, options }: FencesDeps, needs: Needs): readonly NodeId[] {
  return members.eligible(needs).filter((node) => node !== options.nodeId);
}

/** Whether another node can run the task, and is not known to fail it too. */
function hasAlternative(deps: FencesDeps, breaker: Breaker, needs: Needs): boolean {
  const isFenced = (node: NodeId): boolean =>
    deps.members.find(node)?.member.fences?.some(({ type }) => type === needs.type) === true;
  return otherRunners(deps, needs).some((node) => !isFailingOn(breaker, node) && !isFenced(node));
}

/** For how long each of this node's attempts of the type has run; 0 if it has not started yet. */
function runningMs({ workers, replica, ports }: FencesDeps, type: string): readonly number[] {
  return workers.list().flatMap(({ task }) => {
    const record = task === undefined ? undefined : replica.live(task)?.working;
    if (record?.decided.spec.type !== type) return [];
    const startedAt = record.started[record.decided.value.n]?.at;
    return startedAt === undefined ? 0 : ports.clock.now() - startedAt;
  });
}

/** A changed type starts afresh, because the change may be the fix. */
function entryOf({ deps, entries }: State, type: string): Entry | undefined {
  const entry = entries.get(type);
  if (entry === undefined) return undefined;
  const { failures, failedAt } = entry.breaker;
  const isOld = failures > 0 && deps.ports.clock.monotonic() - failedAt > forgetAfterMs;
  if (!isOld && entry.digest === deps.ports.types.lookup(type)?.digest) return entry;
  entries.delete(type);
  return undefined;
}

function observe(state: State, record: TaskRecord, verdict: Verdict): void {
  const { deps, entries } = state;
  const { spec } = record.decided;
  if (deps.options.fencing === false) return;
  // Unrelated files share a name, and nobody's mistakes may keep another's tasks off a node.
  if (isSubmittedType(spec.type)) return;
  if (verdict.outcome.kind === "success" && !entries.has(spec.type)) return;
  // A job that ran on another machine, or was rejected by one, says nothing about this node.
  if (isRemoteDriver(deps, spec.driver)) return;
  const input = inputFor(deps, record, verdict);
  if (input !== undefined) apply(state, needsOf(spec), input);
}

function inputFor(
  deps: FencesDeps,
  record: TaskRecord,
  verdict: Verdict,
): BreakerInput | undefined {
  const { node, attempt, outcome } = verdict;
  const hasFailed = isFailure(record, outcome);
  if (!hasFailed && !isSuccess(record, verdict)) return undefined;
  if (node !== deps.options.nodeId) {
    if (deps.members.time() - outcome.at > verdictAgeMsMax) return undefined;
    if (hasFailed) return { kind: "failed-elsewhere", node };
    return { kind: "succeeded-elsewhere", node, marks: marksOf(record) };
  }
  const ranMs = outcome.at - (record.started[attempt]?.at ?? outcome.at);
  if (!hasFailed || ranMs >= quickMs) return { kind: "ran-here" };
  // No other node can show whether the task or this node is at fault.
  if (otherRunners(deps, needsOf(record.decided.spec)).length === 0) return undefined;
  return { kind: "failed-here", marks: marksOf(record) };
}

function apply(state: State, needs: Needs, input: BreakerInput): void {
  const { entries } = state;
  const { clock, types } = state.deps.ports;
  const { type } = needs;
  const entry = entryOf(state, type);
  const before = entry?.breaker ?? closedBreaker;
  const breaker = stepBreaker(before, input, clock.monotonic());
  entries.delete(type);
  if (breaker !== undefined) {
    const failed = input.kind === "failed-here" ? needs : (entry?.needs ?? needs);
    entries.set(type, { breaker, digest: types.lookup(type)?.digest, needs: failed });
  }
  const [oldest] = entries.keys();
  if (oldest !== undefined && entries.size > limits.breakersMax) entries.delete(oldest);

  const after = breaker ?? closedBreaker;
  logChange(state.deps, type, before, after);
  if (isTripped(before) || isTripped(after)) state.reviewIn(0);
}

function logChange({ ports }: FencesDeps, type: string, before: Breaker, after: Breaker): void {
  const { clock, log } = ports;
  if (after.isFenced && after.until !== before.until) {
    const seconds = Math.round(waitMsOf(after, clock.monotonic()) / 1_000);
    const facts = { type, failures: after.failures, seconds };
    log.warn("leaving a task type to other nodes, because it fails only here", facts);
  } else if (before.isFenced && !after.isFenced) log.info("taking a task type again", { type });
}

/** Brings the breakers up to date with the time that has passed, and announces them. */
function review(state: State): void {
  const { deps, entries } = state;
  const { session, ports } = deps;
  const now = ports.clock.monotonic();
  const fences: Fence[] = [];
  for (const [type, { breaker, needs }] of Array.from(entries)) {
    if (!isTripped(breaker) || entryOf(state, type) === undefined) continue;
    const sinceMs = now - breaker.failedAt;
    const hasSurvived = runningMs(deps, type).some((ms) => ms >= quickMs && ms <= sinceMs + 1);
    if (hasSurvived) {
      apply(state, needs, { kind: "ran-here" });
      continue;
    }
    const shown = announcedState(breaker, now);
    if (shown === undefined) continue;
    state.reviewIn(pollMs);
    if (shown === "holding" && !hasAlternative(deps, breaker, needs)) continue;
    const until = Math.round(ports.clock.now() + breaker.until - now);
    const fence = { type, state: shown, failures: breaker.failures, until };
    fences.push(session.fences?.find((known) => isSame(known, fence)) ?? fence);
  }
  const announced = session.fences ?? [];
  const listed = fences.slice(-limits.memberFencesMax);
  if (listed.length === announced.length && listed.every((fence) => announced.includes(fence)))
    return;
  session.fences = listed;
  deps.announce();
}

/** Ignores rounding between the two clocks, and failures that do not start a new wait. */
function isSame(a: Fence, b: Fence): boolean {
  return a.type === b.type && a.state === b.state && Math.abs(a.until - b.until) < pollMs;
}
