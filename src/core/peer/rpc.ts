import type { AccessToken } from "../access/access-token.ts";
import type { ErrorCode, ErrorDetails } from "../errors.ts";
import type { TaskId } from "../ids.ts";
import type { LogHole } from "../log/hole.ts";
import type { Reply, Request } from "../register/messages.ts";
import type { Ballot } from "../register/value.ts";
import type { TypeEntry } from "../task-type/type-entry.ts";
import type { TaskRecord } from "../task/record.ts";
import type { DirectoryEntry, LogStream } from "../task/results.ts";
import type { FileReference, TaskSpec } from "../task/spec.ts";
import type { Submission } from "../task/submission.ts";
import type { WorkerView } from "../worker.ts";

/** One running attempt that its owner asks a voter to hold a lease of. */
export interface LeasedRun {
  readonly id: TaskId;
  readonly epoch: number;
  readonly attempt: number;
}

/** What one node asks of another over the control stream; each has one answer. */
export type RpcRequest = TaskRequest | NodeRequest;

/** About what all nodes know, or agree on. */
export type TaskRequest =
  /** To a voter; `draft` comes with a Create at epoch 0: the record that it is tentative for. */
  | { readonly kind: "register"; readonly request: Request; readonly draft?: TaskRecord }
  /** The drafts of these tasks count from now on. Answered by `stored` once that is on disk. */
  | { readonly kind: "commit"; readonly ids: readonly TaskId[] }
  /** The asker's own draft with this number never counts. Answered by `done`. */
  | {
      readonly kind: "abandon";
      readonly id: TaskId;
      readonly boot: number;
      readonly seq: number;
    }
  /** Joins these records with what is there. Answered by `stored` once that is on disk. */
  | { readonly kind: "store"; readonly records: readonly TaskRecord[] }
  /** Answered by `records`, those that are there. */
  | { readonly kind: "fetch"; readonly ids: readonly TaskId[] }
  /** The record that a voter has of a task that may not count. Answered by `records`. */
  | { readonly kind: "draft"; readonly id: TaskId }
  /** The tasks whose id begins so, a few of them at most. Answered by `records`. */
  | { readonly kind: "find"; readonly prefix: string }
  /** Branches of the digest trie under these prefixes of task ids. Answered by `branches`. */
  | { readonly kind: "compare"; readonly prefixes: readonly string[] }
  /** To a voter of the key space, before it moves. Answered by `sealed`, behind this id. */
  | { readonly kind: "seal"; readonly epoch: number; readonly after?: string }
  /** Answered by `lapsed`. */
  | { readonly kind: "lease"; readonly runs: readonly LeasedRun[] }
  /** Access tokens that are new or revoked. Answered by `done` once that is on disk. */
  | { readonly kind: "learn-tokens"; readonly tokens: readonly AccessToken[] }
  /** Access tokens behind this id, in order. Answered by `tokens`, until none is left. */
  | { readonly kind: "tokens"; readonly after: string };

