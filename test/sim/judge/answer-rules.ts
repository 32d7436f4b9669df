import type { TaskRecord } from "../../../src/core/record/record.ts";
import type { Value } from "../../../src/core/register/value.ts";
import { isFinal, type TaskState } from "../../../src/core/task/state.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import { hasCome, holderOf, type Cluster } from "../cluster.ts";
import { needsRemovedVersion } from "../data/records.ts";
import type { Machine } from "../host/machine.ts";
import { lacksQuorum } from "./copies.ts";
import type { GroupJudge } from "./group-judge.ts";
import { wasPreempted } from "./preemption-rules.ts";
import { isGivenUp, runsNow } from "./start-rules.ts";
import type { TaskFacts } from "./task-facts.ts";

/** A task as a node shows it, beside all that was seen of it. */
export interface Answer {
  readonly facts: TaskFacts;
  readonly task: TaskView;
  readonly machine: Machine;
  /** Virtual time. */
  readonly askedAt: number;
  /** As it is on the disk of that node. */
  readonly record: TaskRecord | undefined;
  readonly cluster: Cluster;
  /** Whether a majority of its voters has its end on disk. */
  readonly isClosed: boolean;
  /** All that a node may have taken for decided so far. */
  readonly decided: readonly Value[];
  readonly groups: GroupJudge;
}

/** What is wrong with an answer, as the end of a sentence; undefined where it may be true. */
export function answerFault(answer: Answer): string | undefined {
  for (const rule of rules) {
    const fault = rule(answer);
    if (fault !== undefined) return fault;
  }
  return undefined;
}

type Rule = (answer: Answer) => string | undefined;

const rules: readonly Rule[] = [
  /** But an answer may be older than one that was faster. */
  function staysEnded({ facts, task: { id, state }, machine, askedAt, groups }) {
    if (groups.wasReopened(facts.id)) return undefined;
    // A damaged record is filled in by another node, which may be behind.
    if (!isFinal(state) && machine.disk().wasDamaged("task", id)) return undefined;
    const before = facts.ends.get(machine.nodeId());
    if (before === undefined || before.at >= askedAt || isGivenUp(before.state)) return undefined;
    return before.state === state ? undefined : `this node said that it was ${before.state}`;
  },

  function endsAlike({ facts, task: { state }, groups }) {
    if (!isFinal(state) || isGivenUp(state) || groups.wasReopened(facts.id)) return undefined;
    const others = [...facts.ends.values()].filter((end) => !isGivenUp(end.state));
    const other = others.find((end) => end.state !== state);
    return other && `another node said that it was ${other.state}`;
  },

  function isDurable({ facts, task: { state }, isClosed }) {
    if (state === "LOST" && facts.isForceAsked) return undefined;
    return isFinal(state) && !isClosed ? "no majority has that on disk (I9)" : undefined;
  },

  function isOver({ facts, task: { state } }) {
    if (!isFinal(state) || isGivenUp(state)) return undefined;
    const run = runsNow(facts)[0];
    return run && `attempt ${run.attempt} runs on ${run.machine.name}`;
  },

  function isTrue(answer) {
    if (answer.groups.explains(answer.facts.id, answer.task.state)) return undefined;
    const hasReason = reasons[answer.task.state];
    return hasReason === undefined || hasReason(answer)
      ? undefined
      : `that is not what happened (${answer.task.reason ?? "no reason"})`;
  },

  function neverMeansNever(answer) {
    const isWrong = saysNever(answer) && answer.facts.runs.length > 0;
    return isWrong ? "it says that it never started, and it did (I13)" : undefined;
  },
];

