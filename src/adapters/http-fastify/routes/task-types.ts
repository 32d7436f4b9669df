import type { FastifyInstance } from "fastify";

import { findTaskType, listTaskTypes } from "../../../contract/routes/task-types.ts";
import { maskTypeDocument } from "../../../core/task-type/mask.ts";
import type { ClusterType, TypeControl } from "../../../ports/control/task-types.ts";
import { controlFor } from "../incoming/restriction.ts";
import { serve, type RouteDeps } from "../serve.ts";

export function serveTaskTypes(app: FastifyInstance, { control }: RouteDeps<TypeControl>): void {
  serve(app, listTaskTypes, async (request) =>
    (await controlFor(request, control).types()).map(answerOf),
  );
  serve(app, findTaskType, async (request) =>
    answerOf(await controlFor(request, control).type(request.params.name)),
  );
}

/** The file's keys come first, so that they cannot override the metadata. */
function answerOf({ document, name, configFile, digest, loadedAt, ...view }: ClusterType) {
  return {
    ...maskTypeDocument(document ?? {}),
    name,
    configFile,
    versionHash: digest,
    loadedTs: Math.floor(loadedAt / 1_000),
    valid: view.problems.length === 0,
    problems: view.problems,
    nodes: view.nodes,
  };
}
