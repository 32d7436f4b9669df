import { Type } from "typebox";

import { evidences } from "../../core/membership/evidence.ts";
import { nodeStates } from "../../core/membership/node-view.ts";
import { Disk } from "./operations.ts";
import type { Route } from "./route.ts";
import { Rfc3339 } from "./shared.ts";

const peerId = "12D3KooWLbfQnXkNYVQTJXzTpQzjqYJZbvVcNhLWbmJrhXoDPUBY";

/** A member of the cluster as the node that is asked sees it. */
export const Node = Type.Object(
  {
    id: Type.String({ description: "Peer id.", examples: [peerId] }),
    name: Type.String({ examples: ["rabbit"] }),
    state: Type.Enum(nodeStates),
    evidence: Type.Enum(evidences, { description: "How its state is known." }),
    syncing: Type.Boolean(),
    cordoned: Type.Boolean(),
    lag: Type.Number({ description: "Seconds for which its tasks have differed from those here." }),
    equalAt: Type.Union([Rfc3339, Type.Null()]),
    gaps: Type.Integer({ description: "Its news that did not come, and were made up for." }),
    refused: Type.Integer({ description: "Its messages that were refused." }),
    rttMs: Type.Union([Type.Number(), Type.Null()]),
    clockOffsetMs: Type.Union([Type.Number(), Type.Null()]),
    tags: Type.Array(Type.String({ examples: ["linux"] })),
    types: Type.Record(Type.String(), Type.String(), {
      description: "The task types that it holds and that load: name to SHA-256 of the file.",
      examples: [{ render: "9f86d081…" }],
    }),
    slots: Type.Object({ total: Type.Integer(), free: Type.Integer() }),
    addresses: Type.Array(Type.String({ examples: ["/ip4/192.168.1.20/tcp/8774"] })),
    version: Type.String({ examples: ["0.1.0"] }),
    boot: Type.Integer({ description: "Starts of this node so far." }),
    lastSeenAt: Rfc3339,
    load: Type.Array(Type.Number()),
    disk: Disk,
  },
  { title: "Node" },
);

/** A member in a path. */
const NodeParams = Type.Object({
  id: Type.String({
    description: "A node's name, its id, or a beginning that no other id has.",
    examples: ["rabbit"],
  }),
});

export const listNodes = {
  method: "GET",
  path: "/node/",
  scope: "read",
  summary: "Lists the members of the cluster.",
  answers: { 200: Type.Array(Node) },
} as const satisfies Route;

export const findNode = {
  method: "GET",
  path: "/node/:id",
  scope: "read",
  summary: "Shows a member, by name, id or unique prefix of an id.",
  params: NodeParams,
  answers: { 200: Node },
} as const satisfies Route;

const changesNode = <Action extends string>(action: Action, summary: string) =>
  ({
    method: "PUT",
    path: `/node/:id/${action}`,
    scope: "admin",
    summary,
    params: NodeParams,
    answers: { 200: Node },
    errors: ["TRANSITION_ILLEGAL"],
  }) as const satisfies Route;

export const cordonNode = changesNode("cordon", "Lets a node take no new work.");
export const uncordonNode = changesNode("uncordon", "Lets a node take work again.");
export const drainNode = changesNode(
  "drain",
  "Cordons a node and readies it to go; what it runs goes on to its end.",
);

export const removeNode = {
  method: "DELETE",
  path: "/node/:id",
  scope: "admin",
  summary: "Retires a node for good.",
  params: NodeParams,
  answers: { 200: Type.Object({ id: Node.properties.id }) },
  errors: ["TRANSITION_ILLEGAL"],
} as const satisfies Route;

export const createJoinToken = {
  method: "POST",
  path: "/cluster/join-token",
  scope: "admin",
  summary: "The word that lets another machine join; for callers on the node's own machine.",
  answers: {
    200: Type.Object({
      token: Type.String({
        description: "For `blanket node --join`.",
        examples: ["blanket1_…"],
      }),
    }),
  },
  errors: ["CALLER_FOREIGN"],
} as const satisfies Route;