/** What must have happened for a state to be true, or to have been: a node may be behind. */
const reasons: Partial<Record<TaskState, (answer: Answer) => boolean>> = {
  PAUSED: ({ decided, task }) =>
    decided.some((value) => value.phase === "OPEN" && value.paused && value.rev === task.revision),
  CLAIMED: ({ decided, task }) =>
    decided.some((value) => value.phase === "CLAIMED" && showsAttempt(task, value.n, value.owner)),
  RUNNING: ({ facts, task }) =>
    facts.runs.some(({ attempt, machine }) => showsAttempt(task, attempt, machine.name)),
  SUCCESS: (answer) => endOf(answer)?.exitCode === 0,
  ERROR: (answer) =>
    (endOf(answer)?.exitCode ?? 0) !== 0 ||
    lacksFile(answer) ||
    lacksCheckpoint(answer) ||
    (endOf(answer) === undefined && needsRemovedVersion(answer.cluster, answer.facts.id)),
  TIMEDOUT: (answer) => endOf(answer)?.cause === "timedout",
  STOPPED: (answer) =>
    answer.facts.isStopAsked || isPreemptedLate(answer) || isStoppedStray(answer),
  LOST: (answer) => answer.facts.isForceAsked || mayBeGivenUp(answer),
  SKIPPED: mayBeGivenUp,
  EXPIRED({ record, cluster }) {
    const { startBy, expires = startBy } = record?.decided.spec ?? {};
    return record === undefined || (expires !== undefined && hasCome(cluster, record, expires));
  },
};

/** A node whose name is not known is shown by its id, which has the name of its machine in it. */
function showsAttempt(task: TaskView, attempt: number, node: string): boolean {
  const [shown, real] = [task.node, node].map((text) => text?.match(/n\d+/)?.[0]);
  return task.attempt === attempt && shown === real;
}

/** After so long without a word of its node an attempt is given up, wherever that is allowed. */
const ownerAwayMs = 25_000;

function mayBeGivenUp({ cluster: { history } }: Answer): boolean {
  return history.hasLostRuns || history.disturbances.longestMs() >= ownerAwayMs;
}

/** A task that was given up cannot return to the queue, so its late outcome is the stop. */
function isPreemptedLate({ facts, task, decided }: Answer): boolean {
  return (
    task.cause === "preempted" &&
    decided.some(({ why }) => why === "lost" || why === "skipped") &&
    facts.runs.some((run) => run.attempt === task.attempt && wasPreempted(run))
  );
}

/** A machine with a new identity stops the attempts of its old one, and reports that end. */
function isStoppedStray(answer: Answer): boolean {
  const { owner } = answer.record?.decided.value ?? {};
  return endOf(answer)?.cause === "stopped" && owner && !holderOf(answer.cluster, owner);
}

/**
 * The attempt did not start, and one of its files, or one in their lists, was only on lost disks.
 */
function lacksFile(answer: Answer): boolean {
  const { machines, history } = answer.cluster;
  if (!history.isRecovering || endOf(answer) !== undefined) return false;
  const own = answer.record?.decided.spec.files?.map(({ sha256 }) => sha256) ?? [];
  const listed = /\b[0-9a-f]{64}\b/.exec(answer.task.reason ?? "") ?? [];
  const left = new Set(machines.flatMap(({ files }) => files().blobs()));
  return [...own, ...listed].some((blob) => !left.has(blob));
}

/** The attempt did not start, because it inherits a checkpoint that was lost with a quorum. */
function lacksCheckpoint(answer: Answer): boolean {
  const { record, cluster } = answer;
  const { attempt, tree } = record?.checkpoint ?? {};
  if (attempt !== 0 || tree === undefined || endOf(answer) !== undefined) return false;
  if (cluster.machines.some(({ files }) => files().blobs().includes(tree.sha256))) return false;
  return cluster.machines
    .flatMap(({ disk }) => disk().rows("task"))
    .filter(([, { checkpoint }]) => checkpoint?.attempt && checkpoint.tree?.sha256 === tree.sha256)
    .some(([id]) => lacksQuorum(cluster, id));
}

/** How the attempt that counts did end. */
function endOf({ facts, task }: Answer) {
  const end = facts.runs.find(({ attempt }) => attempt === task.attempt)?.end;
  return end === "cut" ? undefined : end;
}

/** Whether it promises that no command was started for the task, nor ever will be. */
export function saysNever({ task: { state, attempt, reason }, record }: Answer): boolean {
  if (state !== "STOPPED") return false;
  // A first attempt that was lost may have run, and only the next one never starts.
  const isFirst = attempt === 1 && record?.ended[1] === undefined;
  return attempt === 0 || (isFirst && /never started|before it started/.test(reason ?? ""));
}
