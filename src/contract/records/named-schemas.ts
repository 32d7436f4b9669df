import Type from "typebox";

// The values of named records, as stored and sent: do not rename their fields.

const text = Type.String();

const changed = { updatedAt: Type.Number(), updatedBy: text };

const secret = Type.Object({ value: Type.Object({ keyId: text, data: text }), ...changed });

export const named = Type.Object({ kind: text, name: text, secret: Type.Optional(secret) });
