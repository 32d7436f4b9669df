import type { FastifyInstance } from "fastify";

import type { PartOf } from "../../../contract/rest/route.ts";
import {
  addResult,
  addToLog,
  claimTask,
  finishTask,
  runTask,
} from "../../../contract/routes/external.ts";
import { BlanketError } from "../../../core/errors.ts";
import { checkUploadPath } from "../../../core/output/upload-path.ts";
import type { ReportedOutcome, ExternalControl } from "../../../ports/control/external-workers.ts";
import { checkNote } from "../note.ts";
import { rawBody, serveRawBodies } from "../raw-body.ts";
import { serve, type RouteDeps } from "../serve.ts";
import { checkLength } from "../upload.ts";
import { parseWait } from "../wait.ts";

export async function serveExternalWorkers(
  app: FastifyInstance,
  deps: RouteDeps<ExternalControl>,
): Promise<void> {
  const { control, clock, holds } = deps;

  serve(app, claimTask, async ({ params, query }, reply) => {
    const waitMs = parseWait(query.wait);
    const hold = holds.hold(reply);
    const cancelTimer = clock.after(waitMs, hold.abort);
    try {
      const assignment = await control.claimTask(params.workerid, hold.signal);
      return assignment ?? reply.code(204).send();
    } finally {
      cancelTimer();
      hold.release();
    }
  });

  serve(app, runTask, ({ params, body }) => control.runTask(params.id, body.attempt));
  serve(app, finishTask, ({ params, body }) =>
    control.finishTask(params.id, body.attempt, reportedOutcome(body)),
  );

  serve(app, addToLog, async ({ params, query, body }, reply) => {
    const { attempt, stream = "stdout" } = query;
    const bytes = body instanceof Uint8Array ? body : new Uint8Array();
    await control.addToLog(params.id, attempt, stream, bytes);
    return reply.code(204).send();
  });

  await serveRawBodies(app, (scope) => {
    serve(scope, addResult, async (request, reply) => {
      const { params, query } = request;
      const path = checkUploadPath(params["*"]);
      checkLength(request, path, deps);
      await control.addResult(params.id, query.attempt, path, rawBody(request));
      return reply.code(204).send();
    });
  });
}

function reportedOutcome({
  exitCode,
  state,
  note,
}: PartOf<typeof finishTask, "body">): ReportedOutcome {
  if ((exitCode === undefined) === (state === undefined)) {
    throw new BlanketError(
      "FIELD_INVALID",
      'send exactly one of exitCode and state, such as {"attempt": 1, "exitCode": 0} or {"attempt": 1, "state": "SUCCESS"}.',
      { field: "exitCode" },
    );
  }
  checkNote(note);
  const code = state === "SUCCESS" ? 0 : exitCode;
  return {
    ...(code === undefined ? {} : { exitCode: code }),
    ...(note === undefined ? {} : { note }),
  };
}
