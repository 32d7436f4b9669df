/** A node's metrics. Gauges are callbacks that run at each scrape. */
export interface Metrics {
  /** `labels` holds the label values in the order of the counter's declaration. */
  count(name: CounterName, labels?: readonly string[], by?: number): void;
  observe(name: HistogramName, seconds: number): void;
  /** Registering a name again replaces its callback. */
  gauge(name: GaugeName, read: () => number): void;
  /** A gauge with one value per peer, keyed by node name. Register each name only once. */
  peerGauge(name: PeerGaugeName, read: () => ReadonlyMap<string, number>): void;
  /** Like `peerGauge`, with one value per schedule, pool, plug-in or GPU. */
  namedGauge(name: NamedGaugeName, read: () => ReadonlyMap<string, number>): void;
  /** Like `peerGauge`, with one value per resource. */
  resourceGauge(name: ResourceGaugeName, read: () => Readonly<Record<string, number>>): void;
  /** The labels of each series of the gauge `gpu_info`. */
  gpuInfo(read: () => readonly Readonly<Record<"gpu" | "model" | "state", string>>[]): void;
  /** Each scrape waits for `refresh` before it reads the gauges. */
  beforeScrape(refresh: () => Promise<void>): void;
  /** Adds one work queue to the gauge `work_queue_depth`. */
  queueGauge(queue: string, read: () => number): void;
  /** Prometheus text format 0.0.4. */
  text(): Promise<string>;
}

/** `Metrics.count` takes label values in the order of `labelNames`. */
export const counters = {
  tasks_submitted_total: { help: "Tasks accepted by this node.", labelNames: [] },
  tasks_started_total: { help: "Commands started on this node.", labelNames: [] },
  tasks_ended_total: { help: "Tasks that ended, by final state.", labelNames: ["state"] },
  notifications_total: {
    help: "Messages that this node delivered, tried to send with an error, or gave up as failed.",
    labelNames: ["channel", "result"],
  },
  hook_deliveries_total: {
    help: "Deliveries to this node's webhooks. A failed one was verified, but started no task.",
    labelNames: ["hook", "outcome"],
  },
  store_batches_total: { help: "Synced batches written to the store.", labelNames: [] },
  store_failures_total: { help: "Times the store failed and was closed.", labelNames: [] },
  records_conflicting_total: {
    help: "Conflicts found while merging two copies of a task record.",
    labelNames: [],
  },
  records_damaged_total: { help: "Stored records that failed their checksum.", labelNames: [] },
  records_newer_total: {
    help: "Task records received with fields from a newer version. The fields are preserved.",
    labelNames: [],
  },
  records_quarantined_total: {
    help: "Task records from peers that were quarantined because they could not be processed.",
    labelNames: [],
  },
  requests_refused_total: { help: "HTTP requests rejected, by error code.", labelNames: ["code"] },
  handshakes_refused_total: {
    help: "Failed peer handshakes, usually caused by a wrong cluster secret.",
    labelNames: [],
  },
  frames_refused_total: { help: "Peer messages that were rejected.", labelNames: [] },
  frames_newer_total: {
    help: "Peer messages or message parts ignored because they need a newer version.",
    labelNames: [],
  },
  gossip_messages_total: {
    help: "Gossip messages: published, delivered, or dropped as duplicate, malformed, oversized or foreign.",
    labelNames: ["result"],
  },
  gossip_copies_published_total: {
    help: "Copies that this node sent of the gossip messages that it published.",
    labelNames: [],
  },
  gossip_resets_total: {
    help: "Times the gossip streams to a peer were reopened.",
    labelNames: [],
  },
  broadcast_frames_missed_total: {
    help: "Broadcast frames from peers that never arrived. Anti-entropy recovers the changes.",
    labelNames: [],
  },
};

/** `buckets` holds upper bounds in seconds. */
export const histograms = {
  store_batch_seconds: {
    help: "Time to write and sync one batch.",
    buckets: [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 5],
  },
  submit_to_end_seconds: {
    help: "Time from a task's submission to its end.",
    buckets: [0.005, 0.01, 0.025, 0.05, 0.1, 0.5, 1, 5, 30, 60, 300, 1_800, 3_600, 21_600, 86_400],
  },
  http_request_seconds: {
    help: "HTTP request duration, excluding long polls and streams.",
    buckets: [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 5],
  },
};

