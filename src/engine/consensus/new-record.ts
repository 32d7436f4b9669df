import { assert } from "../../core/errors.ts";
import type { Hash, NodeId, TaskId } from "../../core/ids.ts";
import type { RegisterState } from "../../core/register/acceptor-state.ts";
import { answer, type AcceptorContext } from "../../core/register/acceptor.ts";
import { apply } from "../../core/register/commands.ts";
import type { CreateRequest } from "../../core/register/messages.ts";
import { initialValue } from "../../core/register/value.ts";
import { createRequestOf } from "../../core/task/create-request.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import { specHash, type TaskSpec } from "../../core/task/spec.ts";

/** What a new task is known by before it has a register. */
export interface NewTask {
  readonly id: TaskId;
  readonly seq: number;
  /** Unix milliseconds. */
  readonly createdAt: number;
  readonly spec: TaskSpec;
  readonly voters: readonly NodeId[];
  /** The node that may claim it by the fast ballot, where there is one. */
  readonly fast: NodeId | undefined;
  readonly retryOf?: TaskId;
}

/** A task as its origin makes it, before any voter but this one knows of it. */
export interface NewRecord {
  readonly record: TaskRecord;
  /** This node's own vote. */
  readonly register: RegisterState;
  /** For the other voters. */
  readonly request: CreateRequest;
}

/**
 * Makes record, vote and Create of a new task. With `isClaimed` its origin, which is `fast`, claims
 * it in the same breath: the Accept rides on the Create (PROTOCOL section 5, "201").
 */
export function newRecord(
  deps: { readonly hash: Hash; readonly self: NodeId; readonly boot: number },
  task: NewTask,
  isClaimed: boolean,
  context: AcceptorContext,
): NewRecord {
  const { id, seq, createdAt, spec, voters, fast, retryOf } = task;
  const init = initialValue(specHash(deps.hash, spec));
  const claimed = isClaimed ? apply(init, { kind: "claim", by: deps.self, rev: 0 }) : undefined;
  const fresh: TaskRecord = {
    id,
    origin: deps.self,
    boot: deps.boot,
    seq,
    createdAt,
    ...(fast === undefined ? {} : { fast }),
    chain: [{ voters, init }],
    decided: { epoch: 0, value: init, spec },
    started: {},
    ended: {},
    late: {},
    removed: false,
    forced: false,
    ...(retryOf === undefined ? {} : { retryOf }),
  };
  const request = createRequestOf(fresh, claimed);
  assert(request !== undefined, `${id} has no voters`);
  const { state, reply } = answer(undefined, request, context);
  assert(state !== undefined && reply.kind !== "nack", `${id} is new and was refused`);
  const record =
    claimed === undefined ? fresh : { ...fresh, decided: { epoch: 0, value: claimed, spec } };
  return { record, register: state, request };
}
