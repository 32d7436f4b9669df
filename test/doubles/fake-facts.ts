import type { EventPosition } from "../../src/core/events/position.ts";
import { createStatsHistory } from "../../src/engine/stats/history.ts";
import type { StatsControl } from "../../src/ports/control/stats.ts";
import type { NodeStatus } from "../../src/ports/control/status.ts";
import type { ClusterType } from "../../src/ports/control/task-types.ts";
import { shownNode } from "../support/shown.ts";

// What a fake product says of itself.

export const fakeType: ClusterType = {
  name: "bash_task",
  configFile: "/types/bash_task.toml",
  digest: "d".repeat(64),
  loadedAt: 1_764_000_000_500,
  document: { command: "true", name: "a key of the file" },
  problems: [{ message: "no such executor", key: "executor", line: 1, column: 2 }],
  nodes: { rabbit: "d".repeat(64) },
};

export const fakePosition: EventPosition = [{ node: "rabbit", boot: 1, number: 0 }];

export const fakeNode = shownNode();
export const fakePeer = shownNode({ id: "12D3KooWpeer", name: "badger", state: "dead" });

export const fakeStatus: NodeStatus = {
  node: "rabbit",
  ready: true,
  syncing: false,
  problems: [],
  pid: 1,
  uptimeSeconds: 1,
  memory: { rssBytes: 1, heapUsedBytes: 1 },
  loopDelayMs: { mean: 0, p99: 0, max: 0 },
  load: [0, 0, 0],
  disk: { freeBytes: 1, totalBytes: 2 },
  openFilesMax: 1_024,
  store: {
    driver: "fake",
    open: true,
    pending: 0,
    batches: 0,
    operations: 0,
    damaged: 0,
    corrupted: false,
    lastError: null,
  },
  runner: {
    connected: true,
    keeperPid: 7,
    keeperVersion: "0.1.0",
    spawner: "posix_spawn",
    running: 0,
  },
  network: {
    addresses: [],
    connected: [],
    seeds: [],
    refusedFrames: 0,
    refusedOf: {},
    refusedHandshakes: 0,
  },
  queues: { open: 0, waiting: 0, running: 0 },
  tasks: {},
  archiveBytes: 0,
  peers: [],
};

export const fakeStats: StatsControl = {
  stats: createStatsHistory({ now: () => 1_800_000_000_000 }).read,
  gpus: async () => ({ gpus: [], nodes: [], missingNodes: [] }),
  recentFailures: async () => ({ since: "2027-01-07T09:30:00.000Z", tasks: [], groups: [] }),
  currentStats: () => ({ running: 0, held: 0, waiting: 0, unrunnable: 0, queues: [] }),
  usage: () => Promise.resolve({ tasks: [], missingNodes: [] }),
};
