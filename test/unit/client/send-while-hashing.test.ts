/**
 * Goal: a large upload is sent while it is being hashed, and neither hides the other's failure.
 * Method: contents in memory whose reading a test can hold up, and a double of the node.
 */
import { hash } from "node:crypto";
import { buffer } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";

import { expect, test } from "vitest";

import { sendWhileHashing } from "../../../src/client/uploads/send-while-hashing.ts";
import { BlanketError } from "../../../src/core/errors.ts";
import { limits } from "../../../src/core/limits.ts";

function contentOf(
  letter: string,
  { sizeBytes = limits.largeBytes, waitFor = Promise.resolve() } = {},
) {
  const bytes = Buffer.alloc(sizeBytes, letter);
  async function* read() {
    await waitFor;
    yield bytes;
  }
  const upload = { path: letter };
  return { upload, sizeBytes, files: new Map(), layout: letter, read, id: hash("sha256", bytes) };
}

function createNode() {
  const stored: string[] = [];
  const firstPut = Promise.withResolvers<void>();
  return {
    stored,
    firstPut: firstPut.promise,
    missingBlobs: async (hashes) => ({
      missing: hashes.filter((one) => !stored.includes(one)),
      received: {},
    }),
    copyBlobs: async () => ({ state: "done", node: null }),
    async putBlob(blob) {
      stored.push(hash("sha256", await buffer(blob.read(0))));
      firstPut.resolve();
    },
  };
}

test("the first content reaches the node before the last one is read", async () => {
  const node = createNode();
  const contents = [contentOf("a"), contentOf("b", { waitFor: node.firstPut })];
  const hashed = await sendWhileHashing(node, contents, {}, {});
  expect(hashed.map(({ sha256 }) => sha256)).toEqual(contents.map(({ id }) => id));
  expect(node.stored).toEqual([contents[0].id]);
});

test("a content that the cluster has is not sent", async () => {
  const node = createNode();
  const [known, fresh] = [contentOf("a"), contentOf("b")];
  node.stored.push(known.id);
  await sendWhileHashing(node, [known, fresh, contentOf("c", { waitFor: node.firstPut })], {}, {});
  expect(node.stored).toEqual([known.id, fresh.id]);
});

test("nothing is sent early if little is left to hash", async () => {
  const node = createNode();
  await sendWhileHashing(node, [contentOf("a"), contentOf("b", { sizeBytes: 10 })], {}, {});
  expect(node.stored).toEqual([]);
});

test("a refusal by the node ends the hashing", async () => {
  const refusal = new BlanketError("UPLOAD_TOO_LARGE", "no room");
  const node = { ...createNode(), copyBlobs: () => Promise.reject(refusal) };
  async function* endless() {
    for (;;) yield await setImmediate(new Uint8Array(1));
  }
  const contents = [contentOf("a"), { ...contentOf("b"), read: endless }];
  await expect(sendWhileHashing(node, contents, {}, {})).rejects.toBe(refusal);
});

test("a file that cannot be read ends the sending", async () => {
  const [node, sending] = [createNode(), Promise.withResolvers<void>()];
  const unreadable = new Error("EIO");
  const first = contentOf("a");
  let reads = 0;
  async function* endlessWhenSent() {
    if (reads++ === 0) return yield* first.read();
    sending.resolve();
    for (;;) yield await setImmediate(new Uint8Array(1));
  }
  const waitFor = sending.promise.then(() => Promise.reject(unreadable));
  const contents = [{ ...first, read: endlessWhenSent }, contentOf("b", { waitFor })];
  await expect(sendWhileHashing(node, contents, {}, {})).rejects.toBe(unreadable);
});
