import { BlanketError, errorKinds } from "../../core/errors.ts";
import { alwaysFeature } from "../../core/features.ts";
import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { scheduleOwner } from "../../core/older-data/schedule-creator.ts";
import { whyNotForPerson } from "../../core/placement/accounts.ts";
import { hasTags } from "../../core/placement/eligible.ts";
import { rendezvousOrder } from "../../core/placement/rank.ts";
import { votersOf, type TaskRecord } from "../../core/record/record.ts";
import { withPerson } from "../../core/rights/rights.ts";
import { assertBackfillKept } from "../../core/schedule/kept-runs.ts";
import { runId, templateHash, uncheckedSpec } from "../../core/schedule/runs.ts";
import type { Outbox, PlannedRun, Schedule } from "../../core/schedule/schedule.ts";
import { needsOf } from "../../core/spec/needs.ts";
import { isAlways } from "../../core/spec/schedule-definition.ts";
import { requiring, type TaskSpec } from "../../core/spec/spec.ts";
import { offersType } from "../../core/spec/submitted-file.ts";
import { underRights } from "../access/task-rights.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Workers } from "../execution/workers.ts";
import { replicateBlobs } from "../files/replicate-blobs.ts";
import { lacksOnlyRoom } from "../membership/could-run.ts";
import type { Members } from "../membership/members.ts";
import { wakeableFor, wakeGraceMs } from "../membership/wakeable.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";
import type { TypeVersions } from "../replica/type-versions.ts";
import { scheduledSpec } from "../submission/checked-spec.ts";
import type { DataItemsDeps } from "../submission/data-items.ts";
import type { ResolveDataDeps } from "../submission/resolve-data.ts";
import { assertQueueNotFull } from "../submission/submit.ts";
import { underTimeoutMax } from "../submission/timeout-max.ts";
import { ruleOf, withDefaultRule } from "./alerts.ts";
import { taskToSubmit, withHours } from "./imported-runs.ts";
import { whyUnrunnable } from "./why-unrunnable.ts";

export interface RunPlannerDeps extends ResolveDataDeps, DataItemsDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly workers: Workers;
  readonly named: NamedIndex;
  readonly typeVersions: TypeVersions;
}

/** Constraints on the nodes that a tick's runs are pinned to, by node name. */
interface Placement {
  readonly now: number;
  readonly without?: readonly string[];
  readonly only?: readonly string[];
  /** As in a spec. */
  readonly startBy?: number | undefined;
}

/** Turns ticks into runs: checks the task against its type, and chooses nodes and numbers. */
export interface RunPlanner {
  /**
   * Undefined if `placement` leaves no node. A task that cannot be submitted gives failed runs.
   * @throws NODE_AWAY if the node that has the task type does not respond
   */
  plan(
    record: TaskRecord,
    schedule: Schedule,
    ticks: readonly number[],
    placement: Placement,
  ): Promise<Outbox | undefined>;
  /** For the runs that a person starts at `now`, from a checked spec. @throws NODE_AWAY */
  planManual(
    record: TaskRecord,
    spec: TaskSpec,
    now: number,
    nodes: readonly string[] | undefined,
  ): Promise<Outbox>;
  /**
   * The names of the nodes that get a run each. Undefined if the schedule does not pin its runs.
   */
  nodesFor(schedule: Schedule, spec: TaskSpec, tick: number): readonly string[] | undefined;
  /** Like `nodesFor`, for a schedule that runs on every node. @throws NODE_AWAY */
  eligibleNodes(schedule: Schedule): Promise<readonly string[] | undefined>;
  /** The schedule's rule, or else its type's, or else the default. @throws NODE_AWAY */
  notifyRule(schedule: Schedule): Promise<TaskSpec["notify"]>;
  /** @throws NODE_AWAY, and FIELD_INVALID if the schedule would not keep so many runs */
  checkBackfill(name: string, schedule: Schedule, ticks: number): Promise<void>;
}

