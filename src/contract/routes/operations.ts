import { Type, type Static } from "typebox";

import { checks, severities, subjectKinds } from "../../core/health/finding.ts";
import { logoutRisks } from "../../core/health/logout.ts";
import { isolationStates } from "../../core/membership/isolation.ts";
import { pluginKinds } from "../../core/plugin/plugin.ts";
import { taskStates, type TaskState } from "../../core/task/state.ts";
import type { Route } from "../rest/route.ts";
import { Enforcement, plainBody, Unconfined } from "./shared.ts";

/** Space on the disk that holds the node's data directory. */
export const Disk = Type.Object({
  freeBytes: Type.Number({ examples: [120_000_000_000] }),
  totalBytes: Type.Number({ examples: [500_000_000_000] }),
});

const Version = Type.Object({
  version: Type.String({ examples: ["0.6.0"] }),
  commit: Type.Union([Type.String(), Type.Null()]),
  node: Type.String({ description: "The Node.js version.", examples: ["v26.15.1"] }),
  platform: Type.String({ examples: ["linux-x64"] }),
});
export type VersionView = Static<typeof Version>;

export const showVersion = {
  method: "GET",
  path: "/version",
  scope: "read",
  isForRestricted: true,
  summary: "Get this node's version and platform.",
  answers: { 200: Version },
} as const satisfies Route;

export const showConfig = {
  method: "GET",
  path: "/config/",
  scope: "read",
  summary: "Get the effective configuration, with secrets masked.",
  answers: { 200: Type.Record(Type.String(), Type.Unknown(), { examples: [{ name: "rabbit" }] }) },
} as const satisfies Route;

const taskCounts = Object.fromEntries(
  taskStates.map((state) => [state, Type.Optional(Type.Integer())]),
) as Record<TaskState, ReturnType<typeof Type.Optional<ReturnType<typeof Type.Integer>>>>;

const Plugin = Type.Object({
  name: Type.String({ examples: ["lab"] }),
  kind: Type.Enum([...pluginKinds]),
  state: Type.Enum(["starting", "ready", "failing"]),
  pid: Type.Union([Type.Integer(), Type.Null()]),
  restarts: Type.Integer(),
  lastFailure: Type.Union([Type.String({ examples: ["exited with code 1"] }), Type.Null()], {
    description: "The cause of the most recent failure, with the end of the plug-in's stderr.",
  }),
});

const Status = Type.Object(
  {
    pid: Type.Integer(),
    uptimeSeconds: Type.Number(),
    memory: Type.Object({ rssBytes: Type.Number(), heapUsedBytes: Type.Number() }),
    loopDelayMs: Type.Object({ mean: Type.Number(), p99: Type.Number(), max: Type.Number() }),
    load: Type.Array(Type.Number()),
    disk: Disk,
    networkFileSystem: Type.Optional(
      Type.String({ description: "Set if the data directory is on one.", examples: ["NFS"] }),
    ),
    openFilesMax: Type.Integer(),
    taskUser: Type.Optional(Type.String({ description: "The Unix user that runs tasks." })),
    logoutRisk: Type.Optional(
      Type.Enum([...logoutRisks], { description: "Set if a logout would harm tasks." }),
    ),
    unresolvedNames: Type.Optional(
      Type.Array(
        Type.Object({
          setting: Type.String({ examples: ["accounts"] }),
          name: Type.String({ examples: ["@lab"] }),
          reason: Type.String(),
        }),
        { description: "The users and groups in the settings that the node cannot look up." },
      ),
    ),
    node: Type.String({ description: "The node's name.", examples: ["rabbit"] }),
    ready: Type.Boolean(),
    syncing: Type.Boolean(),
    problems: Type.Array(Type.String(), { examples: [[]] }),
    store: Type.Object(
      {
        damaged: Type.Integer({ description: "The number of damaged records." }),
        corrupted: Type.Boolean({
          description: "Whether the store has lost records that it cannot identify.",
        }),
      },
      { additionalProperties: true },
    ),
    runner: Type.Object(
      {
        spawner: Type.Union([Type.String(), Type.Null()]),
        problem: Type.Optional(Type.String({ description: "Why the keeper cannot start." })),
        enforcement: Type.Optional(Enforcement),
        finishing: Type.Optional(
          Type.Integer({ description: "Earlier keepers that only finish their running tasks." }),
        ),
      },
      { additionalProperties: true },
    ),
    network: Type.Object({ addresses: Type.Array(Type.String()) }, { additionalProperties: true }),
    queues: Type.Object({
      open: Type.Integer(),
      waiting: Type.Integer(),
      running: Type.Integer(),
    }),
    tasks: Type.Object(taskCounts, { examples: [{ WAITING: 1, RUNNING: 2 }] }),
    restore: Type.Optional(
      Type.Enum(["loading", "paused"], {
        description: "Set while a restore of the cluster is incomplete, or has not been resumed.",
      }),
    ),
    unconfined: Unconfined,
    timeoutMax: Type.Optional(
      Type.Object(
        {
          seconds: Type.Number({
            description: "The lowest value of the nodes that are up or restarting, which applies.",
          }),
          differing: Type.Immutable(
            Type.Array(Type.String(), { description: "Live nodes with a higher value, or none." }),
          ),
          older: Type.Immutable(
            Type.Array(Type.String(), { description: "Members whose last release is too old." }),
          ),
        },
        { description: "Set if a node has the setting `timeout_max`." },
      ),
    ),
    isolation: Type.Optional(
      Type.Object(
        {
          state: Type.Enum([...isolationStates], {
            description:
              "Tasks run as people only while it is `isolated`. `lifted` means that an admin has ended that.",
          }),
          openNodes: Type.Immutable(
            Type.Array(Type.String(), { description: "The members without the setting." }),
          ),
        },
        { description: "Present if any member has the setting `accounts`." },
      ),
    ),
    archiveBytes: Type.Integer({
      description: "Disk space used by the tasks archived on this node.",
    }),
    longHistory: Type.Optional(
      Type.Integer({
        description: "The number of ended tasks that stay, if it is above the limit.",
      }),
    ),
    unusedUploads: Type.Optional(
      Type.Object(
        {
          bytes: Type.Integer({ description: "The disk space that they take." }),
          keptForSeconds: Type.Integer({ description: "The time until the last one is deleted." }),
        },
        { description: "Uploads and outputs on this node that no task refers to, if any." },
      ),
    ),
    records: Type.Optional(
      Type.Object(
        {
          largeCount: Type.Integer({ description: "The unfinished records over 64 KiB." }),
          largest: Type.Immutable(
            Type.Array(Type.Object({ name: Type.String(), bytes: Type.Integer() })),
          ),
          outdatedNodes: Type.Immutable(
            Type.Array(Type.String(), {
              description: "Members whose last release is too old.",
            }),
          ),
          hasShortChains: Type.Boolean({ description: "This node has stored a shortened record." }),
        },
        { description: "Present if a record is large." },
      ),
    ),
    peers: Type.Array(Type.String({ examples: ["otter"] })),
    refusedNodes: Type.Optional(
      Type.Immutable(
        Type.Array(Type.Object({ name: Type.String(), version: Type.String() }), {
          description: "The running nodes whose release is too old. Absent if there are none.",
        }),
      ),
    ),
    plugins: Type.Optional(Type.Array(Plugin, { description: "Absent if the node has none." })),
  },
  { additionalProperties: true, title: "Status" },
);
export type StatusView = Static<typeof Status>;

