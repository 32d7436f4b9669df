import { buffer } from "node:stream/consumers";
import { setImmediate } from "node:timers/promises";
import { gunzipSync } from "node:zlib";

import { type DataFile, type Manifest, parseManifest } from "../../core/data/manifest.ts";
import type { DataVersionView } from "../../core/data/view.ts";
import { assert, BlanketError, orUndefined } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { parseDataReference, referenceText } from "../../core/spec/data-use.ts";
import { apiOf } from "../api/call.ts";
import { endpoint } from "../api/endpoint.ts";
import type { Observer } from "../api/observer.ts";
import { hasCode } from "../failures.ts";
import { createPatience } from "../files/patience.ts";
import type { Http } from "../http.ts";
import { sha256Of } from "./hash.ts";

export interface FetchedVersion {
  readonly version: DataVersionView;
  readonly manifest: Manifest;
}

/** The node is silent while it gets the manifest from another, and reads it. */
export const patientRead = { timeoutMs: 120_000 } as const;

/** The version that is named, or else the newest, with its verified manifest. */
export async function fetchVersion(
  http: Http,
  reference: string,
  observer: Observer,
): Promise<FetchedVersion> {
  parseDataReference(reference);
  const [version] = (await apiOf(http)("GET /data/:name", { name: reference })).versions;
  assert(version !== undefined, `the node lists no version of ${reference}`);
  const name = referenceText(version);
  const packed = await fetchManifest(http, name, observer);
  const text = orUndefined(() => gunzipSync(packed, { maxOutputLength: limits.manifestBytesMax }));
  if (text === undefined || sha256Of(text) !== version.digest) {
    const message = `the list of the files of ${name} arrived damaged; try again, or choose another node with -u.`;
    throw new BlanketError("DOWNLOAD_FAILED", message);
  }
  const pause = () => setImmediate(undefined, { signal: observer.signal });
  return { version, manifest: await parseManifest(text, pause) };
}

async function fetchManifest(http: Http, name: string, observer: Observer): Promise<Buffer> {
  const retry = createPatience("the download", observer);
  const request = { ...endpoint("GET /data/:name/manifest", { name }), ...patientRead };
  for (;;) {
    try {
      return await buffer(await http.open(request));
    } catch (error) {
      if (hasCode(error, "NODE_AWAY")) throw error;
      await retry(error);
    }
  }
}

export function filesOf(manifest: Manifest): Iterable<DataFile> {
  return {
    *[Symbol.iterator]() {
      for (let index = 0; index < manifest.length; index += 1) yield manifest.at(index);
    },
  };
}
