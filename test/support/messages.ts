import type { Member, Vitals } from "../../src/core/membership/member.ts";
import type { MemberMessage } from "../../src/core/membership/messages.ts";
import type { Delta } from "../../src/core/peer/delta.ts";
import type { PeerMessage } from "../../src/core/peer/message.ts";
import type { RpcResponse, RpcRequest } from "../../src/core/peer/rpc.ts";
import type { Reply, Request } from "../../src/core/register/messages.ts";
import type { Submission } from "../../src/core/spec/submission.ts";
import type { WorkerView } from "../../src/core/worker.ts";
import { oneOfEach, taskIdAt } from "./stored.ts";
import { ada, ballot, ben, claimed, contentOf, fresh, noon } from "./values.ts";

const tail = {
  attempt: 1,
  stdout: { sizeBytes: 9_000, bytes: Buffer.of(1, 2) },
  stderr: { sizeBytes: 0, bytes: Buffer.of() },
  order: [{ stdout: 1, stderr: 0 }],
};

const member: Member = {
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
  results: "/data/results",
};
const vitals: Vitals = {
  free: 3,
  clock: noon,
  load: [0.1, 0.2, 0.3],
  disk: { freeBytes: 2 ** 40, totalBytes: 2 ** 41 },
  root: "00ff",
  tokens: "ff00",
};
const rumours = [{ status: "suspect", member, by: [ben] }] as const;

const memberMessages: readonly MemberMessage[] = [
  { kind: "hello", nonce: "ab12", member, rumours },
  { kind: "ping", number: 1, rumours },
  { kind: "pong", number: 1, rumours: [] },
  { kind: "ping-for", number: 2, target: ben },
  { kind: "heard", number: 2, target: ben },
  { kind: "unheard", number: 2, target: ben },
  { kind: "rumours", rumours },
  { kind: "disowned", nonce: "ab12" },
];

const id = taskIdAt(1);
const { task, token } = oneOfEach;
const place = { id, epoch: 1 };
const content = contentOf("first");

export const deltas: readonly Delta[] = [
  { kind: "task", record: task },
  { kind: "change", id },
  {
    kind: "change",
    id,
    decided: { epoch: 1, value: claimed() },
    chain: task.chain,
    started: task.started,
    ended: task.ended,
    late: task.late,
    removed: true,
    forced: true,
  },
  { kind: "progress", id, percent: 12.5, note: null },
];

const requests: readonly Request[] = [
  {
    kind: "create",
    ...place,
    origin: ada,
    boot: 1,
    seq: 2,
    voters: [ada, ben],
    fast: ben,
    init: fresh,
    content,
    accept: claimed(),
  },
  { kind: "prepare", ...place, ballot: ballot(2), lostAttempt: 1, notBefore: noon },
  { kind: "accept", ...place, ballot: ballot(2), value: fresh, content },
];

const replies: readonly Reply[] = [
  { kind: "ack" },
  { kind: "nack", why: "promised", ballot: ballot(1), promised: ballot(2) },
  { kind: "promise", ballot: ballot(2), acceptedBallot: ballot(1), accepted: fresh, content },
  { kind: "accepted", ballot: ballot(2) },
];

const submission: Submission = {
  type: "render",
  environment: { FROGS: "5" },
  tags: ["gpu"],
  key: "nightly",
  priority: 1,
  notBefore: noon,
  expires: noon + 1,
  timeoutMs: 0,
  onLost: "rerun",
  files: task.decided.spec.files,
};

const worker: WorkerView = {
  id: "rabbit-1",
  node: "rabbit",
  tags: ["gpu"],
  state: "idle",
  task: null,
  pid: 7,
  startedTs: 1,
  startedAt: "2026-12-18T00:00:00Z",
  kind: "node",
};

const entry = {
  name: "render",
  configFile: "/types/render.toml",
  digest: "beef",
  loadedAt: noon,
  document: { command: "true", tags: ["gpu"] },
  problems: [{ message: "no", key: "tags", line: 1, column: 2 }],
};

