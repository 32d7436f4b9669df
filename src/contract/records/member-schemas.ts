import Type from "typebox";

import type { DataTransfer } from "../../core/membership/data-facts.ts";
import type { Wake } from "../../core/membership/member.ts";
import type { GpuCard } from "../../core/resources/gpus.ts";
import {
  count,
  milliseconds,
  namedTexts,
  nodeId,
  resources,
  taskId,
  text,
  texts,
} from "./spec-schemas.ts";

const allocation = Type.Object({
  name: text,
  driver: text,
  nodesMax: count,
  wallTimeMs: milliseconds,
  slots: count,
  tags: texts,
  capacity: resources,
  pending: count,
  running: count,
  waitingFor: Type.Optional(text),
  problem: Type.Optional(text),
  retryAt: Type.Optional(milliseconds),
});

const gpuCard = Type.Object({
  id: text,
  model: Type.Optional(text),
  memoryBytes: Type.Optional(count),
  parent: Type.Optional(text),
  // A state of a later release counts as unavailable.
  state: Type.Optional(Type.Unsafe<NonNullable<GpuCard["state"]>>(text)),
  usedBy: Type.Optional(text),
});

const diskWarning = Type.Object({
  recentBytes: count,
  largest: Type.Immutable(
    Type.Array(Type.Object({ id: text, name: Type.Optional(text), bytes: count })),
  ),
});

const wake = Type.Object({
  number: count,
  // A state of a later release counts as ready.
  state: Type.Unsafe<Wake["state"]>(text),
  failures: count,
  until: Type.Number(),
  declined: Type.Optional(texts),
});

const transfer = Type.Object({
  id: text,
  state: Type.Unsafe<DataTransfer["state"]>(text),
  missingBytes: count,
  totalBytes: count,
  problem: Type.Optional(text),
});

const group = Type.Object({ tags: texts, slots: count, isExternal: Type.Optional(Type.Boolean()) });

const member = Type.Object({
  id: nodeId,
  boot: count,
  incarnation: count,
  name: text,
  addresses: texts,
  hostName: Type.Optional(text),
  groups: Type.Immutable(Type.Array(group)),
  gpuSlots: Type.Optional(group),
  types: namedTexts,
  invalidTypes: Type.Optional(namedTexts),
  clashingFiles: Type.Optional(namedTexts),
  cordoned: Type.Boolean(),
  draining: Type.Optional(Type.Boolean()),
  leaving: Type.Optional(Type.Boolean()),
  hoursSentTo: Type.Optional(nodeId),
  sleeps: Type.Optional(Type.Boolean()),
  wakeOnLan: Type.Optional(Type.Immutable(Type.Array(Type.Object({ mac: text, cidr: text })))),
  wakes: Type.Optional(Type.Record(text, wake)),
  inhibitorProblem: Type.Optional(text),
  temporary: Type.Optional(
    Type.Object({
      untimedUntil: Type.Optional(milliseconds),
      closesAt: Type.Optional(milliseconds),
      endsAt: Type.Optional(milliseconds),
      hasWorked: Type.Optional(Type.Boolean()),
    }),
  ),
  allocations: Type.Optional(Type.Immutable(Type.Array(allocation))),
  syncing: Type.Boolean(),
  version: text,
  build: Type.Optional(
    Type.Object({ commit: Type.Union([text, Type.Null()]), arch: text, hash: Type.Optional(text) }),
  ),
  installation: Type.Optional(
    Type.Object({ machine: text, destination: Type.Optional(text), previous: Type.Optional(text) }),
  ),
  results: Type.Optional(text),
  // Store unavailable: the node cannot persist anything right now.
  storeless: Type.Optional(Type.Boolean()),
  keeperProblem: Type.Optional(text),
  isShortOfSpace: Type.Optional(Type.Boolean()),
  diskWarning: Type.Optional(Type.Union([diskWarning, Type.Null()])),
  unapplied: Type.Optional(
    Type.Object({
      count,
      files: Type.Immutable(Type.Array(Type.Object({ path: text, error: text }))),
    }),
  ),
  refusesFiles: Type.Optional(Type.Boolean()),
  confinesTasks: Type.Optional(Type.Boolean()),
  hasAccounts: Type.Optional(Type.Boolean()),
  fences: Type.Optional(
    Type.Immutable(
      Type.Array(Type.Object({ type: text, state: text, failures: count, until: milliseconds })),
    ),
  ),
  absentDirectories: Type.Optional(texts),
  data: Type.Optional(
    Type.Object({ held: texts, transfers: Type.Immutable(Type.Array(transfer)) }),
  ),
  absentAccounts: Type.Optional(texts),
  absentHomes: Type.Optional(texts),
  awaitsIsolation: Type.Optional(Type.Boolean()),
  autoSlots: Type.Optional(Type.Object({ min: count, max: count, current: count, reason: text })),
  features: Type.Optional(texts),
  capacity: Type.Optional(resources),
  gpus: Type.Optional(
    Type.Object({
      cards: Type.Immutable(Type.Array(gpuCard)),
      problem: Type.Optional(text),
      isReading: Type.Optional(Type.Boolean()),
    }),
  ),
  gpusPerOwner: Type.Optional(Type.Number()),
  timeoutMsMax: Type.Optional(Type.Integer({ minimum: 1 })),
  enforcement: Type.Optional(
    Type.Object({ memory: text, cpus: text, pids: text, reason: Type.Optional(text) }),
  ),
  drivers: Type.Optional(
    Type.Immutable(
      Type.Array(
        Type.Object({
          name: text,
          takesSecrets: Type.Boolean(),
          problem: Type.Optional(text),
          jobs: Type.Optional(Type.Object({ max: count, tags: texts })),
        }),
      ),
    ),
  ),
  channels: Type.Optional(namedTexts),
  defaultChannels: Type.Optional(texts),
  ownerChannels: Type.Optional(namedTexts),
  keyring: Type.Optional(Type.Object({ generation: count, digest: text })),
});

