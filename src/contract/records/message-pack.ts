import { Packr, Unpackr } from "msgpackr";

// With maps as long as they are, instead of padded ones, packing takes half the time.
const packr = new Packr({ useRecords: false, variableMapSize: true });
const unpackr = new Unpackr({ useRecords: false });

/**
 * `value` as MessagePack. Members whose names are numbers (attempts, boots) are written under those
 * names as text, and come back the same. A member called `__proto__` would come back as `__proto_`:
 * names of variables must exclude it.
 */
export function pack(value: unknown): Uint8Array {
  return packr.pack(value);
}

/** The value in `bytes`; undefined where they are no MessagePack. */
export function unpack(bytes: Uint8Array): unknown {
  try {
    return unpackr.unpack(bytes);
  } catch {
    return undefined;
  }
}
