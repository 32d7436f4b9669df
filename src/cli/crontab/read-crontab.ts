import { createReadStream } from "node:fs";

import { decodeText } from "../../core/decode-text.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";

/** The text of a file, or of stdin for `-`. @throws COMMAND_INVALID */
export async function readCrontab(file: string): Promise<string> {
  const name = file === "-" ? "stdin" : file;
  const chunks: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const chunk of file === "-" ? process.stdin : createReadStream(file)) {
      chunks.push(chunk as Buffer);
      bytes += (chunk as Buffer).length;
      if (bytes > limits.crontabBytesMax) break;
    }
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : "unknown error";
    const sentence = `cannot read ${name} (${why}); pass a readable file, or - for stdin.`;
    throw new BlanketError("COMMAND_INVALID", sentence, {}, cause);
  }
  if (bytes > limits.crontabBytesMax) {
    const sentence = `${name} is larger than ${limits.crontabBytesMax / 1_024} KiB; split it.`;
    throw new BlanketError("COMMAND_INVALID", sentence);
  }
  const { text, problem } = decodeText(Buffer.concat(chunks));
  if (problem === undefined) return text;
  throw new BlanketError("COMMAND_INVALID", `${name} ${problem}`);
}
