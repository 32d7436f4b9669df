import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";

import { joined } from "./bytes.ts";

export interface DecodedText {
  /** Empty if there is a problem. */
  readonly text: string;
  /** Completes a sentence about the file: "… is not valid UTF-8 …". */
  readonly problem?: string;
}

/** Decodes the next chunk of a stream. Do not call it again after a problem. */
export type ChunkDecoder = (chunk: Uint8Array, isLast: boolean) => DecodedText;

/** Without a byte order mark, UTF-16 is often valid UTF-8 that has a NUL beside each letter. */
export const nulProblem =
  "has NUL bytes, and may be UTF-32, or UTF-16 without a byte order mark: save it as UTF-8.";

/**
 * Decodes a text file or a request body: UTF-8, or UTF-16 with a byte order mark. Invalid bytes
 * and matches of `forbiddenNul` are reported, never replaced.
 */
export function decodeText(bytes: Uint8Array, forbiddenNul?: RegExp): DecodedText {
  return createChunkDecoder(forbiddenNul)(bytes, true);
}

/** The streaming form of {@link decodeText}. */
export function createChunkDecoder(forbiddenNul = /\0/): ChunkDecoder {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let head: Uint8Array = new Uint8Array();
  return (chunk, isLast) => {
    const isFirst = decoder === undefined;
    const bytes = isFirst ? joined(head, chunk) : chunk;
    // The mark of UTF-16 has two bytes.
    if (isFirst && bytes.length < 2 && !isLast) {
      head = bytes;
      return { text: "" };
    }
    decoder ??= new TextDecoder(getBOMEncoding(bytes) ?? "utf-8", { fatal: true });
    try {
      const text = decoder.decode(bytes, { stream: !isLast });
      if (forbiddenNul.test(text)) return { text: "", problem: nulProblem };
      // The decoder drops one mark, but a file that was converted twice has two.
      return { text: isFirst ? text.replace(/^\uFEFF+/, "") : text };
    } catch {
      const problem =
        decoder.encoding === "utf-8"
          ? "is not valid UTF-8, and may be Latin-1, Windows-1252 or unmarked UTF-16: save it as UTF-8."
          : "is not valid UTF-16: save it as UTF-8.";
      return { text: "", problem };
    }
  };
}
