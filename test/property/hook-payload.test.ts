/**
 * Goal: a hook reads exactly the value that was sent, or says why it does not.
 * Method: random values under random keys, as JSON and as forms, and payloads that lack them.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";

import { readPayload } from "../../src/core/hook/payload.ts";

function read(body: string, keys: object) {
  const hook = { name: "push", verify: "github", match: {}, variables: {}, ...keys };
  return readPayload(hook, { headers: {}, body: Buffer.from(body) });
}

const text = fc.string({ unit: fc.constantFrom(..."a01~/+%&= é\n\"'$\\".split(""), "🦦") });
const scalar = fc.oneof(
  text.map((value) => [JSON.stringify(value), value]),
  fc
    .oneof(fc.bigInt(), fc.boolean(), fc.constantFrom("1.10", "1e999"))
    .map((n) => [`${n}`, `${n}`]),
);
const path = fc.array(fc.oneof(text, fc.constantFrom(1, "__proto__", "length")), { minLength: 1 });

const part = (name: string, value: string) =>
  `--a.b\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${value}\r\n`;
const encodings = [
  (payload: string) => payload,
  (payload: string) => new URLSearchParams({ payload }).toString(),
  (payload: string) => `${part("payload", payload)}--a.b--\r\n`,
];

test("a value arrives as it was written, and matches only itself", async () => {
  await fc.assert(
    fc.property(path, scalar, fc.constantFrom(...encodings), (keys, [source, value], encode) => {
      const payload = keys.reduceRight(
        (inner, key) => (key === 1 ? `[null, ${inner}]` : `{${JSON.stringify(key)}: ${inner}}`),
        source,
      );
      const body = encode(payload);
      const tokens = keys.map((key) => `${key}`.replaceAll("~", "~0").replaceAll("/", "~1"));
      const pointer = `/${tokens.join("/")}`;
      const hook = { match: { [pointer]: ["other", value] }, variables: { A: pointer } };
      expect(read(body, hook)).toEqual({ kind: "task", environment: { A: value }, unset: [] });
      expect(read(body, { match: { [pointer]: [`${value}0`] } }).kind).toBe("ignored");
      expect(read(body, { matchNot: { [pointer]: [value] } }).kind).toBe("ignored");
    }),
  );
});

test.each([
  "/no",
  "/nil",
  "/nil/id",
  "/list/length",
  "/list/00",
  "/list/-",
  "/list/0/0",
  "/valueOf",
])("%s is missing", (pointer) => {
  const body = '{"nil": null, "list": [12]}';
  expect(read(body, { variables: { A: pointer } }).unset).toEqual(["A"]);
  expect(read(body, { match: { [pointer]: [""] } }).reason).toContain("is missing");
});

test.each([
  ['{"a": {}}', "ENVIRONMENT_INVALID"],
  ['{"a": "\\u0000"}', "ENVIRONMENT_INVALID"],
  ['{"a": "\\ud800"}', "ENVIRONMENT_INVALID"],
  ["a=1", "BODY_MALFORMED"],
  ["payload=%ff", "BODY_MALFORMED"],
  [`${part("payload2", "{}")}--a.b--`, "BODY_MALFORMED"],
  [`${part("payload", "{}")}${part("payload", "{}")}--a.b--`, "BODY_MALFORMED"],
  [part("payload", "{}"), "BODY_MALFORMED"],
  ["", "BODY_MALFORMED"],
])("%j is refused only if a pointer reads it", (body, code) => {
  expect(() => read(body, { variables: { A: "/a" } })).toThrow(expect.objectContaining({ code }));
  expect(read(body, {}).kind).toBe("task");
});