export const showStatus = {
  method: "GET",
  path: "/ops/status/",
  scope: "read",
  summary: "Get this node's status.",
  answers: { 200: Status },
} as const satisfies Route;

export const showLiveness = {
  method: "GET",
  path: "/health/live",
  isHealthCheck: true,
  scope: "read",
  isForRestricted: true,
  summary: "Check that the process is responding.",
  answers: { 200: Type.Object({ live: Type.Boolean() }) },
} as const satisfies Route;

export const showReadiness = {
  method: "GET",
  path: "/health/ready",
  isHealthCheck: true,
  scope: "read",
  summary:
    "Check that the node can accept and run tasks. Returns 503 with the problems if it cannot.",
  answers: { 200: Type.Object({ ready: Type.Boolean() }) },
} as const satisfies Route;

const Finding = Type.Object(
  {
    severity: Type.Enum([...severities], {
      description: "`warning` needs attention, and `bad` needs action.",
    }),
    about: Type.Enum([...checks], { description: "The check. Later versions may add more." }),
    subject: Type.Object({
      kind: Type.Enum([...subjectKinds]),
      name: Type.Union([Type.String({ examples: ["rabbit"] }), Type.Null()]),
    }),
    text: Type.String({ examples: ["in sync with 2 other nodes"] }),
    command: Type.Union([Type.String({ examples: ["blanket why backup"] }), Type.Null()], {
      description: "A command that explains or fixes the problem.",
    }),
    task: Type.Optional(Type.String({ description: "The id of the task that it is about." })),
    filter: Type.Optional(
      Type.Record(Type.String(), Type.String(), {
        description: "The query of `GET /task/` that lists the tasks that it is about.",
      }),
    ),
  },
  { title: "Finding" },
);

/** Not for restricted tokens, because it names nodes, types, schedules, pools and tasks. */
export const showHealthReport = {
  method: "GET",
  path: "/health/report",
  scope: "read",
  summary: "Run the checks of `blanket doctor`. Returns 200 whatever they find.",
  answers: {
    200: Type.Object(
      { node: Type.String({ examples: ["rabbit"] }), findings: Type.Array(Finding) },
      { title: "HealthReport" },
    ),
  },
} as const satisfies Route;

export const showMetrics = {
  method: "GET",
  path: "/metrics",
  scope: "read",
  summary: "Get metrics in Prometheus format.",
  answers: {
    200: plainBody(
      "text/plain",
      "Prometheus text format 0.0.4.",
      "# TYPE streams_open gauge\nstreams_open 0\n",
    ),
  },
} as const satisfies Route;