/** About what only the node that is asked has. Each may be answered by `refused`. */
export type NodeRequest =
  /** A part of what a task wrote there, and how much there is. Answered by `log`. */
  | {
      readonly kind: "log";
      readonly id: TaskId;
      readonly stream: LogStream;
      readonly attempt?: number;
      readonly offset: number;
      /** 0 asks for the size alone. */
      readonly bytesMax: number;
    }
  /** What is at a path of a task's directory; a file's bytes come over a stream of their own. */
  | {
      readonly kind: "results";
      readonly id: TaskId;
      readonly path: string;
      readonly attempt?: number;
      /** Asks for nothing but `tarBytes`; a node that knows no such thing tells what is there. */
      readonly isMeasured?: true;
    }
  /** Puts these uploads of the asker on its own disk. Answered by `done`. */
  | { readonly kind: "hold"; readonly files: readonly FileReference[] }
  /** Holds a submission against a task type that the asker does not have. Answered by `spec`. */
  | { readonly kind: "check"; readonly submission: Submission; readonly submittedBy: string }
  /** Answered by `type`. */
  | { readonly kind: "type"; readonly name: string }
  /** Answered by `workers`, as all that change them. Without the first `skip`; absent: all. */
  | { readonly kind: "workers"; readonly skip?: number }
  | {
      readonly kind: "add-workers";
      readonly tags: readonly string[];
      readonly count: number;
      /** Nodes of an earlier version ask for `attached` ones in this way, too. */
      readonly workerKind: "added" | "attached";
    }
  | {
      readonly kind: "change-worker";
      readonly id: string;
      readonly change: "stop" | "pause" | "resume";
    }
  /** To the owner of the attempt. Answered by `records`. */
  | {
      readonly kind: "checkpoint";
      readonly id: TaskId;
      readonly attempt: number;
      readonly text: string;
    }
  /** Takes no new work from now on, or takes it again. Answered by `done`. */
  | { readonly kind: "cordon"; readonly isCordoned: boolean };

/** The answer to a {@link Question}. */
export type RpcResponse =
  | { readonly kind: "register"; readonly reply: Reply }
  /** Of the ids asked for: those that are on disk here, and those that were collected here. */
  | {
      readonly kind: "stored";
      readonly ids: readonly TaskId[];
      readonly gone: readonly TaskId[];
    }
  | { readonly kind: "records"; readonly records: readonly TaskRecord[] }
  | { readonly kind: "branches"; readonly branches: readonly Branch[] }
  /**
   * Tasks that were accepted for keys, each by its ballot, and may have been decided. `isCut` where
   * there are more than a frame holds, and the asker knows how to ask for them.
   */
  | {
      readonly kind: "sealed";
      readonly drafts: readonly AcceptedDraft[];
      readonly isCut?: true;
    }
  /** Runs whose lease this voter does not grant (any more). */
  | { readonly kind: "lapsed"; readonly runs: readonly LeasedRun[] }
  | {
      readonly kind: "log";
      readonly sizeBytes: number;
      readonly bytes: Uint8Array;
      readonly hole?: LogHole;
    }
  | { readonly kind: "results"; readonly found?: RemoteResult; readonly tarBytes?: number }
  | { readonly kind: "spec"; readonly spec: TaskSpec }
  | { readonly kind: "type"; readonly entry?: Omit<TypeEntry, "type"> }
  /** `isCut` where there are more than a frame holds: "workers" tells the others. */
  | {
      readonly kind: "workers";
      readonly workers: readonly WorkerView[];
      readonly isCut?: true;
    }
  | { readonly kind: "tokens"; readonly tokens: readonly AccessToken[] }
  | { readonly kind: "done" }
  /** The asker's own user is told so, as if it had been found out there. */
  | {
      readonly kind: "refused";
      readonly code: ErrorCode;
      readonly message: string;
      readonly details: ErrorDetails;
    }
  /** The node can't answer now: it is starting, stopping, or has no store. */
  | { readonly kind: "busy" };

/** A task that a voter of the key space has accepted, and by which ballot. */
export interface AcceptedDraft {
  readonly record: TaskRecord;
  readonly ballot: Ballot;
}

/** What is at a path, without a file's bytes. */
export type RemoteResult =
  | {
      readonly kind: "directory";
      readonly entries: readonly DirectoryEntry[];
      readonly isCut?: true;
    }
  | { readonly kind: "file"; readonly sizeBytes: number; readonly modifiedAt: number };

/** A node of the digest trie: its sixteen children, or all tasks below it where they are few. */
export type Branch =
  | {
      readonly kind: "children";
      readonly prefix: string;
      /** By next hexadecimal digit: how many tasks, and the XOR of their digests. */
      readonly children: readonly (readonly [count: number, digest: string])[];
    }
  | {
      readonly kind: "tasks";
      readonly prefix: string;
      readonly tasks: readonly (readonly [id: TaskId, digest: string])[];
    };
