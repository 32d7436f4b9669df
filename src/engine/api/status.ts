import { baselineRelease } from "../../core/features.ts";
import { limits } from "../../core/limits.ts";
import { pluginProblem } from "../../core/plugin/plugin.ts";
import { taskStates, type TaskState } from "../../core/task/state.ts";
import type { NodeStatus, StatusControl } from "../../ports/control/status.ts";
import { unconfinedNodes } from "../access/task-rights.ts";
import type { Tokens } from "../access/tokens.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Picker } from "../dispatch/picker.ts";
import type { Runs } from "../execution/runs.ts";
import { outdatedMembers } from "../membership/feature-gate.ts";
import type { Members } from "../membership/members.ts";
import type { ReleaseGate } from "../membership/release-gate.ts";
import { timeoutMaxStatus } from "../membership/timeout-max.ts";
import type { TaskPresenter } from "../query/task-view.ts";
import type { LargeRecords } from "../replica/large-records.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Quarantine } from "../replica/quarantine.ts";
import type { Replica } from "../replica/replica.ts";
import type { Cleaner } from "../retention/cleaner.ts";
import type { UploadPruner } from "../retention/unused-uploads.ts";
import { rejectionProblem, unfinishedRotationProblem } from "../rotation/secret-status.ts";
import { isolationStatus } from "./access/isolation.ts";

interface StatusApiDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly quarantine: Quarantine;
  readonly largeRecords: LargeRecords;
  readonly members: Members;
  readonly releaseGate: ReleaseGate;
  readonly tokens: Tokens;
  readonly runs: Runs;
  readonly presenter: TaskPresenter;
  readonly picker: Picker;
  readonly cleaner: Cleaner;
  readonly uploadPruner: UploadPruner;
}

export function createStatusApi(deps: StatusApiDeps): StatusControl {
  const { config, version } = deps.options;
  const peerCount = (): number => deps.members.others().length;
  return { status: () => statusOf(deps), peerCount, config: () => config, version: () => version };
}

function statusOf(deps: StatusApiDeps): NodeStatus {
  const { runs, picker, ports, options, replica, session, members } = deps;
  const runner = ports.runner.status();
  const plugins = [...(ports.plugins?.() ?? [])];
  const restore = deps.named.get("restore", "")?.phase ?? "resumed";
  const { diskUsedBytes: _used, ...host } = ports.host();
  const unconfined = unconfinedNodes(deps);
  const isolation = isolationStatus(deps);
  const timeoutMax = timeoutMaxStatus(deps);
  const unusedUploads = deps.uploadPruner.unused();
  return {
    ...host,
    node: options.name,
    ready:
      session.phase === "ready" &&
      !session.mustStop &&
      !session.isSyncing &&
      runner.problem === undefined,
    syncing: session.isSyncing,
    problems: problemsOf(deps),
    store: ports.store.status(),
    runner,
    network: { addresses: ports.network.addresses(), ...ports.network.status() },
    queues: {
      open: replica.rows.bucket("open").length,
      waiting: picker.waiting(),
      running: runs.count(),
    },
    tasks: countsByState(deps),
    archiveBytes: deps.cleaner.archiveBytes(),
    ...longHistoryField(deps.cleaner.longHistory()),
    ...(unusedUploads && { unusedUploads }),
    ...recordWarnings(deps),
    peers: members.others().map(members.nameOf),
    ...refusedField(deps),
    ...(unconfined.length > 0 && { unconfined }),
    ...(isolation && { isolation }),
    ...(timeoutMax && { timeoutMax }),
    ...(restore !== "resumed" && { restore }),
    ...(plugins.length > 0 && { plugins }),
  };
}

function refusedField({ releaseGate }: StatusApiDeps): Pick<NodeStatus, "refusedNodes"> {
  const refusedNodes = releaseGate.refused().map(({ name, version }) => ({ name, version }));
  return refusedNodes.length > 0 ? { refusedNodes } : {};
}

