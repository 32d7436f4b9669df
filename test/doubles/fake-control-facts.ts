import type { EventPosition } from "../../src/core/events/position.ts";
import type { Submission } from "../../src/core/spec/submission.ts";
import type { TaskEdit } from "../../src/core/task/edit.ts";
import type { TaskFilter, TaskPage } from "../../src/core/task/filter.ts";
import type { TaskState } from "../../src/core/task/state.ts";
import type { TaskView } from "../../src/core/task/task-view.ts";
import type { Control } from "../../src/ports/control/control.ts";
import type { EventItem } from "../../src/ports/control/events.ts";
import type { Assignment } from "../../src/ports/control/external-workers.ts";
import type { LogEvent, LogRequest } from "../../src/ports/control/logs.ts";
import type { WorkerHold } from "../../src/ports/control/workers.ts";
import type { ResultNode } from "../../src/ports/files.ts";
import type { FakeAccess } from "./fake-access.ts";

/** What tests see and set of the double of a node, see fake-control.ts. */
export interface FakeControl extends Control, FakeAccess {
  readonly submissions: Submission[];
  readonly lists: { readonly filter: TaskFilter; readonly page: TaskPage }[];
  readonly edits: TaskEdit[];
  readonly logs: { readonly id: string; readonly request: LogRequest }[];
  readonly progressTold: {
    readonly percent: number;
    readonly note: string | null;
    readonly attempt?: number;
  }[];
  readonly eventWishes: {
    readonly names: readonly string[];
    readonly behind: EventPosition | undefined;
  }[];
  /** What a stream of events tells before it waits for its end. */
  happened: readonly EventItem[];
  readonly blobs: Map<string, Uint8Array>;
  /** What external workers have called for, oldest first. */
  readonly externalCalls: (readonly [name: string, ...given: unknown[]])[];
  /** What the next claims are given; without any they wait. */
  readonly assignments: Assignment[];
  /** What attached workers were given to live by, oldest first. */
  readonly holds: WorkerHold[];
  /** Uploads that were begun and did not come to their end. */
  brokenUploads: number;
  /** Log streams and waits that are open now. */
  open: number;
  warnings: readonly string[];
  ready: boolean;
  /** Whether a submission can be decided; else its task is HELD. */
  hasMajority: boolean;
  /** Thrown by everything that changes or reads a task, until it is taken away. */
  failure: Error | undefined;
  /** Takes a task into the list, as if it had been submitted. */
  put(task: TaskView): void;
  end(id: string, state: TaskState): void;
  /** Adds to the log that every open and later stream of a task reads. */
  tell(id: string, ...events: readonly LogEvent[]): void;
  putResult(id: string, path: string, node: ResultNode): void;
}
