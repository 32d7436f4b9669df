import { BlanketError } from "../../core/errors.ts";
import { taskIdOf, type TaskId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { isUnrunnable, whyWaiting } from "../../core/placement/why.ts";
import type { TaskRecord } from "../../core/task/record.ts";
import type { TaskSpec } from "../../core/task/spec.ts";
import type { Submission } from "../../core/task/submission.ts";
import type { EngineContext } from "../context.ts";
import { clusterTypeFault, workerGroups } from "../execution/worker-groups.ts";
import { bringUploads } from "../files/open-upload.ts";
import { checkedSpec } from "./checked-spec.ts";
import type { Creator } from "./create.ts";
import { submitKeyed } from "./submit-keyed.ts";

/** A task that is on disk, new or found under its key. */
export interface Accepted {
  readonly record: TaskRecord;
  readonly created: boolean;
  readonly warnings: readonly string[];
}

/** Takes submissions in. */
export interface Submitter {
  submit(submission: Submission, submittedBy: string): Promise<Accepted>;
  /** A new task like an ended one. @throws NODE_AWAY where nobody there has its files */
  retry(of: TaskRecord, submittedBy: string): Promise<Accepted>;
}

interface State {
  readonly context: EngineContext;
  readonly creator: Creator;
}

export function createSubmitter(context: EngineContext, creator: Creator): Submitter {
  const state: State = { context, creator };
  return {
    submit: async (submission, submittedBy) => submit(state, submission, submittedBy),
    retry: async (of, submittedBy) => retry(state, of, submittedBy),
  };
}

async function submit(
  state: State,
  submission: Submission,
  submittedBy: string,
): Promise<Accepted> {
  const { ports } = state.context;
  refuseWhenFull(state);
  const spec = await checkedSpec(state.context, submission, submittedBy);
  if (spec.key !== undefined) {
    const source = { kind: "key", namespace: "", key: spec.key } as const;
    const keyed = await submitKeyed(state.context, taskIdOf(ports.hash, source), {
      submission,
      spec,
    });
    return { ...keyed, warnings: keyed.created ? warningsFor(state.context, spec) : [] };
  }
  return accept(state, spec);
}

async function accept(state: State, spec: TaskSpec, retryOf?: TaskId): Promise<Accepted> {
  const { context, creator } = state;
  const record = await creator.create(spec, retryOf);
  context.ports.metrics.count("tasks_submitted_total");
  return { record, created: true, warnings: warningsFor(context, spec) };
}

async function retry(state: State, of: TaskRecord, submittedBy: string): Promise<Accepted> {
  refuseWhenFull(state);
  await bringUploads(state.context, of, of.decided.spec.files);
  const {
    key: _key,
    givenHash: _givenHash,
    notBefore: _notBefore,
    expires: _expires,
    ...rest
  } = of.decided.spec;
  return accept(state, { ...rest, submittedBy }, of.id);
}

function warningsFor(context: EngineContext, spec: TaskSpec): readonly string[] {
  const { ports, members, options } = context;
  const fault = clusterTypeFault(context, spec.type);
  const groups = workerGroups(context, spec.type);
  const unrunnable = isUnrunnable(spec, fault, groups) ? [whyWaiting(spec, fault, groups)] : [];
  const own = ports.types.lookup(spec.type)?.digest;
  const differing = members.others().filter((id) => {
    const digest = members.find(id)?.member.types[spec.type];
    return digest !== undefined && own !== undefined && digest !== own;
  });
  if (differing.length === 0) return unrunnable;
  const names = [options.name, ...differing.map(members.nameOf)].join(", ");
  return [...unrunnable, `nodes hold different versions of the task type ${spec.type} (${names})`];
}

function refuseWhenFull({ context: { replica, options } }: State): void {
  const { openTasksMax } = limits;
  if (replica.liveCount() < openTasksMax) return;
  throw new BlanketError(
    "QUEUE_FULL",
    `${options.name} holds ${openTasksMax} tasks that have not ended, the most it takes; wait for some to end, or remove some.`,
    { openTasksMax },
  );
}
