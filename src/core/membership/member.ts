import type { AllocationStatus } from "../allocation/allocation.ts";
import type { DriverOffer } from "../driver/offer.ts";
import type { NodeId } from "../ids.ts";
import type { AnnouncedEnforcement } from "../resources/enforcement.ts";
import type { GpuCards } from "../resources/gpus.ts";
import type { Resources } from "../resources/resources.ts";
import type { Occupancy, Room } from "../resources/room.ts";
import type { Build, Installation } from "./build.ts";
import type { DataFacts } from "./data-facts.ts";
import type { AutoSlots, DiskWarning, Fence } from "./health.ts";

/** The workers of one node that have the same tags. */
export interface MemberGroup {
  readonly tags: readonly string[];
  /** The number of workers that accept tasks, idle or busy. */
  readonly slots: number;
  readonly isExternal?: boolean;
}

/** The state of a temporary node. Times are unix milliseconds, and absent without a wall time. */
export interface Temporary {
  /** It takes tasks without a timeout until then, so that each gets most of its wall time. */
  readonly untimedUntil?: number;
  /** Its tasks must have ended by then. */
  readonly closesAt?: number;
  /** The end of its wall time. */
  readonly endsAt?: number;
  /** Set from its first attempt. */
  readonly hasWorked?: boolean;
}

/** A network card that can wake its machine. */
export interface WiredInterface {
  /** Its hardware address, such as `3c:7c:3f:1e:42:a9`. */
  readonly mac: string;
  /** Its IPv4 address and prefix length, such as `192.168.1.20/24`. */
  readonly cidr: string;
}

/** One node's last try to wake a machine. */
export interface Wake {
  /** Counts the tries of all nodes, so the greatest is the newest. */
  readonly number: number;
  readonly state: "ready" | "waking" | "no-answer" | "took-nothing";
  /** Failed tries in a row. */
  readonly failures: number;
  /** The end of the try, or of the pause after its failure, in cluster time. */
  readonly until: number;
  /** If set, the pause applies only to tasks with these digests of their needs. */
  readonly declined?: readonly string[];
}

/** The files in a node's `--apply` directory that it could not apply. */
export interface Unapplied {
  readonly count: number;
  /** The first few, by path. */
  readonly files: readonly { readonly path: string; readonly error: string }[];
}

/**
 * A node's description of itself, gossiped to all members. Of two descriptions of one node, the one
 * with the greater (boot, incarnation) wins. Only the node itself increments either.
 * A description from the address book may be of any release, and lack any optional field.
 * @see Das, Gupta, Motivala, "SWIM", 2002
 */
