import type { TaskState } from "../../core/task/state.ts";
import type { NetworkStatus } from "../network.ts";
import type { RunnerStatus } from "../runner.ts";
import type { StoreStatus } from "../store.ts";

/** Facts of a process and its machine, read by the composition root. */
export interface HostStatus {
  readonly pid: number;
  readonly uptimeSeconds: number;
  readonly memory: { readonly rssBytes: number; readonly heapUsedBytes: number };
  readonly loopDelayMs: { readonly mean: number; readonly p99: number; readonly max: number };
  readonly load: readonly number[];
  readonly disk: { readonly freeBytes: number; readonly totalBytes: number };
  /** Files and connections that the process may have open at once; 0 where that is not known. */
  readonly openFilesMax: number;
}

/** How this node is doing, for `/ops/status/`. */
export interface NodeStatus extends HostStatus {
  readonly node: string;
  readonly ready: boolean;
  /** It has joined and does not know yet what the others know. */
  readonly syncing: boolean;
  /** Why it is not ready, or what it cannot do now. */
  readonly problems: readonly string[];
  readonly store: StoreStatus;
  readonly runner: RunnerStatus;
  readonly network: NetworkStatus;
  readonly queues: { readonly open: number; readonly waiting: number; readonly running: number };
  readonly tasks: Readonly<Partial<Record<TaskState, number>>>;
  /** What the tasks take on disk that are kept here beyond their time. */
  readonly archiveBytes: number;
  readonly peers: readonly string[];
}

/** What runs here, for `/version`. */
export interface VersionInfo {
  readonly version: string;
  readonly commit: string | null;
  readonly node: string;
  readonly platform: string;
}

/** Describes this node. */
export interface StatusControl {
  status(): NodeStatus;
  /** Effective configuration, secrets masked. */
  config(): Readonly<Record<string, unknown>>;
  version(): VersionInfo;
}
