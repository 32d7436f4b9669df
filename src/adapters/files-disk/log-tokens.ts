// Every attempt has a `BLANKET_TASK_TOKEN`, and masking output as it is written would slow every
// task. So these tokens are masked by their shape when a log is read. The mask is as long as the
// secret, so offsets hold. It depends only on earlier bytes, so any chunking gives one result.

import { readPart } from "./logs.ts";

const prefix = "blanket_task_";
/** The prefix, the task's id and the attempt, and then as much of the secret as there is. */
const tokenShape = /^(blanket_task_[0-9a-f-]{36}_\d{1,9}_)[0-9a-f*]{1,64}/;

/** A reader must mask this many bytes before those that it wants. */
export const tokenBytesMax = prefix.length + 36 + 1 + 9 + 1 + 64;

/** The start and the end of each token's secret. */
function* secretsIn({ buffer, byteOffset, length }: Uint8Array): Generator<[number, number]> {
  const bytes = Buffer.from(buffer, byteOffset, length);
  for (let at = bytes.indexOf(prefix); at !== -1; at = bytes.indexOf(prefix, at + 1)) {
    const [token, subject] =
      tokenShape.exec(bytes.toString("latin1", at, at + tokenBytesMax)) ?? [];
    if (token && subject) yield [at + subject.length, at + token.length];
  }
}

/** Changes `bytes` in place, and returns them. */
export function maskTokens(bytes: Uint8Array): Uint8Array {
  for (const [from, to] of secretsIn(bytes)) bytes.fill("*".codePointAt(0) ?? 0, from, to);
  return bytes;
}

/** Where a hole can end instead of at `offset`, so that it leaves no secret without its prefix. */
export async function afterToken(places: readonly string[], offset: number): Promise<number> {
  const start = Math.max(0, offset - tokenBytesMax);
  const around = await readPart(places, start, offset - start + tokenBytesMax - 1);
  return Math.max(offset, ...Array.from(secretsIn(around), ([, to]) => start + to));
}
