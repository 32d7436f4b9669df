import type { Allocation } from "../../core/allocation/allocation.ts";
import type { NodeAddresses } from "../../core/gang/hosts.ts";
import type { MachineLoad } from "../../core/health/slot-controller.ts";
import type { Hash, NodeId } from "../../core/ids.ts";
import type { Build, Installation } from "../../core/membership/build.ts";
import type { IsolationRisk } from "../../core/membership/isolation.ts";
import type { Unapplied } from "../../core/membership/member.ts";
import type { TemporarySettings } from "../../core/membership/temporary.ts";
import type { ChannelConfig } from "../../core/notify/channel.ts";
import type { PluginStatus } from "../../core/plugin/plugin.ts";
import type { QueueOutcome } from "../../core/plugin/queue.ts";
import type { Capacity } from "../../core/resources/room.ts";
import type { NodeRetention } from "../../core/spec/retention.ts";
import type { Accounts } from "../../ports/accounts.ts";
import type { Calendar } from "../../ports/calendar.ts";
import type { Cipher } from "../../ports/cipher.ts";
import type { Clock } from "../../ports/clock.ts";
import type { HostStatus, VersionInfo } from "../../ports/control/status.ts";
import type { Courier } from "../../ports/courier.ts";
import type { DataStore } from "../../ports/data-store.ts";
import type { Driver } from "../../ports/driver.ts";
import type { Files } from "../../ports/files.ts";
import type { Gpus } from "../../ports/gpus.ts";
import type { KeyringStore } from "../../ports/keyring.ts";
import type { Log } from "../../ports/log.ts";
import type { Logins } from "../../ports/logins.ts";
import type { Metrics } from "../../ports/metrics.ts";
import type { Network } from "../../ports/network.ts";
import type { Power } from "../../ports/power.ts";
import type { Random } from "../../ports/random.ts";
import type { Runner, RunRequest } from "../../ports/runner.ts";
import type { ShellDirectories } from "../../ports/shell-directories.ts";
import type { Sockets } from "../../ports/sockets.ts";
import type { Store } from "../../ports/store.ts";
import type { Types } from "../../ports/types.ts";

/** The engine's only access to the outside world. */
export interface EnginePorts {
  readonly clock: Clock;
  readonly random: Random;
  readonly cipher: Cipher;
  readonly calendar: Calendar;
  readonly courier: Courier;
  /** Resolves once the queue plug-in of this channel has confirmed the outcomes. */
  readonly publish?: (channel: string, outcomes: readonly QueueOutcome[]) => Promise<void>;
  readonly store: Store;
  readonly runner: Runner;
  /** Absent without the setting `accounts`. */
  readonly accounts?: Accounts | undefined;
  /** Without it, local users never lose their rights. */
  readonly logins?: Logins | undefined;
  readonly sockets?: Sockets;
  /** Absent on a node that has no cards to watch. */
  readonly gpus?: Gpus | undefined;
  readonly power?: Power | undefined;
  /** The drivers besides the keeper and external workers. */
  readonly drivers?: readonly Driver[];
  /** Stores the join token where the jobs of allocations read it. */
  readonly shareJoinToken?: (allocation: string, token: string) => Promise<void>;
  readonly files: Files;
  readonly data: DataStore;
  readonly shellDirectories?: ShellDirectories;
  readonly types: Types;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly network: Network;
  readonly keyring: KeyringStore;
  readonly hash: Hash;
  /** The disk's figures may be some seconds old, unless `diskAgeMsMax` asks for newer ones. */
  readonly host: (diskAgeMsMax?: number) => HostStatus;
  /** The network interface on which `peer` reaches this machine as `host`. Throws if unknown. */
  readonly interfaceOf?: (host: string, peer: string) => Promise<string>;
  readonly plugins?: () => readonly PluginStatus[];
  /** The load since the previous call; undefined for the first. Needed only with `slotsMin`. */
  readonly machineLoad?: (keeperPid: number | null) => Promise<MachineLoad | undefined>;
}

