import type { StatusView, VersionView } from "../contract/routes/operations.ts";
import type { CallerView } from "../core/access/caller.ts";
import type { GpusView } from "../core/gpu/view.ts";
import type { HealthReport } from "../core/health/finding.ts";
import { limits } from "../core/limits.ts";
import type { IsolationRisk } from "../core/membership/isolation.ts";
import type { NodeView, Rotation } from "../core/membership/node-view.ts";
import type {
  Recovery,
  EvacuationProgress,
  Removal,
  RemovalPreview,
} from "../core/membership/removal.ts";
import type { CurrentStatsView, FailuresView, StatsQuery, StatsView } from "../core/stats/view.ts";
import type { OpenCommandsView } from "../core/stream/commands.ts";
import type { UsageHistoryView, UsageView } from "../core/task/usage-view.ts";
import { type Api, apiOf, noTimeout } from "./api/call.ts";
import type { Http } from "./http.ts";

/** Nodes are identified by name, id or unique id prefix. */
export interface NodeRequests {
  nodes(): Promise<readonly NodeView[]>;
  /** A cordoned node accepts no new tasks. */
  cordonNode(nameOrId: string, isCordoned: boolean): Promise<NodeView>;
  /** Cordons the node and returns without waiting for its tasks. */
  drainNode(nameOrId: string): Promise<NodeView>;
  /** Starts to wake a machine that has the setting `wake_on_lan`. */
  wakeNode(nameOrId: string): Promise<{ readonly id: string }>;
  /** Starts moving everything off the nodes. Poll `evacuationProgress` until it is safe. */
  evacuateNodes(namesOrIds: readonly string[]): Promise<readonly NodeView[]>;
  evacuationProgress(nameOrId: string): Promise<EvacuationProgress>;
  /** Counts what removing the nodes would lose. Without nodes, counts what is lost already. */
  previewRemoval(namesOrIds: readonly string[], signal?: AbortSignal): Promise<RemovalPreview>;
  /**
   * Removes the node permanently and moves its votes. Call it again while `remaining` is above 0.
   */
  removeNode(nameOrId: string): Promise<Removal>;
  /**
   * Removes lost nodes, and lets the tasks that depended on them go on or end. Call it again while
   * `remaining` is above 0.
   */
  recover(
    namesOrIds: readonly string[],
    options?: { readonly dryRun?: boolean },
  ): Promise<Recovery>;
  /** Status of the node that this client is connected to. */
  status(): Promise<StatusView>;
  /** Runs the checks of `blanket doctor` on the node. */
  healthReport(): Promise<HealthReport>;
  /** The caller's name and permissions. */
  whoami(): Promise<CallerView>;
  version(): Promise<VersionView>;
  /** The node's effective configuration, with secrets masked. */
  config(): Promise<Readonly<Record<string, unknown>>>;
  /** Counts and durations of the cluster's tasks over the last hour, day or week. */
  stats(query?: StatsQuery): Promise<StatsView>;
  /** Counts the running, HELD and waiting tasks, and those that no live node can run. */
  currentStats(): Promise<CurrentStatsView>;
  /** Counts the failures of the last day that nobody has retried. */
  recentFailures(): Promise<FailuresView>;
  /** The GPUs of all nodes, with their current load, memory and users. */
  gpus(): Promise<GpusView>;
  /** The CPU and memory that running tasks use now. It takes full ids, and ignores other tasks. */
  usage(ids: readonly string[]): Promise<UsageView>;
  /** The CPU, memory and GPU use of each of a task's attempts over time. */
  usageHistory(id: string): Promise<UsageHistoryView>;
  /** The commands of `exec` and `shell` that are open in a task. */
  commandsInTask(id: string): Promise<OpenCommandsView>;
  /** The same for all tasks of a node. */
  commandsOnNode(nameOrId: string): Promise<OpenCommandsView>;
  joinToken(): Promise<{ readonly token: string }>;
  /** Gives all live members a new cluster secret, and revokes older join tokens. */
  rotateSecret(): Promise<Rotation>;
  /** The ways around the isolation of people, in the cluster and on the node's machine. */
  isolationRisks(): Promise<readonly IsolationRisk[]>;
  /** Stops isolating people, so that nodes without the setting `accounts` can start and join. */
  liftIsolation(): Promise<{ readonly wasIsolated: boolean }>;
}

export function nodeRequests(http: Http): NodeRequests {
  const api = apiOf(http);
  return {
    nodes: () => api("GET /node/"),
    cordonNode: (id, isCordoned) =>
      api(`PUT /node/:id/${isCordoned ? "cordon" : "uncordon"}`, { id }),
    drainNode: (id) => api("PUT /node/:id/drain", { id }),
    wakeNode: (id) => api("PUT /node/:id/wake", { id }),
    evacuateNodes: (nodes) => api("POST /cluster/evacuation", { nodes }),
    evacuationProgress: (id) => api("GET /node/:id/evacuation", { id }),
    // These two read every ended task, which can take longer than the idle timeout.
    previewRemoval(names, signal) {
      const nodes = names.length === 0 ? undefined : names;
      return api("GET /cluster/removal", { nodes }, undefined, { ...noTimeout, signal });
    },
    recover(names, { dryRun } = {}) {
      const nodes = names.length === 0 ? undefined : names;
      return api("POST /cluster/recovery", { nodes, dryRun }, undefined, noTimeout);
    },
    removeNode: (id) => api("DELETE /node/:id", { id }, undefined, noTimeout),
    status: () => api("GET /ops/status/"),
    healthReport: () => api("GET /health/report"),
    whoami: () => api("GET /whoami"),
    version: () => api("GET /version"),
    config: () => api("GET /config/"),
    stats: ({ range = "hour", type } = {}) => api("GET /stats", { range, type }),
    gpus: () => api("GET /gpus"),
    recentFailures: () => api("GET /stats/failures"),
    currentStats: () => api("GET /stats/current"),
    usage: (ids) => fetchUsage(api, ids),
    usageHistory: (id) => api("GET /task/:id/usage", { id }),
    commandsInTask: (id) => api("GET /task/:id/commands", { id }),
    commandsOnNode: (id) => api("GET /node/:id/commands", { id }),
    isolationRisks: () => api("GET /cluster/accounts/risks"),
    liftIsolation: () => api("DELETE /cluster/accounts"),
    joinToken: () => api("POST /cluster/join-token"),
    // The node bounds each step, and may wait for a member to be declared dead.
    rotateSecret: () => api("POST /cluster/rotate-secret", {}, undefined, noTimeout),
  };
}

async function fetchUsage(api: Api, ids: readonly string[]): Promise<UsageView> {
  const pages: UsageView[] = [];
  for (let first = 0; first < ids.length; first += limits.usageTasksMax) {
    pages.push(await api("GET /usage", { ids: ids.slice(first, first + limits.usageTasksMax) }));
  }
  const gpus = pages.flatMap((page) => page.gpus ?? []);
  return {
    tasks: pages.flatMap(({ tasks }) => tasks),
    ...(gpus.length > 0 && { gpus }),
    missingNodes: [...new Set(pages.flatMap(({ missingNodes }) => missingNodes))],
  };
}
