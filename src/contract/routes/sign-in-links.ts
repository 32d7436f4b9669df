import { Type } from "typebox";

import { scopes, type Scope } from "../../core/access/scope.ts";
import type { Route } from "../rest/route.ts";
import { Rfc3339 } from "./shared.ts";

const id = Type.String({
  description: "The link's id, which grants nothing.",
  examples: ["3f9a0c51d27be684"],
});

const code = Type.String({
  maxLength: 256,
  description: "The link's secret. A browser signs in at `/ui/#link=CODE`.",
  examples: ["7d3f0c51d27be684e4472270a216f338"],
});

export const createLink = {
  method: "POST",
  path: "/token/link",
  scope: "admin",
  isForLogins: true,
  refusesAnybody: true,
  summary: "Create a sign-in link with the caller's own rights, for one use on this node.",
  // A field that asks for fewer rights must be refused, not ignored.
  body: Type.Object({}, { additionalProperties: false, examples: [{}] }),
  answers: {
    201: Type.Object({
      id,
      code,
      expiresAt: Rfc3339,
      tokenExpiresAt: Rfc3339,
      owner: Type.String({ description: "The owner of the token's tasks.", examples: ["ada"] }),
      scope: Type.Enum([...scopes] as Scope[]),
      nodeUrl: Type.String({
        description: "This node's address on its network, or on loopback if it has no other.",
        examples: ["http://192.168.1.20:8773"],
      }),
      webUrl: Type.Optional(
        Type.String({ description: "The setting `web_url`, which may lead to another node." }),
      ),
      webInstalled: Type.Boolean({ description: "Whether this node serves the web UI." }),
    }),
  },
  errors: ["QUEUE_FULL", "FEATURE_UNSUPPORTED", "NOT_ISOLATED"],
} as const satisfies Route;

export const checkLink = {
  method: "GET",
  path: "/token/link/:id",
  isOpen: true,
  summary: "Check whether a sign-in link works at this address, without using it.",
  params: Type.Object({ id }),
  answers: { 200: Type.Object({ usable: Type.Boolean() }) },
} as const satisfies Route;

export const redeemLink = {
  method: "POST",
  path: "/token/redeem",
  isOpen: true,
  summary: "Exchange the code of a sign-in link for an access token.",
  body: Type.Object({ code }, { additionalProperties: false }),
  answers: {
    201: Type.Object({
      name: Type.String({ examples: ["web-e4472270"] }),
      token: Type.String({
        description: "The secret. Send it as `Authorization: Bearer SECRET`.",
        examples: ["blanket_access_…"],
      }),
    }),
  },
  errors: ["LINK_INVALID", "QUEUE_FULL", "FEATURE_UNSUPPORTED", "NOT_ISOLATED"],
} as const satisfies Route;
