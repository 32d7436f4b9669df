import Type from "typebox";

import { errorKinds, type ErrorCode } from "../../core/errors.ts";
import { outcomes } from "../../core/hook/hook.ts";
import type { ByteRange } from "../../core/task/results.ts";
import { sheet, span } from "../records/hours-schemas.ts";
import { keyring } from "../records/keyring-schema.ts";
import {
  count,
  fileReference,
  milliseconds,
  namedTexts,
  nodeId,
  taskId,
  text,
  texts,
} from "../records/spec-schemas.ts";
import { ballot, spec, taskRecord } from "../records/task-schemas.ts";
import { accessToken } from "../records/token-schema.ts";
import { gpuNodeSchema, gpuSchema, taskGpuSchema } from "../schema/gpus.ts";
import { listOf } from "../schema/list-of.ts";
import { checkContext, submission } from "./check-schemas.ts";
import * as data from "./data-schemas.ts";
import { registerReply, registerRequest } from "./register-schemas.ts";

const leasedRuns = listOf(Type.Object({ id: taskId, epoch: count, attempt: count }));
const stream = Type.Union([Type.Literal("stdout"), Type.Literal("stderr")]);
const byteRange = Type.Unsafe<ByteRange>(Type.Tuple([count, count]));
const attempt = Type.Optional(count);

const streamTail = Type.Object({ sizeBytes: count, bytes: Type.Unsafe<Uint8Array>(Type.Any()) });
const tail = Type.Object({
  attempt: count,
  stdout: streamTail,
  stderr: streamTail,
  order: listOf(Type.Object({ stdout: count, stderr: count })),
});

const workerKind = Type.Literal("added");

/** RPC requests. Kinds and field names are wire format: do not rename them. */
export const question = Type.Union([
  Type.Object({
    kind: Type.Literal("register"),
    request: registerRequest,
    // The uncommitted record that a create belongs to.
    draft: Type.Optional(taskRecord),
  }),
  Type.Object({ kind: Type.Literal("commit"), ids: listOf(taskId) }),
  // Replicate records.
  Type.Object({ kind: Type.Literal("store"), records: listOf(taskRecord) }),
  Type.Object({ kind: Type.Literal("fetch"), ids: listOf(taskId) }),
  // Abort an uncommitted create.
  Type.Object({ kind: Type.Literal("abandon"), id: taskId, boot: count, seq: count }),
  // Read an uncommitted record.
  Type.Object({ kind: Type.Literal("draft"), id: taskId }),
  Type.Object({ kind: Type.Literal("find"), prefix: text, name: Type.Optional(text) }),
  // Anti-entropy: read branches of the digest trie.
  Type.Object({ kind: Type.Literal("compare"), prefixes: texts }),
  // Fence an epoch of the key space before its reconfiguration.
  Type.Object({ kind: Type.Literal("seal"), epoch: count, after: text }),
  Type.Object({ kind: Type.Literal("lease"), runs: leasedRuns }),
  // Push access tokens.
  Type.Object({ kind: Type.Literal("learn-tokens"), tokens: listOf(accessToken) }),
  // Pull a page of access tokens.
  Type.Object({ kind: Type.Literal("tokens"), after: text }),
  Type.Object({ kind: Type.Literal("compare-sheets"), prefixes: texts }),
  Type.Object({ kind: Type.Literal("fetch-sheets"), ids: listOf(taskId) }),
  Type.Object({ kind: Type.Literal("store-sheets"), sheets: listOf(sheet) }),
  Type.Object({ kind: Type.Literal("hours"), after: Type.Optional(count) }),
  Type.Object({
    kind: Type.Literal("log"),
    id: taskId,
    stream,
    attempt,
    offset: count,
    bytesMax: count,
  }),
  Type.Object({
    kind: Type.Literal("results"),
    id: taskId,
    path: text,
    attempt,
    // Return only the size of the tarball.
    isMeasured: Type.Optional(Type.Literal(true)),
    part: Type.Optional(
      Type.Object({
        changed: Type.Optional(Type.Boolean()),
        have: Type.Optional(texts),
        exclude: Type.Optional(texts),
        environments: Type.Optional(Type.Boolean()),
        offset: Type.Optional(count),
        item: Type.Optional(Type.Object({ index: count, stdout: byteRange, stderr: byteRange })),
      }),
    ),
  }),
  Type.Object({ kind: Type.Literal("wake"), id: nodeId }),
  Type.Object({
    kind: Type.Literal("retimable"),
    id: taskId,
    timeoutMs: Type.Optional(milliseconds),
  }),
  Type.Object({ kind: Type.Literal("holding"), hashes: texts }),
  Type.Object({ kind: Type.Literal("account"), name: text }),
  Type.Object({ kind: Type.Literal("directory"), path: text, account: Type.Optional(text) }),
  // Replicate uploaded files.
  Type.Object({
    kind: Type.Literal("hold"),
    files: listOf(fileReference),
    checkpoint: Type.Optional(Type.Object({ id: taskId, attempt: count, number: count })),
  }),
  // Keep a copy of an attempt's directory, or the tail of its log.
  Type.Object({
    kind: Type.Literal("keep-copy"),
    id: taskId,
    createdAt: milliseconds,
    attempt: count,
    sizeBytes: count,
  }),
  Type.Object({ kind: Type.Literal("keep-tail"), id: taskId, createdAt: milliseconds, tail }),
  Type.Object({ kind: Type.Literal("tail"), id: taskId }),
  // Validate a submission against a task type that the caller does not have.
  Type.Object({
    kind: Type.Literal("check"),
    submission,
    submittedBy: text,
    context: Type.Optional(checkContext),
  }),
  Type.Object({ kind: Type.Literal("usage"), ids: listOf(taskId) }),
  Type.Object({ kind: Type.Literal("sizes"), ids: listOf(taskId) }),
  Type.Object({ kind: Type.Literal("gpus") }),
  Type.Object({ kind: Type.Literal("commands"), id: Type.Optional(taskId) }),
  Type.Object({ kind: Type.Literal("type"), name: text }),
  Type.Object({ kind: Type.Literal("stamps"), directory: text, paths: texts, trees: texts }),
  Type.Object({
    kind: Type.Literal("sources"),
    query: Type.Object({
      directory: text,
      from: count,
      until: count,
      ofOthers: texts,
      ofItems: texts,
      written: texts,
      typeFiles: texts,
    }),
    account: Type.Optional(text),
  }),
  Type.Object({ kind: Type.Literal("workers"), skip: Type.Optional(count) }),
  Type.Object({ kind: Type.Literal("add-workers"), tags: texts, count, workerKind }),
  Type.Object({
    kind: Type.Literal("change-worker"),
    id: text,
    change: Type.Union([Type.Literal("stop"), Type.Literal("pause"), Type.Literal("resume")]),
  }),
  Type.Object({ kind: Type.Literal("keyring"), keyring }),
  Type.Object({
    kind: Type.Literal("checkpoint"),
    id: taskId,
    attempt: count,
    text: Type.Optional(text),
    files: Type.Optional(Type.Immutable(Type.Array(text))),
  }),
  data.keepData,
  data.importData,
  Type.Object({ kind: Type.Literal("leave") }),
  Type.Object({ kind: Type.Literal("evacuation") }),
  Type.Object({ kind: Type.Literal("take-over"), id: Type.Optional(taskId) }),
  Type.Object({ kind: Type.Literal("test-channel"), name: text, account: Type.Optional(text) }),
  Type.Object({ kind: Type.Literal("deliveries") }),
  Type.Object({
    kind: Type.Literal("cordon"),
    isCordoned: Type.Boolean(),
    isDraining: Type.Optional(Type.Boolean()),
  }),
]);

