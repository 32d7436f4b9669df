import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { parseEdit } from "../../../contract/rest/edit.ts";
import { parseNewItems } from "../../../contract/rest/group-fields.ts";
import { emptyBody } from "../../../contract/rest/json-text.ts";
import {
  editTask,
  putTaskFile,
  readTaskFile,
  readTaskInputs,
  removeTaskFile,
  RetryFields,
  retryWithChanges,
  scheduleTask,
} from "../../../contract/routes/edit.ts";
import { BlanketError } from "../../../core/errors.ts";
import { checkUploadPath } from "../../../core/output/upload-path.ts";
import type { TaskEdit } from "../../../core/task/edit.ts";
import type { TaskView } from "../../../core/task/task-view.ts";
import type { SubmitControl } from "../../../ports/control/submit.ts";
import type { TaskControl } from "../../../ports/control/tasks.ts";
import { readJsonBody } from "../body.ts";
import { submitterOf } from "../callers.ts";
import { sendArchive, sendFile } from "../file-answer.ts";
import { revisionsOf } from "../incoming/preconditions.ts";
import { controlFor } from "../incoming/restriction.ts";
import { rawBody, serveRawBodies } from "../raw-body.ts";
import { serve, type RouteDeps } from "../serve.ts";
import { checkLength, readUpload, storeUpload } from "../upload.ts";
import { createBodyCheck } from "../validation.ts";
import { allUploads } from "./blobs.ts";

type Deps = RouteDeps<TaskControl & Pick<SubmitControl, "upload" | "findUploads">>;

const example = '{"environment": {"NAME": "value"}}';

export async function serveEdits(app: FastifyInstance, deps: Deps): Promise<void> {
  const { control } = deps;

  async function edit(
    request: FastifyRequest,
    reply: FastifyReply,
    id: string,
    wanted: TaskEdit,
  ): Promise<TaskView> {
    return withRevision(
      reply,
      await controlFor(request, control).edit(
        id,
        wanted,
        revisionsOf(request),
        submitterOf(request),
      ),
    );
  }

  serve(app, editTask, async (request, reply) => {
    const { data, files } = await readBody(request, deps);
    if (data === undefined) throw emptyBody(example);
    const wanted = {
      ...parseEdit(data),
      files: await allUploads(controlFor(request, control), data, files),
    };
    return edit(request, reply, request.params.id, wanted);
  });
  serveRetry(app, deps);
  serve(app, scheduleTask, (request, reply) =>
    edit(request, reply, request.params.id, parseEdit(request.body)),
  );
  serve(app, readTaskFile, async ({ params }, reply) => {
    const path = params["*"];
    return sendFile(reply, { node: await control.taskFile(params.id, path), path });
  });
  serveInputs(app, deps);
  serve(app, removeTaskFile, (request, reply) =>
    edit(request, reply, request.params.id, { removedFiles: [request.params["*"]] }),
  );
  await serveRawBodies(app, (scope) => {
    serve(scope, putTaskFile, async (request, reply) => {
      // `forgetContentType` has removed every type except multipart.
      if (request.headers["content-type"] !== undefined) throw formInPlaceOfFile();
      const path = checkUploadPath(request.params["*"]);
      checkLength(request, path, deps);
      const file = await storeUpload(request, path, rawBody(request), deps);
      return edit(request, reply, request.params.id, { files: [file] });
    });
  });
}

async function readBody(request: FastifyRequest, deps: Deps) {
  if (request.isMultipart()) return readUpload(request, deps);
  return { data: readJsonBody(request, example), files: [] };
}

function serveInputs(app: FastifyInstance, { control, holds }: Deps): void {
  serve(app, readTaskInputs, async ({ params }, reply) => {
    const { id, bytes } = await control.taskInputs(params.id);
    return sendArchive(reply, holds.hold(reply, "finite"), { name: `${id}-inputs.tar.gz`, bytes });
  });
}

const checkRetry = createBodyCheck(RetryFields);

function serveRetry(app: FastifyInstance, deps: Deps): void {
  serve(app, retryWithChanges, async (request, reply) => {
    const control = controlFor(request, deps.control);
    const { data = {}, files: parts } = await readBody(request, deps);
    const { from = [], dryRun: isDryRun = false, force, fresh, ...rest } = checkRetry(data);
    const { copy: isCopy, array, ...changes } = rest;
    const { removedFiles = [], ...fields } = parseEdit(changes);
    const files = await allUploads(control, changes, parts);
    // Even an empty list would count as a change.
    const edit = {
      ...fields,
      ...(files.length > 0 && { files }),
      ...(removedFiles.length > 0 && { removedFiles }),
    };
    const { steps, ...task } = await control.retry(
      request.params.id,
      submitterOf(request),
      force,
      revisionsOf(request),
      {
        edit,
        from,
        isDryRun,
        isFresh: fresh,
        isCopy,
        ...(array && { items: parseNewItems(array) }),
      },
    );
    if (isDryRun) return { task, steps };
    return reply.header("location", `/task/${task.id}`).code(201).send({ task, steps });
  });
}

/** Sets the ETag that a client can send back as `If-Match`. */
export function withRevision(reply: FastifyReply, task: TaskView): TaskView {
  reply.header("etag", `"${task.revision}"`);
  return task;
}

function formInPlaceOfFile(): BlanketError {
  return new BlanketError(
    "UPLOAD_INVALID",
    "this route does not accept multipart bodies; send the file itself as the body, as `curl -T FILE` does.",
  );
}
