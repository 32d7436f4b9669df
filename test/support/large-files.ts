import { execFileSync } from "node:child_process";
import { hash, randomBytes } from "node:crypto";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";

import { eventually } from "./eventually.ts";
import type { TestNode } from "./node.ts";

export const mib = 1024 * 1024;

export interface Content {
  readonly bytes: Buffer;
  readonly sha256: string;
  readonly sizeBytes: number;
}

/** New content that does not compress. By default it is just above `limits.largeBytes`. */
export function randomContent(sizeBytes = 9 * mib): Content {
  const bytes = randomBytes(sizeBytes);
  return { bytes, sha256: hash("sha256", bytes), sizeBytes };
}

export function sha256Of(path: string): string {
  return hash("sha256", readFileSync(path));
}

export function blobPath({ dataDirectory }: Pick<TestNode, "dataDirectory">, sha256: string) {
  return join(dataDirectory, "blobs", sha256.slice(0, 2), sha256);
}

/** Changes the first byte of a file, and keeps its size, inode and exact modification time. */
export async function changeInPlace(path: string): Promise<void> {
  const { mtimeNs, ctimeMs } = statSync(path, { bigint: true });
  // File times are coarse, and the change must get a later one than whatever has seen the file.
  const later = Math.max(Date.now(), Number(ctimeMs)) + 20;
  await eventually("the file system's clock moves", () => Date.now() > later);
  writeFileSync(path, Uint8Array.of(~(readFileSync(path)[0] ?? 0)), { flag: "r+" });
  const seconds = String(mtimeNs).replace(/\d{9}$/, ".$&");
  execFileSync("touch", ["-m", "-d", `@${seconds}`, path]);
}

/** Sends the beginning of a blob, and leaves the request open. */
export function beginUpload(url: string, content: Content, sentBytes: number, headers = {}) {
  const put = request(`${url}/blob/${content.sha256}`, {
    method: "PUT",
    headers: { "content-length": content.sizeBytes, ...headers },
  });
  put.on("error", () => undefined).on("response", (response) => response.resume());
  put.write(content.bytes.subarray(0, sentBytes));
  return {
    finish: () => void put.end(content.bytes.subarray(sentBytes)),
    cut: () => void put.destroy(),
  };
}
