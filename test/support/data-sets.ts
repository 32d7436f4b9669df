import { hash } from "node:crypto";
import { Readable } from "node:stream";
import { gzipSync } from "node:zlib";

import type { Actor } from "../../src/core/access/owner.ts";
import { encodeFrames } from "../../src/core/data/frames.ts";
import { manifestHeader, manifestLine } from "../../src/core/data/manifest.ts";
import type { PutState } from "../../src/core/data/view.ts";
import { eachWanted, type Wanted } from "../../src/core/data/wanted.ts";
import { parseDataReference } from "../../src/core/spec/data-use.ts";
import type { Control } from "../../src/ports/control/control.ts";

/** Content by path. A path that ends with `/` is an empty directory, and `.sh` is executable. */
export type Contents = Readonly<Record<string, string | Buffer>>;

/** A version as its client has it. */
export function versionOf(contents: Contents) {
  const files = Object.keys(contents)
    .toSorted()
    .map((path) => {
      const bytes = Buffer.from(contents[path]);
      const isExecutable = path.endsWith(".sh");
      return { path, bytes, sizeBytes: bytes.length, isExecutable, sha256: hash("sha256", bytes) };
    });
  const text = Buffer.from(manifestHeader + files.map(manifestLine).join(""));
  const packed = gzipSync(text);
  async function* frames(wanted: Wanted) {
    for (const { index, offset } of eachWanted(wanted, files.length)) {
      const { sha256, bytes } = files[index];
      yield { sha256, offset, length: bytes.length - offset, chunks: [bytes.subarray(offset)] };
    }
  }
  return {
    files,
    text,
    packed,
    digest: hash("sha256", text),
    manifest: hash("sha256", packed),
    frames: (wanted: Wanted) => encodeFrames(frames(wanted)),
  };
}

/** Puts a version through a node's API. `sentBytes` is what the node has asked the client for. */
export async function putData(
  control: Control,
  name: string,
  contents: Contents,
  { actor = { owner: "test" }, shared }: { actor?: Actor; shared?: boolean } = {},
): Promise<Extract<PutState, { state: "done" }> & { readonly sentBytes: number }> {
  const { packed, manifest, frames } = versionOf(contents);
  await control.upload(Readable.from([packed]));
  const request = { ...parseDataReference(name), manifest, shared };
  let sentBytes = 0;
  for (;;) {
    const state = await control.putData(actor, request);
    if (state.state === "done") return { ...state, sentBytes };
    if (state.state !== "sending") continue;
    sentBytes ||= state.missingBytes;
    await control.sendData(actor, request, frames(state.wanted));
  }
}

/** Puts a version through the REST API of a real node. */
export async function putDataAt(url: string, name: string, contents: Contents): Promise<void> {
  const { packed, manifest, frames } = versionOf(contents);
  async function send(method: string, path: string, body: string | Buffer): Promise<PutState> {
    const type = typeof body === "string" ? "json" : "octet-stream";
    const headers = { "content-type": `application/${type}` };
    const answer = await fetch(url + path, { method, headers, body });
    if (!answer.ok) throw new Error(`${path}: ${answer.status} ${await answer.text()}`);
    return (await answer.json()) as PutState;
  }
  await send("PUT", `/blob/${manifest}`, packed);
  for (;;) {
    const state = await send("POST", `/data/${name}/upload`, JSON.stringify({ manifest }));
    if (state.state === "done") return;
    if (state.state !== "sending") continue;
    const bytes = Buffer.concat(await Array.fromAsync(frames(state.wanted)));
    await send("PUT", `/data/${name}/upload/${manifest}`, bytes);
  }
}