const delivery = Type.Object({
  hook: text,
  at: text,
  node: text,
  outcome: Type.Enum([...outcomes]),
  task: Type.Union([text, Type.Null()]),
  reason: Type.Union([text, Type.Null()]),
  event: Type.Optional(text),
});

const branch = Type.Union([
  Type.Object({
    kind: Type.Literal("children"),
    prefix: text,
    children: listOf(Type.Immutable(Type.Tuple([count, text]))),
  }),
  Type.Object({
    kind: Type.Literal("tasks"),
    prefix: text,
    tasks: listOf(Type.Immutable(Type.Tuple([taskId, text]))),
  }),
]);

/** Truncated: the full result does not fit in one frame. */
const isCut = Type.Optional(Type.Literal(true));

const result = Type.Union([
  Type.Object({
    kind: Type.Literal("directory"),
    entries: listOf(
      Type.Object({
        name: text,
        kind: Type.Union([Type.Literal("file"), Type.Literal("directory")]),
        sizeBytes: count,
        modifiedAt: milliseconds,
      }),
    ),
    isCut,
  }),
  Type.Object({ kind: Type.Literal("file"), sizeBytes: count, modifiedAt: milliseconds }),
]);

const worker = Type.Object({
  id: text,
  node: text,
  tags: texts,
  state: Type.Union([
    Type.Literal("idle"),
    Type.Literal("running"),
    Type.Literal("paused"),
    Type.Literal("stopping"),
  ]),
  isPausing: Type.Optional(Type.Literal(true)),
  task: Type.Union([text, Type.Null()]),
  pid: Type.Integer(),
  startedTs: Type.Number(),
  startedAt: text,
  kind: Type.Union([
    Type.Literal("node"),
    Type.Literal("added"),
    Type.Literal("attached"),
    Type.Literal("external"),
  ]),
});

const openCommand = Type.Object({
  task: taskId,
  program: text,
  by: text,
  startedAt: milliseconds,
  endsWithTask: Type.Boolean(),
});

const runUsage = Type.Object({
  id: taskId,
  attempt: count,
  milliCpus: count,
  cpuMs: count,
  memoryBytes: count,
  memoryBytesPeak: count,
});

const typeProblem = Type.Object({
  message: text,
  key: Type.Optional(text),
  line: Type.Optional(Type.Integer()),
  column: Type.Optional(Type.Integer()),
});

