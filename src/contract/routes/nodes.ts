import { Type } from "typebox";

import type { Route } from "../rest/route.ts";
import { Node } from "./node-schema.ts";
import { NodeParams } from "./shared.ts";

export const listNodes = {
  method: "GET",
  path: "/node/",
  scope: "read",
  isForRestricted: true,
  summary: "List the nodes of the cluster.",
  answers: { 200: Type.Array(Node) },
} as const satisfies Route;

export const findNode = {
  method: "GET",
  path: "/node/:id",
  scope: "read",
  summary: "Get a node.",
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

export const cordonNode = changesNode("cordon", "Stop a node from taking new tasks.");
export const uncordonNode = changesNode(
  "uncordon",
  "Let a node take tasks again: end its cordon and its fences.",
);
export const drainNode = changesNode(
  "drain",
  "Cordon a node, preempt its preemptible tasks and cancel its `@always` runs. Others continue.",
);

const nodeList = {
  description: "A comma-separated list of node names, ids or unique id prefixes.",
  pattern: "^[^,]+(,[^,]+)*$",
  examples: ["rabbit"],
};

export const evacuateNodes = {
  method: "POST",
  path: "/cluster/evacuation",
  scope: "admin",
  summary: "Start moving all votes, results and uploads off some nodes.",
  query: Type.Object({ nodes: Type.String(nodeList) }, { additionalProperties: false }),
  answers: { 200: Type.Array(Node) },
  errors: ["NODE_UNKNOWN", "NODE_AWAY", "TRANSITION_ILLEGAL", "FEATURE_UNSUPPORTED"],
} as const satisfies Route;

const counter = (description: string) => Type.Integer({ description });

export const showEvacuation = {
  method: "GET",
  path: "/node/:id/evacuation",
  scope: "admin",
  summary: "Get the progress of a node's evacuation.",
  params: NodeParams,
  answers: {
    200: Type.Object({
      isSafe: Type.Boolean({ description: "The node can be stopped and removed without loss." }),
      running: counter("Tasks that it is still running."),
      votes: counter("Records that it still votes on, and its undecided submissions."),
      files: counter("Tasks whose logs, results or uploads it has yet to copy."),
      data: Type.Optional(counter("Versions of data sets that it has yet to hand over.")),
      problem: Type.Optional(Type.String({ description: "Why it cannot finish now." })),
    }),
  },
  errors: ["NODE_AWAY", "TRANSITION_ILLEGAL", "FEATURE_UNSUPPORTED"],
} as const satisfies Route;

const removalCounts = {
  votes: counter("Unfinished tasks that the nodes vote on."),
  stranded: counter("Those of them that lose their quorum permanently."),
  strandedIds: Type.Array(Type.String(), {
    description: "The ids of the first 10 stranded tasks.",
    examples: [[]],
  }),
  strandedRecords: counter(
    "Schedules, secrets and task types that lose their quorum until a remaining node takes them over.",
  ),
  blocked: counter("Tasks that have no quorum until an unreachable node returns."),
  blockedBy: Type.Array(Type.String(), {
    description: "The names of those unreachable nodes.",
    examples: [[]],
  }),
  pinned: counter("Waiting tasks and schedules that have the `node:` tag of one of the nodes."),
  filesLost: counter("Ended tasks whose logs and results exist only on the nodes."),
  dataLost: Type.Optional(
    Type.Object({
      count: counter("Versions of data sets that exist only on the nodes."),
      versions: Type.Array(Type.String(), { description: "The first 10, as `NAME@VERSION`." }),
    }),
  ),
  scheduleLosses: Type.Optional(
    Type.Array(
      Type.Object({
        kind: Type.Enum(["type", "channel"]),
        name: Type.String(),
        schedules: Type.Array(Type.String(), { description: "The schedules that use it." }),
      }),
      { description: "The task types and channels of schedules that no remaining live node has." },
    ),
  ),
};

export const previewRemoval = {
  method: "GET",
  path: "/cluster/removal",
  scope: "read",
  summary: "Dry run: count what removing some nodes would lose, or without nodes, what is lost.",
  query: Type.Object(
    { nodes: Type.Optional(Type.String(nodeList)) },
    { additionalProperties: false },
  ),
  answers: { 200: Type.Object(removalCounts) },
  errors: ["NODE_UNKNOWN"],
} as const satisfies Route;

const Removal = Type.Object({
  id: Node.properties.id,
  ...removalCounts,
  remaining: counter(
    "Votes that are still moving. If not 0, the status is 202; repeat the request.",
  ),
});

export const removeNode = {
  method: "DELETE",
  path: "/node/:id",
  scope: "admin",
  summary: "Permanently remove a stopped node from the cluster, and move its votes.",
  params: NodeParams,
  answers: { 200: Removal, 202: Removal },
  errors: ["TRANSITION_ILLEGAL"],
} as const satisfies Route;

const fate = (description: string) =>
  Type.Object(
    {
      count: Type.Integer(),
      ids: Type.Array(Type.String(), { description: "The first few.", examples: [[]] }),
    },
    { description },
  );

const Recovery = Type.Object({
  nodes: Type.Array(Type.String(), {
    description: "The names of the nodes that had yet to be removed.",
    examples: [[]],
  }),
  running: fate(
    "Stranded tasks that run on a remaining node, and groups that have started. They go on.",
  ),
  waiting: fate(
    "Stranded tasks that have not started, as far as the remaining nodes know. They can start.",
  ),
  rerun: fate("Tasks that ran on a lost node, and start again because their `on_lost` is `rerun`."),
  givenUp: fate("The other tasks that ran on a lost node. They end as LOST or SKIPPED."),
  records: removalCounts.strandedRecords,
  pinned: removalCounts.pinned,
  filesLost: removalCounts.filesLost,
  dataLost: removalCounts.dataLost,
  remaining: counter("Tasks and records that are not settled yet. If not 0, repeat the request."),
});

export const recover = {
  method: "POST",
  path: "/cluster/recovery",
  scope: "admin",
  summary: "Permanently remove lost nodes, and let the tasks that depended on them go on or end.",
  query: Type.Object(
    {
      nodes: Type.Optional(Type.String(nodeList)),
      dryRun: Type.Optional(Type.Boolean({ description: "Only return what would happen." })),
    },
    { additionalProperties: false },
  ),
  answers: { 200: Recovery },
  errors: ["NODE_UNKNOWN", "NODE_AWAY", "TRANSITION_ILLEGAL", "FEATURE_UNSUPPORTED"],
} as const satisfies Route;
