import { Readable } from "node:stream";

import type { FastifyInstance, FastifyReply } from "fastify";

import { parseBackupEntry, parseSavedVersion } from "../../../contract/rest/backup-entry.ts";
import {
  beginRestore,
  restoreData,
  restoreDataFiles,
  restoreEntries,
  restoreResults,
  resumeRestore,
  takeBackup,
} from "../../../contract/routes/backup.ts";
import { BlanketError } from "../../../core/errors.ts";
import { isTaskId } from "../../../core/ids.ts";
import { parseDataReference } from "../../../core/spec/data-use.ts";
import type { BackupControl } from "../../../ports/control/backup.ts";
import { submitterOf } from "../callers.ts";
import { rawBody, serveRawBodies } from "../raw-body.ts";
import { serve, type RouteDeps } from "../serve.ts";

export async function serveBackup(
  app: FastifyInstance,
  { control }: RouteDeps<BackupControl>,
): Promise<void> {
  serve(app, takeBackup, async ({ body }, reply: FastifyReply) => {
    const { encodeBackup } = await import("../../../archive/backup-lines.ts");
    const text = encodeBackup(control.backup(body));
    reply.header("cache-control", "no-store").type("application/jsonl; charset=utf-8");
    return reply.send(Readable.from(text, { objectMode: false }));
  });

  serve(app, beginRestore, async ({ body }) => {
    await control.beginRestore(body, body.requires);
    return {};
  });

  serve(app, restoreEntries, ({ body }) =>
    control.restore({ ...body, entries: body.entries.map(parseBackupEntry) }),
  );

  serve(app, restoreData, ({ body }) => control.restoreData(body, parseSavedVersion(body.entry)));

  serve(app, resumeRestore, (request) => control.resumeRestore(submitterOf(request)));

  await serveRawBodies(app, (scope) => {
    serve(scope, restoreDataFiles, async (request) => {
      await control.restoreDataFiles(parseDataReference(request.params.version), rawBody(request));
      return {};
    });
    serve(scope, restoreResults, async (request) => {
      const { task, attempt } = request.params;
      if (!isTaskId(task) || !/^[1-9]\d{0,6}$/.test(attempt)) {
        const message = "the path must end in a whole task id and the number of an attempt.";
        throw new BlanketError("UPLOAD_INVALID", message);
      }
      await control.restoreResults(task, Number(attempt), rawBody(request));
      return {};
    });
  });
}
