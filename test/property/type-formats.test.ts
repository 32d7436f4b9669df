/**
 * Goal: JSON and MessagePack types read as other decoders read them, survive the conversion to
 * TOML, and never throw.
 * Method: random documents, whole and with one byte changed.
 */
import * as fc from "fast-check";
import { stringify } from "smol-toml";
import { expect, test } from "vitest";

import { parseDocument } from "../../src/config/task-type/type-format.ts";
import { pack } from "../../src/contract/records/message-pack.ts";

const text = fc.oneof(fc.string({ unit: "binary" }), fc.string({ unit: "binary-ascii" }));
const key = text.filter((each) => each !== "__proto__" && each !== "constructor");
const number = fc.oneof(
  fc.integer(),
  fc.maxSafeInteger(),
  fc.integer().map((it) => it + 0.5),
);
const { table } = fc.letrec((tie) => ({
  table: fc.dictionary(key, tie("value"), { maxKeys: 4, noNullPrototype: true }),
  value: fc.oneof(
    { maxDepth: 3 },
    text,
    number,
    fc.boolean(),
    fc.array(tie("value"), { maxLength: 3 }),
    tie("table"),
  ),
}));

const encoders = {
  json: (document: object) => Buffer.from(JSON.stringify(document, undefined, 1)),
  msgpack: (document: object) => Buffer.from(pack(document)),
};

test.each(["json", "msgpack"] as const)("%s reads back, also through TOML", async (format) => {
  await fc.assert(
    fc.property(table, (document) => {
      for (const read of [
        parseDocument(format, encoders[format](document)),
        parseDocument("toml", Buffer.from(stringify(document))),
      ]) {
        expect(read.kind === "document" ? read.document : read).toEqual(document);
      }
    }),
  );
});

test.each(["json", "msgpack"] as const)("damaged %s is a problem or a document", async (format) => {
  await fc.assert(
    fc.property(table, fc.nat(), fc.nat(255), (document, at, byte) => {
      const bytes = encoders[format](document);
      bytes[at % bytes.length] = byte;
      const read = parseDocument(format, bytes);
      expect(read.kind === "problem" ? read.problem.message : "ok").not.toBe("");
      if (format === "json" && read.kind === "document") JSON.parse(bytes.toString());
    }),
  );
});