const typeDocument = Type.Union([Type.Record(text, Type.Unknown()), Type.Null()]);

/** A task type file as reported to other nodes, without the parsed type that its node runs. */
const typeEntry = Type.Object({
  missingSecrets: Type.Optional(listOf(text)),
  source: Type.Optional(Type.Literal("cluster")),
  includes: Type.Optional(listOf(fileReference)),
  isShipped: Type.Optional(Type.Literal(true)),
  ownFile: Type.Optional(Type.Object({ configFile: text, document: typeDocument })),
  name: text,
  configFile: text,
  digest: text,
  loadedAt: milliseconds,
  document: typeDocument,
  problems: listOf(typeProblem),
});

const errorCode = Type.Refine(Type.Unsafe<ErrorCode>(Type.String()), (code) => code in errorKinds);

/** RPC responses. */
export const answer = Type.Union([
  Type.Object({ kind: Type.Literal("register"), reply: registerReply }),
  // `gone` lists the tombstoned ids.
  Type.Object({ kind: Type.Literal("stored"), ids: listOf(taskId), gone: listOf(taskId) }),
  Type.Object({ kind: Type.Literal("records"), records: listOf(taskRecord) }),
  Type.Object({
    kind: Type.Literal("branches"),
    branches: listOf(branch),
    hasDamaged: Type.Optional(Type.Literal(true)),
  }),
  Type.Object({
    // `drafts` lists the keyed submissions that were accepted and may have been decided.
    kind: Type.Literal("sealed"),
    drafts: listOf(Type.Object({ record: taskRecord, ballot })),
    isCut,
  }),
  // Leases that were denied.
  Type.Object({ kind: Type.Literal("lapsed"), runs: leasedRuns }),
  Type.Object({
    kind: Type.Literal("log"),
    sizeBytes: count,
    bytes: Type.Unsafe<Uint8Array>(Type.Any()),
    // The byte range removed by log truncation.
    hole: Type.Optional(Type.Object({ from: count, to: count })),
  }),
  Type.Object({
    kind: Type.Literal("results"),
    found: Type.Optional(result),
    tarBytes: Type.Optional(count),
  }),
  Type.Object({ kind: Type.Literal("holding"), heldBytes: count, spareBytes: count }),
  Type.Object({ kind: Type.Literal("account"), exists: Type.Boolean() }),
  Type.Object({
    kind: Type.Literal("directory"),
    localId: Type.Optional(text),
    isAbsent: Type.Optional(Type.Literal(true)),
  }),
  Type.Object({ kind: Type.Literal("tail"), tail: Type.Optional(tail) }),
  Type.Object({
    kind: Type.Literal("usage"),
    runs: listOf(runUsage),
    gpus: Type.Optional(listOf(taskGpuSchema)),
  }),
  Type.Object({
    kind: Type.Literal("gpus"),
    report: Type.Object({ node: gpuNodeSchema, gpus: listOf(gpuSchema) }),
  }),
  Type.Object({ kind: Type.Literal("sizes"), sizes: listOf(count) }),
  Type.Object({ kind: Type.Literal("commands"), commands: listOf(openCommand) }),
  Type.Object({ kind: Type.Literal("spec"), spec }),
  Type.Object({ kind: Type.Literal("channel-test"), id: text, channel: text, node: text }),
  Type.Object({ kind: Type.Literal("stamps"), stamps: Type.Optional(namedTexts) }),
  Type.Object({
    kind: Type.Literal("sources"),
    changed: Type.Optional(listOf(Type.Object({ path: text, changedAt: count }))),
  }),
  Type.Object({ kind: Type.Literal("deliveries"), deliveries: listOf(delivery) }),
  Type.Object({
    kind: Type.Literal("type"),
    entry: Type.Optional(typeEntry),
    acceptsClusterTypes: Type.Optional(Type.Boolean()),
  }),
  Type.Object({ kind: Type.Literal("workers"), workers: listOf(worker), isCut }),
  Type.Object({ kind: Type.Literal("tokens"), tokens: listOf(accessToken) }),
  Type.Object({ kind: Type.Literal("sheets"), sheets: listOf(sheet) }),
  Type.Object({
    kind: Type.Literal("hours"),
    root: text,
    version: count,
    sheets: listOf(sheet),
    running: listOf(span),
  }),
  Type.Object({ kind: Type.Literal("keyring"), keyring }),
  Type.Object({
    kind: Type.Literal("evacuation"),
    progress: Type.Object({
      isSafe: Type.Boolean(),
      running: count,
      votes: count,
      files: count,
      data: Type.Optional(count),
      problem: Type.Optional(text),
    }),
  }),
  data.keepingData,
  data.importingData,
  // Success, without a result.
  Type.Object({ kind: Type.Literal("done") }),
  Type.Object({
    // An error to pass on to the user.
    kind: Type.Literal("refused"),
    code: errorCode,
    message: text,
    details: Type.Record(text, Type.Unknown()),
  }),
  // Unavailable: the node is starting, is stopping or has no store.
  Type.Object({ kind: Type.Literal("busy") }),
]);