function recordWarnings(deps: StatusApiDeps): Pick<NodeStatus, "records"> {
  const large = deps.largeRecords.list();
  const { hasShortChains = false } = deps.session;
  if (large.length === 0) return {};
  const outdatedNodes = outdatedMembers(deps);
  const largest = large.slice(0, limits.largeRecordsNamedMax);
  return { records: { largeCount: large.length, largest, outdatedNodes, hasShortChains } };
}

/** One phrase for each current problem. Empty if the node is healthy. */
function problemsOf(deps: StatusApiDeps): readonly string[] {
  const { session, ports, members, quarantine } = deps;
  const quarantined = quarantine.ids();
  const { damaged, corrupted } = ports.store.status();
  const joinProblem =
    rejectionProblem({ ports, members }) ?? (session.isSyncing ? whyJoining(deps) : undefined);
  const failing = ports.plugins?.().filter(({ state }) => state === "failing") ?? [];
  const keeperProblem = ports.runner.status().problem;
  return [
    ...(session.phase === "loading" ? ["it is starting"] : []),
    ...(session.phase === "stopping" || session.mustStop ? ["it is stopping"] : []),
    ...[joinProblem, unfinishedRotationProblem({ ports, members })].filter(
      (text) => text !== undefined,
    ),
    ...(session.storeProblem === undefined ? [] : [session.storeProblem]),
    ...(keeperProblem === undefined ? [] : [keeperProblem]),
    ...failing.flatMap((plugin) => pluginProblem(plugin) ?? []),
    ...(damaged === 0 ? [] : [damageMessage(damaged)]),
    ...(corrupted ? ["the database reports that it lost records"] : []),
    ...(quarantined.length === 0 ? [] : [quarantineMessage(quarantined)]),
  ];
}

function whyJoining({ members, releaseGate, options }: StatusApiDeps): string {
  if (!members.isAlone()) return "it has just joined and is syncing with the cluster";
  if (releaseGate.refused().length > 0)
    return `the cluster that it is joining runs a release before ${baselineRelease.version}`;
  const shown = options.seeds.slice(0, limits.tokenAddressesMax);
  const moreCount = options.seeds.length - shown.length;
  const tried = shown.join(", ") + (moreCount > 0 ? ` and ${moreCount} more` : "");
  return `it has not reached any node of the cluster that it is joining, and has tried ${tried}; a firewall may block the port, or the address or secret may be wrong`;
}

function damageMessage(damaged: number): string {
  return damaged === 1
    ? "1 record on disk is damaged and was skipped"
    : `${damaged} records on disk are damaged and were skipped`;
}

function quarantineMessage([first, ...others]: readonly string[]): string {
  const more = others.length === 0 ? "" : ` and ${others.length} more`;
  return `it cannot process task ${first}${more} from other nodes and is ignoring ${others.length === 0 ? "it" : "them"}; upgrade this node`;
}

/**
 * Closed tasks are counted by index bucket size. Open tasks are examined one by one only if some of
 * them are not WAITING.
 */
function countsByState({
  replica,
  picker,
  presenter,
}: StatusApiDeps): Partial<Record<TaskState, number>> {
  const { rows } = replica;
  const counts: Partial<Record<TaskState, number>> = {};
  for (const state of taskStates) {
    const size = rows.bucket(state).length;
    if (size > 0) counts[state] = size;
  }
  const open = rows.bucket("open");
  const claimed = rows.bucket("claimed");
  const areAllWaiting = open.length === picker.waiting();
  if (areAllWaiting && open.length > 0) counts.WAITING = open.length;
  for (const { record } of areAllWaiting ? claimed : [...open, ...claimed]) {
    if (record === undefined) continue;
    const state = presenter.stateOf(record);
    counts[state] = (counts[state] ?? 0) + 1;
  }
  return counts;
}

function longHistoryField(longHistory: number | undefined) {
  return longHistory === undefined ? {} : { longHistory };
}
