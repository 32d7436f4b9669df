import Type from "typebox";

import { listOf } from "../schema/list-of.ts";
import {
  cause,
  count,
  dataUses,
  fileReference,
  milliseconds,
  namedTexts,
  nodeId,
  resources,
  taskId,
  text,
  texts,
  userFields,
  voters,
} from "./spec-schemas.ts";

// The parts of a spec that concern groups and dependencies: do not rename their fields.

const integer = Type.Integer();

const condition = Type.Union([
  Type.Literal("success"),
  Type.Literal("failure"),
  Type.Literal("always"),
]);

const range = Type.Object({
  kind: Type.Literal("range"),
  ranges: listOf(Type.Immutable(Type.Tuple([integer, integer, integer]))),
});
const matrix = Type.Object({
  kind: Type.Literal("matrix"),
  axes: listOf(Type.Object({ name: text, values: texts })),
});
const list = Type.Object({ kind: Type.Literal("list"), items: texts });
const arrayLimits = {
  maxParallel: Type.Optional(count),
  maxFailures: Type.Optional(count),
  pack: Type.Optional(Type.Union([count, Type.Literal("auto")])),
  batch: Type.Optional(count),
};

const array = Type.Object({
  ...arrayLimits,
  total: count,
  itemCount: Type.Optional(count),
  ignoresIndex: Type.Optional(Type.Literal(true)),
  isGang: Type.Optional(Type.Literal(true)),
  items: Type.Union([
    range,
    matrix,
    list,
    Type.Object({
      kind: Type.Literal("file"),
      format: Type.Union([Type.Literal("lines"), Type.Literal("table")]),
    }),
    Type.Object({ kind: Type.Literal("uploads") }),
    Type.Object({
      kind: Type.Literal("data"),
      files: text,
      listed: Type.Optional(Type.Object({ sha256: text, path: text, others: text })),
    }),
    Type.Object({ kind: Type.Literal("nodes"), names: texts }),
  ]),
});

const dependency = Type.Object({
  id: taskId,
  origin: nodeId,
  boot: count,
  seq: count,
  on: condition,
  name: text,
  round: Type.Optional(count),
  ended: Type.Optional(
    Type.Union([Type.Literal("success"), Type.Literal("failure"), Type.Literal("other")]),
  ),
});

const member = Type.Object({
  group: taskId,
  round: count,
  step: Type.Optional(text),
  index: Type.Optional(integer),
  item: Type.Optional(text),
  isLimited: Type.Optional(Type.Literal(true)),
  gang: Type.Optional(Type.Object({ size: count, number: count })),
  pack: Type.Optional(
    Type.Object({ position: count, items: text, failuresMax: Type.Optional(count) }),
  ),
  batch: Type.Optional(count),
});

const launch = Type.Object({
  step: count,
  seq: count,
  positions: listOf(count),
  replaces: Type.Optional(texts),
  packs: Type.Optional(texts),
  failuresMax: Type.Optional(count),
  inputs: Type.Optional(listOf(fileReference)),
  variables: Type.Optional(namedTexts),
  fast: Type.Optional(nodeId),
  node: Type.Optional(text),
  resumes: Type.Optional(Type.Literal(true)),
  notify: userFields.properties.notify,
});

const tally = Type.Object({
  total: count,
  next: count,
  succeeded: count,
  failed: count,
  cancelled: count,
  skipped: Type.Optional(count),
  later: Type.Optional(listOf(count)),
  columns: Type.Optional(listOf(text)),
  packs: Type.Optional(
    Type.Object({
      active: Type.Record(text, count),
      ended: count,
      earlier: count,
      repeated: Type.Optional(count),
      itemUs: Type.Optional(count),
    }),
  ),
});

const approval = Type.Object({
  question: text,
  askedAt: milliseconds,
  answer: Type.Optional(Type.Object({ isApproved: Type.Boolean(), by: text, at: milliseconds })),
});

const workflow = Type.Object({
  plan: text,
  steps: count,
  digest: Type.Optional(text),
  given: Type.Optional(Type.Object({ ...Type.Partial(userFields).properties, tags: texts })),
  timeoutMs: Type.Optional(milliseconds),
  maxRuns: Type.Optional(count),
  data: Type.Optional(dataUses),
});

const needs = Type.Object({
  type: text,
  tags: texts,
  requires: Type.Optional(texts),
  resources: Type.Optional(resources),
  gpuMemory: Type.Optional(count),
  gpuModel: Type.Optional(texts),
  preemptible: Type.Optional(Type.Boolean()),
  driver: Type.Optional(text),
  step: Type.Optional(text),
});

const gangTry = Type.Object({
  number: count,
  failures: count,
  notBefore: Type.Optional(milliseconds),
  members: listOf(taskId),
  refused: listOf(count),
  go: Type.Optional(listOf(Type.Object({ node: nodeId, attempt: count, host: text }))),
  stop: Type.Optional(
    Type.Object({
      reason: text,
      cause: Type.Optional(cause),
      againAt: Type.Optional(milliseconds),
    }),
  ),
});

const redone = listOf(Type.Immutable(Type.Tuple([count, count, count])));

const shelved = Type.Object({
  since: count,
  redone: Type.Optional(redone),
  succeeded: count,
  source: Type.Optional(taskId),
  batch: Type.Optional(count),
});

const progress = Type.Object({
  round: count,
  plannedRound: Type.Optional(count),
  startedAt: milliseconds,
  launchedAt: milliseconds,
  steps: text,
  since: Type.Optional(listOf(count)),
  redone: Type.Optional(Type.Record(text, redone)),
  shelved: Type.Optional(Type.Record(text, shelved)),
  renumberings: Type.Optional(fileReference),
  inner: Type.Optional(Type.Record(text, listOf(Type.Immutable(Type.Tuple([taskId, text]))))),
  earlier: Type.Optional(listOf(taskId)),
  deadline: Type.Optional(milliseconds),
  teardown: Type.Optional(Type.Union([Type.Literal("cancelled"), Type.Literal("timeout")])),
  approvals: Type.Optional(Type.Record(text, approval)),
  tallies: Type.Record(text, tally),
  problems: Type.Optional(namedTexts),
  sources: listOf(Type.Immutable(Type.Tuple([nodeId, count]))),
  active: listOf(Type.Immutable(Type.Tuple([count, count, count, count, count]))),
  outbox: Type.Optional(
    Type.Object({
      origin: nodeId,
      boot: count,
      createdAt: milliseconds,
      voters,
      launches: listOf(launch),
    }),
  ),
  gang: Type.Optional(gangTry),
});

export const groupFields = {
  after: Type.Optional(listOf(dependency)),
  inherited: Type.Optional(namedTexts),
  inherits: Type.Optional(texts),
  publishTo: Type.Optional(text),
  step: Type.Optional(text),
  creates: Type.Optional(text),
  member: Type.Optional(member),
  array: Type.Optional(array),
  workflow: Type.Optional(workflow),
  resumes: Type.Optional(Type.Literal(true)),
  repeats: Type.Optional(texts),
  typeVersion: Type.Optional(text),
  fromType: Type.Optional(
    Type.Object({
      cwd: Type.Optional(text),
      driver: Type.Optional(text),
      tags: Type.Optional(texts),
      outputs: Type.Optional(texts),
    }),
  ),
  usesOnly: Type.Optional(Type.Literal(true)),
  optionalOutputs: Type.Optional(texts),
  checksFor: Type.Optional(needs),
  progress: Type.Optional(progress),
  freshIn: Type.Optional(count),
  cancelledIn: Type.Optional(count),
};
