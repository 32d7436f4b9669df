import type { FastifyReply, FastifyRequest } from "fastify";

import type { AnswerOf, Sent } from "../../../contract/rest/route.ts";
import { parseSubmission } from "../../../contract/rest/submission.ts";
import type { submitTask } from "../../../contract/routes/submit.ts";
import { BlanketError } from "../../../core/errors.ts";
import {
  dependencyRefused,
  listItemOf,
  outsideError,
  planList,
  type ListPlan,
} from "../../../core/input/task-list.ts";
import { limits } from "../../../core/limits.ts";
import { mapConcurrent } from "../../../core/map-concurrent.ts";
import { findDependency, type DependencyRequest } from "../../../core/spec/dependency.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import type { OwnNameControl } from "../../../ports/control/owners.ts";
import type { SubmitControl } from "../../../ports/control/submit.ts";
import type { TaskControl } from "../../../ports/control/tasks.ts";
import type { Pace } from "../admission/pacer.ts";
import { submitterOf } from "../callers.ts";
import { refuse } from "../errors.ts";
import { preferOwn } from "../incoming/own-names.ts";
import { controlFor } from "../incoming/restriction.ts";
import type { RequestOf, RouteDeps } from "../serve.ts";
import { allUploads } from "./blobs.ts";

type Control = SubmitControl & OwnNameControl & Pick<TaskControl, "find">;

type Outcome = Sent<AnswerOf<typeof submitTask, 207>[number]>;

/**
 * Submits the tasks of an array, each after those that it depends on. A rejected task affects only
 * its dependents. Submissions that start in the same event-loop turn share a store batch.
 * Concurrency is limited, because starting all of them at once would block the node until its peers
 * declare it dead.
 */
export async function submitList(
  request: RequestOf<typeof submitTask>,
  reply: FastifyReply,
  deps: RouteDeps<Control> & { readonly pace: Pace },
  bodies: readonly unknown[],
): Promise<readonly Outcome[]> {
  refuseForList(request, bodies.length);
  const control = controlFor(request, deps.control);
  const submittedBy = submitterOf(request);
  const items = bodies.map((body, index) => listItemOf(`item ${index + 1}`, body));
  const plan = planList(items);
  const outside = await findOutside(control, request, plan);
  const started = new Map<number, Promise<Outcome>>();

  async function pinned(
    index: number,
    { task, on }: DependencyRequest,
  ): Promise<DependencyRequest> {
    const target = plan.links[index]?.get(task) ?? -1;
    const item = items[target];
    if (item === undefined) return { task: outside.get(task) ?? task, on };
    const outcome = await started.get(target);
    // An undecided key may turn out to belong to another task.
    if (outcome === undefined || !("task" in outcome) || outcome.status === 202)
      throw dependencyRefused(item);
    return { task: outcome.task.id, on };
  }

  async function submit(index: number): Promise<Outcome> {
    try {
      const parsed = parseSubmission(bodies[index]);
      const after =
        parsed.after && (await Promise.all(parsed.after.map((one) => pinned(index, one))));
      const files = await allUploads(control, bodies[index]);
      const submission = { ...parsed, ...(after && { after }), files };
      const { task, created, warnings } = await deps.pace(() =>
        control.submit(submission, submittedBy),
      );
      return { status: submittedStatus(task, created), task: { ...task, warnings } };
    } catch (error) {
      const { status, body: refusal } = refuse(deps, error, request);
      return { status, ...refusal };
    }
  }

  await mapConcurrent(plan.order, limits.creatingMax, (index) => {
    const outcome = submit(index);
    started.set(index, outcome);
    return outcome;
  });
  const outcomes = await Promise.all(items.flatMap((_item, index) => started.get(index) ?? []));
  reply.code(outcomes.some(({ status }) => status >= 400) ? 207 : 200);
  return outcomes;
}

/** Resolves references before the list adds tasks that could also match them. */
async function findOutside(
  control: Control,
  request: FastifyRequest,
  plan: ListPlan,
): Promise<ReadonlyMap<string, string>> {
  const ids = new Map<string, string>();
  const find = async (one: string) => control.find(await preferOwn(control, request, one));
  // One at a time, so that the first unknown reference ends the search of the peers.
  for (const [reference, item] of plan.outside) {
    const { id } = await findDependency(reference, find).catch((error: unknown) => {
      throw outsideError(item, reference, error);
    });
    ids.set(reference, id);
  }
  return ids;
}

/**
 * 202 means that a keyed task is HELD because its key cannot be decided yet. Any other new task has
 * been accepted, even if its voters have since become unreachable.
 */
export function submittedStatus({ state, key }: TaskView, created: boolean): 200 | 201 | 202 {
  if (!created) return 200;
  return state === "HELD" && key !== null ? 202 : 201;
}

/** Rejects options that only apply to a single task, and arrays that are too long. */
function refuseForList({ query, headers }: RequestOf<typeof submitTask>, count: number): void {
  if (query.wait !== undefined) {
    throw new BlanketError(
      "QUERY_INVALID",
      "wait only applies to a single task; submit the array without it and follow /events instead.",
      { field: "wait" },
    );
  }
  if (headers["idempotency-key"] !== undefined) {
    throw new BlanketError(
      "FIELD_INVALID",
      "the Idempotency-Key header only applies to a single task; set the field key on each task instead.",
      { field: "key" },
    );
  }
  const { submissionsMax } = limits;
  if (count <= submissionsMax) return;
  throw new BlanketError(
    "BODY_TOO_LARGE",
    `the array has ${count} tasks, but the limit is ${submissionsMax}; split it into several requests.`,
    { submissionsMax },
  );
}
