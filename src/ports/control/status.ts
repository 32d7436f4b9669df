import type { UnresolvedName } from "../../core/access/local-access.ts";
import type { UnusedUploads } from "../../core/health/disk.ts";
import type { LogoutRisk } from "../../core/health/logout.ts";
import type { IsolationStatus } from "../../core/membership/isolation.ts";
import type { RefusedNode } from "../../core/membership/node-view.ts";
import type { RecordWarnings } from "../../core/peer/record-size.ts";
import type { PluginStatus } from "../../core/plugin/plugin.ts";
import type { TimeoutMaxStatus } from "../../core/spec/timeout-max.ts";
import type { TaskState } from "../../core/task/state.ts";
import type { NetworkStatus } from "../network.ts";
import type { RunnerStatus } from "../runner.ts";
import type { StoreStatus } from "../store.ts";

/** Process and machine statistics, supplied by the composition root. */
export interface HostStatus {
  readonly pid: number;
  readonly uptimeSeconds: number;
  readonly memory: { readonly rssBytes: number; readonly heapUsedBytes: number };
  readonly loopDelayMs: { readonly mean: number; readonly p99: number; readonly max: number };
  readonly load: readonly number[];
  readonly disk: { readonly freeBytes: number; readonly totalBytes: number };
  /** Less than total minus free, which includes the blocks that the file system reserves. */
  readonly diskUsedBytes?: number;
  /** Set if the data directory is on one, such as "NFS". */
  readonly networkFileSystem?: string;
  /** The process's file descriptor limit, or 0 if it is unknown. */
  readonly openFilesMax: number;
  /** The Unix user that runs tasks. */
  readonly taskUser?: string;
  readonly logoutRisk?: LogoutRisk;
  readonly unresolvedNames?: readonly UnresolvedName[];
}

/** The node's health, for `/ops/status/`. */
export interface NodeStatus extends Omit<HostStatus, "diskUsedBytes"> {
  readonly node: string;
  readonly ready: boolean;
  /** The node has joined but not finished its first sync. */
  readonly syncing: boolean;
  /** Reasons why the node is not ready or is degraded. */
  readonly problems: readonly string[];
  readonly store: StoreStatus;
  readonly runner: RunnerStatus;
  readonly network: NetworkStatus & { readonly addresses: readonly string[] };
  readonly queues: { readonly open: number; readonly waiting: number; readonly running: number };
  readonly tasks: Readonly<Partial<Record<TaskState, number>>>;
  /** Disk space taken by this node's archived tasks. */
  readonly archiveBytes: number;
  /** The number of ended tasks that stay, if it is above `limits.stayingTasksMax`. */
  readonly longHistory?: number;
  readonly unusedUploads?: UnusedUploads;
  readonly records?: RecordWarnings;
  readonly peers: readonly string[];
  /** Absent if there are none. */
  readonly refusedNodes?: readonly RefusedNode[];
  /** The nodes on which a task can get around the limits of its token, if any token has limits. */
  readonly unconfined?: readonly string[];
  /** Absent if no node has `timeout_max`. */
  readonly timeoutMax?: TimeoutMaxStatus;
  /** Absent if no member has accounts. */
  readonly isolation?: IsolationStatus;
  /** Set while a restore of the cluster is incomplete, or has not been resumed. */
  readonly restore?: "loading" | "paused";
  /** Absent if the node has none. */
  readonly plugins?: PluginStatus[];
}

/** Build and runtime versions, for `/version`. */
export interface VersionInfo {
  readonly version: string;
  readonly commit: string | null;
  readonly node: string;
  readonly platform: string;
}

/** Describes this node. */
export interface StatusControl {
  status(): NodeStatus;
  /** The number of other live members. Unlike `status`, it is cheap. */
  peerCount(): number;
  /** Effective configuration, secrets masked. */
  config(): Readonly<Record<string, unknown>>;
  version(): VersionInfo;
}