export const gauges = {
  tasks_open: "Tasks that have not ended.",
  tasks_running: "Tasks running on this node.",
  tasks_known: "Tasks that this node has stored, including those of other nodes.",
  tasks_queued: "Tasks in the cluster that are due and have not started.",
  tasks_held: "Tasks in the cluster that are HELD.",
  tasks_unrunnable: "Waiting tasks in the cluster that no live node could run.",
  nodes_unreachable: "Members that this node cannot reach, except those that left or were removed.",
  tasks_voted_on: "Tasks for which this node holds voter state in memory.",
  node_sleeps: "1 if this node has the setting sleeps and another one stays on, otherwise 0.",
  slots: "Task slots on this node, without GPU slots.",
  slots_free: "Free task slots on this node, without GPU slots.",
  slots_withheld: "Slots that this node does not offer, because other programs need the machine.",
  types_fenced: "Task types that this node leaves to others, because they fail only here.",
  streams_open: "Open log and event streams.",
  submissions_backlog: "Tasks of the submissions that this node has admitted and not yet answered.",
  loop_delay_seconds: "Event loop delay, 99th percentile.",
};

export const resourceGauges = {
  resource_capacity:
    "What this node offers to tasks: CPUs, bytes of memory, GPUs or a named count.",
  resource_reserved: "What the tasks on this node have reserved of its capacity.",
};

export const peerGauges = {
  peer_rtt_seconds: "Round-trip time of the last ping to the peer.",
  peer_relayed: "1 if the connection to the peer leads through a relay, otherwise 0.",
  peer_relayed_connections: "Connections of this node that the peer relays.",
  peer_lag_seconds: "How long the peer's task records have been out of sync with this node's.",
  peer_last_in_sync_seconds: "Time since the peer's task records last matched this node's.",
  peer_missed_frames: "Broadcast frames from the peer that never arrived.",
  peer_clock_offset_seconds: "How far the peer's clock is ahead of this node's.",
};

/** The first word of a name is also the name of its label. */
export const namedGauges = {
  schedule_last_success_timestamp_seconds:
    "When a tick of the schedule last ended in success (Unix time), or 0 if none has.",
  schedule_next_tick_timestamp_seconds:
    "The schedule's next tick (Unix time). Absent if it is paused or has no more ticks.",
  schedule_paused: "1 if the schedule is paused, otherwise 0.",
  schedule_stuck: "1 if the schedule's ticks do not start, otherwise 0.",
  pool_limit: "The pool's limit; with per, the limit for each value. Absent if it has only a rate.",
  pool_holders: "Tasks that hold a permit of the pool.",
  pool_waiting: "Tasks that lack only a permit of the pool.",
  gpu_memory_bytes: "The size of the GPU's memory.",
  gpu_memory_used_bytes: "The GPU's memory in use.",
  gpu_memory_outside_bytes: "The GPU's memory that programs outside Blanket use, except a desktop.",
  gpu_load_ratio: "The GPU's load, from 0 to 1.",
  gpu_reserved_ratio: "The part of the GPU that tasks have reserved.",
  gpu_idle: "1 if the GPU is reserved and has long been idle, otherwise 0.",
  plugin_up: "1 if the plug-in is ready, otherwise 0.",
  plugin_restarts: "How often the plug-in has been restarted since the node started.",
};

export type CounterName = keyof typeof counters;
export type HistogramName = keyof typeof histograms;
export type GaugeName = keyof typeof gauges;
type ResourceGaugeName = keyof typeof resourceGauges;
export type PeerGaugeName = keyof typeof peerGauges;
export type NamedGaugeName = keyof typeof namedGauges;
export type MetricName = CounterName | GaugeName | PeerGaugeName | ResourceGaugeName;

export const gpuInfoHelp = "Always 1. The labels give the GPU's model and state.";
export const queueDepthHelp = "Items of a background loop that are due or in progress.";
