import type { FastifyInstance } from "fastify";

import { showOpenapi, showReference } from "../../../contract/routes/description.ts";
import type { Route } from "../../../contract/routes/route.ts";
import { version } from "../../../core/version.ts";
import { serve } from "../serve.ts";

/**
 * Serves the API reference. Its modules load on the first request, since most nodes never get one.
 * The result is cached, because the routes are public and generating it blocks the event loop.
 */
export function serveDescription(app: FastifyInstance, routes: readonly Route[]): void {
  let kept: ReturnType<typeof describe> | undefined;
  const description = () => (kept ??= describe(routes));
  serve(app, showOpenapi, async (_request, reply) =>
    reply.type("application/json; charset=utf-8").send((await description()).document),
  );
  serve(app, showReference, async (request, reply) => {
    const { headers, pageFor } = await description();
    return reply.headers(headers).send(pageFor(request.host));
  });
}

async function describe(routes: readonly Route[]) {
  const { describeRoutes } = await import("../../../contract/openapi/document.ts");
  const { pageHeaders, renderPage } = await import("../reference/page.ts");
  const document = describeRoutes(routes, version);
  return {
    document: JSON.stringify(document),
    headers: pageHeaders,
    pageFor: renderPage(document),
  };
}