/** Settings that are fixed while the node runs. */
export interface EngineOptions {
  readonly nodeId: NodeId;
  /** The identity that `nodeId` replaced, if no member has been met since. */
  readonly formerId?: NodeId | undefined;
  readonly name: string;
  /** Tags of the node's own workers. */
  readonly tags: readonly string[];
  readonly slots: number;
  /** The node has one more slot for each GPU, which only GPU tasks take. */
  readonly hasGpuSlots?: boolean | undefined;
  /** Without it, the node runs no task that reserves resources. */
  readonly capacity?: Capacity;
  /** No task gets a card with this much use outside reservations. */
  readonly gpuBusyMemoryBytes?: number | undefined;
  /** A task that declares no GPU sees none. */
  readonly hideGpus?: boolean;
  /** If set, the slots follow the machine's load between this number and `slots`. */
  readonly slotsMin?: number;
  /** If false, the node keeps taking task types that fail only on it. */
  readonly fencing?: boolean;
  /** If false, the node opens no streams into tasks. */
  readonly allowExec?: boolean;
  /** Tasks run as `task_user`, and the node admits that user only with a token. */
  readonly confinesTasks?: boolean;
  /** The node has the setting `accounts`. */
  readonly hasAccounts?: boolean;
  /** Examines the permissions of the node's files, and searches them for these cluster secrets. */
  readonly machineRisks?: (secrets: readonly string[]) => readonly IsolationRisk[];
  /** If false, owners do not affect the order of tasks. */
  readonly fairShare?: boolean;
  /** The most GPUs that one owner may hold in the cluster. */
  readonly gpusPerOwner?: number | undefined;
  /** The longest timeout for callers who are not admins. */
  readonly timeoutMsMax?: number | undefined;
  /** The features that this node supports (see core/features.ts). */
  readonly features: readonly string[];
  /** Peer addresses to dial in addition to those in the address book. */
  readonly seeds: readonly string[];
  /** The name under which peers may find this machine after its addresses have changed. */
  readonly hostName?: string | undefined;
  /** The variables of the daemon's environment that tasks inherit. */
  readonly baseEnvironment: Readonly<Record<string, string>>;
  /** Absolute path of the directory under which tasks run. */
  readonly resultsDirectory: string;
  /** Size limit for each uploaded file. */
  readonly uploadBytesMax: number;
  /** Replaces `limits.largeBytes`, so that the simulator's large files can be small. */
  readonly largeBytes?: number;
  /** Replaces `limits.chainEpochsMax`, so that a short simulation shortens chains. At least 2. */
  readonly chainEpochsMax?: number | undefined;
  /** Size limit for an attempt's two logs together. Beyond it, their middle is cut out. */
  readonly logBytesMax: number | undefined;
  /** Tasks may set only the variables that their type declares. */
  readonly strictEnvironment?: boolean;
  /** The machine may be off at any time, so the node holds no votes. */
  readonly sleeps?: boolean | undefined;
  /** Other nodes may wake the machine. */
  readonly wakeOnLan?: boolean | undefined;
  /** If false, the node runs only the types in its own files. */
  readonly acceptClusterTypes?: boolean;
  /** Applies to ended tasks whose type does not set its own retention. */
  readonly retention: NodeRetention;
  /** The address below which a browser finds `/ui/`. Empty if it is unknown. */
  readonly webUrl?: string;
  /** This node's notification channels, by name. */
  readonly channels?: Readonly<Record<string, ChannelConfig>>;
  /** Set for a temporary node. */
  readonly temporary?: TemporarySettings | undefined;
  /** The jobs that this node submits to get temporary nodes. */
  readonly allocations?: readonly Allocation[];
  readonly daemonPid: number;
  /** The command that runs the items of a pack, and the variables that it needs for itself. */
  readonly packRunner: Pick<RunRequest, "argv" | "environment">;
  readonly version: VersionInfo;
  readonly build?: Build;
  /** Undefined unless `blanket add` manages the node. It may change while the node runs. */
  readonly installation?: () => Installation | undefined;
  readonly unapplied?: () => Unapplied;
  /** Returns the token with which another machine can join this cluster. */
  readonly joinToken: (own: readonly string[], others: readonly NodeAddresses[]) => string;
  /** Effective configuration for `/config/`, secrets already masked. */
  readonly config: Readonly<Record<string, unknown>>;
}

/** The REST address that tasks use to call the node. Known once the server is listening. */
export interface ServedAt {
  readonly url: string;
  readonly port: number;
}
