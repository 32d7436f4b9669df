import { once } from "node:events";
/** The REST routes that continue a large upload and check its size, on one real node. */
import { mkdirSync, mkdtempSync, statfsSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";

import { afterAll, beforeAll, expect, it } from "vitest";

import { eventually } from "../../support/eventually.ts";
import {
  beginUpload,
  blobPath,
  type Content,
  mib,
  randomContent,
  sha256Of,
} from "../../support/large-files.ts";
import { startTestNode, type TestNode } from "../../support/node.ts";

let node: TestNode;
let tooManyBytes: number;

beforeAll(async () => {
  const dataDirectory = mkdtempSync(join(tmpdir(), "blanket-node-"));
  mkdirSync(join(dataDirectory, "task-types"));
  for (const name of ["render", "convert"]) {
    const text = 'command = "true"\nallow_uploads = true';
    writeFileSync(join(dataDirectory, `task-types/${name}.toml`), text);
  }
  const { blocks, bsize } = statfsSync(dataDirectory);
  tooManyBytes = blocks * bsize + 1;
  const environment = { BLANKET_UPLOAD_BYTES_MAX: String(2 * tooManyBytes) };
  node = await startTestNode({ dataDirectory, environment });
});
afterAll(() => node?.dispose());

function caller(headers = {}) {
  async function call(method: string, path: string, body: string | Buffer) {
    const response = await fetch(node.url + path, { method, headers, body });
    return { status: response.status, ...(await response.json()) };
  }
  const post = (path: string, body: unknown) => call("POST", path, JSON.stringify(body));
  const missing = ({ sha256 }: Content) => post("/blob/missing", { blobs: [sha256] });
  return {
    post,
    missing,
    putFrom: ({ sha256, bytes }: Content, offset: number | string) =>
      call("PUT", `/blob/${sha256}?offset=${offset}`, bytes.subarray(Number(offset))),
    async breakAt(content: Content, sentBytes: number) {
      const upload = beginUpload(node.url, content, sentBytes, headers);
      await eventually("the beginning arrives", async () => {
        return (await missing(content)).received[content.sha256] === sentBytes;
      });
      upload.cut();
    },
  };
}
const admin = caller();

async function restrictedTo(type: string) {
  const { token } = await admin.post("/token/", { scope: "submit", types: [type] });
  return caller({ authorization: `Bearer ${token}` });
}

it("continues a broken upload from the byte that it reports", async () => {
  const content = randomContent();
  const { sha256, sizeBytes } = content;
  await admin.breakAt(content, 2 * mib);
  expect(await admin.missing(content)).toMatchObject({ missing: [sha256] });
  const early = await admin.post("/task/", { type: "render", uploads: [{ path: "a", sha256 }] });
  expect(early).toMatchObject({ code: "UPLOAD_INVALID" });
  expect(await admin.putFrom(content, sizeBytes - 10)).toMatchObject({
    code: "UPLOAD_INVALID",
    details: { receivedBytes: 2 * mib },
  });
  expect(await admin.putFrom(content, 2 * mib)).toEqual({ status: 200, sha256, sizeBytes });
  const { missing, received } = await admin.missing(content);
  expect([missing, received, sha256Of(blobPath(node, sha256))]).toEqual([[], {}, sha256]);
});

it("refuses a rest that does not fit the beginning, and forgets both", async () => {
  const content = randomContent();
  await admin.breakAt({ ...randomContent(), sha256: content.sha256 }, mib);
  expect(await admin.putFrom(content, mib)).toMatchObject({ code: "UPLOAD_INVALID" });
  await eventually("the beginning is gone", async () => {
    return !(content.sha256 in (await admin.missing(content)).received);
  });
  expect(await admin.putFrom(content, 0)).toMatchObject({ status: 200 });
});

it.each(["-1", "1.5", "end"])("refuses the offset %s", async (offset) => {
  expect(await admin.putFrom(randomContent(10), offset)).toMatchObject({ code: "QUERY_INVALID" });
});

it("refuses a body that is larger than the free disk space before it is sent", async () => {
  const put = request(`${node.url}/blob/${"0".repeat(64)}`, {
    method: "PUT",
    headers: { "content-length": tooManyBytes },
  });
  put.flushHeaders();
  const [response] = await once(put, "response");
  put.on("error", () => undefined);
  expect(await json(response)).toMatchObject({
    code: "UPLOAD_TOO_LARGE",
    details: { sizeBytes: tooManyBytes, freeBytes: expect.any(Number) },
  });
  put.destroy();
});

it("plans no copy on a single node, and says if the files do not fit", async () => {
  const plan = (sizeBytes: number) =>
    admin.post("/blob/copy", { blobs: [{ sha256: "0".repeat(64), sizeBytes }], type: "render" });
  expect(await plan(9 * mib)).toMatchObject({ status: 200, state: "done", node: null });
  expect(await plan(tooManyBytes)).toMatchObject({
    code: "UPLOAD_TOO_LARGE",
    details: { sizeBytes: tooManyBytes },
  });
});

it("hides an unfinished upload from a token of another type", async () => {
  const [render, convert] = [await restrictedTo("render"), await restrictedTo("convert")];
  for (const owner of [admin, render]) {
    const content = randomContent();
    const { sha256, sizeBytes } = content;
    await owner.breakAt(content, sizeBytes - 10);
    expect((await convert.missing(content)).received).toEqual({});
    expect(await convert.putFrom(content, sizeBytes - 10)).toMatchObject({
      code: "UPLOAD_INVALID",
      details: { receivedBytes: 0 },
    });
    // The refusal subtracts what the caller has sent already.
    const blobs = [{ sha256, sizeBytes: tooManyBytes }];
    expect((await convert.post("/blob/copy", { blobs })).details.sizeBytes).toBe(tooManyBytes);
    expect(await owner.putFrom(content, sizeBytes - 10)).toMatchObject({ status: 200 });
    expect((await convert.missing(content)).missing).toEqual([sha256]);
  }
  const foreign = await convert.post("/blob/copy", { blobs: [], type: "render" });
  expect(foreign).toMatchObject({ status: 403 });
});
