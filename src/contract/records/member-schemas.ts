import Type from "typebox";

import { count, milliseconds, namedTexts, nodeId, text, texts } from "./task-schemas.ts";

const member = Type.Object({
  id: nodeId,
  boot: count,
  incarnation: count,
  name: text,
  addresses: texts,
  groups: Type.Immutable(Type.Array(Type.Object({ tags: texts, slots: count }))),
  types: namedTexts,
  cordoned: Type.Boolean(),
  syncing: Type.Boolean(),
  version: text,
  results: Type.Optional(text),
  storeless: Type.Optional(Type.Boolean()),
});

/** What rides on whatever a node has to say about members. */
export const vitals = Type.Object({
  free: count,
  clock: milliseconds,
  load: Type.Immutable(Type.Array(Type.Number())),
  disk: Type.Object({ freeBytes: Type.Number(), totalBytes: Type.Number() }),
  root: text,
  tokens: Type.Optional(text),
  told: Type.Optional(Type.Object({ boot: count, number: count })),
});

/** Something heard about a member; also how the address book keeps it. */
export const memberUpdate = Type.Object({
  status: Type.Union([
    Type.Literal("alive"),
    Type.Literal("suspect"),
    Type.Literal("dead"),
    Type.Literal("left"),
    Type.Literal("retired"),
  ]),
  member,
  by: Type.Optional(Type.Immutable(Type.Array(nodeId))),
});

const rumours = Type.Immutable(Type.Array(memberUpdate));

/** What nodes tell each other about who is there; one row a kind. */
export const memberMessage = Type.Union([
  Type.Object({ kind: Type.Literal("hello"), nonce: text, member, rumours }),
  Type.Object({ kind: Type.Literal("ping"), number: count, rumours }),
  Type.Object({ kind: Type.Literal("pong"), number: count, rumours }),
  Type.Object({ kind: Type.Literal("ping-for"), number: count, target: nodeId }),
  Type.Object({ kind: Type.Literal("heard"), number: count, target: nodeId }),
  Type.Object({ kind: Type.Literal("unheard"), number: count, target: nodeId }),
  Type.Object({ kind: Type.Literal("rumours"), rumours }),
  Type.Object({ kind: Type.Literal("disowned"), nonce: text }),
]);
