import type { AccessToken } from "../access/access-token.ts";
import type { Keyring } from "../access/keyring.ts";
import type { ManifestBlob } from "../data/data-set.ts";
import type { ImportOrder, ImportState } from "../data/import.ts";
import type { ErrorCode, ErrorDetails } from "../errors.ts";
import type { GpuReport } from "../gpu/view.ts";
import type { ChangedSource, SourcesQuery } from "../group/source-files.ts";
import type { Delivery } from "../hook/hook.ts";
import type { Sheet, SheetId, Span } from "../hours/sheet.ts";
import type { NodeId, TaskId } from "../ids.ts";
import type { LogHole } from "../log/hole.ts";
import type { LogTail } from "../log/tail.ts";
import type { EvacuationProgress } from "../membership/removal.ts";
import type { ChannelTest } from "../notify/view.ts";
import { type TaskRecord, type Stamps } from "../record/record.ts";
import type { Reply, Request } from "../register/messages.ts";
import type { Ballot } from "../register/value.ts";
import type { CheckpointPlace } from "../spec/checkpoint.ts";
import type { DataTree } from "../spec/data-use.ts";
import type { FileReference } from "../spec/file-reference.ts";
import type { TaskSpec } from "../spec/spec.ts";
import type { CheckContext, PlainSubmission } from "../spec/submission.ts";
import type { OpenCommand } from "../stream/commands.ts";
import type { TypeEntry } from "../task-type/type-entry.ts";
import type { ArchivePart } from "../task/results.ts";
import type { DirectoryEntry, LogStream } from "../task/results.ts";
import type { RunUsage, TaskGpuView } from "../task/usage-view.ts";
import type { WorkerView } from "../worker.ts";

/** A running attempt for which its owner requests a lease from a voter. */
export interface LeasedRun {
  readonly id: TaskId;
  readonly epoch: number;
  readonly attempt: number;
}

/** An RPC over the control stream. Each request gets one response. */
export type RpcRequest = TaskRequest | NodeRequest | HoursRequest;

export type HoursRequest =
  /** Like `compare`, for the trie of sheets. */
  | { readonly kind: "compare-sheets"; readonly prefixes: readonly string[] }
  /** Responds with `sheets`: those that exist, in this order, up to one frame. */
  | { readonly kind: "fetch-sheets"; readonly ids: readonly SheetId[] }
  /** Responds with `done` once they are on disk. */
  | { readonly kind: "store-sheets"; readonly sheets: readonly Sheet[] }
  /** Responds with `hours`. Its lists are empty without `after`, an earlier `version`. */
  | { readonly kind: "hours"; readonly after?: number };

/** Requests about replicated state. */
export type TaskRequest =
  /** A CASPaxos request. A Create at epoch 0 carries `draft`, the uncommitted task record. */
  | { readonly kind: "register"; readonly request: Request; readonly draft?: TaskRecord }
  /** Commits the drafts of these tasks. Responds with `stored` once that is on disk. */
  | { readonly kind: "commit"; readonly ids: readonly TaskId[] }
  /** Aborts the caller's own draft with this (boot, seq). Responds with `done`. */
  | {
      readonly kind: "abandon";
      readonly id: TaskId;
      readonly boot: number;
      readonly seq: number;
    }
  /** Joins these records with the local ones. Responds with `stored` once that is on disk. */
  | { readonly kind: "store"; readonly records: readonly TaskRecord[] }
  /** Responds with `records`: those of the ids that exist. */
  | { readonly kind: "fetch"; readonly ids: readonly TaskId[] }
  /** Reads a voter's record of a task that may be uncommitted. Responds with `records`. */
  | { readonly kind: "draft"; readonly id: TaskId }
  /** Finds a few tasks by id prefix or by name. Responds with `records`. */
  | { readonly kind: "find"; readonly prefix: string; readonly name?: string }
  /** Anti-entropy: reads the Merkle trie at these id prefixes. Responds with `branches`. */
  | { readonly kind: "compare"; readonly prefixes: readonly string[] }
  /** Seals a key-space epoch before a move. Responds with `sealed`, paged by `after`. */
  | { readonly kind: "seal"; readonly epoch: number; readonly after: string }
  /** Requests or renews leases. Responds with `lapsed`. */
  | { readonly kind: "lease"; readonly runs: readonly LeasedRun[] }
  /** Replicates new or revoked access tokens. Responds with `done` once they are on disk. */
  | { readonly kind: "learn-tokens"; readonly tokens: readonly AccessToken[] }
  /** Pages through the access tokens in id order. Responds with `tokens`, empty at the end. */
  | { readonly kind: "tokens"; readonly after: string };

