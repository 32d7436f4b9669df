import type { NodeView } from "../../src/core/membership/node-view.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import type { WorkerView } from "../../src/core/worker.ts";

/** A waiting task as users see it, with whatever a test wants otherwise. */
export function shownTask(fields: Partial<TaskView> = {}): TaskView {
  return {
    id: "0e4f61d2-0000-8000-8000-000000000000",
    type: "bash_task",
    state: "WAITING",
    reason: null,
    progress: 0,
    progressNote: null,
    checkpoint: null,
    tags: ["bash", "unix"],
    defaultEnv: { DEFAULT_COMMAND: "env" },
    pid: 0,
    workerId: "",
    node: null,
    resultDir: "/data/results/0e4f61d2-0000-8000-8000-000000000000",
    typeDigest: "d".repeat(64),
    timeout: 3_600,
    priority: 0,
    key: null,
    onLost: "hold",
    attempt: 0,
    attempts: [],
    exitCode: null,
    signal: null,
    files: [],
    voters: ["rabbit"],
    submittedBy: "local",
    schedule: null,
    scheduledAt: null,
    retryOf: null,
    retriedBy: null,
    notify: null,
    notifications: [],
    copies: null,
    revision: 0,
    name: null,
    labels: {},
    retries: 0,
    cwd: null,
    stdin: null,
    outputs: [],
    requires: [],
    createdTs: 1_764_000_000,
    createdAt: "2025-11-24T16:00:00.000Z",
    startedTs: 0,
    startedAt: null,
    finishedTs: 0,
    finishedAt: null,
    lastUpdatedTs: 1_764_000_000,
    lastUpdatedAt: "2025-11-24T16:00:00.000Z",
    notBefore: null,
    expires: null,
    ...fields,
  };
}

/** An idle worker as users see it, with whatever a test wants otherwise. */
export function shownWorker(fields: Partial<WorkerView> = {}): WorkerView {
  return {
    id: "rabbit-1",
    node: "rabbit",
    tags: ["linux"],
    state: "idle",
    task: null,
    pid: 1,
    startedTs: 1_764_000_000,
    startedAt: "2025-11-24T16:00:00.000Z",
    kind: "added",
    ...fields,
  };
}

/** A living node as users see it, with whatever a test wants otherwise. */
export function shownNode(fields: Partial<NodeView> = {}): NodeView {
  return {
    id: "12D3KooWfake",
    name: "rabbit",
    state: "alive",
    evidence: "self",
    features: [],
    syncing: false,
    cordoned: false,
    lag: 0,
    equalAt: null,
    gaps: 0,
    refused: 0,
    clockOffsetMs: null,
    rttMs: null,
    tags: ["linux"],
    types: { bash_task: "d".repeat(64) },
    slots: { total: 2, free: 1 },
    addresses: [],
    version: "0.1.0",
    boot: 1,
    lastSeenAt: "2026-11-24T10:00:00.000Z",
    load: [0, 0, 0],
    disk: { freeBytes: 1, totalBytes: 2 },
    ...fields,
  };
}
