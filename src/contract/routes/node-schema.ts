import { Type } from "typebox";

import { evidences } from "../../core/membership/evidence.ts";
import { fenceStates } from "../../core/membership/health.ts";
import { nodeStates } from "../../core/membership/node-view.ts";
import { Disk } from "./operations.ts";
import { Enforcement, Rfc3339, Unapplied } from "./shared.ts";
import { WakeOnLan } from "./wake.ts";

const peerId = "12D3KooWLbfQnXkNYVQTJXzTpQzjqYJZbvVcNhLWbmJrhXoDPUBY";

const DiskWarning = Type.Object(
  {
    recentBytes: Type.Integer({ description: "The lasting results of the last 7 days." }),
    largest: Type.Array(
      Type.Object({ id: Type.String(), name: Type.Optional(Type.String()), bytes: Type.Integer() }),
      { description: "The ended tasks and groups whose files take the most space on the node." },
    ),
  },
  { description: "Present if its disk is nearly full, or may be within a week." },
);

const Fence = Type.Object({
  type: Type.String({ examples: ["render"] }),
  state: Type.Enum(fenceStates, {
    description:
      "`holding`: the node waits to see how the type fares elsewhere. `fenced`: it succeeds elsewhere. `trial`: the node will test it with one task.",
  }),
  failures: Type.Integer({ description: "Quick failures in a row." }),
  until: Rfc3339,
});

const Driver = Type.Object({
  name: Type.String({ examples: ["slurm"] }),
  problem: Type.Optional(Type.String({ description: "Why it takes no tasks. Absent if it does." })),
  jobs: Type.Optional(
    Type.Object(
      { max: Type.Integer(), used: Type.Integer() },
      { description: "How many tasks it takes at once. Absent if it uses the node's slots." },
    ),
  ),
});

const AutoSlots = Type.Object(
  {
    min: Type.Integer(),
    max: Type.Integer(),
    current: Type.Integer(),
    reason: Type.String({ description: "Why `current` is below `max`; empty if it is not." }),
  },
  { description: "Present if the node's slots follow its machine's load." },
);

const Allocation = Type.Object({
  name: Type.String({ examples: ["short"] }),
  driver: Type.String({ examples: ["slurm"] }),
  maxNodes: Type.Integer(),
  wallTime: Type.Number({ description: "In seconds." }),
  slots: Type.Integer({ description: "Of each node." }),
  tags: Type.Array(Type.String(), { description: "The tags that its nodes are expected to have." }),
  pending: Type.Integer({ description: "Jobs whose nodes have not joined yet." }),
  running: Type.Integer({ description: "Jobs whose nodes have joined." }),
  waitingFor: Type.Union([Type.String(), Type.Null()], {
    description: "Why the oldest pending job has not started, if that is known.",
  }),
  problem: Type.Union([Type.String(), Type.Null()], {
    description: "Why the last job failed or ran no task; null once a later one has run a task.",
  }),
  retryAt: Type.Union([Rfc3339, Type.Null()], {
    description: "No job is submitted before this time.",
  }),
});

/** A cluster member, as seen by the node that serves the request. */
const Build = Type.Object(
  {
    commit: Type.Union([Type.String({ examples: ["86e1f862"] }), Type.Null()]),
    arch: Type.String({ examples: ["x64"] }),
    hash: Type.Optional(Type.String({ description: "Of its release archive, if it has one." })),
  },
  { description: "The program that it runs." },
);

const Installation = Type.Object(
  {
    machine: Type.String({ description: "A hash that identifies its machine." }),
    destination: Type.Optional(Type.String({ description: "How ssh reaches it." })),
    previous: Type.Optional(Type.String({ description: "The build that a rollback returns to." })),
  },
  { description: "Present if `blanket add` manages it. A restricted token does not see it." },
);

