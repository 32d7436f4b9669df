import { expect, test } from "vitest";

import { createNodeCipher } from "../../../src/adapters/cipher-node/cipher-node.ts";
import { createSeededRandom } from "../../doubles/seeded-random.ts";

const cipherWith = (...secrets: string[]) =>
  createNodeCipher({ random: createSeededRandom(1) }, () => secrets);

test("decrypts with a former secret, and encrypts with the first", () => {
  const encrypted = cipherWith("old").encrypt("KEY", "grüße\n");
  const rotated = cipherWith("new", "old");
  expect(rotated.decrypt("KEY", encrypted)).toBe("grüße\n");
  expect(cipherWith("old").decrypt("KEY", rotated.encrypt("KEY", "x"))).toBeUndefined();
});

test("rejects another label, and changed or truncated data", () => {
  const cipher = cipherWith("a");
  const { keyId, data } = cipher.encrypt("KEY", "hunter2");
  expect(cipher.decrypt("OTHER", { keyId, data })).toBeUndefined();
  const flipped = `${data.slice(0, 17)}${data[17] === "A" ? "B" : "A"}${data.slice(18)}`;
  for (const damaged of [flipped, data.slice(0, 20), ""]) {
    expect(cipher.decrypt("KEY", { keyId, data: damaged })).toBeUndefined();
  }
});

test("reads a value that was stored earlier", () => {
  const stored = {
    keyId: "9f1674766d1f27f3",
    data: "PFqbuW0lIxnSypWOcdNx+Tzih59jhYIe83gVnmoRH8JmPtc=",
  };
  expect(cipherWith("a").decrypt("KEY", stored)).toBe("hunter2");
});