/** Requests about state that only the called node has. Any of them may return `refused`. */
export type NodeRequest =
  /** Reads part of a task's log, and its size. Responds with `log`. */
  | {
      readonly kind: "log";
      readonly id: TaskId;
      readonly stream: LogStream;
      readonly attempt?: number;
      readonly offset: number;
      /** 0 requests only the size. */
      readonly bytesMax: number;
    }
  /** Describes a path in a task's directory. File contents use a bulk stream. */
  | {
      readonly kind: "results";
      readonly id: TaskId;
      readonly path: string;
      readonly attempt?: number;
      /** Requests only `tarBytes`. */
      readonly isMeasured?: true;
      /** What to measure. */
      readonly part?: Omit<ArchivePart, "withHistory" | "withoutBackups" | "lacks">;
    }
  /** Responds with `done` if the timeout of this running task can change. Needs `amend`. */
  | { readonly kind: "retimable"; readonly id: TaskId; readonly timeoutMs?: number }
  /** Asks the node to wake a machine on its subnet. */
  | { readonly kind: "wake"; readonly id: NodeId }
  /** How much of these blobs the node has. */
  | { readonly kind: "holding"; readonly hashes: readonly string[] }
  /** Whether the node has this account, and lists it. */
  | { readonly kind: "account"; readonly name: string }
  /** Which directory this account finds at a path. */
  | { readonly kind: "directory"; readonly path: string; readonly account?: string }
  /** Replicates the caller's uploads to the called node's disk. Responds with `done`. */
  | {
      readonly kind: "hold";
      readonly files: readonly FileReference[];
      /** Set if the files are for this checkpoint, and for no other record. */
      readonly checkpoint?: CheckpointPlace & { readonly id: TaskId };
    }
  /**
   * Has the called node fetch an ended attempt's directory from the caller. This and the next
   * respond with `records` once the copy is on disk.
   */
  | {
      readonly kind: "keep-copy";
      readonly id: TaskId;
      /** Distinguishes the successive tasks of one idempotency key. */
      readonly createdAt: number;
      readonly attempt: number;
      /** An upper bound. */
      readonly sizeBytes: number;
    }
  | {
      readonly kind: "keep-tail";
      readonly id: TaskId;
      readonly createdAt: number;
      readonly tail: LogTail;
    }
  /** Has the called node fetch a tree, and pin it. Responds with `keeping-data`. */
  | {
      readonly kind: "keep-data";
      readonly tree: DataTree;
      readonly manifest: ManifestBlob;
      readonly sources: readonly NodeId[];
    }
  /** Begins or continues to put the results of a task. Responds with `importing-data`. */
  | { readonly kind: "import-data"; readonly order: ImportOrder }
  /** Reads a kept log tail. Responds with `tail`. */
  | { readonly kind: "tail"; readonly id: TaskId }
  /** Validates a submission against a task type that the caller lacks. Responds with `spec`. */
  | {
      readonly kind: "check";
      readonly submission: PlainSubmission;
      readonly submittedBy: string;
      readonly context?: CheckContext;
    }
  /** Measures the running tasks among these. Responds with `usage`. */
  | { readonly kind: "usage"; readonly ids: readonly TaskId[] }
  /** Measures the disk space of these tasks. Needs `sizes`. */
  | { readonly kind: "sizes"; readonly ids: readonly TaskId[] }
  /** Reads the node's cards. */
  | { readonly kind: "gpus" }
  /** Lists the open commands, in one task or in all. */
  | { readonly kind: "commands"; readonly id?: TaskId }
  /** Responds with `type`. */
  | { readonly kind: "type"; readonly name: string }
  /** Lists workers after the first `skip`. This and the next two respond with `workers`. */
  | { readonly kind: "workers"; readonly skip?: number }
  | {
      readonly kind: "add-workers";
      readonly tags: readonly string[];
      readonly count: number;
      /** Nodes of 0.5.0 require it. Attached workers come through a bulk stream. */
      readonly workerKind: "added";
    }
  | {
      readonly kind: "change-worker";
      readonly id: string;
      readonly change: "stop" | "pause" | "resume";
    }
  /** Sent to the attempt's owner. Responds with `records`. */
  | {
      readonly kind: "checkpoint";
      readonly id: TaskId;
      readonly attempt: number;
      /** Absent only together with `files`. */
      readonly text?: string;
      readonly files?: readonly string[];
    }
  /** Merges the caller's cluster secrets. Responds with `keyring` once they are on disk. */
  | { readonly kind: "keyring"; readonly keyring: Keyring }
  /** Marks the node as leaving. Responds with `done`. */
  | { readonly kind: "leave" }
  /** Responds with `evacuation`. */
  | { readonly kind: "evacuation" }
  /** Takes over some of the stranded tasks, or else the ended group `id`. Responds with `done`. */
  | { readonly kind: "take-over"; readonly id?: TaskId }
  /** Sends a test message to a channel that the node announces. Responds with `channel-test`. */
  | { readonly kind: "test-channel"; readonly name: string; readonly account?: string }
  /** Responds with `stamps`. */
  | {
      readonly kind: "stamps";
      readonly directory: string;
      readonly paths: readonly string[];
      readonly trees: readonly string[];
    }
  /** Responds with `sources`. */
  | { readonly kind: "sources"; readonly query: SourcesQuery; readonly account?: string }
  /** Responds with `deliveries`. */
  | { readonly kind: "deliveries" }
  /** Cordons or uncordons the node. Responds with `done`. */
  | { readonly kind: "cordon"; readonly isCordoned: boolean; readonly isDraining?: boolean };