export function createRunPlanner(deps: RunPlannerDeps): RunPlanner {
  return {
    plan: (record, schedule, ticks, placement) => plan(deps, record, schedule, ticks, placement),
    async planManual(record, spec, now, nodes) {
      const outbox = await emptyOutbox(deps, record, spec, now);
      const runs = (nodes ?? [undefined]).map((node) => planRun(deps, 0, outbox, now, node));
      return { ...outbox, runs };
    },
    notifyRule: async (schedule) => (await check(deps, schedule)).spec.notify,
    async checkBackfill(name, schedule, ticks) {
      const { definition } = schedule;
      if (definition.nodes === undefined && ticks <= definition.keepRuns) return;
      const { spec } = await check(deps, schedule);
      const runs = ticks * (nodesFor(deps, schedule, spec, 0)?.length ?? 1);
      assertBackfillKept(name, definition, runs, spec.retention);
    },
    async eligibleNodes(schedule) {
      if (schedule.definition.nodes === undefined) return undefined;
      return nodesFor(deps, schedule, (await check(deps, schedule)).spec, 0);
    },
    nodesFor: (schedule, spec, tick) => nodesFor(deps, schedule, spec, tick),
  };
}

async function plan(
  deps: RunPlannerDeps,
  record: TaskRecord,
  schedule: Schedule,
  ticks: readonly number[],
  { now, without = [], only, startBy }: Placement,
): Promise<Outbox | undefined> {
  const checked = await check(deps, schedule);
  const run = {
    ...checked.spec,
    owner: scheduleOwner(schedule),
    templateHash: templateHash(deps.ports.hash, schedule.definition.task),
  };
  const spec = withPerson(run, schedule);
  const pinned = only ?? nodesFor(deps, schedule, spec, ticks[0] ?? now);
  const failure = checked.failure ?? pinningFailure(deps, spec, pinned?.length);
  const nodes =
    failure === undefined ? pinned?.filter((node) => !without.includes(node)) : undefined;
  if (nodes?.length === 0) return undefined;
  const timed =
    startBy === undefined ? spec : { ...spec, startBy: startBy + wakeGraceMs(deps, spec) };
  const outbox = {
    ...(await emptyOutbox(deps, record, timed, now)),
    ...(failure === undefined ? {} : { failure }),
  };
  const { jitterMs } = schedule.definition;
  const runs = ticks.flatMap((tick) =>
    (nodes ?? [undefined]).map((node) => planRun(deps, jitterMs, outbox, tick, node)),
  );
  return { ...outbox, runs };
}

/** Resolves once a quorum of the schedule's voters has the files of `spec`. */
async function emptyOutbox(
  deps: RunPlannerDeps,
  record: TaskRecord,
  spec: TaskSpec,
  createdAt: number,
): Promise<Outbox> {
  const voters = votersOf(record);
  if (!(await replicateBlobs(deps, voters, spec.files))) {
    throw new BlanketError("NODE_AWAY", "a workflow's plan could not be copied to a quorum.");
  }
  return {
    origin: deps.options.nodeId,
    boot: deps.session.boot,
    createdAt,
    voters,
    spec,
    runs: [],
  };
}

async function check(
  deps: RunPlannerDeps,
  schedule: Schedule,
): Promise<{ readonly spec: TaskSpec; readonly failure?: string }> {
  const { definition, updatedBy } = schedule;
  try {
    assertQueueNotFull(deps);
    const task = taskToSubmit(deps.members, definition);
    const spec = await scheduledSpec(deps, task, updatedBy, schedule);
    const run = isAlways(definition) ? requiring(spec, alwaysFeature) : withHours(spec, definition);
    const allowed = underRights(withDefaultRule(deps, schedule, run), schedule.rights);
    return { spec: underTimeoutMax(deps, allowed) };
  } catch (error) {
    if (!(error instanceof BlanketError) || errorKinds[error.code] === "unavailable") throw error;
    const notify = ruleOf(deps, schedule);
    const task = { ...definition.task, ...(notify && { notify }) };
    return { spec: uncheckedSpec(task, updatedBy), failure: `could not start: ${error.message}` };
  }
}

