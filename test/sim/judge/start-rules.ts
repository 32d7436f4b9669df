import { crontabDriverName } from "../../../src/core/driver/names.ts";
import type { TaskState } from "../../../src/core/task/state.ts";
import type { RunRequest } from "../../../src/ports/runner.ts";
import { hasCome, type Cluster } from "../cluster.ts";
import type { Machine } from "../host/machine.ts";
import { runKey } from "../host/sim-keeper.ts";
import { typeOf } from "../types.ts";
import { capacityFault } from "./capacity-rule.ts";
import { wasPreempted } from "./preemption-rules.ts";
import type { SeenRun, TaskFacts } from "./task-facts.ts";

/** A task that declares nothing sees the spare cards, and reserves none of them. */
const undeclared = new WeakSet<object>();

/** A command that starts just now, and all that was seen of its task before. */
export interface Start {
  readonly facts: TaskFacts;
  readonly request: RunRequest;
  readonly machine: Machine;
  readonly cluster: Cluster;
  /** Other tasks that were started for the same submission, beyond retries by hand. */
  readonly twins: number;
}

/** Why a command must not start now, as the end of a sentence; undefined where it may. */
export function startFault(start: Start): string | undefined {
  return firstFault([...lastingRules, ...quorumRules], start);
}

/** The same for a task without a quorum. `facts` has only the runs that a node remembers. */
export function repeatFault(start: Start): string | undefined {
  return firstFault(lastingRules, start);
}

function firstFault(rules: readonly Rule[], start: Start): string | undefined {
  for (const rule of rules) {
    const fault = rule(start);
    if (fault !== undefined) return fault;
  }
  return undefined;
}

type Rule = (start: Start) => string | undefined;

const startsInShortage = new WeakMap<object, number>();

/** Those of docs/protocol.md, as far as they show in what is started. */
const lastingRules: readonly Rule[] = [
  function startsOnce({ facts, request }) {
    const isKnown = facts.runs.some(({ attempt }) => attempt === request.attempt);
    return isKnown ? "this attempt was started before (I4)" : undefined;
  },

  function isJournalled({ machine, request: { id, attempt } }) {
    const entry = machine.disk().get("journal", runKey(id, attempt));
    return entry?.kind === "starting" ? undefined : "its journal does not say so (I4)";
  },

  function runsAlone({ facts }) {
    const other = runsNow(facts)[0];
    return other && `attempt ${other.attempt} runs on ${other.machine.name} (I11)`;
  },

  /** One that is not to be run again is, where its end is known and its policy grants it. */
  function runsAgainByRight({ facts, request: { id, environment }, machine }) {
    const runs = facts.runs.filter((run) => !wasPreempted(run));
    if (runs.length === 0) return undefined;
    // The members of a workflow share their environment, but not their type.
    const type = environment["TYPE"] ?? machine.disk().get("task", id)?.decided.spec.type;
    const { onLost, retry } = typeOf(type ?? "");
    if (onLost === "rerun") return undefined;
    const isGranted = runs.length < retry.attempts && runs.every(hasFailed);
    return isGranted ? undefined : "it must not run again (I3)";
  },

  function isSupported({ machine, request }) {
    const { requires = [] } = machine.disk().get("task", request.id)?.decided.spec ?? {};
    const missing = requires.find((feature) => !machine.features().includes(feature));
    return missing && `its node does not support the feature ${missing} (I14)`;
  },

  function hasItsDriver({ machine, request }) {
    const spec = machine.disk().get("task", request.id)?.decided.spec;
    const isJob = request.sparesDescendants === true;
    if (spec === undefined || isJob === (spec.driver === crontabDriverName)) return undefined;
    return `it has the driver ${spec.driver ?? "local"}, and another one starts it`;
  },

  function fits({ machine, request }) {
    const spec = machine.disk().get("task", request.id)?.decided.spec;
    if (spec !== undefined && spec.resources === undefined) undeclared.add(request);
    const declared = machine
      .keeper()
      .requests()
      .filter((each) => !undeclared.has(each));
    return capacityFault(machine.capacity, declared);
  },

  function hasSlot({ machine }) {
    // The driver `crontab` marks its jobs so, and they take no slot.
    const inSlots = machine
      .keeper()
      .requests()
      .filter((each) => !each.sparesDescendants);
    const isOver = inSlots.length > machine.slots;
    return isOver ? "its node runs more commands than it has slots (I31)" : undefined;
  },

  /** Each slot may still start the task that it had claimed before. */
  function hasSpace({ machine, request }) {
    const shortage = machine.noticedShortage();
    if (shortage === undefined || request.sparesDescendants) return undefined;
    const starts = (startsInShortage.get(shortage) ?? 0) + 1;
    startsInShortage.set(shortage, starts);
    return starts > machine.slots ? "its node is short of disk space (I61)" : undefined;
  },

  function hasNoTwin({ twins }) {
    return twins > 0 ? "its submission was started under another id (F25)" : undefined;
  },
];

/** A lost quorum may take along the decision to end, pause or delay a task. */
const quorumRules: readonly Rule[] = [
  function isOpen({ facts }) {
    const end = [...facts.ends.values()].find(({ state }) => !isGivenUp(state));
    return end && `it was said to be ${end.state}`;
  },

  function isWanted({ facts }) {
    if (facts.isNever) return "it was answered that it never starts (I13)";
    if (facts.isRemoved) return "it was removed";
    return facts.isPaused ? "it is paused" : undefined;
  },

  function isDue({ machine, request, cluster }) {
    const record = machine.disk().get("task", request.id);
    const { notBefore } = record?.decided.spec ?? {};
    if (record === undefined || notBefore === undefined) return undefined;
    // The voters may have changed between the claim and the start.
    const atClaim = record.chain.filter(
      (epoch, index) => index === 0 || (epoch.init?.n ?? 0) < request.attempt,
    );
    if (hasCome(cluster, { ...record, chain: atClaim }, notBefore)) return undefined;
    return "its time has not come (F11)";
  },
];

/** Attempts that can do something at this moment. */
export function runsNow({ runs }: TaskFacts): readonly SeenRun[] {
  return runs.filter(({ end, machine }) => end === undefined && !machine.isSuspended());
}

/** An end that was not seen; how it truly was may come to light. */
export function isGivenUp(state: TaskState): boolean {
  return state === "LOST" || state === "SKIPPED";
}

function hasFailed({ end }: SeenRun): boolean {
  if (end === undefined || end === "cut") return false;
  return end.cause === "timedout" || (end.cause === "exited" && end.exitCode !== 0);
}
