/**
 * Goal: a cluster's id follows from its secret and gives nothing of it away, and a damaged
 * `cluster.json` is noticed. Method: examples, and every kind of damage to one file.
 */
import { expect, test } from "vitest";

import {
  clusterOf,
  formatClusterFile,
  parseClusterFile,
  parseSecret,
} from "../../../../src/contract/config/cluster.ts";
import { hexOf } from "../../../../src/core/ids.ts";
import { sha256 } from "../../../../src/node/sha256.ts";

const secret = Uint8Array.from({ length: 32 }, (_byte, index) => index);
const kept = { ...clusterOf(sha256, secret), seeds: ["/ip4/10.0.0.1/tcp/8774"] };
const text = formatClusterFile(kept);

test("the same secret is the same cluster, another one is another", () => {
  expect(clusterOf(sha256, secret).id).toBe(kept.id);
  expect(kept.id).toMatch(/^[0-9a-f]{32}$/);
  expect(clusterOf(sha256, secret.toReversed()).id).not.toBe(kept.id);
  expect(hexOf(secret)).not.toContain(kept.id.slice(0, 4));
});

test("a secret is 64 hexadecimal digits, with space around them or none", () => {
  expect(parseSecret(` ${hexOf(secret).toUpperCase()}\n`)).toEqual(secret);
  for (const wrong of ["", "00", hexOf(secret).slice(1), `${hexOf(secret)}0`, "x".repeat(64)]) {
    expect(parseSecret(wrong)).toBeUndefined();
  }
});

test("cluster.json keeps a cluster with its seeds", () => {
  expect(parseClusterFile(sha256, text)).toEqual(kept);
});

test.each([
  ["", ""],
  ["no object", "7"],
  ["half of it", text.slice(0, 60)],
  ["another secret", text.replace("0001", "0002")],
  ["another id", text.replace(kept.id, "0".repeat(32))],
  ["no secret", text.replace("secret", "secrets")],
  ["seeds that are none", text.replace('"/ip4/10.0.0.1/tcp/8774"', "8774")],
])("a file with %s is damaged", (_what, damaged) => {
  expect(parseClusterFile(sha256, damaged)).toBeUndefined();
});
