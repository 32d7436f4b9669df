import type { DataSetView } from "../../core/data/view.ts";
import { formatDuration } from "../../core/duration.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import type { GpusView } from "../../core/gpu/view.ts";
import { checks, type Finding } from "../../core/health/finding.ts";
import type { HookView } from "../../core/hook/hook.ts";
import type { TaskId } from "../../core/ids.ts";
import type { IsolationRisk } from "../../core/membership/isolation.ts";
import type { NodeView } from "../../core/membership/node-view.ts";
import type { RemovalPreview } from "../../core/membership/removal.ts";
import type { ChannelView } from "../../core/notify/view.ts";
import type { PoolTaskView, PoolView } from "../../core/pool/view.ts";
import type { ScheduleView } from "../../core/schedule/view.ts";
import { stepNamesOf, type TaskTypeView } from "../../core/task-type/type-view.ts";
import type { TaskState } from "../../core/task/state.ts";
import type { TaskView } from "../../core/task/task-view.ts";
import { unfinishedStates } from "../approvals.ts";
import { counted } from "../count.ts";
import { isAsleep, withEffectiveSleep } from "../sleep.ts";
import { buildFindings, tooOldFindings } from "./builds.ts";
import {
  approvalFindings,
  channelFindings,
  hookFindings,
  ownerMailFindings,
  poolFindings,
  restoreFindings,
  scheduleFindings,
  typeFindings,
  voteFindings,
} from "./cluster.ts";
import { dataSetFindings } from "./data-sets.ts";
import { driverFindings, mayHoldTasks, personImageFindings } from "./drivers.ts";
import { findingOn } from "./finding.ts";
import { gpuFindings } from "./gpus.ts";
import { isolationFindings } from "./isolation.ts";
import { nodeFindings, peerFinding, stoppedFindings } from "./nodes.ts";
import { type OwnFacts, ownFindings } from "./own-node.ts";
import { recordFindings } from "./records.ts";
import { majorityFindings, onlyVoterFindings, quorumFindings, sleepFindings } from "./sleep.ts";
import { wakeFindings } from "./wake.ts";
import {
  failureFindings,
  heldFindings,
  lastReason,
  queueFindings,
  troubledIds,
  type WorkFacts,
} from "./work.ts";

/** One node's view of itself and its cluster. It may be unable to give the optional parts. */
export interface Facts extends OwnFacts, WorkFacts {
  readonly nodes: readonly NodeView[];
  readonly types: readonly TaskTypeView[];
  readonly quorums?: RemovalPreview | undefined;
  readonly schedules?: readonly ScheduleView[] | undefined;
  readonly channels?: readonly ChannelView[] | undefined;
  readonly pools?: readonly PoolView[] | undefined;
  readonly dataSets?: readonly DataSetView[] | undefined;
  readonly gpus?: GpusView | undefined;
  readonly hooks?: readonly HookView[] | undefined;
  readonly risks?: readonly IsolationRisk[] | undefined;
  /** The oldest unfinished workflow runs. */
  readonly runs?: readonly TaskView[] | undefined;
  /** The oldest tasks that wait for a node or in a batch system, if a driver may hold some up. */
  readonly unstarted?: readonly TaskView[] | undefined;
}