export const Node = Type.Object(
  {
    id: Type.String({ description: "The libp2p peer id.", examples: [peerId] }),
    name: Type.String({ examples: ["rabbit"] }),
    state: Type.Enum(nodeStates),
    evidence: Type.Enum(evidences, {
      description:
        "The basis for `state`. `self`: this node. `heard`: directly connected. `told`: reported alive by other nodes. `unanswered`: does not respond to probes. `refused`: refuses connections. `goodbye`: announced its shutdown.",
    }),
    syncing: Type.Boolean(),
    cordoned: Type.Boolean(),
    draining: Type.Optional(
      Type.Literal(true, { description: "Present from a drain until the node is uncordoned." }),
    ),
    leaving: Type.Optional(
      Type.Literal(true, { description: "Present while the node is being evacuated." }),
    ),
    sleeps: Type.Optional(
      Type.Literal(true, {
        description:
          "Present if it has the setting `sleeps`: the states `dead` and `left` are then normal.",
      }),
    ),
    wakeOnLan: Type.Optional(WakeOnLan),
    inhibitorProblem: Type.Optional(
      Type.String({ description: "Why it cannot keep its machine awake during a task." }),
    ),
    temporary: Type.Optional(
      Type.Object(
        {
          endsAt: Type.Union([Rfc3339, Type.Null()], {
            description: "The end of its wall time; null if it has none.",
          }),
        },
        { description: "Present if the node is temporary." },
      ),
    ),
    allocations: Type.Optional(
      Type.Array(Allocation, { description: "The allocations in its config. Absent if none." }),
    ),
    unapplied: Type.Optional(Unapplied),
    keeperProblem: Type.Optional(
      Type.String({ description: "Why the node cannot start commands. Absent if it can." }),
    ),
    isShortOfSpace: Type.Optional(
      Type.Literal(true, {
        description: "Present while it starts no task for lack of disk space.",
      }),
    ),
    diskWarning: Type.Optional(DiskWarning),
    fences: Type.Optional(
      Type.Array(Fence, {
        description:
          "The task types that the node avoids, because they keep failing on it. Absent if there are none.",
      }),
    ),
    autoSlots: Type.Optional(AutoSlots),
    connection: Type.Optional(
      Type.Enum(["direct", "relayed"], {
        description: "How this node is connected to it. Absent if it is not, and for this node.",
      }),
    ),
    relay: Type.Optional(
      Type.String({ description: "The name of the member that relays the connection." }),
    ),
    isRefused: Type.Optional(
      Type.Literal(true, {
        description: "It is running, but counts as unreachable because its release is too old.",
      }),
    ),
    rejectsSecret: Type.Optional(
      Type.Boolean({
        description: "True if it is running, but rejects this node's cluster secret.",
      }),
    ),
    hasAccounts: Type.Optional(
      Type.Literal(true, { description: "Present if it has the setting `accounts`." }),
    ),
    missedRotation: Type.Optional(
      Type.Boolean({
        description:
          "True if it was away during a rotation of the cluster secret and needs a new join token. Otherwise absent.",
      }),
    ),
    lag: Type.Number({
      description:
        "Seconds for which its task records have differed from this node's; 0 if in sync.",
    }),
    equalAt: Type.Union([Rfc3339, Type.Null()], {
      description:
        "When its task records last matched this node's; null if never, and for this node.",
    }),
    gaps: Type.Integer({
      description:
        "Broadcast frames from it that this node missed. Anti-entropy recovers their contents.",
    }),
    refused: Type.Integer({
      description: "Messages from it that this node rejected. For this node: rejected handshakes.",
    }),
    rttMs: Type.Union([Type.Number(), Type.Null()]),
    clockOffsetMs: Type.Union([Type.Number(), Type.Null()]),
    tags: Type.Array(Type.String({ examples: ["linux"] })),
    types: Type.Record(Type.String(), Type.String(), {
      description: "Maps each of its valid task types to the SHA-256 of the file.",
      examples: [{ render: "9f86d081…" }],
    }),
    slots: Type.Object({ total: Type.Integer(), free: Type.Integer() }),
    gpuSlots: Type.Optional(
      Type.Object(
        { total: Type.Integer(), free: Type.Integer() },
        { description: "Further slots, which only GPU tasks take." },
      ),
    ),
    drivers: Type.Optional(
      Type.Array(Driver, { description: "Its drivers besides `local`. Absent if it has none." }),
    ),
    resources: Type.Optional(
      Type.Object(
        {
          total: Type.Record(Type.String(), Type.Number(), {
            examples: [{ cpus: 8, memory: 32e9 }],
          }),
          used: Type.Record(Type.String(), Type.Number(), { examples: [{ cpus: 1.5, memory: 0 }] }),
        },
        {
          description:
            "Its capacity, and how much of that its tasks have reserved. `memory` is in bytes.",
        },
      ),
    ),
    enforcement: Type.Optional(Enforcement),
    addresses: Type.Array(Type.String({ examples: ["/ip4/192.168.1.20/tcp/8774"] })),
    version: Type.String({ examples: ["0.6.0"] }),
    build: Type.Optional(Build),
    installation: Type.Optional(Installation),
    features: Type.Array(Type.String(), {
      description: "Features that tasks can require, and that this node supports.",
      examples: [[]],
    }),
    boot: Type.Integer({ description: "How many times the node has started." }),
    lastSeenAt: Rfc3339,
    load: Type.Array(Type.Number()),
    disk: Disk,
  },
  { title: "Node" },
);
