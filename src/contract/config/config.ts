import type { LocalAccess } from "../../core/access/local-access.ts";
import type { AllocationConfig } from "../../core/allocation/allocation.ts";
import type { BatchConfigs } from "../../core/driver/batch.ts";
import type { ContainerConfig } from "../../core/driver/container.ts";
import type { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import type { TemporarySettings } from "../../core/membership/temporary.ts";
import type { ChannelConfig } from "../../core/notify/channel.ts";
import type { PluginConfig } from "../../core/plugin/plugin.ts";
import type { EnforcementMode } from "../../core/resources/enforcement.ts";
import type { ResourcesView } from "../../core/resources/resources.ts";
import type { NodeRetention } from "../../core/spec/retention.ts";

/** What a node is started with: flags over environment over file over defaults, merged. */
export interface NodeConfig extends BatchConfigs {
  /** The node's name; default the machine's host name up to the first dot. */
  readonly name: string;
  /** Absolute path of the data directory. */
  readonly dataDirectory: string;
  readonly http: { readonly host: string; readonly port: number };
  /** A second address, which serves only webhooks. */
  readonly hookListen: NodeConfig["http"] | undefined;
  /** Whom to join; nobody is a cluster of its own. */
  readonly join: JoinOptions;
  /** The cluster's secret, 32 bytes, where it was given beside the addresses. */
  readonly secret: Uint8Array | undefined;
  /** Multiaddrs at which other nodes reach this one. */
  readonly listen: readonly string[];
  /** Multiaddrs that others are told in place of those that it listens at. */
  readonly advertise: readonly string[];
  /** Find nodes of the same cluster on the local network. */
  readonly mdns: boolean;
  /** Workers that the node makes for itself; 0 takes no work. */
  readonly slots: number;
  /** Set by `slots = "auto"`: the slots follow the machine's load between this and `slots`. */
  readonly slotsMin: number | undefined;
  /** Stop taking a task type that fails only on this node. */
  readonly fencing: boolean;
  readonly allowExec: boolean;
  readonly fairShare: boolean;
  readonly timeoutMsMax: number | undefined;
  /** Tags beside those that are detected. */
  readonly tags: readonly string[];
  /** Absolute paths, the first one of a type's name wins. */
  readonly typeDirectories: readonly string[];
  /** An abstract-level module: `level`, or the name or path of another. */
  readonly storeModule: string;
  /** Host names, beside the built-in ones, under which REST may be asked. */
  readonly hostNames: readonly string[];
  /**
   * Names of the node's own environment variables that tasks get beside the built-in ones; a
   * trailing `*` matches any rest.
   */
  readonly passEnvironment: readonly string[];
  /** The only GPUs that the node and its tasks may use. Undefined for all. */
  readonly visibleGpus: readonly string[] | undefined;
  /** No task gets a card with this much use outside reservations. */
  readonly gpuBusyMemoryBytes: number;
  /** A task that declares no GPU sees none. */
  readonly hideGpus: boolean;
  readonly gpusPerOwner: number | undefined;
  /** The URL of a forward proxy, which may contain a password. Empty for none. */
  readonly proxy: string;
  readonly noProxy: readonly string[];
  /** Without `/ui` and a final slash. Empty if it is not set. */
  readonly webUrl: string;
  /** The largest file that is taken with a task. */
  readonly uploadBytesMax: number;
  /** What the two logs of an attempt may take together. By default it follows the disk. */
  readonly logBytesMax: number | undefined;
  /** For ended tasks whose type says nothing of it. */
  readonly retention: NodeRetention;
  /** Each key replaces what the node detects. */
  readonly resources: ResourcesView;
  readonly container: ContainerConfig;
  /** Notification channels, by name. */
  readonly channels: Readonly<Record<string, ChannelConfig>>;
  readonly plugins: Readonly<Record<string, PluginConfig>>;
  readonly allocations: Readonly<Record<string, AllocationConfig>>;
  /** Callers from other machines need no access token. */
  readonly insecure: boolean;
  /** The callers on this machine that need no access token. */
  readonly localAccess: LocalAccess;
  /** The Unix group whose members `owner` also admits. */
  readonly localGroup: string | undefined;
  /** The Unix user that runs tasks, if it is not the node's own. */
  readonly taskUser: string | undefined;
  /** The users and `@groups` whose tasks run as themselves. Empty if there are none. */
  readonly accounts: readonly string[];
  /** How the limits of tasks are enforced. */
  readonly enforcement: EnforcementMode;
  /** The node may create groups in its v2 cgroup. */
  readonly cgroupDelegated: boolean;
  /** REST changes nothing. */
  readonly readOnly: boolean;
  /** Tasks may set only the variables that their type declares. */
  readonly strictEnvironment: boolean;
  /** The machine may be off at any time, so the node holds no votes. */
  readonly sleeps: boolean;
  /** Other nodes may wake the machine. Implies `sleeps`. */
  readonly wakeOnLan: boolean;
  /** If false, the node runs only the types in its own files. */
  readonly acceptClusterTypes: boolean;
  /** Absolute path of a directory whose type files the node applies to the cluster. */
  readonly applyDirectory: string | undefined;
  /** Requests a second that one address of another machine may send; 0 is no limit. */
  readonly requestsPerSecondMax: number;
  /** Absolute paths of PEM files for REST; without them it is plain HTTP. */
  readonly tlsCertificate: string | undefined;
  readonly tlsKey: string | undefined;
  /** End running tasks when the node stops, instead of leaving them to the keeper. */
  readonly stopTasks: boolean;
  /** Which of the above came from where, for `/config/`. */
  readonly sources: Readonly<Record<string, "flag" | "environment" | "file" | "default">>;
  /** Absolute path of the file that was read, where there was one. */
  readonly configFile: string | undefined;
  /** Sentences for the log: which file was found, and what was left out. */
  readonly notes: readonly string[];
}

/** A configuration as people are shown it: that there is a secret, and not which. */
export interface ConfigView extends Omit<
  NodeConfig,
  "join" | "secret" | "notes" | "channels" | "plugins"
> {
  /** Only the kind of each, because a channel's address can be a secret. */
  readonly channels: Readonly<Record<string, string>>;
  /** Only the kind of each, because its options can be secrets. */
  readonly plugins: Readonly<Record<string, string>>;
  readonly join: readonly string[];
  readonly secret: "***" | null;
}

/** Whom to join: all that was given for `--join`. */
export interface JoinOptions {
  /** That of the tokens among it, 32 bytes. */
  readonly secret: Uint8Array | undefined;
  /** Set if that secret comes from a rotation. */
  readonly rotated?: { readonly cluster: string; readonly generation: number };
  /** Multiaddrs of members. */
  readonly addresses: readonly string[];
}

/**
 * What `blanket node` was started with, as typed: nothing checked, undefined where absent. The
 * environment comes along since only the command line reads the process's own.
 */
export interface NodeOptions {
  readonly flags: NodeFlags;
  readonly temporary?: TemporarySettings | undefined;
  /** The code of `--rejoin`. It is not a setting, so it has no variable and no config key. */
  readonly rejoin?: string | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** The flags of `blanket node`. */
export interface NodeFlags {
  /** Path of a file, in place of those that are looked for. */
  readonly config?: string | undefined;
  readonly name?: string | undefined;
  readonly data?: string | undefined;
  /** `HOST:PORT`. */
  readonly http?: string | undefined;
  /** Join tokens, `HOST:PORT`, multiaddrs, or `@FILE` with any of these. */
  readonly join?: readonly string[] | undefined;
  /** `HOST:PORT` or multiaddrs. */
  readonly listen?: readonly string[] | undefined;
  readonly advertise?: readonly string[] | undefined;
  /** Path of a file with the cluster's secret. */
  readonly secretFile?: string | undefined;
  readonly mdns?: boolean | undefined;
  readonly slots?: string | undefined;
  /** With commas between them. */
  readonly tags?: string | undefined;
  /** Directories. */
  readonly types?: readonly string[] | undefined;
  readonly apply?: string | undefined;
  readonly insecure?: boolean | undefined;
  readonly readOnly?: boolean | undefined;
  /** Paths. */
  readonly tlsCert?: string | undefined;
  readonly tlsKey?: string | undefined;
  readonly sleeps?: boolean | undefined;
  readonly wakeOnLan?: boolean | undefined;
  readonly stopTasks?: boolean | undefined;
}

/** What `blanket node` needs to know of a started node to greet its user. */
export interface NodeGreeting {
  readonly nodeId: NodeId;
  readonly name: string;
  readonly version: string;
  readonly url: string;
  readonly hasWebUi: boolean;
  /** Members of its cluster, itself among them; undefined while it does not know them yet. */
  readonly members: number | undefined;
  /** Multiaddrs under which others reach it; none where it listens for nobody. */
  readonly peerAddresses: readonly string[];
  /** Where the cluster's secret is kept. */
  readonly dataDirectory: string;
  readonly slots: number;
  readonly slotsMin?: number;
  readonly tags: readonly string[];
  readonly taskTypes: number;
  readonly brokenTaskTypes: readonly string[];
  /** Tasks found running or waiting from before. */
  readonly resumed: { readonly running: number; readonly waiting: number };
}

export interface TemporaryNode {
  /** Makes it leave soon. */
  terminate(): void;
  /** Resolves with a sentence once it has stopped. Rejects if it failed or lost something. */
  readonly ended: Promise<string>;
}

/** A started node, as `src/node/start.ts` hands it to the command. */
export interface RunningNode {
  readonly greeting: NodeGreeting;
  /** Whether `stop` ends running tasks, instead of leaving them to the keeper. */
  readonly stopsTasks: boolean;
  /** Resolves with the reason where this node must not go on. */
  readonly over: Promise<BlanketError>;
  /** Set for a temporary node, which stops by itself. */
  readonly temporary?: TemporaryNode;
  /** Tasks running now. */
  runningTasks(): number;
  /** Stops in reverse order of the start, within a deadline; idempotent. */
  stop(): Promise<void>;
}
