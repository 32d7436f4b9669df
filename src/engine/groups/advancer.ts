import { sameData } from "../../core/compare.ts";
import { concludeSteps, countEnds, hasEnded } from "../../core/group/advance.ts";
import { groupOutcome } from "../../core/group/counts.ts";
import type { Items } from "../../core/group/items.ts";
import { grantPlaces, stopOf, withLaunches } from "../../core/group/launch.ts";
import { memberRecords } from "../../core/group/member-records.ts";
import type { StateOf } from "../../core/group/member-state.ts";
import type { Plan } from "../../core/group/plan.ts";
import type { TaskId } from "../../core/ids.ts";
import { withRankZero } from "../../core/output/checkpoint-paths.ts";
import { type TaskRecord, votersOf, hasBegun } from "../../core/record/record.ts";
import { isGang } from "../../core/spec/kinds.ts";
import type { GroupOutbox, Progress } from "../../core/spec/progress.ts";
import type { MemberStates } from "../query/member-states.ts";
import type { Stalls } from "../query/stalls.ts";
import type { StartGate } from "../query/start-gate.ts";
import { type StoreOnQuorumDeps, storeOutbox } from "../replication/store-on-quorum.ts";
import { problemOf } from "./availability.ts";
import { beginRound } from "./begin-round.ts";
import type { Cascade } from "./cascade.ts";
import { type GangChangeDeps, nextGangChange } from "./gang-change.ts";
import type { InputsDeps } from "./inputs.ts";
import { type LauncherDeps, planLaunches, type Planned, type PreparedSteps } from "./launcher.ts";
import { type Proposal, propose } from "./propose.ts";
import { readItems } from "./read-items.ts";
import { withCheckpoint } from "./retry/member-checkpoints.ts";
import { withProgress } from "./retry/renumbering.ts";

interface AdvancerDeps extends LauncherDeps, GangChangeDeps, StoreOnQuorumDeps {
  readonly memberStates: MemberStates;
  readonly startGate: StartGate;
  readonly cascade: Cascade;
  readonly stalls: Stalls;
}

/** Moves groups on, one change at a time. @see docs/protocol.md#groups */
export interface GroupAdvancer {
  /** `group` is open, and on this node's disk. Returns false if the change must be tried again. */
  advance(group: TaskRecord): Promise<boolean>;
  /** Frees what this node remembers about a group or dependent that has ended. */
  forget(id: TaskId): void;
  reset(): void;
}

/** What this node remembers about a group between two changes. */
interface Memory {
  readonly round: number;
  /** Only from changes that were decided: another node's change may have another plan. */
  prepared: PreparedSteps;
  /** The latest outbox that this node has stored on a quorum. */
  delivered?: string;
}

export function createGroupAdvancer(deps: AdvancerDeps): GroupAdvancer {
  const memories = new Map<TaskId, Memory>();
  return {
    async advance(group) {
      const round = group.decided.value.n;
      const known = memories.get(group.id);
      const memory = known?.round === round ? known : { round, prepared: new Map() };
      memories.set(group.id, memory);
      try {
        return await advance(deps, group, memory);
      } catch (error) {
        const outcome = {
          kind: "error",
          at: deps.ports.clock.now(),
          reason: problemOf(error),
          cause: "start-failed",
        } as const;
        const ending = { spec: group.decided.spec, end: { why: "done", outcome } } as const;
        return (await propose(deps, group, ending)) !== undefined;
      } finally {
        if (deps.replica.live(group.id) === undefined) memories.delete(group.id);
      }
    },
    forget(id) {
      memories.delete(id);
      deps.stalls.note(id, undefined);
    },
    reset: () => memories.clear(),
  };
}

async function advance(deps: AdvancerDeps, group: TaskRecord, memory: Memory): Promise<boolean> {
  const { memberStates, plans } = deps;
  const { spec } = group.decided;
  const { progress } = spec;
  const plan = await plans.of(spec);
  const hasArrived =
    progress?.active.every((member) => memberStates.hasArrived(progress, member)) ?? true;
  if (!hasArrived && !(await deliver(deps, group, plan, memory))) return false;
  stopUnwanted(deps, group, plan);
  const prepared = new Map(memory.prepared);
  const proposal = await (isGang(spec)
    ? nextGangChange(deps, group, plan)
    : nextChange(deps, group, plan, prepared));
  if (isGang(spec)) deps.stalls.note(group.id, undefined);
  if (proposal === undefined) {
    memory.prepared = prepared;
    return true;
  }
  // The change replaces the outbox, so a quorum must have its members first.
  if (!(await deliver(deps, group, plan, memory))) return false;
  const next = await propose(deps, group, proposal);
  if (next === undefined) return false;
  memory.prepared = prepared;
  return deliver(deps, next, plan, memory);
}