export interface Member {
  readonly id: NodeId;
  /** The number of times this node has started. */
  readonly boot: number;
  /** Incremented when the node refutes a suspicion or changes its description. */
  readonly incarnation: number;
  readonly name: string;
  /** The multiaddrs to dial, without the peer id. */
  readonly addresses: readonly string[];
  /** Its machine's name, looked up if `addresses` fail. Absent if it has fixed addresses. */
  readonly hostName?: string;
  readonly groups: readonly MemberGroup[];
  /** Only GPU tasks take these. */
  readonly gpuSlots?: MemberGroup;
  /** Maps the name of each task type to its digest. Types that fail to load are omitted. */
  readonly types: Readonly<Record<string, string>>;
  /** The same for the types that fail to load. */
  readonly invalidTypes?: Readonly<Record<string, string>>;
  /** The paths of its own files that differ from the cluster type of their name, by that name. */
  readonly clashingFiles?: Readonly<Record<string, string>>;
  /** An operator has told the node to accept no new tasks. */
  readonly cordoned: boolean;
  /** It is cordoned, and preempts its preemptible tasks. */
  readonly draining?: boolean;
  /** The node hands over its votes and files: it is being evacuated, or is temporary. */
  readonly leaving?: boolean;
  /** Set at shutdown: the peer that has all of its hours. Absent if attempts still run. */
  readonly hoursSentTo?: NodeId;
  /** It has the setting `sleeps`. */
  readonly sleeps?: boolean;
  /** Present if it has the setting `wake_on_lan`. */
  readonly wakeOnLan?: readonly WiredInterface[];
  /** An entry for each machine on its subnets that has that setting, by node id. */
  readonly wakes?: Readonly<Record<string, Wake>>;
  /** Why it cannot keep its machine awake. Empty or absent if it can. */
  readonly inhibitorProblem?: string;
  readonly temporary?: Temporary;
  /** The state of each `[allocations.NAME]` in its config. Absent if there are none. */
  readonly allocations?: readonly AllocationStatus[];
  /** The node is still in its initial sync with its seed, so it does not claim tasks or vote. */
  readonly syncing: boolean;
  /** The Blanket version. */
  readonly version: string;
  readonly build?: Build;
  /** Set if `blanket add` manages it. */
  readonly installation?: Installation;
  /** Absolute path of the directory in which its tasks run. */
  readonly results?: string;
  /** The node's store is unavailable, so it cannot even record outcomes. */
  readonly storeless?: boolean;
  /** Why it cannot start commands. Empty or absent if it can. */
  readonly keeperProblem?: string;
  /** It starts no task for lack of disk space, so its groups have no slots. */
  readonly isShortOfSpace?: boolean;
  readonly diskWarning?: DiskWarning | null;
  readonly unapplied?: Unapplied;
  /** Its tasks can call it only with a token. */
  readonly confinesTasks?: boolean;
  /** Its settings rule out submitted files. */
  readonly refusesFiles?: boolean;
  /** It has the setting `accounts`, and is not temporary. */
  readonly hasAccounts?: boolean;
  /** The task types that it avoids, because they keep failing on it. */
  readonly fences?: readonly Fence[];
  /** The `directoryDigest` of directories that waiting tasks need, and that it lacks. */
  readonly absentDirectories?: readonly string[];
  /** Absent until it has had a copy of a data set. */
  readonly data?: DataFacts;
  /** The people who have unfinished tasks or schedules, and no listed account on it. */
  readonly absentAccounts?: readonly string[];
  /** Those who have an account on it, but no home directory. */
  readonly absentHomes?: readonly string[];
  /** People's tasks wait, because it has not seen that every node has the setting `accounts`. */
  readonly awaitsIsolation?: boolean;
  /** Set if its slots follow the machine's load. `groups` then counts the maximum. */
  readonly autoSlots?: AutoSlots;
  /** The features that it supports. */
  readonly features?: readonly string[];
  /** The resources that it offers to tasks. */
  readonly capacity?: Resources;
  /** Absent for a node without GPUs. */
  readonly gpus?: GpuCards;
  readonly gpusPerOwner?: number;
  readonly timeoutMsMax?: number;
  /** Absent until its keeper has started. */
  readonly enforcement?: AnnouncedEnforcement;
  /** Its drivers besides the keeper. Absent if it has none. */
  readonly drivers?: readonly DriverOffer[];
  /** The kind of each notification channel that it has, by name. Absent if it has none. */
  readonly channels?: Readonly<Record<string, string>>;
  /** Those with `default = true`. Absent if it has none. */
  readonly defaultChannels?: readonly string[];
  /** Those with `{owner}`, as `ownerChannelsIn` gives them. Absent if it has none. */
  readonly ownerChannels?: Readonly<Record<string, string>>;
  /** Its newest cluster secret's generation, and its keyring's digest. Absent before a rotation. */
  readonly keyring?: { readonly generation: number; readonly digest: string };
}

/** Node status that changes too often to gossip. It is piggybacked on direct messages. */
export interface Vitals {
  /** The number of idle workers, without GPU slots. */
  readonly free: number;
  /** Absent while there are none. */
  readonly freeGpuSlots?: number;
  /** The busy workers of each driver that is not local. Absent while there are none. */
  readonly jobs?: Readonly<Record<string, number>>;
  /** Absent while none of its capacity is taken. */
  readonly occupancy?: Occupancy;
  /** The node's wall clock, in unix milliseconds. */
  readonly clock: number;
  /** Load averages over 1, 5 and 15 minutes. */
  readonly load: readonly number[];
  readonly disk: { readonly freeBytes: number; readonly totalBytes: number };
  /** Merkle root of the task records on its disk, in hexadecimal. */
  readonly root: string;
  /** Digest of its access tokens; absent if it has none. */
  readonly tokens?: string;
  /** As in its description, which a peer must not merge before it has checked this. */
  readonly hasAccounts?: boolean;
  /** The epoch of `Isolation` that is on its disk. Absent if that is 0. */
  readonly isolation?: number;
  /** A client waits on the node, so no change may be held back from it for a batch. */
  readonly follows?: boolean;
  /** Position of the last task event that it published. */
  readonly told?: { readonly boot: number; readonly number: number };
}

/**
 * - `suspect`: failed a probe, and can still refute the suspicion
 * - `left`: shut down gracefully
 * - `retired`: permanently removed by an operator; this id can never rejoin
 */
export type MemberStatus = "alive" | "suspect" | "dead" | "left" | "retired";

/** Another node's resources, as of its last message. */
export function roomOfMember({ capacity = {}, gpus }: Member, vitals: Vitals | undefined): Room {
  return { used: {}, ...vitals?.occupancy, capacity, ...(gpus && { gpus }) };
}

/** A fallback for an unknown node name. Uses the end of the id, because ids share a prefix. */
export function shortNodeId(id: NodeId): string {
  return id.slice(-8);
}

/** A placeholder for a node that task records refer to but no current member knows. */
export function placeholderMember(id: NodeId): Member {
  return {
    id,
    boot: 0,
    incarnation: 0,
    name: shortNodeId(id),
    addresses: [],
    groups: [],
    types: {},
    cordoned: false,
    syncing: false,
    version: "",
  };
}

/**
 * Whether the member is a placeholder from `placeholderMember`, whose fields carry no information.
 */
export function isPlaceholder({ boot }: Member): boolean {
  return boot === 0;
}
