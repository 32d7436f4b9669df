import { BlanketError } from "../core/errors.ts";
import type { NodeId, TaskId } from "../core/ids.ts";
import type { JournalEntry } from "../core/journal.ts";
import type { DigestTrie } from "../core/reconcile/trie.ts";
import type { GoneIntervals } from "../core/register/gone.ts";
import type { Tokens } from "./access/tokens.ts";
import type { KeyedQueue } from "./base/keyed-queue.ts";
import type { EngineOptions, EnginePorts, ServedAt } from "./base/ports.ts";
import type { Decisions } from "./consensus/decisions.ts";
import type { Leases } from "./consensus/leases.ts";
import type { Votes } from "./consensus/votes.ts";
import type { Feed } from "./events/feed.ts";
import type { ExternalRuns } from "./execution/external-runs.ts";
import type { Workers } from "./execution/workers.ts";
import type { Members } from "./membership/members.ts";
import type { PendingSubmissions } from "./replica/pending-submissions.ts";
import type { Quarantine } from "./replica/quarantine.ts";
import type { Replica } from "./replica/replica.ts";

/**
 * - `loading`: the store is being read
 * - `ready`: everything works
 * - `storeless`: the store has failed and is tried again; nothing can be changed
 * - `stopping`: what runs is settled, nothing new is taken
 */
export type Phase = "loading" | "ready" | "storeless" | "stopping";

/** What changes in the life of an engine and concerns all of its loops. */
export interface Session {
  phase: Phase;
  /** Why nothing can be stored now. */
  storeProblem: string | undefined;
  /** Grows with each start; numbers of this start's tasks are unique with it. */
  boot: number;
  /** Tasks made since then. */
  seq: number;
  /** Secret from which the tokens of tasks are made. */
  tokenKey: string;
  /** Set once REST listens. */
  served: ServedAt | undefined;
  /** An operator has it take no new work. */
  isCordoned: boolean;
  /** It has joined and does not hold yet what the others hold: what is unknown here may exist. */
  isSyncing: boolean;
  /** The greatest round of a ballot about a key: no two of one start have the same. */
  keyRound: number;
  /** The last epoch of the key space that this node sealed; -1: none. */
  keysSealed: number;
  /** What the tasks take on disk that are kept here beyond their time, as of the last look. */
  archiveBytes: number;
  /** It is known what became of each attempt that may have been running, and in which worker. */
  isRecovered: boolean;
}

/** Attempts of a task that the journal knows, by their number, and the record does not. */
export interface UnrecordedAttempts {
  readonly entries: ReadonlyMap<number, JournalEntry>;
  /** The voters are being asked. */
  isAsked: boolean;
}

/** What all loops share. */
export interface EngineContext {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly replica: Replica;
  /** Who is there, and how to ask them. */
  readonly members: Members;
  readonly votes: Votes;
  readonly decisions: Decisions;
  readonly leases: Leases;
  readonly pendingSubmissions: PendingSubmissions;
  /** One submission at a time is decided about for each key. */
  readonly keyLocks: KeyedQueue<TaskId>;
  /** Whoever removes an ended task, or its files: its key may make another one in its place. */
  readonly deletionLocks: KeyedQueue<TaskId>;
  /** Ended tasks that could not be kept, and when that is tried again (monotonic milliseconds). */
  readonly archiveRetryAt: Map<TaskId, number>;
  /** Digests of all records that are on disk. */
  readonly trie: DigestTrie;
  readonly quarantine: Quarantine;
  /** Who may ask. */
  readonly tokens: Tokens;
  /** What has happened, for readers of events. */
  readonly feed: Feed;
  readonly workers: Workers;
  /** What runs in workers outside of this node. */
  readonly external: ExternalRuns;
  readonly gone: Map<NodeId, GoneIntervals>;
  /** Tasks that this node has started something of, and of which its disk does not say so. */
  readonly unrecorded: Map<TaskId, UnrecordedAttempts>;
}

/** Whether ends of attempts can be settled; if not, the keeper tells them again later. */
export function canSettle({ phase }: Session): boolean {
  return phase === "ready" || phase === "stopping";
}

/** What started tasks are told to call back; undefined while none may be started. */
export function startsFrom({ phase, isRecovered, served }: Session): ServedAt | undefined {
  return phase === "ready" && isRecovered ? served : undefined;
}

/** @throws STORE_UNAVAILABLE, NODE_STOPPING where nothing can be changed now */
export function assertReady({ session, options }: EngineContext): void {
  if (session.phase === "ready") return;
  if (session.phase === "stopping") {
    throw new BlanketError("NODE_STOPPING", `${options.name} is stopping; start it again first.`);
  }
  throw storeUnavailable(options, session);
}

/** @throws STORE_UNAVAILABLE while what is asked for may be there and not be read yet */
export function assertLoaded({ session, options }: EngineContext): void {
  if (session.phase === "loading") throw storeUnavailable(options, session);
}

/** Why nothing is stored now, to be thrown. */
export function storeUnavailable({ name }: EngineOptions, { storeProblem }: Session): BlanketError {
  return new BlanketError(
    "STORE_UNAVAILABLE",
    `${name} can't store anything now: ${storeProblem?.replace(/\.$/, "") ?? "it is starting"}; running tasks go on, try again in a while.`,
  );
}

/** What an error says, for a sentence of ours. */
export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
