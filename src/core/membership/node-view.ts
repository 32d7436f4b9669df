import type { AllocationView } from "../allocation/allocation.ts";
import type { DriverView } from "../driver/offer.ts";
import type { AnnouncedEnforcement } from "../resources/enforcement.ts";
import type { ResourcesView } from "../resources/resources.ts";
import type { Build, Installation } from "./build.ts";
import type { Evidence } from "./evidence.ts";
import type { AutoSlots, DiskWarning, FenceView } from "./health.ts";
import type { Unapplied } from "./member.ts";
import type { WakeView } from "./wake.ts";

export const nodeStates = ["alive", "suspect", "dead", "left"] as const;

/** A cluster member, from the point of view of the node that handles the request. */
export interface NodeView {
  /** Peer id. */
  readonly id: string;
  readonly name: string;
  readonly state: (typeof nodeStates)[number];
  /** The basis for `state`. */
  readonly evidence: Evidence;
  /** How this node is connected to it. Absent if it is not, and for this node. */
  readonly connection?: "direct" | "relayed";
  /** The name of the member that relays the connection. */
  readonly relay?: string;
  readonly syncing: boolean;
  readonly cordoned: boolean;
  /** Present from a drain until `uncordon`: the node preempts its preemptible tasks. */
  readonly draining?: true;
  /** Present while the node is being evacuated. */
  readonly leaving?: true;
  /** Present if it has the setting `sleeps`. */
  readonly sleeps?: true;
  /** Present if it has the setting `wake_on_lan`. */
  readonly wakeOnLan?: WakeView;
  /** Why it cannot keep its machine awake during a task. Absent if it can, or need not. */
  readonly inhibitorProblem?: string;
  /** Present for a temporary node. `endsAt` is the end of its wall time, in RFC 3339. */
  readonly temporary?: { readonly endsAt: string | null };
  /** Present if it has the setting `accounts`. */
  readonly hasAccounts?: true;
  /** Absent if its config has no allocations. */
  readonly allocations?: readonly AllocationView[];
  /** Why it cannot start commands. Absent if it can. */
  readonly keeperProblem?: string;
  /** Present while it starts no task for lack of disk space. */
  readonly isShortOfSpace?: true;
  /** A restricted token does not see it. */
  readonly diskWarning?: DiskWarning;
  /** Absent if there are none. A restricted token does not see it. */
  readonly unapplied?: Unapplied;
  /** The task types that it avoids, because they keep failing on it. Absent if there are none. */
  readonly fences?: readonly FenceView[];
  /** Present if its slots follow the machine's load. */
  readonly autoSlots?: AutoSlots;
  /** It was away during a rotation of the cluster secret, and needs a new join token. */
  readonly missedRotation?: boolean;
  /** True if it seems dead because it rejects the secret of the node that describes it. */
  readonly rejectsSecret?: boolean;
  /** Present if it is running, but counts as unreachable because its release is too old. */
  readonly isRefused?: true;
  /** Seconds for which its task records have been out of sync with this node's. */
  readonly lag: number;
  /** When the two were last in sync, in RFC 3339; null if never, and for this node. */
  readonly equalAt: string | null;
  /** Its broadcast frames that this node missed and had to recover. */
  readonly gaps: number;
  /** Its messages that were rejected. For this node, handshakes rejected from non-members. */
  readonly refused: number;
  readonly rttMs: number | null;
  /** How far its clock is ahead of this node's; null if unknown. */
  readonly clockOffsetMs: number | null;
  readonly tags: readonly string[];
  /** Maps the name of each of its valid task types to its digest. */
  readonly types: Readonly<Record<string, string>>;
  /** Workers that accept tasks, and how many of them are idle. */
  readonly slots: { readonly total: number; readonly free: number };
  /** Further slots, which only GPU tasks take. */
  readonly gpuSlots?: { readonly total: number; readonly free: number };
  /** Its capacity, and how much of that its tasks have reserved. Absent if it announced none. */
  readonly resources?: { readonly total: ResourcesView; readonly used: ResourcesView };
  /** Absent until its keeper has started. */
  readonly enforcement?: AnnouncedEnforcement;
  /** Its drivers besides the keeper. Absent if it has none. */
  readonly drivers?: readonly DriverView[];
  readonly addresses: readonly string[];
  readonly version: string;
  /** Absent if it announced none. */
  readonly build?: Build;
  /** Present if `blanket add` manages it. A restricted token does not see it. */
  readonly installation?: Installation;
  readonly features: readonly string[];
  /** The number of times the node has started. */
  readonly boot: number;
  /** RFC 3339. */
  readonly lastSeenAt: string;
  /** Load averages over 1, 5 and 15 minutes. */
  readonly load: readonly number[];
  readonly disk: { readonly freeBytes: number; readonly totalBytes: number };
}

/** A running node whose release is too old. It need not be a member. */
export interface RefusedNode {
  readonly name: string;
  readonly version: string;
}

/** The result of rotating the cluster secret. The lists hold node names. */
export interface Rotation {
  /** A join token with the new secret. */
  readonly token: string;
  /** These members accept only the new secret. */
  readonly nodes: readonly string[];
  /** These stored the new secret and then became unreachable. They finish when they reconnect. */
  readonly interrupted: readonly string[];
  /** These did not confirm the new secret, and need a new join token. */
  readonly away: readonly string[];
}
