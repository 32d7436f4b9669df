import type { TaskId, WorkerId } from "../../src/core/ids.ts";
import type { TaskRecord } from "../../src/core/record/record.ts";
import type { StoreTables } from "../../src/core/store/tables.ts";
import { ada, ballot, claimed, closed, fresh, id, noon, open, spec } from "./values.ts";

/** A task as it lies in the store; `number` tells tasks apart and orders them. */
export function storedTask(number: number, parts: Partial<TaskRecord> = {}): TaskRecord {
  return {
    id: taskIdAt(number),
    origin: ada,
    boot: 1,
    seq: number,
    createdAt: noon + number,
    chain: [{ voters: [ada], init: fresh }],
    decided: { epoch: 0, value: fresh, spec },
    started: {},
    ended: {},
    late: {},
    removed: false,
    forced: false,
    ...parts,
  };
}

/** A task that has succeeded. */
export function endedTask(taskId: TaskId): TaskRecord {
  const outcome = { kind: "success", at: noon, exitCode: 0 } as const;
  const value = closed({ outcome, owner: ada });
  return { ...storedTask(1), id: taskId, decided: { epoch: 0, value, spec } };
}

export function taskIdAt(number: number): TaskId {
  return `00000000-0000-8000-8000-${String(number).padStart(12, "0")}` as TaskId;
}

/** One record of each table, with every kind of member in it. */
export const oneOfEach: StoreTables = {
  meta: "rabbit",
  hours: {
    id: storedTask(1).id,
    version: 3,
    day: 20_781,
    createdOn: 20_782,
    owners: ["ada"],
    cpuMs: [7_200_000],
    gpuMs: [0],
  },
  task: storedTask(1, {
    fast: ada,
    decided: {
      epoch: 2,
      value: { ...claimed(), phase: "MOVED", to: [ada], carry: open({ notBefore: noon }) },
      spec: {
        ...spec,
        environment: { FROGS: "5", ÅNGSTRÖM: "ü 🐸\n" },
        key: "nightly",
        retry: { ...spec.retry, attempts: 3, onExit: [1, 75] },
        files: [{ path: "in/data.json", sha256: "00ff", sizeBytes: 12 }],
      },
    },
    started: {
      1: {
        at: noon,
        node: ada,
        pid: 4711,
        worker: "rabbit-1",
        typeDigest: "beef",
        timeoutMs: 0,
        typeEnvironment: { CATS: "2" },
      },
    },
    ended: { 1: { kind: "error", at: noon + 9, exitCode: 3 } },
    late: { 2: { kind: "lost", at: noon + 10, reason: "the machine restarted" } },
    retryOf: taskIdAt(7),
  }),
  register: {
    id,
    epoch: 0,
    voters: [ada],
    fast: ada,
    origin: ada,
    boot: 1,
    seq: 1,
    init: fresh,
    promised: ballot(2),
    acceptedBallot: { round: 0, node: "", boot: 0 },
    accepted: claimed(),
    gave: 1,
  },
  journal: { kind: "exited", outcome: { kind: "stopped", at: noon, signal: "SIGTERM" } },
  gone: {
    1: [[0, 4]],
    12: [
      [1, 1],
      [3, 2_000_000],
    ],
  },
  worker: { id: "rabbit-3" as WorkerId, tags: ["gpu", "linux"], paused: true, createdAt: noon },
  draft: storedTask(2),
  pending: storedTask(3, { decided: { epoch: 0, value: fresh, spec: { ...spec, nonce: "ab" } } }),
  member: {
    status: "suspect",
    member: {
      id: ada,
      boot: 3,
      incarnation: 1,
      name: "rabbit",
      addresses: ["/ip4/192.0.2.7/tcp/8774"],
      groups: [{ tags: ["gpu"], slots: 4 }],
      types: { bash_task: "beef" },
      cordoned: false,
      syncing: true,
      version: "0.1.0",
    },
    by: [ada],
  },
  token: {
    id: "00112233aabbccdd",
    name: "ci",
    scope: "submit",
    hash: "00ff",
    createdAt: noon,
    createdBy: "local",
    expiresAt: noon + 1,
    revoked: true,
  },
  summary: { ids: [taskIdAt(1)], texts: ["bash_task"], numbers: [noon, -1] },
  changed: 1,
};
