/** A frame's length goes before it as a 32-bit number, big-endian. */
const headerBytes = 4;

/** What stands at the beginning of `bytes`. */
export type FirstFrame =
  | { readonly kind: "frame"; readonly frame: Uint8Array; readonly rest: Uint8Array }
  /** More is to come before anything can be said. */
  | { readonly kind: "partial" }
  /** It is longer than allowed, or no frame at all. Where the next one begins is not known. */
  | { readonly kind: "too-long" };

/** What goes before a frame of `length` bytes. */
export function frameHeader(length: number): Uint8Array {
  const header = new Uint8Array(headerBytes);
  new DataView(header.buffer).setUint32(0, length);
  return header;
}

/** The first frame of `bytes`, and what follows it; both are views of `bytes`. */
export function firstFrame(bytes: Uint8Array, bytesMax: number): FirstFrame {
  if (bytes.length < headerBytes) return { kind: "partial" };
  const length = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0);
  if (length > bytesMax) return { kind: "too-long" };
  const end = headerBytes + length;
  if (bytes.length < end) return { kind: "partial" };
  return { kind: "frame", frame: bytes.subarray(headerBytes, end), rest: bytes.subarray(end) };
}

/** `before` and `after` as one; no copy where one of them is empty. */
export function joined(before: Uint8Array, after: Uint8Array): Uint8Array {
  if (before.length === 0) return after;
  if (after.length === 0) return before;
  const whole = new Uint8Array(before.length + after.length);
  whole.set(before);
  whole.set(after, before.length);
  return whole;
}
