import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { BlanketError } from "../../core/errors.ts";

/** The methods of each path, for the `Allow` header. */
export interface ServedPaths {
  methodsOf(url: string): readonly string[];
}

/** Collects routes as they are registered, because the router cannot be queried by path alone. */
export function collectPaths(app: FastifyInstance): ServedPaths {
  const served: { readonly pattern: RegExp; readonly methods: readonly string[] }[] = [];
  app.addHook("onRoute", ({ url, method }) => {
    const source = url
      .replaceAll(/[.+?^${}()|[\]\\]/g, String.raw`\$&`)
      .replaceAll(/:\w+/g, "[^/]+")
      .replace("*", ".+")
      .replace(/\/$/, "");
    const methods = Array.isArray(method) ? method : [method];
    served.push({ pattern: new RegExp(`^${source}/?$`), methods });
  });
  return {
    methodsOf(url) {
      const path = url.split("?", 1)[0] ?? "";
      const found = served.filter(({ pattern }) => pattern.test(path));
      return [...new Set(found.flatMap(({ methods }) => methods))].toSorted();
    },
  };
}

/**
 * Handles unmatched requests. OPTIONS returns only the allowed methods. There are no CORS headers,
 * so a preflight always fails.
 */
export function answerUnknownRoutes(app: FastifyInstance, paths: ServedPaths): void {
  function answer(request: FastifyRequest, reply: FastifyReply): FastifyReply {
    const { method, url } = request;
    const methods = paths.methodsOf(url);
    if (methods.length > 0) reply.header("allow", methods.join(", "));
    if (method === "OPTIONS" && methods.length > 0) return reply.code(204).send();
    const named = `${method} ${url.split("?", 1)[0]?.slice(0, 200) ?? ""}`;
    const sentence =
      methods.length > 0
        ? `unknown route ${named}; this path accepts ${methods.join(", ")}.`
        : `unknown route ${named}; see /docs for all routes.`;
    throw new BlanketError("ROUTE_UNKNOWN", sentence, { allow: methods });
  }

  app.setNotFoundHandler(answer);
  // fastify would read the whole body before it calls that handler.
  app.addHook("preParsing", (request, reply, _payload, done) => {
    if (request.is404) answer(request, reply);
    else done();
  });
}
