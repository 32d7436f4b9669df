import { isUtf8 } from "node:buffer";

import { nameParts } from "../core/file-name.ts";

/** The longest UTF-8 sequence, and all shorter ones. */
const sequenceLengths = [1, 2, 3, 4];

/** Decodes a name or path without loss; see `core/file-name.ts`. */
export function nameOf(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString();
  let name = "";
  for (let at = 0; at < bytes.length;) {
    const rest = bytes.subarray(at);
    const length = sequenceLengths.find((each) => isUtf8(rest.subarray(0, each)));
    name +=
      length === undefined ? `\0${rest.toString("hex", 0, 1)}` : rest.toString("utf8", 0, length);
    at += length ?? 1;
  }
  return name;
}

/** The inverse of `nameOf`. */
export function bytesOf(name: string): Buffer {
  if (!name.includes("\0")) return Buffer.from(name);
  return Buffer.concat(
    nameParts(name).map((part, index) => Buffer.from(part, index % 2 === 0 ? "utf8" : "hex")),
  );
}
