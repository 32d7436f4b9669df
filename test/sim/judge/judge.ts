import { BlanketError } from "../../../src/core/errors.ts";
import type { DeliveryResult } from "../../../src/core/hook/hook.ts";
import type { NodeId, TaskId } from "../../../src/core/ids.ts";
import type { TaskRecord } from "../../../src/core/record/record.ts";
import { isAlwaysRun } from "../../../src/core/schedule/always.ts";
import type { RunEnd } from "../../../src/core/store/journal.ts";
import { isFinal } from "../../../src/core/task/state.ts";
import type { TaskView } from "../../../src/core/task/task-view.ts";
import type { RunRequest } from "../../../src/ports/runner.ts";
import type { StoreOperation } from "../../../src/ports/store.ts";
import { type Cluster, holderOf, keySpace } from "../cluster.ts";
import { createDataJudge, type DataJudge } from "../data/data-judge.ts";
import type { Machine } from "../host/machine.ts";
import { acceptanceFault } from "./acceptance.ts";
import { createAmendJudge } from "./amend-rules.ts";
import { answerFault, saysNever } from "./answer-rules.ts";
import { createChainJudge } from "./chain-rules.ts";
import { createCheckpointJudge } from "./checkpoint-rules.ts";
import { createCleanupJudge } from "./cleanup-judge.ts";
import { hasKeyOrName, isUnreadable, lacksQuorum, unreadable } from "./copies.ts";
import { denialFault } from "./denial.ts";
import { directoryFault } from "./directory-rule.ts";
import { editFault, saysUnchanged } from "./edit-rule.ts";
import { Finding } from "./finding.ts";
import { createGroupJudge, type GroupJudge } from "./group-judge.ts";
import { createHookRule } from "./hook-rule.ts";
import { createHoursRule } from "./hours-rule.ts";
import { isolationFault } from "./isolation-rule.ts";
import { createPoolJudge } from "./pool-rules.ts";
import { createPreemptionRule } from "./preemption-rules.ts";
import { createScheduleBook } from "./schedule-rules.ts";
import { createShareRule } from "./share-rule.ts";
import { createShutdowns } from "./shutdowns.ts";
import { repeatFault, runsNow, startFault } from "./start-rules.ts";
import { createStayRule } from "./stay-rule.ts";
import { createTaskBook, type TaskBook, type TaskFacts } from "./task-facts.ts";
import { createVotes } from "./votes.ts";
import { createWitnesses } from "./witnesses.ts";

/**
 * Hears of all that really happens, of all that is on disk and of all that is told, and holds one
 * against the other. It never throws: the first finding stands, and ends the simulation.
 */
export interface Judge {
  readonly tasks: TaskBook;
  readonly groups: Pick<GroupJudge, "answerSent" | "rerunAsked">;
  readonly data: DataJudge;
  /** The runs that schedules have decided, unless a quorum of their voters lost their disks. */
  decidedRuns(): readonly TaskId[];
  /** Also if the task has been taken over since. */
  hasLostQuorum(id: TaskId): boolean;
  finding(): Finding | undefined;
  find(finding: Finding): void;
  /** Keeps what the check says is wrong with the subject. */
  hold(subject: string, check: () => string | undefined): void;
  /** A command was started, or has ended; `end` is absent where the power went. */
  started(machine: Machine, request: RunRequest): void;
  ended(machine: Machine, request: RunRequest, end: RunEnd | undefined): void;
  synced(machine: Machine, operations: readonly StoreOperation[]): void;
  /** The daemon is told to stop together with its tasks. */
  stopsTasks(machine: Machine): void;
  voterLost(node: NodeId): void;
  damaged(node: NodeId, table: "task" | "register" | "journal", id: TaskId): void;
  /** A machine that stood still goes on, and has caught up. */
  resumed(machine: Machine): void;
  /** A task was submitted once more on purpose: its submission may start another time. */
  retried(order: string): void;
  /** 201, or 200 where its key had made the task before, for the submission with this mark. */
  accepted(asked: Asked, task: TaskView, order: string): void;
  /** The response to a delivery of the event with this mark. */
  delivered(asked: Asked, order: string, result: DeliveryResult): void;
  /** 200 for an edit that leaves this mark in the task's environment. */
  edited(machine: Machine, task: TaskView, mark: string): void;
  /** 200 for an edit that adds this label, and changes nothing that decides what runs. */
  amended(machine: Machine, task: TaskView, label: string): void;
  /** 200 for an answer, or for a retry with a change, that leaves this mark in the group. */
  marked(machine: Machine, task: TaskView, mark: string): void;
  /** The edit with this mark was refused. */
  editRefused(machine: Machine, id: string, mark: string, error: unknown): void;
  /** 200 for a pause, and nobody has resumed it since that was asked for. */
  paused(machine: Machine, task: TaskView): void;
  told(asked: Asked, task: TaskView): void;
  /** Whatever a question about a task was refused with. */
  refused(machine: Machine, id: string, error: unknown): void;
}

