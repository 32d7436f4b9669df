import { Readable } from "node:stream";

import type { FastifyInstance, FastifyRequest } from "fastify";

import { attemptOfArchive, parseImportedTaskBody } from "../../../contract/rest/exported-task.ts";
import { parseTaskQuery } from "../../../contract/rest/task-query.ts";
import { exportTasks, importTask, listArchived } from "../../../contract/routes/export-import.ts";
import type { ImportedTaskBody, ExportedTask } from "../../../core/task/exported-task.ts";
import type { PackedAttempt, ExportControl } from "../../../ports/control/export-import.ts";
import { readJsonBody } from "../body.ts";
import { refuseAnybody } from "../callers.ts";
import { refuseStopping } from "../hooks.ts";
import { serve, type RouteDeps } from "../serve.ts";
import { dataFirst, type UploadPart } from "../upload.ts";

const example = "a line of GET /task/export";

export function serveExportImport(
  app: FastifyInstance,
  { control, holds, stopping }: RouteDeps<ExportControl>,
): void {
  serve(app, exportTasks, (request, reply) => {
    refuseAnybody(request);
    const { since, types } = request.query;
    const { filter } = parseTaskQuery({
      ...(since === undefined ? {} : { finishedAfter: since }),
      ...(types === undefined ? {} : { types }),
    });
    reply.header("cache-control", "no-store").type("application/jsonl; charset=utf-8");
    return reply.send(Readable.from(lines(control.export(filter)), { objectMode: false }));
  });

  serve(app, listArchived, async ({ query }, reply) => {
    const { filter, page } = parseTaskQuery(query);
    const hold = holds.hold(reply);
    try {
      const tasks = await control.archived(filter, page, hold.signal);
      // Shutdown aborts the search, and a partial result must not look complete.
      refuseStopping(stopping);
      return tasks;
    } finally {
      hold.release();
    }
  });

  serve(app, importTask, async (request, reply) => {
    const { task, archives } = await readTask(request);
    const { task: taken, created } = await control.import(task, archives);
    reply.header("location", `/task/${taken.id}`).code(created ? 201 : 200);
    return taken;
  });
}

async function* lines(tasks: AsyncIterable<ExportedTask>): AsyncGenerator<string> {
  for await (const task of tasks) yield `${JSON.stringify(task)}\n`;
}

async function readTask(request: FastifyRequest): Promise<{
  readonly task: ImportedTaskBody;
  readonly archives: AsyncIterable<PackedAttempt>;
}> {
  if (!request.isMultipart()) {
    return { task: parseImportedTaskBody(readJsonBody(request, example)), archives: none() };
  }
  const { data, files } = await dataFirst(request);
  const task = parseImportedTaskBody(data);
  return { task, archives: attempts(task, files) };
}

async function* attempts(
  task: ImportedTaskBody,
  files: AsyncIterable<UploadPart>,
): AsyncGenerator<PackedAttempt> {
  for await (const { name, bytes } of files) yield { attempt: attemptOfArchive(task, name), bytes };
}

async function* none(): AsyncGenerator<PackedAttempt> {}