/** Fast-changing node status, piggybacked on every membership message. */
export const vitals = Type.Object({
  // Free slots.
  free: count,
  freeGpuSlots: Type.Optional(count),
  // Workers in use, by driver.
  jobs: Type.Optional(Type.Record(text, count)),
  occupancy: Type.Optional(
    Type.Object({
      used: resources,
      gpusFree: Type.Optional(Type.Immutable(Type.Array(count))),
      held: Type.Optional(resources),
      heldFor: Type.Optional(
        Type.Object({ id: taskId, dueAt: milliseconds, hasTurn: Type.Boolean() }),
      ),
      heldGpus: Type.Optional(
        Type.Object({ gpuMemory: Type.Optional(count), gpuModel: Type.Optional(texts) }),
      ),
      isSlotHeld: Type.Optional(Type.Boolean()),
    }),
  ),
  clock: milliseconds,
  load: Type.Immutable(Type.Array(Type.Number())),
  disk: Type.Object({ freeBytes: Type.Number(), totalBytes: Type.Number() }),
  // Root of the anti-entropy digest trie.
  root: text,
  // Digest of the access tokens.
  tokens: Type.Optional(text),
  hasAccounts: Type.Optional(Type.Boolean()),
  isolation: Type.Optional(count),
  // Event position: the last event that the node had published at this `root`.
  follows: Type.Optional(Type.Boolean()),
  told: Type.Optional(Type.Object({ boot: count, number: count })),
});

/** A gossiped membership update. Also the format of the address book on disk. */
export const memberUpdate = Type.Object({
  status: Type.Union([
    Type.Literal("alive"),
    Type.Literal("suspect"),
    Type.Literal("dead"),
    Type.Literal("left"),
    Type.Literal("retired"),
  ]),
  member,
  // Accusers: the nodes whose probes it failed.
  by: Type.Optional(Type.Immutable(Type.Array(nodeId))),
});

// Gossip: piggybacked membership updates.
const rumours = Type.Immutable(Type.Array(memberUpdate));

// Digest of the sender's member list.
const digest = Type.Optional(count);

/** SWIM membership messages. Kinds and field names are wire format: do not rename them. */
export const memberMessage = Type.Union([
  Type.Object({ kind: Type.Literal("hello"), nonce: text, member, rumours }),
  Type.Object({ kind: Type.Literal("ping"), number: count, rumours, digest }),
  // Ack.
  Type.Object({ kind: Type.Literal("pong"), number: count, rumours, digest }),
  // Indirect probe request (SWIM's ping-req).
  Type.Object({ kind: Type.Literal("ping-for"), number: count, target: nodeId }),
  // Indirect ack.
  Type.Object({ kind: Type.Literal("heard"), number: count, target: nodeId }),
  // Indirect nack (Lifeguard).
  Type.Object({ kind: Type.Literal("unheard"), number: count, target: nodeId }),
  // Gossip without a probe.
  Type.Object({ kind: Type.Literal("rumours"), rumours }),
  // Identity conflict: another process has the receiver's id and boot number.
  Type.Object({ kind: Type.Literal("disowned"), nonce: text }),
]);
