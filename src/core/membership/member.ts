import type { NodeId } from "../ids.ts";

/** Workers of one node with the same tags. */
export interface MemberGroup {
  readonly tags: readonly string[];
  /** Workers that take tasks, free or not. */
  readonly slots: number;
}

/**
 * What a node says of itself, told to all. Of two descriptions of one node the one with the greater
 * (boot, incarnation) holds: nobody else raises either.
 * @see Das, Gupta, Motivala, "SWIM", 2002
 */
export interface Member {
  readonly id: NodeId;
  /** Starts of this node so far. */
  readonly boot: number;
  /** Grows when the node refutes a suspicion, or has something new to say. */
  readonly incarnation: number;
  readonly name: string;
  /** Multiaddrs under which it may be dialled, without its id. */
  readonly addresses: readonly string[];
  readonly groups: readonly MemberGroup[];
  /** The task types it holds: name to digest; those that do not load are left out. */
  readonly types: Readonly<Record<string, string>>;
  /** Takes no new work, on an operator's word. */
  readonly cordoned: boolean;
  /** Does not hold yet what its seed held when it joined: it claims nothing and is no voter. */
  readonly syncing: boolean;
  /** Of Blanket. */
  readonly version: string;
  /** Absolute path of the directory under which its tasks run; unknown of older nodes. */
  readonly results?: string;
  /** Can't store anything now, not even how its tasks end; unknown of older nodes. */
  readonly storeless?: boolean;
}

/** What changes too often to be told to all; it rides on pings, between those who talk. */
export interface Vitals {
  /** Free workers. */
  readonly free: number;
  /** Unix milliseconds on its wall clock. */
  readonly clock: number;
  /** Load averages of 1, 5 and 15 minutes. */
  readonly load: readonly number[];
  readonly disk: { readonly freeBytes: number; readonly totalBytes: number };
  /** Digest of all task records that it has on disk, in hexadecimal. */
  readonly root: string;
  /** Digest of the access tokens that it knows; absent where there are none. */
  readonly tokens?: string;
  /** The last event that it has told of them, by start and number; older nodes tell none. */
  readonly told?: { readonly boot: number; readonly number: number };
}

/**
 * - `suspect`: did not answer, and may still refute it
 * - `left`: said goodbye
 * - `retired`: removed for good by an operator; this id never comes back
 */
export type MemberStatus = "alive" | "suspect" | "dead" | "left" | "retired";

/** What a node is called whose name nobody knows: ids differ at their ends. */
export function shortNodeId(id: NodeId): string {
  return id.slice(-8);
}

/** A node that tasks still speak of, while all who knew it are gone. */
export function strangerOf(id: NodeId): Member {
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

/** Whether it is such a one: nothing that it seems to say is its own word. */
export function isStranger({ boot }: Member): boolean {
  return boot === 0;
}