function stopUnwanted(
  { memberStates, cascade }: AdvancerDeps,
  group: TaskRecord,
  plan: Plan,
): void {
  const { progress, cancelledIn } = group.decided.spec;
  // Members that are still active when a new round begins belong to one that was cut short.
  const isCancelled = cancelledIn === group.decided.value.n || !hasBegun(group.decided);
  for (const member of progress?.active ?? []) {
    const stop = progress && stopOf(progress, plan, member, isCancelled);
    if (progress && stop) cascade.stop(memberStates.idOf(progress, member), stop);
  }
}

/** The progress of the current round with all ends counted. Undefined if it cannot begin yet. */
async function currentProgress(
  deps: AdvancerDeps,
  group: TaskRecord,
  plan: Plan,
  stateOf: StateOf,
): Promise<Progress | undefined> {
  const { spec, value } = group.decided;
  const counted = spec.progress && countEnds(spec.progress, stateOf);
  if (counted !== undefined && hasBegun(group.decided)) {
    const isLate = deps.members.time() >= (counted.deadline ?? Infinity);
    return isLate ? { teardown: "timeout", ...counted } : counted;
  }
  const mayBegin = spec.cancelledIn === value.n || deps.startGate.blocker(group)?.kind === "group";
  const isClear = counted === undefined || counted.active.length === 0;
  return mayBegin && isClear ? beginRound(deps, group, plan, counted) : undefined;
}

async function nextChange(
  deps: AdvancerDeps,
  group: TaskRecord,
  lastPlan: Plan,
  prepared: PreparedSteps,
): Promise<Proposal | undefined> {
  const { ports, options, session, memberStates, startGate } = deps;
  const { spec, value } = group.decided;
  const isCancelled = spec.cancelledIn === value.n;
  const now = ports.clock.now();
  const stateOf = memberStates.snapshot(spec.progress);
  const current = await currentProgress(deps, group, lastPlan, stateOf);
  if (current === undefined) return undefined;
  // A nested run gets its renumberings when it begins.
  const plan = current.renumberings
    ? await deps.plans.of({ ...spec, progress: current })
    : lastPlan;
  const counted = concludeSteps(current, plan, isCancelled);
  const mayLaunch = !isCancelled && startGate.blocker(group)?.kind === "group";
  const planned: Planned = mayLaunch
    ? await planLaunches(deps, group, grantPlaces(counted, plan, stateOf), {
        plan,
        stateOf,
        prepared,
      })
    : { progress: counted, launches: [] };
  deps.stalls.note(group.id, planned.stall);
  if (sameData(planned.progress, spec.progress) && !hasEnded(counted)) return undefined;
  const launcher = { origin: options.nodeId, boot: session.boot, voters: votersOf(group), now };
  const launched = withLaunches(planned.progress, planned.launches, launcher);
  const progress = concludeSteps(launched, plan, isCancelled);
  const next = withProgress(spec, progress);
  if (!hasEnded(progress)) return { spec: next };
  return { spec: next, end: { why: "done", outcome: groupOutcome(next, plan, now) } };
}

function keyOf({ origin, boot, launches }: GroupOutbox): string {
  return `${origin}/${boot}/${launches[0]?.seq}`;
}

/** Creates the members in the group's outbox. Any node may do so, any number of times. */
async function deliver(
  deps: AdvancerDeps,
  group: TaskRecord,
  plan: Plan,
  memory: Memory,
): Promise<boolean> {
  const outbox = group.decided.spec.progress?.outbox;
  if (outbox === undefined || memory.delivered === keyOf(outbox)) return true;
  const records = await outboxRecords(deps, group, plan, memory.prepared);
  if (!(await storeOutbox(deps, group, records, outbox.voters))) return false;
  memory.delivered = keyOf(outbox);
  return true;
}

/** The first records of the members in the group's outbox. */
export async function outboxRecords(
  deps: InputsDeps,
  group: TaskRecord,
  plan: Plan,
  prepared?: PreparedSteps,
): Promise<readonly TaskRecord[]> {
  const items = new Map<number, Items>();
  for (const { step: number } of group.decided.spec.progress?.outbox?.launches ?? []) {
    const step = plan[number];
    const found =
      prepared?.get(number)?.items ??
      (step && (await readItems(deps, { group, number, step }, plan)));
    if (found !== undefined) items.set(number, found);
  }
  const records = memberRecords(deps.ports.hash, group, plan, items);
  const resumed = await Promise.all(records.map((member) => withCheckpoint(deps, group, member)));
  return withRankZero(resumed);
}
