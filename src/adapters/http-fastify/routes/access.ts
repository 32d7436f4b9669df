import type { FastifyInstance } from "fastify";

import { parseNewToken } from "../../../contract/rest/new-token.ts";
import {
  createAccessToken,
  listAccessTokens,
  removeAccessToken,
  showCaller,
  signOut,
} from "../../../contract/routes/access.ts";
import { restrictionOf, type CallerView } from "../../../core/access/caller.ts";
import { personOf } from "../../../core/access/person.ts";
import { refuseRenewal } from "../../../core/access/sign-in-link.ts";
import type { AccessControl } from "../../../ports/control/access.ts";
import type { StatusControl } from "../../../ports/control/status.ts";
import { submitterOf, tokenIdOf, type CallerOptions } from "../callers.ts";
import { serve, type RouteDeps } from "../serve.ts";

export function serveAccess(app: FastifyInstance, { control }: RouteDeps<AccessControl>): void {
  serve(app, listAccessTokens, () => control.accessTokens());
  serve(app, createAccessToken, async (request, reply) => {
    refuseRenewal(request.caller);
    const wish = parseNewToken(request.body);
    const token = await control.createAccessToken(wish, submitterOf(request));
    return reply.header("cache-control", "no-store").code(201).send(token);
  });
  serve(app, signOut, (request) => control.signOut(tokenIdOf(request)));
  serve(app, removeAccessToken, (request) =>
    control.removeAccessToken(
      request.params.id,
      request.query.stop ? submitterOf(request) : undefined,
    ),
  );
}

export function serveCaller(
  app: FastifyInstance,
  { control }: RouteDeps<StatusControl>,
  { readOnly }: Pick<CallerOptions, "readOnly">,
): void {
  serve(app, showCaller, (request) => {
    const { caller, actor } = request;
    const granted = caller?.kind === "token" ? caller.scope : "admin";
    const { node, timeoutMax } = control.status();
    return {
      name: submitterOf(request),
      scope: readOnly ? "read" : granted,
      types: restrictionOf(caller) ?? null,
      owner: actor.owner,
      ...personOf(actor),
      own: actor.own ?? false,
      maxPriority: actor.maxPriority ?? null,
      ...(timeoutMax && granted !== "admin" && { timeoutMax: timeoutMax.seconds }),
      ...(caller?.kind === "token" && caller.task && { task: caller.task }),
      node,
    } satisfies CallerView;
  });
}
