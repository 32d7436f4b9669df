import { Packr, Unpackr } from "msgpackr";

// Variable-size map headers pack twice as fast as padded ones.
const packr = new Packr({ useRecords: false, variableMapSize: true });
const unpackr = new Unpackr({ useRecords: false });

/**
 * Numeric keys (attempts, boots) are written as strings and round-trip unchanged. A key named
 * `__proto__` would be read back as `__proto_`, so variable names must exclude it.
 */
export function pack(value: unknown): Uint8Array {
  return packr.pack(value);
}

/** Returns undefined if `bytes` is not valid MessagePack. */
export function unpack(bytes: Uint8Array): unknown {
  try {
    return unpackr.unpack(bytes);
  } catch {
    return undefined;
  }
}