const questions: readonly RpcRequest[] = [
  ...requests.map((request) => ({ kind: "register", request, draft: task }) as const),
  { kind: "commit", ids: [id] },
  { kind: "store", records: [task] },
  { kind: "fetch", ids: [id] },
  { kind: "compare", prefixes: ["", "0f"] },
  { kind: "lease", runs: [{ ...place, attempt: 1 }] },
  { kind: "abandon", id, boot: 1, seq: 7 },
  { kind: "learn-tokens", tokens: [token] },
  { kind: "tokens", after: token.id },
  { kind: "compare-sheets", prefixes: [""] },
  { kind: "fetch-sheets", ids: [id] },
  { kind: "store-sheets", sheets: [oneOfEach.hours] },
  { kind: "hours", after: 2 },
  { kind: "draft", id },
  { kind: "find", prefix: "0f" },
  { kind: "seal", epoch: 2, after: "" },
  { kind: "log", id, stream: "stdout", attempt: 1, offset: 7, bytesMax: 9 },
  { kind: "results", id, path: "a/b", attempt: 1 },
  { kind: "results", id, path: "", isMeasured: true },
  { kind: "hold", files: task.decided.spec.files },
  { kind: "check", submission, submittedBy: "local" },
  { kind: "keep-copy", id: task.id, createdAt: 1, attempt: 1, sizeBytes: 4_096 },
  { kind: "keep-tail", id: task.id, createdAt: 1, tail },
  { kind: "tail", id: task.id },
  { kind: "type", name: "render" },
  { kind: "workers" },
  { kind: "add-workers", tags: ["gpu"], count: 2, workerKind: "added" },
  { kind: "change-worker", id: "rabbit-1", change: "pause" },
  { kind: "checkpoint", id, attempt: 1, text: "frame 1200" },
  { kind: "cordon", isCordoned: true },
];

const answers: readonly RpcResponse[] = [
  ...replies.map((reply) => ({ kind: "register", reply }) as const),
  { kind: "stored", ids: [id], gone: [taskIdAt(2)] },
  { kind: "records", records: [task] },
  {
    kind: "branches",
    branches: [
      { kind: "children", prefix: "", children: [[2, "ff"]] },
      { kind: "tasks", prefix: "0", tasks: [[id, "ff"]] },
    ],
  },
  { kind: "lapsed", runs: [] },
  { kind: "sealed", drafts: [{ record: task, ballot: ballot(3) }] },
  { kind: "log", sizeBytes: 9, bytes: Buffer.of(0, 255) },
  { kind: "results" },
  { kind: "results", tarBytes: 1_024 },
  { kind: "results", found: { kind: "file", sizeBytes: 1, modifiedAt: noon } },
  {
    kind: "results",
    found: {
      kind: "directory",
      entries: [{ name: "a", kind: "file", sizeBytes: 1, modifiedAt: noon }],
      isCut: true,
    },
  },
  { kind: "spec", spec: task.decided.spec },
  { kind: "tail", tail },
  { kind: "type", entry },
  { kind: "workers", workers: [worker] },
  { kind: "tokens", tokens: [token] },
  { kind: "sheets", sheets: [oneOfEach.hours] },
  { kind: "hours", root: "00", version: 3, sheets: [], running: [] },
  { kind: "done" },
  { kind: "refused", code: "TYPE_UNKNOWN", message: "no.", details: { type: "x" } },
  { kind: "busy" },
];

/** A message of each kind, with each kind of part and each optional field. */
export const messages: readonly PeerMessage[] = [
  ...memberMessages.map((message) => ({ kind: "member", message, vitals }) as const),
  { kind: "news", number: 7, deltas },
  ...questions.map((question, call) => ({ kind: "question", call, question }) as const),
  ...answers.map((answer, call) => ({ kind: "answer", call, answer }) as const),
];