/** The names of the unreachable members that would get a run of each tick if they were alive. */
export function absentNodes(
  { members }: Pick<RunPlannerDeps, "members">,
  outbox: Outbox,
): readonly string[] {
  const needs = needsOf(outbox.spec);
  const present = new Set(
    members.all().flatMap(({ member }) => (members.isAlive(member.id) ? member.name : [])),
  );
  const absent = members.all().filter(({ member }) => {
    const isExcused = member.cordoned || members.isDeparting(member.id);
    if (isExcused || present.has(member.name) || !offersType(member, needs.type)) return false;
    if (whyNotForPerson(member, needs) !== undefined) return false;
    return member.groups.some(({ slots, tags }) => slots > 0 && hasTags(needs.tags, new Set(tags)));
  });
  return [...new Set(absent.map(({ member }) => member.name))].toSorted();
}

/** Why a tick cannot start its runs on this many nodes; undefined if it can. */
function pinningFailure(deps: RunPlannerDeps, spec: TaskSpec, count = 1): string | undefined {
  if (count > limits.fanOutMax) {
    return `could not start: ${count} nodes are eligible, and a tick can run on at most ${limits.fanOutMax}; select fewer with tags`;
  }
  if (count > 0) return undefined;
  return `could not start: ${whyUnrunnable(deps, needsOf(spec)) ?? "no live node accepts it"}`;
}

function nodesFor(
  { ports, members }: RunPlannerDeps,
  schedule: Schedule,
  spec: TaskSpec,
  tick: number,
): readonly string[] | undefined {
  const { nodes } = schedule.definition;
  if (nodes === undefined) return undefined;
  const needs = needsOf(withPerson(spec, schedule));
  const ready = members.eligible(needs);
  // A node that is starting takes its run in a moment.
  const isEnough = nodes !== "all" && ready.length >= nodes;
  const eligible = isEnough ? ready : members.eligible(needs, "syncing");
  const ranked = nodes === "all" ? eligible : rendezvousOrder(ports.hash, String(tick), eligible);
  // A machine that returns with a new identity shares its name until the old one is declared dead.
  const names = new Set(members.sleepersLast(ranked).map(members.nameOf));
  // Its run waits for room. Without one, the tick would succeed although it has left a node out.
  for (const seen of members.all()) if (lacksOnlyRoom(seen, needs)) names.add(seen.member.name);
  if (nodes === "all" && names.size > 0) return [...names].toSorted();
  // A run that is pinned to a sleeping machine wakes it.
  for (const { seen } of wakeableFor({ ports, members }, needs)) names.add(seen.member.name);
  return [...names].slice(0, nodes === "all" ? undefined : nodes).toSorted();
}

function planRun(
  deps: RunPlannerDeps,
  jitterMs: number,
  outbox: Outbox,
  scheduledAt: number,
  node: string | undefined,
): PlannedRun {
  const { session, ports } = deps;
  session.seq += 1;
  const run = { seq: session.seq, scheduledAt, ...(node === undefined ? {} : { node }) };
  if (outbox.failure !== undefined) return run;
  const notBefore = scheduledAt + Math.floor(ports.random.float() * jitterMs);
  if (notBefore > outbox.createdAt) return { ...run, notBefore };
  const fast = node === undefined ? runnerFor(deps, outbox, run) : undefined;
  return fast === undefined ? run : { ...run, fast };
}

/** The node that may claim the run in one round trip. Runs spread like those of other tasks. */
function runnerFor(
  { ports, members }: RunPlannerDeps,
  outbox: Outbox,
  run: PlannedRun,
): NodeId | undefined {
  if (outbox.voters.length === 1) return undefined;
  const nodes = members.preferred(needsOf(outbox.spec));
  const ranked = rendezvousOrder(ports.hash, runId(ports.hash, outbox, run), nodes);
  return members.sleepersLast(ranked)[0];
}
