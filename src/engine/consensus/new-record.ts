import { assert } from "../../core/errors.ts";
import type { Hash, NodeId, TaskId } from "../../core/ids.ts";
import { createRequestOf } from "../../core/record/create-request.ts";
import { firstRecord, type TaskRecord } from "../../core/record/record.ts";
import type { RegisterState } from "../../core/register/acceptor-state.ts";
import { answer, type AcceptorContext } from "../../core/register/acceptor.ts";
import { apply } from "../../core/register/commands.ts";
import type { CreateRequest } from "../../core/register/messages.ts";
import type { Checkpoint } from "../../core/spec/checkpoint.ts";
import type { TaskSpec } from "../../core/spec/spec.ts";

/** A new task before it has a register. */
export interface NewTask {
  readonly id: TaskId;
  readonly seq: number;
  /** Unix milliseconds. */
  readonly createdAt: number;
  readonly spec: TaskSpec;
  readonly voters: readonly NodeId[];
  /** The node that may claim the task with the fast ballot, if any. */
  readonly fast: NodeId | undefined;
  readonly retryOf?: TaskId;
  readonly checkpoint?: Checkpoint | undefined;
  readonly isPaused?: boolean;
  /** For a group that continues another: its first round. */
  readonly round?: number;
}

/** A task as its origin creates it, before any other voter knows of it. */
export interface NewRecord {
  readonly record: TaskRecord;
  /** This node's own vote. */
  readonly register: RegisterState;
  /** The Create to send to the other voters. */
  readonly request: CreateRequest;
}

/**
 * Builds the record, this node's vote and the Create request for a new task. With `isClaimed`, the
 * origin (which must be `fast`) also claims the task, by attaching its accept request to the
 * Create. That also asks for the promise that the end of the attempt needs.
 * @see docs/protocol.md#creating-a-task
 */
export function newRecord(
  deps: { readonly hash: Hash; readonly self: NodeId; readonly boot: number },
  task: NewTask,
  isClaimed: boolean,
  context: AcceptorContext,
): NewRecord {
  const { id, spec, voters } = task;
  const fresh = firstRecord(deps.hash, { ...task, origin: deps.self, boot: deps.boot });
  const claim = { kind: "claim", by: deps.self, rev: 0 } as const;
  const claimed = isClaimed ? apply(fresh.decided.value, claim) : undefined;
  const create = createRequestOf(fresh, claimed);
  assert(create !== undefined, `${id} has no voters`);
  const next = { round: 1, node: deps.self, boot: deps.boot };
  const request = claimed !== undefined && voters.length > 1 ? { ...create, next } : create;
  const { state, reply } = answer(undefined, request, context);
  assert(
    state !== undefined && reply.kind !== "nack",
    `this node refused its own Create for ${id}`,
  );
  const record =
    claimed === undefined ? fresh : { ...fresh, decided: { epoch: 0, value: claimed, spec } };
  return { record, register: state, request };
}
