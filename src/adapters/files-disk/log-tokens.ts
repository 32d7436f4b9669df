// Every attempt has a `BLANKET_TASK_TOKEN`, and masking output as it is written would slow every
// task. So these tokens are masked by their shape when a log is read. The mask is as long as the
// secret, so offsets hold. It depends only on earlier bytes, so any chunking gives one result.

import {
  afterTokenAt,
  rangeAround,
  tokenBytesMax,
  tokenPrefix,
  tokenShape,
} from "../../core/log/task-token.ts";
import { readPart } from "./logs.ts";

const tokenAtStart = new RegExp(`^${tokenShape.source}`);

/** The start and the end of each token's secret. */
function* secretsIn({ buffer, byteOffset, length }: Uint8Array): Generator<[number, number]> {
  const bytes = Buffer.from(buffer, byteOffset, length);
  for (let at = bytes.indexOf(tokenPrefix); at !== -1; at = bytes.indexOf(tokenPrefix, at + 1)) {
    const [token, subject] =
      tokenAtStart.exec(bytes.toString("latin1", at, at + tokenBytesMax)) ?? [];
    if (token && subject) yield [at + subject.length, at + token.length];
  }
}

/** Changes `bytes` in place, and returns them. */
export function maskTokens(bytes: Uint8Array): Uint8Array {
  for (const [from, to] of secretsIn(bytes)) bytes.fill("*".codePointAt(0) ?? 0, from, to);
  return bytes;
}

/** As `afterTokenAt`, for a log on disk. */
export async function afterToken(places: readonly string[], offset: number): Promise<number> {
  const [from, to] = rangeAround(offset);
  return afterTokenAt(offset, await readPart(places, from, to - from));
}