/** Runs all checks, and returns the findings in display order. `now` is in Unix milliseconds. */
export function examine(facts: Facts, now: number): readonly Finding[] {
  const { status, quorums, schedules = [], pools = [], channels = [] } = facts;
  // A refused node only seems to be dead or stopped, so that advice would be wrong.
  const nodes = withEffectiveSleep(facts.nodes).filter(({ isRefused }) => !isRefused);
  // A dead node may have the same name.
  const own = nodes.find(({ name, state, rttMs }) => {
    return name === status.node && state === "alive" && rttMs === null;
  });
  const others = nodes.filter((node) => node !== own && node.state !== "left");
  const live = others.filter(({ state }) => state === "alive");
  const isStranded = ({ node }: PoolTaskView): boolean =>
    (quorums?.stranded ?? 0) > 0 &&
    !nodes.some(({ name, state }) => name === node && state !== "alive");
  const findings = [
    ...ownFindings(facts, own),
    ...isolationFindings(status.node, status.isolation, facts.risks),
    // Its status says more about these two.
    ...(own ? nodeFindings(own, status.node, now) : []).filter(
      ({ about }) => about !== "keeper" && about !== "disk",
    ),
    ...others.flatMap((node) => nodeFindings(node, status.node, now)),
    // A machine cannot be upgraded while it is off.
    ...buildFindings(nodes.filter((node) => !isAsleep(node))),
    ...tooOldFindings(nodes, status.refusedNodes),
    ...gpuFindings(facts.gpus),
    ...live.map((node) => peerFinding(node, now)),
    ...nodes.flatMap((node) => stoppedFindings(node, now)),
    ...nodes.filter(({ state }) => state === "left").flatMap((node) => wakeFindings(node, now)),
    ...typeFindings(facts.types, status.node, own?.tags ?? []),
    ...(facts.hooks ?? []).flatMap((hook) => hookFindings(hook, now)),
    ...recordFindings(status.records),
    ...restoreFindings(status.restore),
    ...[own ?? [], live].flat().flatMap((node) => driverFindings(node, facts.unstarted ?? [])),
    ...(status.isolation?.state === "isolated"
      ? personImageFindings([own ?? [], live].flat())
      : []),
    ...heldFindings(status.tasks.HELD ?? 0, facts),
    ...queueFindings(facts),
    ...failureFindings(facts),
    ...approvalFindings(facts.runs ?? []),
    ...pools.flatMap((pool) => poolFindings(pool, isStranded)),
    ...scheduleFindings(schedules, (name) => lastReason(facts, name)),
    ...dataSetFindings(facts.dataSets),
    ...channels.flatMap(channelFindings),
    ...channels.flatMap((channel) => ownerMailFindings(channel, status.isolation !== undefined)),
    ...(quorums ? voteFindings(quorums, nodes) : []),
    ...majorityFindings(nodes),
    ...sleepFindings(facts.nodes, now),
    ...onlyVoterFindings(nodes, schedules),
  ];
  const awake = others.filter((node) => !isAsleep(node));
  const passed = [
    ...agreement(awake.length, live, nodes.some(isAsleep)),
    ...quorumFindings(nodes),
  ].filter(({ about }) => !findings.some((finding) => finding.about === about));
  return [...withRecovery(findings, facts), ...passed].toSorted(
    (a, b) => checks.indexOf(a.about) - checks.indexOf(b.about),
  );
}

/**
 * Without a quorum, a task is HELD even while it runs here. Giving it up would kill it, and
 * removing the nodes would strand it.
 */
function withRecovery(findings: readonly Finding[], { nodes, quorums }: Facts): readonly Finding[] {
  const dead = withEffectiveSleep(nodes).flatMap(({ name, state, sleeps }) =>
    state === "dead" && !sleeps ? name : [],
  );
  if (!quorums?.blocked || dead.length === 0) return findings;
  const command = `blanket recover ${dead.join(" ")}`;
  return findings.map((finding) =>
    /^blanket (?:rm node|cancel --force) /.test(finding.command ?? "")
      ? Object.assign({}, finding, { command })
      : finding,
  );
}

/** The results of comparing the nodes, if none of them is at fault. */
function agreement(
  others: number,
  live: readonly NodeView[],
  isAnyAsleep: boolean,
): readonly Finding[] {
  const finding = findingOn("cluster");
  const offsets = live.flatMap(({ clockOffsetMs }) => clockOffsetMs ?? []).map(Math.abs);
  const clocks = `within ${formatDuration(Math.max(0, ...offsets))} of the other nodes`;
  const inSync = `in sync with ${counted(others, "other node")}`;
  const alone = isAnyAsleep
    ? "changes are stored only on this node until another wakes"
    : "stored only on this node";
  return [
    ...(offsets.length === 0 ? [] : [finding("ok", "clocks", clocks)]),
    finding("ok", "records", others === 0 ? alone : inSync),
  ];
}

