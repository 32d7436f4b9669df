/**
 * Goal: no byte of a value is written, everything else is, and the chunking makes no difference.
 * Method: fast-check against a naive model, over a small alphabet so that values often overlap.
 */
import { spawnSync } from "node:child_process";

import {
  array,
  assert,
  constant,
  constantFrom,
  nat,
  oneof,
  property,
  string,
  tuple,
} from "fast-check";
import { expect, test } from "vitest";

import {
  createMasker,
  formsToMask,
  maskText,
  withoutRestOfValue,
} from "../../../../src/core/log/masker.ts";
import { needs } from "../../../support/needs.ts";

const unit = constantFrom("a", "a", "b", "\n", "é");
const values = array(string({ unit, maxLength: 5 }), { maxLength: 4 });
const output = string({ unit, maxLength: 60, size: "max" });

function model(text: string, secrets: string[]) {
  let [result, maskedTo] = ["", 0];
  for (let at = 0; at < text.length; at += 1) {
    const lengths = secrets.filter((value) => text.startsWith(value, at)).map((s) => s.length);
    const length = Math.max(0, ...lengths);
    if (at >= maskedTo) result += length > 0 ? "***" : text[at];
    maskedTo = Math.max(maskedTo, at + length);
  }
  return result;
}

/** Values that are long enough to be found by samples, in text that is made of their parts. */
const withLongValues = array(string({ unit, minLength: 6, maxLength: 45, size: "max" }), {
  minLength: 1,
  maxLength: 3,
}).chain((secrets) => {
  const whole = constantFrom(...secrets);
  const start = tuple(whole, nat(45)).map(([value, length]) => value.slice(0, length));
  const filler = nat(40).map((length) => "z".repeat(length));
  const text = array(oneof(whole, start, filler)).map((parts) => parts.join(""));
  return tuple(constant(secrets), text);
});
const cases = oneof(tuple(values, output), withLongValues);

test("any chunking gives the result of the model", async () => {
  await assert(
    property(cases, array(oneof(nat(7), nat(80))), ([secrets, text], sizes) => {
      const masker = createMasker(secrets);
      const bytes = Buffer.from(text);
      const parts = [];
      let at = 0;
      for (const size of [...sizes, bytes.length]) {
        const chunk = Buffer.from(bytes.subarray(at, (at += size)));
        parts.push(masker.push(chunk));
        chunk.fill(0);
      }
      expect(Buffer.concat([...parts, masker.end()]).toString()).toBe(model(text, secrets));
      expect(maskText(text, secrets)).toBe(model(text, secrets));
    }),
  );
});

test("only a tail that could begin a value is held back", async () => {
  await assert(
    property(cases, ([secrets, text]) => {
      const masker = createMasker(secrets);
      masker.push(Buffer.from(text));
      const rest = Buffer.from(masker.end()).toString();
      const tails = Array.from(text, (_, at) => text.slice(at));
      const tail = tails.find((each) => secrets.some((s) => s !== each && s.startsWith(each)));
      if (tail === undefined) expect(rest).toBe("");
      else expect(rest.replaceAll("***", "x").length).toBeLessThanOrEqual(tail.length);
    }),
  );
});

test("a terminal shows at most a quarter of a value that comes slowly", () => {
  const masker = createMasker(["hf_0123456789abcdef"]);
  const type = (text: string) =>
    Buffer.concat([masker.push(Buffer.from(text)), masker.releaseShortTail()]).toString();
  const shown = ["h", "i ", "h", "f_0", "1", "23456789abcdef", " h"].map(type);
  expect(shown).toEqual(["h", "i ", "h", "f_0", "", "***", " h"]);
});

test.each([
  ["x abcdef y", ["abcd", "cdef"], "x *** y"],
  ["abab", ["ab"], "******"],
  ["abc abcd", ["bc", "abcd"], "a*** ***"],
  ["\uFEFFone\ntwo one", ["one\ntwo", ""], "\uFEFF*** one"],
])("%j with %j", (text, secrets, masked) => {
  expect(maskText(text, secrets)).toBe(masked);
});

test.each([
  ["89abcdef and more", "*** and more"],
  ["f and more", "f and more"],
  ["", ""],
])("a stream that lost its start and goes on with %j", (text, shown) => {
  const rest = withoutRestOfValue(Buffer.from(text), ["cdef", "hf_0123456789abcdef"]);
  expect(Buffer.from(rest).toString()).toBe(shown);
});

test.each([
  ["line1XYZZY\nline2XYZZY\n", 'echo $VALUE; echo "$VALUE" | head -1; set -x; : "$VALUE"'],
  ["it's  XYZZY", 'echo $VALUE; set -x; : "$VALUE"'],
])("ordinary shell use does not reveal %j", (value, script) => {
  needs("bash");
  const { stdout, stderr } = spawnSync("bash", ["-c", script], {
    env: { PATH: process.env["PATH"], VALUE: value },
    encoding: "utf8",
  });
  expect(stdout + stderr).toContain("XYZZY");
  expect(maskText(stdout + stderr, formsToMask(value))).not.toContain("XYZZY");
});

test("a program that parses or quotes a secret does not reveal it", () => {
  const keys = { client_secret: "oneXYZZY1", private_key: "twoXYZZY2\nthreeXYZZY3" };
  const account = JSON.stringify({ type: "service_account", web: keys }, null, 2);
  const printed = `service_account ${Object.values(keys).join(" ")} ${JSON.stringify(keys)}`;
  const shown = maskText(printed, formsToMask(account));
  expect(shown).toContain("service_account");
  expect(shown).not.toContain("XYZZY");
  const password = String.raw`a"b\XYZZY`;
  expect(maskText(JSON.stringify(password), formsToMask(password))).toBe('"***"');
});

test("a secret is masked in a URL, however it is encoded", () => {
  const value = "XYZZY/é b*~(c)+@";
  const urls = [
    encodeURIComponent(value),
    new URLSearchParams({ "": value }).toString().slice(1),
    "XYZZY/%C3%A9%20b%2A~%28c%29%2B%40",
    "XYZZY%2F%C3%A9%20b%2A~%28c%29%2B%40",
    "XYZZY%2F%C3%A9+b%2A~%28c%29%2B%40",
    "XYZZY%2f%c3%a9+b%2a~%28c%29%2b%40",
  ];
  for (const url of urls) expect(maskText(`?key=${url}&`, formsToMask(value))).toBe("?key=***&");
});

test("base64 keeps less than a byte at each end of a secret, whatever surrounds it", async () => {
  const secrets = string({ unit: constantFrom("a", "Z", "?", "é", "7"), minLength: 5 });
  await assert(
    property(string(), secrets, string(), (before, value, after) => {
      const encoded = Buffer.from(before + value + after).toString("base64");
      const left = maskText(encoded, formsToMask(value)).replaceAll(/[*=]/g, "");
      expect(left.length).toBeLessThanOrEqual(Math.ceil(((before + after).length * 4) / 3) + 2);
    }),
    { seed: 1 },
  );
});

test("a long secret is masked in the lines of the base64 command", () => {
  const value = "github_pat_0123456789".repeat(5);
  const wrapped = btoa(value).replace(/.{76}/, "$&\n");
  expect(maskText(wrapped, formsToMask(value))).toBe("***\n***");
});

test("a JSON secret is masked after a shell has removed its quotes", () => {
  expect(maskText("{pin: XYZZY}\n", formsToMask('{"pin": "XYZZY"}'))).toBe("***\n");
});
