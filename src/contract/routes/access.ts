import { Type } from "typebox";

import { scopes, type Scope } from "../../core/access/scope.ts";
import type { Route } from "./route.ts";
import { Rfc3339 } from "./shared.ts";

const ScopeChoice = Type.Enum([...scopes] as Scope[], {
  description: "read looks; submit also submits and changes tasks; admin does everything.",
});

/** An access token as REST answers it: `TokenView` of core. */
const AccessToken = Type.Object(
  {
    id: Type.String({ examples: ["3f9a0c51d27be684"] }),
    name: Type.String({
      description: "What its holder is called in `submittedBy` and in the log.",
      examples: ["ci"],
    }),
    scope: ScopeChoice,
    createdAt: Rfc3339,
    createdBy: Type.String({ examples: ["local"] }),
    expiresAt: Type.Union([Rfc3339, Type.Null()], {
      description: "Null: good until it is removed.",
    }),
  },
  { title: "AccessToken" },
);

const untold = Type.Array(Type.String(), {
  description: "Nodes that have not confirmed it; they learn of it once they can be reached.",
  examples: [[]],
});

/** The body of `POST /token/`. */
export const NewTokenBody = Type.Object(
  {
    scope: ScopeChoice,
    name: Type.Optional(Type.String({ description: "Default: made from its id." })),
    expires: Type.Optional(
      Type.Union([Type.Number(), Type.String()], {
        description: 'How long it is good: seconds, or a text such as "30d". Default: for ever.',
      }),
    ),
  },
  {
    additionalProperties: false,
    title: "NewAccessToken",
    examples: [{ scope: "submit", name: "ci", expires: "30d" }],
  },
);

export const listAccessTokens = {
  method: "GET",
  path: "/token/",
  scope: "admin",
  summary: "Lists access tokens, without their secrets.",
  answers: { 200: Type.Array(AccessToken) },
} as const satisfies Route;

export const createAccessToken = {
  method: "POST",
  path: "/token/",
  scope: "admin",
  summary: "Makes an access token; its secret is told only now.",
  body: NewTokenBody,
  answers: {
    201: Type.Interface([AccessToken], {
      token: Type.String({
        description: "For `Authorization: Bearer`.",
        examples: ["blanket_access_…"],
      }),
      untold,
    }),
  },
  errors: ["CALLER_FOREIGN", "TOKEN_EXISTS", "QUEUE_FULL"],
} as const satisfies Route;

export const removeAccessToken = {
  method: "DELETE",
  path: "/token/:id",
  scope: "admin",
  summary: "Revokes an access token for good, at all nodes.",
  params: Type.Object({
    id: Type.String({
      description: "Its name, its id, or a beginning that no other id has.",
      examples: ["ci"],
    }),
  }),
  answers: { 200: Type.Interface([AccessToken], { untold }) },
  errors: ["CALLER_FOREIGN"],
} as const satisfies Route;
