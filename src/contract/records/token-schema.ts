import Type from "typebox";

import { listOf } from "../schema/list-of.ts";
import { milliseconds, nodeId, text } from "./spec-schemas.ts";

const linkIssuer = Type.Union([
  Type.Object({ kind: Type.Literal("token"), id: text }),
  Type.Object({
    kind: Type.Literal("user"),
    node: nodeId,
    name: text,
    userId: Type.Integer(),
    isInPasswd: Type.Optional(Type.Literal(true)),
    hasLocalToken: Type.Optional(Type.Literal(true)),
  }),
]);

/** An access token as stored and as replicated to other nodes. */
export const accessToken = Type.Object({
  id: text,
  name: text,
  scope: Type.Union([Type.Literal("read"), Type.Literal("submit"), Type.Literal("admin")]),
  types: Type.Optional(listOf(text)),
  user: Type.Optional(text),
  account: Type.Optional(text),
  own: Type.Optional(Type.Literal(true)),
  maxPriority: Type.Optional(Type.Integer()),
  hash: text,
  createdAt: milliseconds,
  createdBy: text,
  expiresAt: Type.Optional(milliseconds),
  fromLink: Type.Optional(Type.Literal(true)),
  issuer: Type.Optional(linkIssuer),
  revoked: Type.Boolean(),
  signedOut: Type.Optional(Type.Literal(true)),
});

const { name, scope, types, own, maxPriority } = accessToken.properties;

/** What a task or a schedule keeps of the token that made it. */
export const rights = Type.Object({
  token: Type.Optional(text),
  name,
  scope,
  types,
  own,
  maxPriority,
});
