import type { AllocationStatus } from "../../core/allocation/allocation.ts";
import { BlanketError } from "../../core/errors.ts";
import type { KnownCards } from "../../core/gpu/identify.ts";
import type { NodeId } from "../../core/ids.ts";
import type { DataFacts } from "../../core/membership/data-facts.ts";
import type { AutoSlots, DiskWarning, Fence } from "../../core/membership/health.ts";
import type { Temporary, Member } from "../../core/membership/member.ts";
import type { Store } from "../../ports/store.ts";
import type { ServedAt, EngineOptions } from "./ports.ts";

/**
 * - `loading`: the store is being read
 * - `ready`: normal operation
 * - `storeless`: the store has failed and is being reopened; nothing can change
 * - `stopping`: running attempts are completed, and no new work is accepted
 */
export type Phase = "loading" | "ready" | "storeless" | "stopping";

/** The state of this run of the node that every module depends on. */
export interface Session {
  phase: Phase;
  /** The cause of the store failure, until the store has recovered. */
  storeProblem: string | undefined;
  /** Increases at each start. With `seq` it numbers this node's tasks uniquely. */
  boot: number;
  /** Tasks created since this start. */
  seq: number;
  /** Secret from which task tokens are derived. */
  tokenKey: string;
  /** Set once REST listens. */
  served: ServedAt | undefined;
  isCordoned: boolean;
  /** The node preempts its preemptible tasks. Implies `isCordoned`. */
  isDraining: boolean;
  /** The node is being evacuated, which implies `isCordoned`, or it is temporary. */
  isLeaving: boolean;
  /** By `NAME@VERSION`, why a node has refused a version in the last search for its keepers. */
  readonly keeperRefusals: Map<string, string>;
  /** The node has joined but not finished its first sync, so an unknown task may exist. */
  isSyncing: boolean;
  /** Since this start, the node has once had all the records of a peer. */
  hasMatchedPeer?: boolean;
  /** Recovery has accounted for every attempt that may have been running. */
  isRecovered: boolean;
  /** The epoch of `Isolation` that is on disk. */
  isolationEpoch: number;
  /** The store has, or once had, a shortened chain. */
  hasShortChains?: boolean;
  /** The node has learned that it must stop, for example because it was removed. */
  mustStop?: boolean;
  /** The node must stop, because it lacks accounts and its cluster requires them. */
  isShutOut?: boolean;
  /** The task types that this node avoids. Unset until there has been one. */
  fences?: readonly Fence[];
  /** The node starts no task for lack of disk space. */
  isShortOfSpace?: boolean;
  /** Null once there has been one, because a description keeps the fields that an update omits. */
  diskWarning?: DiskWarning | null;
  absentDirectories?: readonly string[];
  dataFacts?: DataFacts;
  accountFacts?: Pick<Member, "absentAccounts" | "absentHomes" | "awaitsIsolation">;
  autoSlots?: AutoSlots;
  powerFacts?: Pick<Member, "wakeOnLan" | "wakes" | "inhibitorProblem">;
  hoursSentTo?: NodeId;
  temporary?: Temporary;
  /** Why this temporary node is stopping its tasks, such as `it was asked to stop`. */
  interruption?: string;
  allocations?: readonly AllocationStatus[];
  /** The node has started before the first answer of `nvidia-smi`. */
  isAwaitingGpus?: boolean;
  /** Absent on a node that has no cards to watch. */
  gpuUse?: {
    /** False while a GPU task must wait for a new reading. */
    isKnown(): boolean;
    /** Has the cards read for as long as tasks need them. A pick follows each reading. */
    watch(): void;
  };
  knownGpus?: KnownCards;
  /** According to the last reading, even if that is too old to keep GPU tasks away. */
  busyGpus?: readonly string[];
  /** The UUIDs of the GPUs whose ids are no longer their indexes. */
  renumberedGpus?: ReadonlyMap<string, string>;
}

interface SessionDeps {
  readonly session: Session;
  readonly options: Pick<EngineOptions, "name">;
}

export function createSession(): Session {
  return {
    phase: "loading",
    storeProblem: undefined,
    boot: 0,
    seq: 0,
    tokenKey: "",
    served: undefined,
    isCordoned: false,
    isDraining: false,
    isLeaving: false,
    keeperRefusals: new Map(),
    isSyncing: false,
    isRecovered: false,
    isolationEpoch: 0,
  };
}

/** Whether outcomes can be recorded. If not, the keeper reports them again later. */
export function canSettle({ phase }: Session): boolean {
  return phase === "ready" || phase === "stopping";
}

/** Whether background work may act on the records: all are loaded, and the first sync is done. */
export function isCaughtUp({ phase, isRecovered, isSyncing }: Session): boolean {
  return phase === "ready" && isRecovered && !isSyncing;
}

/** The REST address to give to new attempts, or undefined while no task may start. */
export function startsFrom({
  phase,
  isRecovered,
  isShutOut,
  served,
}: Session): ServedAt | undefined {
  return phase === "ready" && isRecovered && !isShutOut ? served : undefined;
}

/** @throws STORE_UNAVAILABLE, NODE_STOPPING */
export function assertReady({ session, options }: SessionDeps): void {
  if (session.phase === "ready") return;
  if (session.phase === "stopping") {
    throw new BlanketError("NODE_STOPPING", `${options.name} is stopping; start it again first.`);
  }
  throw storeUnavailable(options, session);
}

/** Reads would miss records that are not loaded yet. @throws STORE_UNAVAILABLE */
export function assertLoaded({ session, options }: SessionDeps): void {
  if (session.phase === "loading") throw storeUnavailable(options, session);
}

/** @throws STORE_UNAVAILABLE */
export function assertWritable({ session, options }: SessionDeps): void {
  if (!canSettle(session)) throw storeUnavailable(options, session);
}

/**
 * Refuses writes while memory and disk may differ, so that a change decided before a store failure
 * cannot overwrite what recovery finds.
 */
export function gateWrites(store: Store, deps: SessionDeps): Store {
  return {
    ...store,
    async write(operations, options) {
      assertWritable(deps);
      await store.write(operations, options);
    },
  };
}

export function storeUnavailable(
  { name }: SessionDeps["options"],
  { storeProblem }: Session,
): BlanketError {
  return new BlanketError(
    "STORE_UNAVAILABLE",
    `${name} cannot write to its store: ${storeProblem?.replace(/\.$/, "") ?? "the node is starting"}. Running tasks continue; try again later.`,
    storeProblem === undefined ? { reason: "STARTING" } : {},
  );
}

export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
