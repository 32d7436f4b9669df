import type { Hash, NodeId } from "../../core/ids.ts";
import type { NodeRetention } from "../../core/task/retention.ts";
import type { Clock } from "../../ports/clock.ts";
import type { HostStatus, VersionInfo } from "../../ports/control/status.ts";
import type { Files } from "../../ports/files.ts";
import type { Log } from "../../ports/log.ts";
import type { Metrics } from "../../ports/metrics.ts";
import type { Network } from "../../ports/network.ts";
import type { Random } from "../../ports/random.ts";
import type { Runner } from "../../ports/runner.ts";
import type { Store } from "../../ports/store.ts";
import type { Types } from "../../ports/types.ts";

/** The world as the engine knows it: everything that is not a decision of its own. */
export interface EnginePorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly store: Store;
  readonly runner: Runner;
  readonly files: Files;
  readonly types: Types;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly network: Network;
  readonly hash: Hash;
  readonly host: () => HostStatus;
}

/** What a node is, fixed for its life. */
export interface EngineOptions {
  readonly nodeId: NodeId;
  readonly name: string;
  /** Tags of the node's own workers. */
  readonly tags: readonly string[];
  readonly slots: number;
  /** The features that this node supports (see core/features.ts). */
  readonly features: readonly string[];
  /** Addresses by which the cluster may be found, beside those that are known from before. */
  readonly seeds: readonly string[];
  /** The part of the daemon's own environment that tasks get. */
  readonly baseEnvironment: Readonly<Record<string, string>>;
  /** Absolute path of the directory under which tasks run. */
  readonly resultsDirectory: string;
  /** The largest file that is taken with a task. */
  readonly uploadBytesMax: number;
  /** What the two logs of an attempt may take together; their middle is freed past it. */
  readonly logBytesMax: number;
  /** For ended tasks whose type says nothing of it. */
  readonly retention: NodeRetention;
  /** Process id of the daemon. */
  readonly daemonPid: number;
  readonly version: VersionInfo;
  /** The word that lets another machine join this node's cluster. */
  readonly joinToken: () => string;
  /** Effective configuration for `/config/`, secrets already masked. */
  readonly config: Readonly<Record<string, unknown>>;
}

/** Known once REST listens: what tasks are told to call back. */
export interface ServedAt {
  readonly url: string;
  readonly port: number;
}