/** Which node an answer is from, and the virtual time at which it was asked for. */
interface Asked {
  readonly machine: Machine;
  readonly askedAt: number;
}

export function createJudge(cluster: Cluster): Judge {
  const tasks = createTaskBook();
  const votes = createVotes();
  // Votes are not followed once a quorum is lost, so the end of such a run may be unknown.
  const isOver = (id: TaskId): boolean =>
    votes.isClosed(id) || votes.isForgotten(id) || tasks.of(id).isForceAsked;
  const isRunning = (id: TaskId): boolean =>
    tasks.of(id).runs.some(({ end, node }) => end === undefined && holderOf(cluster, node));
  const schedules = createScheduleBook(cluster, votes.isForgotten, isOver, isRunning);
  const chains = createChainJudge();
  const witnesses = createWitnesses(cluster);
  const shareFault = createShareRule(cluster);
  const hours = createHoursRule(cluster);
  const groups = createGroupJudge(tasks, votes);
  const shutdowns = createShutdowns(tasks);
  const pools = createPoolJudge(cluster, tasks, votes);
  const cleanups = createCleanupJudge(tasks, votes);
  const checkpoints = createCheckpointJudge(cluster, tasks);
  const amendments = createAmendJudge(votes);
  const preemptionFault = createPreemptionRule(tasks, votes);
  const hookFault = createHookRule(votes.isForgotten);
  const data = createDataJudge(cluster, votes.isForgotten);
  const stays = createStayRule(tasks);
  /** Ids of started tasks by submission, and how many there may be. */
  const startedFor = new Map<string, Set<string>>();
  const grantedFor = new Map<string, number>();
  /** When each node first stored each other one as a member. */
  const metAt = new Map<string, number>();
  let found: Finding | undefined;

  /** Keeps what a check throws or says is wrong. */
  function hold(subject: string, check: () => string | undefined): void {
    if (found !== undefined || cluster.history.hasTwins) return;
    try {
      const fault = check();
      if (fault !== undefined) found = new Finding("safety", `${subject}: ${fault}`);
    } catch (error) {
      const isFinding = error instanceof Finding;
      found = isFinding ? error : new Finding("safety", `${subject}: ${String(error)}`, error);
    }
  }

  function twinsOf(machine: Machine, { id, environment }: RunRequest): number {
    if (groups.isMember(id) || cleanups.isCleanup(id)) return 0;
    const { retryOf } = machine.disk().get("task", id) ?? {};
    if (retryOf !== undefined && tasks.of(retryOf).isForceAsked) return 0;
    const order = environment["ORDER"] ?? id;
    const ids = startedFor.get(order) ?? new Set();
    startedFor.set(order, ids.add(id));
    return ids.size - 1 - (grantedFor.get(order) ?? 0);
  }

  return {
    tasks,
    groups,
    data,
    decidedRuns: () =>
      [...schedules.runs].flatMap((ids) => (ids.some(votes.isForgotten) ? [] : [ids[0]])),
    hasLostQuorum: votes.isForgotten,
    finding: () => found,
    hold,
    find(finding) {
      found ??= finding;
    },
    started(machine, request) {
      const { id, attempt } = request;
      const facts = tasks.of(id);
      const isAfterQuorum = votes.isForgotten(id);
      hold(`${machine.name} starts attempt ${attempt} of ${id}`, () => {
        const twins = twinsOf(machine, request);
        if (isAfterQuorum) {
          const known = { ...facts, runs: witnesses.rememberedRuns(facts, machine) };
          return (
            repeatFault({ facts: known, request, machine, cluster, twins }) ??
            groups.started(machine, request)
          );
        }
        votes.started(claimantOf(machine, id), id, attempt);
        return (
          startFault({ facts, request, machine, cluster, twins }) ??
          directoryFault(cluster, machine, id, (other, at) => metBy(machine, other) < at) ??
          groups.started(machine, request) ??
          (holderOf(cluster, claimantOf(machine, id)) && schedules.started(id)) ??
          pools.started(machine, request) ??
          cleanups.started(id) ??
          checkpoints.started(machine, request) ??
          shareFault(machine, id)
        );
      });
      hold(`${machine.name} starts ${id}`, () => data.started(machine, request));
      hours.started(machine, request);
      const mark = request.environment["EDIT"];
      const node = claimantOf(machine, id);
      const seen = { machine, node, attempt, request, startedAt: cluster.timeline.now() };
      facts.runs.push({ ...seen, isAfterQuorum, mark, end: undefined });
      holdEdits(machine, facts);
    },
    ended(machine, request, end) {
      const { id, attempt } = request;
      hours.ended(machine, request, end);
      const run = tasks
        .of(id)
        .runs.findLast((seen) => seen.machine === machine && seen.attempt === attempt);
      if (run === undefined) return;
      run.end = end ?? "cut";
      run.endedAt = cluster.timeline.now();
    },
    synced(machine, operations) {
      pools.readClocks();
      shutdowns.synced(operations);
      for (const { table, key } of operations) {
        const pair = table === "member" && `${machine.nodeId()} ${key}`;
        if (pair && !metAt.has(pair)) metAt.set(pair, cluster.timeline.now());
      }
      for (const each of operations) {
        if (each.table !== "task" || each.kind === "delete") continue;
        if (each.value.removed) tasks.of(each.key).removedOn.add(machine.disk());
        if (!votes.isForgotten(each.value.id)) witnesses.stored(machine, each.value);
      }
      hold(`${machine.name} writes`, () => {
        votes.synced(machine.nodeId(), machine.disk(), operations);
        return operations
          .map((each) =>
            each.table === "task" && each.kind !== "delete"
              ? (chains.stored(machine, each.value) ??
                schedules.stored(chains.whole(each.value)) ??
                groups.stored(each.value) ??
                cleanups.stored(each.value) ??
                checkpoints.stored(each.value) ??
                checkpoints.unprepared(each.value) ??
                amendments.stored(each.value))
              : undefined,
          )
          .find((fault) => fault !== undefined);
      });
      const records = operations.flatMap((each) =>
        each.table === "task" && each.kind !== "delete" ? each.value : [],
      );
      hold(`${machine.name} writes`, () => preemptionFault(machine, records));
      hold(`${machine.name} writes`, () => isolationFault(machine, records));
      hold(`${machine.name} writes`, () => data.stored(machine, records));
      hold(`${machine.name} writes`, () => stays.synced(operations));
      hold(`${machine.name} writes`, () => hours.synced(machine, operations));
    },
    stopsTasks: shutdowns.begin,
    voterLost(node) {
      votes.voterLost(node);
      // Its disk may have had the last copy that was not damaged.
      for (const id of unreadable(cluster)) if (hasKeyOrName(cluster, id)) votes.forget(id);
      // It may also have been the only one to know that the key space had moved away from it.
      if (lacksQuorum(cluster, keySpace)) votes.forget(keySpace);
    },
    damaged(node, table, id) {
      if (table === "register") votes.voteDamaged(node, id);
      // New voters of the key space cannot learn of its key or name, which is then free again.
      else if (isUnreadable(cluster, id) && hasKeyOrName(cluster, id)) votes.forget(id);
    },
    resumed(machine) {
      for (const facts of tasks.all()) {
        const isTwice = runsNow(facts).length > 1;
        hold(`${machine.name} goes on`, () =>
          isTwice ? `${facts.id} runs twice (I11)` : undefined,
        );
      }
    },
    retried: (order) => void grantedFor.set(order, (grantedFor.get(order) ?? 0) + 1),
    accepted(asked, task, order) {
      stays.submitted(task.id);
      hold(`${asked.machine.name} accepts ${task.id}`, () =>
        task.defaultEnv["ORDER"] === order ? undefined : "it is not what was submitted",
      );
      acknowledged(asked, task.id);
      told(asked, task);
    },
    delivered(asked, order, result) {
      hold(`${asked.machine.name} takes ${order}`, () => hookFault(order, result));
      if (result.outcome !== "held" && result.task !== null) acknowledged(asked, result.task);
    },
    edited(machine, { id, revision, attempt }, mark) {
      const facts = tasks.of(id);
      facts.edits.push({ mark, revision, attempt });
      holdEdits(machine, facts);
    },
    amended(machine, { id, revision }, label) {
      const record = machine.disk().get("task", id);
      hold(
        `${machine.name} has amended ${id}`,
        () => record && amendments.acknowledged(record, revision, label),
      );
    },
    marked(machine, { id }, mark) {
      hold(`${machine.name} has accepted ${mark} for ${id}`, () =>
        groups.hasMark(id, mark) ? undefined : "no disk has it (I9)",
      );
    },
    editRefused(machine, id, mark, error) {
      if (!saysUnchanged(error)) return;
      const facts = tasks.of(id);
      facts.refusedEdits.add(mark);
      holdEdits(machine, facts);
    },
    paused(machine, task) {
      const facts = tasks.of(task.id);
      facts.isPaused ||= task.state === "PAUSED";
      const isOpen = task.state === "WAITING" || task.state === "SCHEDULED";
      hold(`${machine.name} has paused ${task.id}`, () =>
        isOpen ? `it is ${task.state} (F28)` : undefined,
      );
    },
    told,
    refused(machine, id, error) {
      if (!(error instanceof BlanketError) || error.code !== "TASK_UNKNOWN") return;
      const facts = tasks.of(id);
      groups.inherit(facts);
      hold(`${machine.name} does not know ${id}`, () => denialFault(machine, facts));
    },
  };

  function acknowledged({ machine, askedAt }: Asked, id: string): void {
    const facts = tasks.of(id);
    facts.voters ??= machine.disk().get("task", id)?.chain.at(-1)?.voters;
    const hadMet = (other: Machine): boolean =>
      (metAt.get(`${machine.nodeId()} ${other.nodeId()}`) ?? 0) <= askedAt;
    hold(`${machine.name} accepts ${id}`, () =>
      acceptanceFault(cluster, machine, facts.id, hadMet),
    );
  }

  function metBy(machine: Machine, other: Machine): number {
    return metAt.get(`${machine.nodeId()} ${other.nodeId()}`) ?? Infinity;
  }

  function holdEdits({ name }: Machine, facts: TaskFacts): void {
    const { id } = facts;
    hold(`${name} has ${id}`, () => (votes.isForgotten(id) ? undefined : editFault(facts)));
  }

  /** A keeper may be late: the node that had claimed the task has another key by now. */
  function claimantOf(machine: Machine, id: TaskId): NodeId {
    const value = machine.disk().get("task", id)?.decided.value;
    const isOwn = value?.phase === "CLAIMED" && machine.hasBeen(value.owner);
    return isOwn ? value.owner : machine.nodeId();
  }

  /** An `@always` run is stopped by a drain, and by its own node if it was given up. */
  function mayBeStopped({ late }: TaskRecord): boolean {
    return cluster.history.hasDrained || Object.keys(late).length > 0;
  }

  function told({ machine, askedAt }: Asked, task: TaskView): void {
    const facts = tasks.of(task.id);
    const { id } = facts;
    if (votes.isForgotten(id) || (task.state === "ERROR" && schedules.isFailed(id))) return;
    const record = machine.disk().get("task", id);
    if (record?.decided.spec.schedule) facts.isStopAsked ||= schedules.mayBeReplaced(id);
    if (record && isAlwaysRun(record.decided.spec)) facts.isStopAsked ||= mayBeStopped(record);
    groups.inherit(facts);
    const isClosed = votes.isClosed(id);
    const decided = votes.believable(id);
    const answer = { facts, task, machine, askedAt, record, cluster, isClosed, decided, groups };
    hold(`${machine.name} says that ${id} is ${task.state}`, () => answerFault(answer));
    if (isFinal(task.state)) {
      facts.ends.set(machine.nodeId(), { state: task.state, at: cluster.timeline.now() });
    }
    facts.knownBy.add(machine.nodeId());
    facts.isNever ||= saysNever(answer);
  }
}
