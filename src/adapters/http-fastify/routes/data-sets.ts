import { Readable } from "node:stream";

import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import * as routes from "../../../contract/routes/data-sets.ts";
import { invalid } from "../../../contract/schema/text-checks.ts";
import { manifestMissing } from "../../../core/data/data-set.ts";
import { parseRanges } from "../../../core/data/wanted.ts";
import { encodedName } from "../../../core/file-name.ts";
import { limits } from "../../../core/limits.ts";
import { parseDataReference } from "../../../core/spec/data-use.ts";
import { findDependency } from "../../../core/spec/dependency.ts";
import type { DataSetControl, PutRequest } from "../../../ports/control/data-sets.ts";
import type { PeopleControl } from "../../../ports/control/people.ts";
import type { UploadControl } from "../../../ports/control/submit.ts";
import { controlFor } from "../incoming/restriction.ts";
import { rawBody, serveRawBodies } from "../raw-body.ts";
import { serve, type RouteDeps } from "../serve.ts";

type Deps = RouteDeps<DataSetControl & PeopleControl & Pick<UploadControl, "findUploads">>;

export async function serveDataSets(app: FastifyInstance, deps: Deps): Promise<void> {
  const { control } = deps;
  serveReads(app, deps);
  serve(app, routes.putData, async (request) =>
    control.putData(
      request.actor,
      await putOf(deps, request, { ...request.params, ...request.body }),
    ),
  );
  serve(app, routes.importData, async ({ actor, params, body }) => {
    const name = nameOf(params.name);
    const task = control.checksAccount(actor)
      ? await findDependency(body.task, (one) => control.admitToTask(actor, one, "restricted"))
      : body.task;
    return control.importData(actor, { ...body, name, task });
  });
  serve(app, routes.shareData, ({ actor, params, body }) =>
    control.shareData(actor, nameOf(params.name), body.shared),
  );
  serve(app, routes.removeData, async ({ actor, params }) => {
    const reference = parseDataReference(params.name);
    return { name: reference.name, removed: await control.removeData(actor, reference) };
  });
  await serveRawBodies(app, (scope) => {
    serve(scope, routes.sendData, async (request) => {
      await control.sendData(
        request.actor,
        await putOf(deps, request, request.params),
        rawBody(request),
      );
      return {};
    });
  });
}

function serveReads(app: FastifyInstance, { control }: Deps): void {
  serve(app, routes.listDataSets, ({ actor }) => control.dataSets(actor));
  serve(app, routes.getDataSet, ({ actor, params }) =>
    control.dataSet(actor, parseDataReference(params.name)),
  );
  serve(app, routes.listDataFiles, ({ actor, params, query }) => {
    const { prefix = "", offset = 0, limit = limits.dataFilesListedMax } = query;
    return control.dataFiles(actor, parseDataReference(params.name), { prefix, offset, limit });
  });
  serve(app, routes.getDataManifest, async ({ actor, params }, reply: FastifyReply) => {
    const packed = await control.dataManifest(actor, parseDataReference(params.name));
    return reply.type("application/gzip").send(packed);
  });
  serve(app, routes.getDataContent, async ({ actor, params, query }, reply: FastifyReply) => {
    const wanted = { ranges: parseRanges(query.ranges), offset: query.offset ?? 0 };
    return sendBytes(
      reply,
      await control.dataContent(actor, parseDataReference(params.name), wanted),
    );
  });
  serve(app, routes.getDataFile, async ({ actor, params, query }, reply: FastifyReply) => {
    const { path } = query;
    const { sizeBytes, content } = await control.dataFile(
      actor,
      parseDataReference(params.name),
      path,
    );
    const name = encodedName(path.slice(path.lastIndexOf("/") + 1)).replaceAll("'", "%27");
    reply.header("content-disposition", `attachment; filename*=UTF-8''${name}`);
    return sendBytes(reply.header("content-length", sizeBytes), content);
  });
}

function sendBytes(reply: FastifyReply, bytes: AsyncIterable<Uint8Array>): FastifyReply {
  return reply.type("application/octet-stream").send(Readable.from(bytes, { objectMode: false }));
}

function nameOf(text: string): string {
  const { name, version } = parseDataReference(text);
  if (version === undefined) return name;
  throw invalid("data", `a version cannot be changed; write only ${name}.`);
}

/** With accounts, the manifest must be the caller's own upload. */
async function putOf(
  { control }: Deps,
  request: FastifyRequest,
  put: PutRequest,
): Promise<PutRequest> {
  const reference = parseDataReference(put.name);
  control.assertMayPutData(request.actor, reference.name);
  const { manifest: sha256 } = put;
  const found =
    /^[0-9a-f]{64}$/.test(sha256) &&
    (await controlFor(request, control).findUploads([sha256], true));
  if (found && found.size > 0) return { ...put, ...reference };
  throw manifestMissing(sha256.slice(0, 64));
}
