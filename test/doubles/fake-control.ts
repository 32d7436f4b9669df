import { createHash } from "node:crypto";

import { BlanketError } from "../../src/core/errors.ts";
import { periodOf, toHoursView } from "../../src/core/hours/view.ts";
import type { TaskId, WorkerId } from "../../src/core/ids.ts";
import { isFinal } from "../../src/core/task/state.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import type { WorkerView } from "../../src/core/worker.ts";
import type { LogEvent, LogRequest } from "../../src/ports/control/logs.ts";
import type { ResultNode } from "../../src/ports/files.ts";
import { shownTask, shownWorker } from "../support/shown.ts";
import { createFakeAccess } from "./fake-access.ts";
import type { FakeControl } from "./fake-control-facts.ts";
import { createFakeCarry } from "./fake-export-import.ts";
import { fakeNode, fakePeer, fakePosition, fakeStats, fakeStatus, fakeType } from "./fake-facts.ts";
import { fakeNodes } from "./fake-nodes.ts";
import { fakeOutput } from "./fake-output.ts";
import { fakeUploads } from "./fake-uploads.ts";

/** A node in memory behind the port that REST talks to: its tasks never run by themselves. */
export function createFakeControl(): FakeControl {
  const tasks = new Map<string, TaskView>();
  const results = new Map<string, ResultNode>();
  const told = new Map<string, LogEvent[]>();
  const workers = new Map<string, WorkerView>();
  const nodes = new Map([fakeNode, fakePeer].map((node) => [node.id, node]));
  const wakers = new Set<() => void>();
  let count = 0;

  function wake(): void {
    for (const act of wakers) act();
  }

  function changed(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const act = () => {
        wakers.delete(act);
        signal.removeEventListener("abort", act);
        resolve();
      };
      wakers.add(act);
      signal.addEventListener("abort", act, { once: true });
    });
  }

  function found(idOrPrefix: string): TaskView {
    if (fake.failure !== undefined) throw fake.failure;
    const exact = tasks.get(idOrPrefix);
    if (exact !== undefined) return exact;
    const matches = [...tasks.values()].filter(({ id }) => id.startsWith(idOrPrefix));
    const first = matches[0];
    if (first === undefined || idOrPrefix === "") {
      throw new BlanketError("TASK_UNKNOWN", `no task starts with ${idOrPrefix}.`);
    }
    if (matches.length > 1) throw new BlanketError("ID_AMBIGUOUS", `${idOrPrefix} is not unique.`);
    return first;
  }

  function set(idOrPrefix: string, change: Partial<TaskView>): TaskView {
    const task = { ...found(idOrPrefix), ...change };
    tasks.set(task.id, task);
    wake();
    return task;
  }

  function open(idOrPrefix: string, change: Partial<TaskView>): TaskView {
    const task = found(idOrPrefix);
    if (isFinal(task.state)) {
      throw new BlanketError("TRANSITION_ILLEGAL", `${task.id} has ended already.`);
    }
    return set(task.id, change);
  }

  function foundWorker(idOrPrefix: string): WorkerView {
    const worker = [...workers.values()].find(({ id }) => id.startsWith(idOrPrefix));
    if (worker !== undefined && idOrPrefix !== "") return worker;
    throw new BlanketError("WORKER_UNKNOWN", `no worker is called ${idOrPrefix}.`);
  }

  async function newWorkers(
    fields: Partial<WorkerView>,
    number: number,
    nodeNamed = "rabbit",
  ): Promise<readonly WorkerView[]> {
    const { name: node } = await fake.node(nodeNamed);
    return Array.from({ length: number }, () => {
      count += 1;
      const worker = shownWorker({ ...fields, id: `${node}-${count}`, node });
      workers.set(worker.id, worker);
      return worker;
    });
  }

  function newTask(fields: Partial<TaskView>): TaskView {
    count += 1;
    const id = `${count.toString(16).padStart(8, "0")}-0000-8000-8000-000000000000`;
    const task = shownTask({ ...fields, id });
    tasks.set(id, task);
    return task;
  }

  async function* logEvents(id: string, { follow }: LogRequest, signal: AbortSignal) {
    fake.open += 1;
    try {
      for (let next = 0; !signal.aborted;) {
        const event = told.get(id)?.[next];
        if (event !== undefined) {
          next += 1;
          yield event;
          if (event.kind === "end") return;
        } else if (follow && !isFinal(found(id).state)) await changed(signal);
        else return yield { kind: "end" as const, state: found(id).state };
      }
    } finally {
      fake.open -= 1;
    }
  }

  async function* eventItems(signal: AbortSignal) {
    fake.open += 1;
    yield* fake.happened;
    while (!signal.aborted) await changed(signal);
    fake.open -= 1;
  }

  const fake: FakeControl = {
    ...createFakeAccess(),
    restrictedTo: () => fake,
    actingAs: (_actor, api) => api,
    checksAccount: () => false,
    ownerOf: () => undefined,
    isSharedName: () => false,
    idFor: async (_actor, reference) => reference,
    owners: () => [],
    hours: async (query) => toHoursView([], periodOf(query)),
    schedules: async () => [],
    channels: () => [],
    hooks: async () => [],
    noteRefusedDelivery() {},
    ...fakeStats,
    submissions: [],
    lists: [],
    edits: [],
    logs: [],
    eventWishes: [],
    happened: [{ kind: "idle", position: fakePosition }],
    progressTold: [],
    blobs: new Map(),
    externalCalls: [],
    assignments: [],
    holds: [],
    brokenUploads: 0,
    open: 0,
    warnings: [],
    ready: true,
    hasMajority: true,
    failure: undefined,
    put: (task) => void tasks.set(task.id, task),
    end: (id, state) => void set(id, { state }),
    tell(id, ...events) {
      told.set(id, [...(told.get(id) ?? []), ...events]);
      wake();
    },
    putResult: (id, path, node) => void results.set(`${id}/${path}`, node),

    async submit(submission) {
      if (fake.failure !== undefined) throw fake.failure;
      fake.submissions.push(submission);
      if (submission.type === "no_such_type") {
        throw new BlanketError("TYPE_UNKNOWN", "there is no task type no_such_type.");
      }
      const { type, environment, tags, key = null } = submission;
      const before =
        key === null ? undefined : [...tasks.values()].find((task) => task.key === key);
      if (before !== undefined) return { task: before, created: false, warnings: [] };
      const state = fake.hasMajority ? "WAITING" : "HELD";
      const task = newTask({ type, defaultEnv: environment, tags, key, state });
      return { task, created: true, warnings: fake.warnings };
    },
    async upload(chunks) {
      const parts: Uint8Array[] = [];
      fake.brokenUploads += 1;
      for await (const chunk of chunks) parts.push(chunk);
      fake.brokenUploads -= 1;
      const bytes = Buffer.concat(parts);
      const sha256 = createHash("sha256").update(bytes).digest("hex");
      fake.blobs.set(sha256, bytes);
      return { sha256, sizeBytes: bytes.length };
    },
    receivedBytes: () => 0,
    keepsGit: () => true,
    async findUploads(hashes) {
      const stored = [...fake.blobs].filter(([sha256]) => hashes.includes(sha256));
      return new Map(stored.map(([sha256, bytes]) => [sha256, bytes.length]));
    },
    async list(filter, page) {
      if (fake.failure !== undefined) throw fake.failure;
      fake.lists.push({ filter, page });
      const all = [...tasks.values()];
      const start = all.findIndex(({ id }) => id === page.after?.id) + 1 + page.offset;
      return all.slice(start, start + page.limit);
    },
    async count(filter) {
      fake.lists.push({ filter, page: { limit: 0, offset: 0, newestFirst: false } });
      return tasks.size;
    },
    sizes: async () => ({ totalBytes: 0, tasks: [], missingNodes: [] }),
    find: async (idOrPrefix) => found(idOrPrefix),
    async wait(id: TaskId, signal) {
      fake.open += 1;
      while (!signal.aborted && !isFinal(found(id).state)) await changed(signal);
      fake.open -= 1;
      return found(id);
    },
    steps: async (idOrPrefix) => (found(idOrPrefix), []),
    members: async (idOrPrefix) => (found(idOrPrefix), { total: 0, members: [], parts: [] }),
    ranking: async (id) => (found(id), { total: 0, resultNames: [], members: [] }),
    async why(idOrPrefix) {
      const task = found(idOrPrefix);
      const { name, state, lastSeenAt } = fakeNode;
      const reason = "both slots are busy";
      return {
        task,
        summary: reason,
        nodes: [{ node: name, state, lastSeenAt, reason }],
        tagsToRun: null,
      };
    },
    async cancel(idOrPrefix, isForced = false) {
      const task = found(idOrPrefix);
      if (task.state !== "HELD") return open(idOrPrefix, { state: "STOPPED" });
      return isForced ? set(task.id, { state: "LOST" }) : task;
    },
    async remove(idOrPrefix, isForced = false) {
      const task = found(idOrPrefix);
      if (task.state === "HELD" && !isForced) {
        throw new BlanketError("TRANSITION_ILLEGAL", `${task.id} is held.`);
      }
      tasks.delete(task.id);
      return task;
    },
    async edit(idOrPrefix, edit, revisions) {
      const { revision, files } = found(idOrPrefix);
      if (revisions?.includes(revision) === false) {
        throw new BlanketError("TASK_CHANGED", `${idOrPrefix} was changed.`, { revision });
      }
      const task = open(idOrPrefix, {
        revision: revision + 1,
        files: [...files, ...(edit.files ?? [])],
      });
      fake.edits.push(edit);
      return task;
    },
    ...fakeUploads(found, (sha256) => fake.blobs.get(sha256)),
    pause: async (idOrPrefix) => open(idOrPrefix, { state: "PAUSED" }),
    resume: async (idOrPrefix) => open(idOrPrefix, { state: "WAITING" }),
    async retry(idOrPrefix, _submittedBy, isForced = false, _revisions, options = {}) {
      const of = found(idOrPrefix);
      if (isForced && options.isDryRun) return of;
      const isGivenUp = isForced && of.state === "HELD";
      if (isGivenUp) set(of.id, { state: "LOST" });
      if (isFinal(of.state) || isGivenUp) return newTask({ retryOf: of.id });
      throw new BlanketError("TRANSITION_ILLEGAL", `${of.id} has not ended.`);
    },
    async progress(idOrPrefix, percent, note, attempt) {
      fake.progressTold.push({ percent, note, ...(attempt === undefined ? {} : { attempt }) });
      return open(idOrPrefix, { progress: percent, progressNote: note });
    },
    checkpoint: async (idOrPrefix, checkpoint = "") => open(idOrPrefix, { checkpoint }),

    async log(idOrPrefix, request, signal) {
      const { id } = found(idOrPrefix);
      fake.logs.push({ id, request });
      return logEvents(id, request, signal);
    },
    async logBytes(idOrPrefix, request, signal) {
      const lines = logEvents(found(idOrPrefix).id, request, signal);
      return (async function* () {
        for await (const event of lines) {
          yield event.kind === "line"
            ? { ...event, kind: "bytes", bytes: Buffer.from(`${event.text}\n`) }
            : event;
        }
      })();
    },
    async logTail(idOrPrefix, streams, lines) {
      const events = told.get(found(idOrPrefix).id) ?? [];
      const texts = events.flatMap((event) =>
        event.kind === "line" && streams.includes(event.stream) ? [`${event.text}\n`] : [],
      );
      return lines === 0 ? "" : texts.slice(-lines).join("");
    },
    ...fakeOutput(found, results),
    outputOf: () => fake,
    async archive(idOrPrefix, _attempt, signal) {
      const id = found(idOrPrefix).id as TaskId;
      fake.open += 1;
      signal.addEventListener("abort", () => (fake.open -= 1), { once: true });
      const node = results.get(`${id}/archive`);
      if (node?.kind === "file") return { id, bytes: node.read(), tarBytes: node.sizeBytes };
      throw new BlanketError("FILE_UNKNOWN", `${id} has no results.`);
    },

    ...createFakeCarry(tasks, (name, bytes) => void fake.blobs.set(name, bytes)),

    async events(names, behind, signal) {
      fake.eventWishes.push({ names: [...names], behind });
      return eventItems(signal);
    },

    types: async () => [fakeType],
    setFileGone: async () => [],
    stopServersOf: async () => [],
    appliedTypes: () => [],
    pausedTypes: () => [],
    pools: () => [],
    dataSets: () => [],
    async type(name) {
      if (name === fakeType.name) return fakeType;
      throw new BlanketError("TYPE_NOT_FOUND", `there is no task type ${name}.`);
    },
    workers: async () => [...workers.values()],
    worker: async (idOrPrefix) => foundWorker(idOrPrefix),
    addWorkers: (tags, number, node) => newWorkers({ tags, kind: "added" }, number, node),
    async attachWorkers(tags, number, hold, node) {
      const added = await newWorkers({ tags, kind: "attached" }, number, node);
      hold.signal.addEventListener("abort", () => {
        for (const { id } of added) workers.delete(id);
      });
      fake.holds.push(hold);
      return added;
    },
    async stopWorker(idOrPrefix) {
      const worker = foundWorker(idOrPrefix);
      workers.delete(worker.id);
      return { ...worker, state: "stopping" };
    },
    pauseWorker: async (idOrPrefix) => ({ ...foundWorker(idOrPrefix), state: "paused" }),
    restartWorker: async (idOrPrefix) => ({ ...foundWorker(idOrPrefix), state: "idle" }),
    resumeWorker: async (idOrPrefix) => ({ ...foundWorker(idOrPrefix), state: "idle" }),
    workerId: async (idOrPrefix) => foundWorker(idOrPrefix).id as WorkerId,

    async addExternalWorkers(tags, number, leaseMs) {
      fake.externalCalls.push(["add", leaseMs]);
      const added = Array.from({ length: number }, (_, index) =>
        shownWorker({ id: `rabbit-external-${index + 1}`, tags, kind: "external" }),
      );
      for (const worker of added) workers.set(worker.id, worker);
      return added;
    },
    async claimTask(workerId, signal) {
      foundWorker(workerId);
      const next = fake.assignments.shift();
      if (next !== undefined) return next;
      fake.open += 1;
      while (!signal.aborted) await changed(signal);
      fake.open -= 1;
      return undefined;
    },
    async runTask(idOrPrefix, attempt) {
      fake.externalCalls.push(["run", attempt]);
      return open(idOrPrefix, { state: "RUNNING" });
    },
    async finishTask(idOrPrefix, attempt, end) {
      fake.externalCalls.push(["finish", attempt, end]);
      return open(idOrPrefix, { state: end.exitCode === 0 ? "SUCCESS" : "ERROR" });
    },
    async addToLog(idOrPrefix, attempt, stream, bytes) {
      found(idOrPrefix);
      fake.externalCalls.push(["log", attempt, stream, new TextDecoder().decode(bytes)]);
    },
    async addResult(idOrPrefix, attempt, path, chunks) {
      found(idOrPrefix);
      const { sizeBytes } = await fake.upload(chunks);
      fake.externalCalls.push(["result", attempt, path, sizeBytes]);
    },

    ...fakeNodes(nodes),
    joinToken: () => "blanket1_token",
    listIsolationRisks: async () => [],
    liftIsolation: () => Promise.resolve(false),
    rotateSecret: async () => ({ token: "new", nodes: ["rabbit"], interrupted: [], away: [] }),
    status: () => ({
      ...fakeStatus,
      ready: fake.ready,
      problems: fake.ready ? [] : ["it starts."],
    }),
    config: () => ({ name: fakeNode.name }),
    peerCount: () => 0,
    version: () => ({ version: "0.0.0", commit: null, node: "v24.0.0", platform: "linux-x64" }),
  };
  return fake;
}
