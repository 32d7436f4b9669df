import { closeSync, openSync, readSync } from "node:fs";

import { decodeText } from "../core/decode-text.ts";
import { BlanketError, errnoOf } from "../core/errors.ts";
import { limits } from "../core/limits.ts";

/** Builds an error message from a phrase such as "does not exist". */
type Sentence = (why: string) => string;
type Details = Readonly<Record<string, string>>;

/** Reads a text file that the configuration names. @throws CONFIG_INVALID */
export function readText(path: string, sentence: Sentence, details: Details = {}): string {
  const { text, problem } = decodeText(readBytes(path, sentence, details));
  if (problem === undefined) return text;
  const why = problem.replace(/:.*/, "");
  throw new BlanketError("CONFIG_INVALID", sentence(why), { ...details, file: path });
}

/** The path may also be a pipe or a device that never ends. @throws CONFIG_INVALID */
export function readBytes(path: string, sentence: Sentence, details: Details = {}): Uint8Array {
  const { configFileBytesMax } = limits;
  let bytes: Uint8Array | undefined;
  let descriptor: number | undefined;
  try {
    descriptor = openSync(path, "r");
    bytes = readBounded(descriptor, configFileBytesMax);
  } catch (cause) {
    const code = errnoOf(cause, "error");
    const why = code === "ENOENT" ? "does not exist" : `cannot be read (${code})`;
    throw new BlanketError(
      "CONFIG_INVALID",
      sentence(why),
      { ...details, file: path, code },
      cause,
    );
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
  if (bytes !== undefined) return bytes;
  const why = `is larger than the limit of ${configFileBytesMax / 1_024} KiB`;
  throw new BlanketError("CONFIG_INVALID", sentence(why), { ...details, file: path });
}

/** Reads to the end. Returns undefined if there are more than `bytesMax` bytes. */
export function readBounded(descriptor: number, bytesMax: number): Uint8Array | undefined {
  const buffer = new Uint8Array(bytesMax + 1);
  let size = 0;
  while (size < buffer.length) {
    const read = readSync(descriptor, buffer, size, buffer.length - size, null);
    if (read === 0) return buffer.slice(0, size);
    size += read;
  }
  return undefined;
}
