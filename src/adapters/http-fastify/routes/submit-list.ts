import type { FastifyReply } from "fastify";

import { parseSubmission } from "../../../contract/rest/submission.ts";
import type { submitTask } from "../../../contract/routes/submit.ts";
import { BlanketError } from "../../../core/errors.ts";
import { limits } from "../../../core/limits.ts";
import { mapConcurrent } from "../../../core/map-concurrent.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import type { SubmitControl } from "../../../ports/control/submit.ts";
import { submitterOf } from "../callers.ts";
import { refuse } from "../errors.ts";
import { controlFor } from "../incoming/restriction.ts";
import type { RequestOf, RouteDeps } from "../serve.ts";
import { allUploads } from "./blobs.ts";

/**
 * Submits each task of an array independently, so a rejected one does not affect the rest.
 * Submissions that start in the same event-loop turn share a store batch. Concurrency is limited,
 * because starting all of them at once would block the node until its peers declare it dead.
 */
export async function submitList(
  request: RequestOf<typeof submitTask>,
  reply: FastifyReply,
  deps: RouteDeps<SubmitControl>,
  bodies: readonly unknown[],
): Promise<readonly object[]> {
  refuseForList(request, bodies.length);
  const control = controlFor(request, deps.control);
  const submittedBy = submitterOf(request);
  const outcomes = await mapConcurrent(bodies, limits.submittedAtOnceMax, async (body) => {
    try {
      const submission = { ...parseSubmission(body), files: await allUploads(control, body) };
      const { task, created, warnings } = await control.submit(submission, submittedBy);
      return { status: submittedStatus(task, created), task: { ...task, warnings } };
    } catch (error) {
      const { status, body: refusal } = refuse(deps, error, request);
      return { status, ...refusal };
    }
  });
  reply.code(outcomes.some(({ status }) => status >= 400) ? 207 : 200);
  return outcomes;
}

/**
 * 202 means that a keyed task is HELD because its key cannot be decided yet. Any other new task has
 * been accepted, even if its voters have since become unreachable.
 */
export function submittedStatus({ state, key }: TaskView, created: boolean): number {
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
