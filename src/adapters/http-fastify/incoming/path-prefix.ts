import type { FastifyInstance, FastifyRequest } from "fastify";

/**
 * The path under which a reverse proxy serves this node, from `X-Forwarded-Prefix`, or "". Only a
 * plain path counts, so the header cannot point a link at another host.
 */
export function pathPrefix({ headers }: FastifyRequest): string {
  const given = String(headers["x-forwarded-prefix"] ?? "");
  return /^((?:\/[\w.~%@+-]+)+)\/?$/.exec(given)?.[1] ?? "";
}

/** Puts the prefix before the absolute paths in `Location` and `Link`. */
export function prefixLinks(app: FastifyInstance): void {
  app.addHook("onSend", (request, reply, _payload, done) => {
    const prefix = pathPrefix(request);
    if (prefix !== "") {
      const [location, link] = [reply.getHeader("location"), reply.getHeader("link")];
      if (typeof location === "string" && location.startsWith("/")) {
        reply.header("location", prefix + location);
      }
      if (typeof link === "string") reply.header("link", link.replaceAll("</", `<${prefix}/`));
    }
    done();
  });
}
