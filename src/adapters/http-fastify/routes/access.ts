import type { FastifyInstance } from "fastify";

import { parseNewToken } from "../../../contract/rest/new-token.ts";
import {
  createAccessToken,
  listAccessTokens,
  NewTokenBody,
  removeAccessToken,
  showCaller,
} from "../../../contract/routes/access.ts";
import { restrictionOf, type CallerView } from "../../../core/access/caller.ts";
import type { AccessControl } from "../../../ports/control/access.ts";
import type { StatusControl } from "../../../ports/control/status.ts";
import { readJsonBody } from "../body.ts";
import { refuseAnybody, submitterOf, type CallerOptions } from "../callers.ts";
import { serve, type RouteDeps } from "../serve.ts";
import { createBodyCheck } from "../validation.ts";

export function serveAccess(app: FastifyInstance, { control }: RouteDeps<AccessControl>): void {
  serve(app, listAccessTokens, (_request, reply) => reply.send(control.accessTokens()));
  const checkBody = createBodyCheck(NewTokenBody);
  serve(app, createAccessToken, async (request, reply) => {
    refuseAnybody(request);
    const wish = parseNewToken(checkBody(readJsonBody(request, '{"scope": "submit"}') ?? {}));
    const token = await control.createAccessToken(wish, submitterOf(request));
    return reply.code(201).header("cache-control", "no-store").send(token);
  });
  serve(app, removeAccessToken, (request) => {
    refuseAnybody(request);
    return control.removeAccessToken(request.params.id);
  });
}

export function serveCaller(
  app: FastifyInstance,
  { control }: RouteDeps<StatusControl>,
  { readOnly }: Pick<CallerOptions, "readOnly">,
): void {
  serve(app, showCaller, (request, reply) => {
    const { caller } = request;
    const granted = caller?.kind === "token" ? caller.scope : "admin";
    return reply.send({
      name: submitterOf(request),
      scope: readOnly ? "read" : granted,
      types: restrictionOf(caller) ?? null,
      node: control.status().node,
    } satisfies CallerView);
  });
}