type Read<K extends keyof Facts> = () => Facts[K] | Promise<Facts[K]>;

/** The client, or a node's own API. */
interface Source {
  readonly url?: string;
  readonly version: Read<"version">;
  readonly status: Read<"status">;
  readonly config: Read<"config">;
  readonly nodes: Read<"nodes">;
  readonly taskTypes: Read<"types">;
  readonly previewRemoval: (nodes: readonly string[]) => Promise<RemovalPreview>;
  readonly schedules: Read<"schedules">;
  readonly channels: Read<"channels">;
  readonly pools: Read<"pools">;
  readonly dataSets: Read<"dataSets">;
  readonly gpus: Read<"gpus">;
  readonly hooks: Read<"hooks">;
  readonly isolationRisks: Read<"risks">;
  readonly currentStats: Read<"current">;
  readonly recentFailures: Read<"failures">;
  readonly tasks: (filter: {
    ids?: readonly TaskId[];
    types?: readonly string[];
    states?: readonly TaskState[];
    members?: boolean;
  }) => Promise<readonly TaskView[]>;
}

export async function readFacts(source: Source): Promise<Facts> {
  const [version, status, config, nodes, types, quorums, schedules, channels, pools, hooks, gpus] =
    await Promise.all([
      source.version(),
      source.status(),
      source.config(),
      source.nodes(),
      source.taskTypes(),
      ifAvailable(() => source.previewRemoval([])),
      ifAvailable(source.schedules),
      ifAvailable(source.channels),
      ifAvailable(source.pools),
      ifAvailable(source.hooks),
      ifAvailable(source.gpus),
    ]);
  const dataSets = await ifAvailable(source.dataSets);
  const workflows = types.flatMap((type) => (stepNamesOf(type).length > 0 ? type.name : []));
  const filter = { types: workflows, states: unfinishedStates };
  const runs = workflows.length === 0 ? [] : await ifAvailable(() => source.tasks(filter));
  const held = { states: ["WAITING", "CLAIMED"], members: true } as const;
  const unstarted = nodes.some(mayHoldTasks) ? await ifAvailable(() => source.tasks(held)) : [];
  const risks =
    status.isolation &&
    (await ifAvailable(source.isolationRisks).catch(
      undefinedIf("SCOPE_EXCEEDED", "CALLER_FOREIGN"),
    ));
  const facts = { version, status, config, nodes, types, quorums, schedules, channels, pools };
  const work = await readWork(source, status);
  return { url: source.url, ...facts, ...work, hooks, gpus, dataSets, runs, unstarted, risks };
}

async function readWork(source: Source, { tasks }: Facts["status"]): Promise<WorkFacts> {
  const [current, failures] = await Promise.all([
    ifAvailable(source.currentStats),
    ifAvailable(source.recentFailures),
  ]);
  const ids = troubledIds(failures) as readonly TaskId[];
  const failed = ids.length > 0 ? await ifAvailable(() => source.tasks({ ids })) : [];
  const filter = { states: ["HELD"], members: true } as const;
  const held = tasks.HELD ? await ifAvailable(() => source.tasks(filter)) : [];
  return { current, failures, troubled: [...(failed ?? []), ...(held ?? [])] };
}

/** The node may be too old for a request, or still loading its store, which its status says. */
async function ifAvailable<T>(read: () => T | Promise<T>): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    const codes = ["FEATURE_UNSUPPORTED", "ROUTE_UNKNOWN", "STORE_UNAVAILABLE"];
    if (error instanceof BlanketError && codes.includes(error.code)) return undefined;
    throw error;
  }
}
