import { limits } from "../limits.ts";
import type { Environment } from "../task-type/environment.ts";
import { payloadPath } from "./hook.ts";

export interface Fitted {
  readonly environment: Environment;
  /** One for each value that was cut. */
  readonly notes: readonly string[];
}

/**
 * Cuts the longest values to one length, so that all together have about `bytesMax`. A cut value
 * ends with a mark, so that the task cannot take it for the whole.
 */
export function fitValues(environment: Environment, bytesMax: number): Fitted {
  const encoded = Object.entries(environment).map(([name, text]) => {
    return { name, text, bytes: new TextEncoder().encode(text) };
  });
  const sizes = encoded.map(({ bytes }) => bytes.length);
  const keptMax = Math.max(shareOf(sizes, bytesMax), limits.hookValueBytesMin);
  const notes: string[] = [];
  const entries = encoded.map(({ name, text, bytes }) => {
    if (bytes.length <= keptMax) return [name, text];
    // In a stream, the decoder holds back a character that the cut has split.
    const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
    const start = decoder.decode(bytes.subarray(0, keptMax), { stream: true });
    notes.push(`${name} was cut from ${bytes.length} to ${keptMax} bytes`);
    return [name, `${start}[cut: the file ${payloadPath} has the whole value]`];
  });
  return { environment: Object.fromEntries(entries), notes };
}

/** The room that the short values leave, divided among the long ones. */
function shareOf(sizes: readonly number[], bytesMax: number): number {
  let left = bytesMax;
  for (const [place, size] of sizes.toSorted((a, b) => a - b).entries()) {
    const share = Math.floor(left / (sizes.length - place));
    if (size > share) return share;
    left -= size;
  }
  return Infinity;
}
