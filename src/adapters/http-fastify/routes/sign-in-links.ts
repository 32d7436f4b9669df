import type { AddressInfo } from "node:net";

import type { FastifyInstance } from "fastify";

import { checkLink, createLink, redeemLink } from "../../../contract/routes/sign-in-links.ts";
import { linkCaller, linkRights } from "../../../core/access/sign-in-link.ts";
import type { LinkControl } from "../../../ports/control/access.ts";
import { hasLocalToken, submitterOf, tokenIdOf } from "../callers.ts";
import { serve, type RouteDeps } from "../serve.ts";
import type { TlsFiles } from "../tls.ts";
import { lanUrl, readMachine } from "../web/lan-address.ts";
import type { WebDirectories } from "../web/serve-web.ts";
import { findFile } from "../web/static-files.ts";

interface LinkOptions {
  readonly tls: TlsFiles | undefined;
  readonly web: WebDirectories;
  readonly webUrl?: string | undefined;
}

export function serveLinks(
  app: FastifyInstance,
  { control }: RouteDeps<LinkControl>,
  { tls, web, webUrl }: LinkOptions,
): void {
  serve(app, createLink, async (request, reply) => {
    const rights = linkRights(request.caller, request.actor);
    const caller = linkCaller(tokenIdOf(request), request.unixUser, hasLocalToken(request));
    const facts = {
      owner: rights.user,
      scope: rights.scope,
      nodeUrl: lanUrl(app.server.address() as AddressInfo, tls !== undefined, readMachine()),
      webUrl,
      webInstalled: (await findFile(web.installed, "index.html")) !== undefined,
    };
    const createdBy = submitterOf(request);
    const link = await control.createLink({ rights, createdBy, caller });
    reply.header("cache-control", "no-store");
    return reply.code(201).send({ ...link, ...facts });
  });
  serve(app, checkLink, ({ params }) => ({ usable: control.hasLink(params.id) }));
  serve(app, redeemLink, async ({ body }, reply) => {
    const { id, name, token } = await control.redeemLink(body.code);
    // The audit log takes the new token's id from `location`.
    reply.headers({ "cache-control": "no-store", location: `/token/${id}` });
    return reply.code(201).send({ name, token });
  });
}
