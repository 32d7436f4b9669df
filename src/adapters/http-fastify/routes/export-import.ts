import { Readable } from "node:stream";

import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { attemptOfArchive, parseImportedTaskBody } from "../../../contract/rest/exported-task.ts";
import { parseTaskQuery } from "../../../contract/rest/task-query.ts";
import {
  exportTasks,
  exportUpload,
  importTask,
  listArchived,
} from "../../../contract/routes/export-import.ts";
import type { ImportedTaskBody, ExportedTask } from "../../../core/task/exported-task.ts";
import type {
  PackedAttempt,
  ExportControl,
  ImportedUpload,
} from "../../../ports/control/export-import.ts";
import { readJsonBody } from "../body.ts";
import { sendFile } from "../file-answer.ts";
import { refuseStopping } from "../hooks.ts";
import { controlFor } from "../incoming/restriction.ts";
import { serve, type RouteDeps } from "../serve.ts";
import { dataFirst, type UploadPart } from "../upload.ts";

const example = "a line of GET /task/export";

export function serveExportImport(
  app: FastifyInstance,
  { control, holds, stopping }: RouteDeps<ExportControl>,
): void {
  serve(app, exportTasks, (request, reply: FastifyReply) => {
    const { since, types, all = false } = request.query;
    const { filter } = parseTaskQuery({
      ...(since === undefined ? {} : { finishedAfter: since }),
      ...(types === undefined ? {} : { types }),
    });
    reply.header("cache-control", "no-store").type("application/jsonl; charset=utf-8");
    return reply.send(
      Readable.from(lines(control.export({ ...filter, isAll: all })), { objectMode: false }),
    );
  });

  serve(app, exportUpload, async ({ params: { id, sha256 } }, reply) =>
    sendFile(reply, { node: await control.exportUpload(id, sha256), path: `${sha256}.bin` }),
  );

  serve(app, listArchived, async (request, reply) => {
    const { filter, page } = parseTaskQuery(request.query);
    const hold = holds.hold(reply, "finite");
    try {
      const tasks = await controlFor(request, control).archived(filter, page, hold.signal);
      // Shutdown aborts the search, and a partial result must not look complete.
      refuseStopping(stopping);
      return tasks;
    } finally {
      hold.release();
    }
  });

  serve(app, importTask, async (request, reply) => {
    const { data, files } = await readParts(request);
    const task = parseImportedTaskBody(data, request.query.all);
    const { task: taken, created } =
      task.record.decided.value.phase === "CLOSED"
        ? await control.import(task, attempts(task, files))
        : await control.importUnfinished(task, uploads(files));
    reply.header("location", `/task/${taken.id}`).code(created ? 201 : 200);
    return taken;
  });
}

async function* lines(tasks: AsyncIterable<ExportedTask>): AsyncGenerator<string> {
  for await (const task of tasks) yield `${JSON.stringify(task)}\n`;
}

async function readParts(request: FastifyRequest): ReturnType<typeof dataFirst> {
  if (request.isMultipart()) return dataFirst(request);
  return { data: readJsonBody(request, example), files: none() };
}

async function* attempts(
  task: ImportedTaskBody,
  files: AsyncIterable<UploadPart>,
): AsyncGenerator<PackedAttempt> {
  for await (const { name, bytes } of files) yield { attempt: attemptOfArchive(task, name), bytes };
}

async function* uploads(files: AsyncIterable<UploadPart>): AsyncGenerator<ImportedUpload> {
  for await (const { name, bytes } of files) yield { sha256: name, bytes };
}

async function* none(): AsyncGenerator<UploadPart> {}
