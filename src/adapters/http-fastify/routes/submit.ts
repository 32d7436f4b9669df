import type { FastifyInstance, FastifyReply } from "fastify";

import { emptyBody } from "../../../contract/rest/json-text.ts";
import { parseSubmission } from "../../../contract/rest/submission.ts";
import { previewSubmission, submitTask } from "../../../contract/routes/submit.ts";
import { BlanketError } from "../../../core/errors.ts";
import { limits } from "../../../core/limits.ts";
import { parseGitHeader } from "../../../core/spec/git-state.ts";
import { type Submission, type QueuedSubmission } from "../../../core/spec/submission.ts";
import { isFinal } from "../../../core/task/state.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import type { OwnNameControl } from "../../../ports/control/owners.ts";
import type { StatusControl } from "../../../ports/control/status.ts";
import type { SubmitControl } from "../../../ports/control/submit.ts";
import type { TaskControl } from "../../../ports/control/tasks.ts";
import { createBacklog } from "../admission/backlog.ts";
import { createPacer } from "../admission/pacer.ts";
import { audit } from "../audit.ts";
import { readJsonBody } from "../body.ts";
import { submitterOf } from "../callers.ts";
import { controlFor } from "../incoming/restriction.ts";
import { serve, type RequestOf, type RouteDeps } from "../serve.ts";
import { readUpload } from "../upload.ts";
import { parseWait, type Waits } from "../wait.ts";
import { allUploads } from "./blobs.ts";
import { submitList, submittedStatus } from "./submit-list.ts";

type Deps = RouteDeps<
  SubmitControl & OwnNameControl & Pick<TaskControl, "find"> & Pick<StatusControl, "peerCount">
>;

const example = '{"type": "bash_task"}';

export function serveSubmit(app: FastifyInstance, deps: Deps, waits: Waits): void {
  const { control } = deps;
  const backlog = createBacklog(deps.clock, () => control.peerCount());
  const pace = createPacer(deps.clock);
  deps.metrics.gauge("submissions_backlog", backlog.tasks);

  serve(app, submitTask, async (request, reply) => {
    const waitMs = parseWait(request.query.wait);
    const json = request.body instanceof Uint8Array ? request.body : undefined;
    const refusal = backlog.refusal(json);
    // Sent as an error, because throwing costs a tenth of a refusal.
    if (refusal !== undefined) return (reply as FastifyReply).send(await refusal);
    const bytes = json?.length ?? 0;
    const body = request.isMultipart() ? undefined : readJsonBody(request, example);
    if (Array.isArray(body)) {
      const size = { bytes, listed: body.length };
      return backlog.during(size, () => submitList(request, reply, { ...deps, pace }, body));
    }
    // An upload counts only once it has arrived, so that slow clients cannot fill the backlog.
    const submission = await readSubmission(request, deps, body);
    // The other requests of this turn of the event loop have been admitted meanwhile.
    const late = json === undefined ? undefined : backlog.refusal(json);
    if (late !== undefined) return (reply as FastifyReply).send(await late);
    const size = { bytes, listed: 0, hasFiles: submission.files.length > 0 };
    const { task, created, warnings } = await backlog.during(size, () =>
      pace(() =>
        controlFor(request, control).submit(withHeaders(request, submission), submitterOf(request)),
      ),
    );
    const status = submittedStatus(task, created);
    reply.header("location", `/task/${task.id}`).code(status);
    audit(deps.log, request, reply);
    // Do not wait on an undecided key: it may turn out to belong to another task.
    if (waitMs === 0 || status === 202 || isFinal(task.state)) return { ...task, warnings };
    if (waits.open() >= limits.waitsMax) throw tooManyWaits(task);
    const latest = await waits.wait(task, waitMs, reply);
    if (isFinal(latest.state)) return { ...latest, warnings };
    throw deps.stopping.aborted ? nodeStops(task) : timeIsUp(task, waitMs);
  });

  serve(app, previewSubmission, async (request) => {
    const body = request.isMultipart() ? undefined : readJsonBody(request, example);
    const submission = await readSubmission(request, deps, body);
    return pace(() =>
      controlFor(request, control).previewSubmission(submission, submitterOf(request)),
    );
  });
}

function withHeaders(
  { headers }: RequestOf<typeof submitTask>,
  submission: Submission,
): QueuedSubmission {
  const cwdId = headers["blanket-cwd-id"];
  const cwdGit = headers["blanket-cwd-git"];
  return {
    ...submission,
    ...(typeof cwdId === "string" && { cwdId }),
    ...(typeof cwdGit === "string" && { cwdGit: parseGitHeader(cwdGit) }),
    ...(headers["blanket-key-optional"] === "true" && { isKeyOptional: true }),
  };
}

async function readSubmission(
  request: RequestOf<typeof submitTask> | RequestOf<typeof previewSubmission>,
  deps: Deps,
  body: unknown,
): Promise<Submission> {
  const control = controlFor(request, deps.control);
  const header = request.headers["idempotency-key"];
  const key = Array.isArray(header) ? header.join(", ") : header;
  if (!request.isMultipart()) {
    if (body === undefined) throw emptyBody(example);
    return { ...parseSubmission(body, key), files: await allUploads(control, body) };
  }
  const { data, files } = await readUpload(request, deps);
  return { ...parseSubmission(data, key), files: await allUploads(control, data, files) };
}

function tooManyWaits({ id }: TaskView): BlanketError {
  return new BlanketError(
    "STREAMS_TOO_MANY",
    `task ${id} was submitted, but ${limits.waitsMax} requests are already waiting on this node; poll GET /task/${id} instead.`,
    { id },
  );
}

function nodeStops({ id }: TaskView): BlanketError {
  return new BlanketError(
    "NODE_STOPPING",
    `task ${id} was submitted, but the node is shutting down; check GET /task/${id} later.`,
    { id },
  );
}

function timeIsUp({ id }: TaskView, waitMs: number): BlanketError {
  return new BlanketError(
    "WAIT_TIMEOUT",
    `task ${id} was submitted but did not end within ${waitMs / 1_000} s; check GET /task/${id} later.`,
    { id },
  );
}
