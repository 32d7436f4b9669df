import { currentState, type GpuView } from "../../core/gpu/view.ts";
import { limits } from "../../core/limits.ts";
import { withheldSlots } from "../../core/membership/health.ts";
import type { SeenMember } from "../../core/membership/view.ts";
import type { PluginStatus } from "../../core/plugin/plugin.ts";
import { toRoomView } from "../../core/resources/room.ts";
import { isFinal, taskStates } from "../../core/task/state.ts";
import type { NamedGaugeName, PeerGaugeName } from "../../ports/metrics.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Session } from "../base/session.ts";
import type { Votes } from "../consensus/votes.ts";
import type { Runs } from "../execution/runs.ts";
import type { Workers } from "../execution/workers.ts";
import { clockOffsetMs } from "../membership/cluster-time.ts";
import type { Members } from "../membership/members.ts";
import type { Replica } from "../replica/replica.ts";
import type { AntiEntropy } from "../replication/anti-entropy.ts";
import type { Broadcast } from "../replication/broadcast.ts";
import type { CurrentStats } from "../stats/current.ts";
import { type GpusDeps, localGpus } from "../stats/gpus.ts";
import type { StatsHistory } from "../stats/history.ts";

interface GaugesDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  readonly members: Members;
  readonly votes: Votes;
  readonly workers: Workers;
  readonly runs: Runs;
  readonly antiEntropy: AntiEntropy;
  readonly broadcast: Broadcast;
  readonly statsHistory: StatsHistory;
  readonly currentStats: CurrentStats;
}

export function declareGauges({ ports, session, replica, votes, workers, runs }: GaugesDeps): void {
  const { metrics, host } = ports;
  // Prometheus sees no increase in the first sample of a series, so each must start at 0.
  for (const state of taskStates.filter(isFinal)) metrics.count("tasks_ended_total", [state], 0);
  metrics.gauge("tasks_open", () => replica.rows.bucket("open").length);
  metrics.gauge("tasks_running", () => runs.count());
  metrics.gauge("tasks_known", () => replica.rows.size());
  metrics.gauge("tasks_voted_on", () => votes.count());
  metrics.gauge("slots", () => workers.total());
  metrics.gauge("slots_free", () => workers.free());
  metrics.resourceGauge("resource_capacity", () => toRoomView(workers.ledger.room()).total);
  metrics.resourceGauge("resource_reserved", () => toRoomView(workers.ledger.room()).used);
  metrics.gauge("slots_withheld", () => withheldSlots(session.autoSlots));
  metrics.gauge(
    "types_fenced",
    () => session.fences?.filter(({ state }) => state === "fenced").length ?? 0,
  );
  metrics.gauge("loop_delay_seconds", () => host().loopDelayMs.p99 / 1_000);
  const byPlugin = (read: (plugin: PluginStatus) => number) => () =>
    new Map(ports.plugins?.().map((plugin) => [plugin.name, read(plugin)]));
  metrics.namedGauge(
    "plugin_up",
    byPlugin(({ state }) => Number(state === "ready")),
  );
  metrics.namedGauge(
    "plugin_restarts",
    byPlugin(({ restarts }) => restarts),
  );
}

/** Declares the gauges that describe the whole cluster, as this node sees it. */
export function declareClusterGauges(deps: GaugesDeps): void {
  const { ports, options, members, statsHistory, currentStats } = deps;
  ports.metrics.gauge("node_sleeps", () => Number(members.sleeps(options.nodeId)));
  ports.metrics.gauge("tasks_queued", () => statsHistory.read({}).total.queued);
  ports.metrics.gauge("tasks_held", () => currentStats().held);
  ports.metrics.gauge("tasks_unrunnable", () => currentStats().unrunnable);
  ports.metrics.gauge("nodes_unreachable", members.unreachableCount);
}

/** Declares the gauges that have one value for each live peer. */
export function declarePeerGauges({ ports, members, antiEntropy, broadcast }: GaugesDeps): void {
  const { metrics, clock, network } = ports;

  function declare(name: PeerGaugeName, msOf: (seen: SeenMember) => number | undefined): void {
    metrics.peerGauge(name, () => {
      const values = new Map<string, number>();
      for (const id of members.others()) {
        const seen = members.find(id);
        const ms = seen === undefined ? undefined : msOf(seen);
        if (ms !== undefined) values.set(members.nameOf(id), ms / 1_000);
      }
      return values;
    });
  }

  const sinceMs = (at: number | undefined) =>
    at === undefined ? undefined : clock.monotonic() - at;
  declare("peer_rtt_seconds", ({ rttMs }) => rttMs);
  declare("peer_lag_seconds", ({ member }) => sinceMs(antiEntropy.differsSince(member.id)) ?? 0);
  declare("peer_last_in_sync_seconds", ({ member }) => sinceMs(antiEntropy.equalAt(member.id)));
  declare("peer_clock_offset_seconds", (seen) => clockOffsetMs(clock, seen));
  metrics.peerGauge(
    "peer_relayed",
    () => new Map(members.others().map((id) => [members.nameOf(id), network.relayOf(id) ? 1 : 0])),
  );
  metrics.peerGauge("peer_relayed_connections", () => {
    const others = members.others();
    const byRelay = Map.groupBy(others, (id) => network.relayOf(id));
    return new Map(others.map((id) => [members.nameOf(id), byRelay.get(id)?.length ?? 0]));
  });
  metrics.peerGauge(
    "peer_missed_frames",
    () => new Map(members.others().map((id) => [members.nameOf(id), broadcast.gaps(id)])),
  );
}

/** Declares the gauges that have one value for each of this node's GPUs. */
export function declareGpuGauges(deps: GpusDeps): void {
  const { metrics } = deps.ports;

  function declare(name: NamedGaugeName, valueOf: (gpu: GpuView) => number | null): void {
    metrics.namedGauge(name, () => {
      const values = new Map<string, number>();
      for (const gpu of localGpus(deps)) {
        const value = valueOf(gpu);
        if (value !== null) values.set(gpu.id, value);
      }
      return values;
    });
  }

  metrics.beforeScrape(async () => {
    if (!deps.gpuWatch.isCurrent()) await deps.gpuWatch.look(limits.gpuScrapeWaitMs);
  });
  metrics.gpuInfo(() =>
    localGpus(deps).map((gpu) => ({
      gpu: gpu.id,
      model: gpu.model ?? "",
      state: currentState(gpu),
    })),
  );
  declare("gpu_memory_bytes", ({ memoryBytesTotal }) => memoryBytesTotal);
  declare("gpu_memory_used_bytes", ({ memoryBytes }) => memoryBytes);
  declare("gpu_memory_outside_bytes", ({ memoryBytes, others }) =>
    memoryBytes === null ? null : others.reduce((sum, other) => sum + (other.memoryBytes ?? 0), 0),
  );
  declare("gpu_load_ratio", ({ load }) => (load === null ? null : load / 100));
  declare("gpu_reserved_ratio", ({ tasks }) => tasks.reduce((sum, { share }) => sum + share, 0));
  declare("gpu_idle", ({ idleMs }) => Number(idleMs !== null));
}
