import type { FastifyInstance, FastifyReply } from "fastify";

import type { Route } from "../../../contract/rest/route.ts";
import { showOpenapi, showReference } from "../../../contract/routes/description.ts";
import { version } from "../../../core/version.ts";
import { pathPrefix } from "../incoming/path-prefix.ts";
import { serve } from "../serve.ts";

/**
 * Serves the API reference. Its modules load on the first request, since most nodes never get one.
 * The result is cached, because the routes are public and generating it blocks the event loop.
 */
export function serveDescription(app: FastifyInstance, routes: readonly Route[]): void {
  let kept: ReturnType<typeof describe> | undefined;
  const description = () => (kept ??= describe(routes));
  serve(app, showOpenapi, async (request, reply: FastifyReply) =>
    reply
      .type("application/json; charset=utf-8")
      .send((await description()).documentFor(pathPrefix(request))),
  );
  serve(app, showReference, async (request, reply) => {
    const { headers, pageFor } = await description();
    return reply
      .headers(headers)
      .code(200)
      .send(pageFor(request.host + pathPrefix(request)));
  });
}

async function describe(routes: readonly Route[]) {
  const { describeRoutes } = await import("../../../contract/openapi/document.ts");
  const { pageHeaders, renderPage } = await import("../reference/page.ts");
  const document = describeRoutes(routes, version);
  const { servers, ...rest } = document;
  const restText = JSON.stringify(rest).slice(0, -1);
  return {
    documentFor: (prefix: string) =>
      `${restText},"servers":${JSON.stringify(prefix === "" ? servers : [{ url: prefix }])}}`,
    headers: pageHeaders,
    pageFor: renderPage(document),
  };
}
