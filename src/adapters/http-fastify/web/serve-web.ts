import { readFile } from "node:fs/promises";
import type { IncomingMessage } from "node:http";

import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { servedDirectory } from "../../../config/web-files.ts";
import type { Route } from "../../../contract/rest/route.ts";
import { BlanketError } from "../../../core/errors.ts";
import { takesGzip } from "../compress.ts";
import { pathPrefix } from "../incoming/path-prefix.ts";
import { createFileReader, findFile } from "./static-files.ts";

export interface WebDirectories {
  /** In the data directory. The UI is off while it has no index page. */
  readonly installed: string;
  readonly shipped: string;
}

const contract: Route = {
  method: "GET",
  path: "/ui/*",
  summary: "The web UI.",
  isOpen: true,
  isPage: true,
  answers: {},
};

const securityHeaders = {
  "content-security-policy": [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "connect-src 'self'",
    "img-src 'self' blob: data:",
    "base-uri 'self'",
    "form-action 'none'",
    "frame-ancestors 'none'",
  ].join("; "),
  "referrer-policy": "same-origin",
};

/** Serves the web UI. Each request looks at the disk, so installing it needs no restart. */
export function serveWeb(app: FastifyInstance, { installed, shipped }: WebDirectories): void {
  const read = createFileReader();

  async function answer(request: FastifyRequest, reply: FastifyReply): Promise<FastifyReply> {
    reply.header("cache-control", "no-store");
    const root = await servedDirectory(installed, shipped);
    const index = await findFile(root, "index.html");
    if (request.originalUrl === "/") {
      const { pageHeaders, renderRootPage } = await import("../reference/page.ts");
      const page = renderRootPage(pathPrefix(request) || ".", index !== undefined);
      return reply.headers(pageHeaders).send(page);
    }
    if (index === undefined) throw notInstalled();
    const [path = ""] = request.url.split("?", 1);
    const depth = path.split("/").length - 3;
    if (depth < 0) return reply.redirect(`ui/${request.url.slice(path.length)}`);

    const { "*": name = "" } = request.params as { readonly "*"?: string };
    const file = await findFile(root, name);
    const isAsset = name.startsWith("assets/");
    if (file === undefined && isAsset) throw missingAsset();
    reply.headers(securityHeaders);
    if (file === undefined || file.path === index.path) {
      return reply.type(index.type).send(withBase(await readFile(index.path, "utf8"), depth));
    }
    const { body, headers } = await read(file, takesGzip(request.headers["accept-encoding"]));
    // The name of an asset contains the hash of its content.
    if (isAsset) reply.header("cache-control", "public, max-age=31536000, immutable");
    return reply
      .type(file.type)
      .headers({ ...headers, vary: "accept-encoding" })
      .send(body);
  }

  for (const url of ["/ui", "/ui/*"]) {
    app.route({ method: "GET", url, config: { contract }, handler: answer });
  }
}

/** A relative base leads back to `/ui/` from any page, whatever prefix a proxy has removed. */
function withBase(html: string, depth: number): string {
  return html.replace('<base href="./"', `<base href="${"../".repeat(depth) || "./"}"`);
}

/** Such a request is routed to `/ui`, which sends the root page. For others, `/` is no route. */
export function isBrowserAtRoot({ method, url, headers }: IncomingMessage): boolean {
  return url === "/" && method === "GET" && headers.accept?.startsWith("text/html") === true;
}

function notInstalled(): BlanketError {
  return new BlanketError(
    "ROUTE_UNKNOWN",
    "the web UI is not installed; run `blanket web install` on this node's machine, or see /docs for the REST API.",
  );
}

function missingAsset(): BlanketError {
  return new BlanketError("ROUTE_UNKNOWN", "the web UI has no such file; reload the page.");
}