/** The response to an {@link RpcRequest}. */
export type RpcResponse =
  | { readonly kind: "register"; readonly reply: Reply }
  /** Of the requested ids, `ids` are on disk here and `gone` have tombstones here. */
  | {
      readonly kind: "stored";
      readonly ids: readonly TaskId[];
      readonly gone: readonly TaskId[];
    }
  | { readonly kind: "records"; readonly records: readonly TaskRecord[] }
  | { readonly kind: "branches"; readonly branches: readonly Branch[]; readonly hasDamaged?: true }
  /**
   * Keyed tasks that this voter accepted and that may have been decided. `isCut` means that the
   * list was truncated to fit a frame; it is set only if the caller supports paging.
   */
  | {
      readonly kind: "sealed";
      readonly drafts: readonly AcceptedDraft[];
      readonly isCut?: true;
    }
  /** The runs for which this voter refuses a lease. */
  | { readonly kind: "lapsed"; readonly runs: readonly LeasedRun[] }
  | {
      readonly kind: "log";
      readonly sizeBytes: number;
      readonly bytes: Uint8Array;
      readonly hole?: Pick<LogHole, "from" | "to">;
    }
  | { readonly kind: "results"; readonly found?: RemoteResult; readonly tarBytes?: number }
  | { readonly kind: "holding"; readonly heldBytes: number; readonly spareBytes: number }
  | {
      readonly kind: "keeping-data";
      readonly state: "whole" | "fetching" | "stalled";
      readonly missingBytes: number;
    }
  | { readonly kind: "importing-data"; readonly put: ImportState }
  | { readonly kind: "account"; readonly exists: boolean }
  | { readonly kind: "directory"; readonly localId?: string; readonly isAbsent?: true }
  | { readonly kind: "tail"; readonly tail?: LogTail }
  | {
      readonly kind: "usage";
      readonly runs: readonly RunUsage[];
      readonly gpus?: readonly TaskGpuView[];
    }
  /** In bytes, in the order of the request. */
  | { readonly kind: "sizes"; readonly sizes: readonly number[] }
  | { readonly kind: "gpus"; readonly report: GpuReport }
  | { readonly kind: "commands"; readonly commands: readonly OpenCommand[] }
  | { readonly kind: "spec"; readonly spec: TaskSpec }
  | {
      readonly kind: "type";
      readonly entry?: Omit<TypeEntry, "type">;
      readonly acceptsClusterTypes?: boolean;
    }
  /** `isCut` means that the list was truncated to fit a frame; request the rest with `skip`. */
  | {
      readonly kind: "workers";
      readonly workers: readonly WorkerView[];
      readonly isCut?: true;
    }
  | { readonly kind: "tokens"; readonly tokens: readonly AccessToken[] }
  | { readonly kind: "sheets"; readonly sheets: readonly Sheet[] }
  | {
      readonly kind: "hours";
      /** The Merkle root of all sheets that the node has. */
      readonly root: string;
      /** The highest version among its own sheets. */
      readonly version: number;
      /** Its own sheets with a version above `after`. */
      readonly sheets: readonly Sheet[];
      /** The attempts that are in none of its sheets yet. */
      readonly running: readonly Span[];
    }
  | { readonly kind: "keyring"; readonly keyring: Keyring }
  | { readonly kind: "evacuation"; readonly progress: EvacuationProgress }
  | ({ readonly kind: "channel-test" } & Omit<ChannelTest, "account">)
  | { readonly kind: "stamps"; readonly stamps?: Stamps }
  | { readonly kind: "sources"; readonly changed?: readonly ChangedSource[] }
  | { readonly kind: "deliveries"; readonly deliveries: readonly Delivery[] }
  | { readonly kind: "done" }
  /** An error that the caller passes on to its user as if it had occurred locally. */
  | {
      readonly kind: "refused";
      readonly code: ErrorCode;
      readonly message: string;
      readonly details: ErrorDetails;
    }
  /** The node is unavailable: it is starting, is stopping, or has lost its store. */
  | { readonly kind: "busy" };

/** A task that a key-space voter has accepted, with the ballot. */
export interface AcceptedDraft {
  readonly record: TaskRecord;
  readonly ballot: Ballot;
}

/** A directory listing or a file's metadata. */
export type RemoteResult =
  | {
      readonly kind: "directory";
      readonly entries: readonly DirectoryEntry[];
      readonly isCut?: true;
    }
  | { readonly kind: "file"; readonly sizeBytes: number; readonly modifiedAt: number };

/** A node of the Merkle trie: its sixteen children or, if it has few tasks, the tasks. */
export type Branch =
  | {
      readonly kind: "children";
      readonly prefix: string;
      /** Indexed by the next hexadecimal digit: the task count and the XOR of their digests. */
      readonly children: readonly (readonly [count: number, digest: string])[];
    }
  | {
      readonly kind: "tasks";
      readonly prefix: string;
      readonly tasks: readonly (readonly [id: TaskId, digest: string])[];
    };
