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
import type { RequestOf, RouteDeps } from "../serve.ts";

/**
 * Submits the tasks of a list, each as if it had come alone: one that is refused does not hold up
 * the others. Those that are begun in one turn of the loop share a batch of the store; were it all
 * of them, the node would answer nobody for so long that the others take it for dead.
 */
export async function submitList(
  request: RequestOf<typeof submitTask>,
  reply: FastifyReply,
  deps: RouteDeps<SubmitControl>,
  bodies: readonly unknown[],
): Promise<readonly object[]> {
  refuseForList(request, bodies.length);
  const submittedBy = submitterOf(request);
  const outcomes = await mapConcurrent(bodies, limits.submittedAtOnceMax, async (body) => {
    try {
      const submission = { ...parseSubmission(body), files: [] };
      const { task, created, warnings } = await deps.control.submit(submission, submittedBy);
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
 * A task with a key that is HELD from its beginning has one that can't be decided now. Any other is
 * accepted, though its voters may have gone since.
 */
export function submittedStatus({ state, key }: TaskView, created: boolean): number {
  if (!created) return 200;
  return state === "HELD" && key !== null ? 202 : 201;
}

/** What is about one task can't be said of many. */
function refuseForList({ query, headers }: RequestOf<typeof submitTask>, count: number): void {
  if (query.wait !== undefined) {
    throw new BlanketError(
      "QUERY_INVALID",
      "wait is for one task; submit the list without it, and follow /events for the ends.",
      { field: "wait" },
    );
  }
  if (headers["idempotency-key"] !== undefined) {
    throw new BlanketError(
      "FIELD_INVALID",
      "the header Idempotency-Key is for one task; give each task of the list its own field key.",
      { field: "key" },
    );
  }
  const { submissionsMax } = limits;
  if (count <= submissionsMax) return;
  throw new BlanketError(
    "BODY_TOO_LARGE",
    `the list has ${count} tasks, and ${submissionsMax} are the most; send several lists.`,
    { submissionsMax },
  );
}
