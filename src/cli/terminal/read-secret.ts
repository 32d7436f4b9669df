import { once } from "node:events";
import { createInterface } from "node:readline/promises";
import { Writable } from "node:stream";

import { decodeText } from "../../core/decode-text.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";

/** UTF-16 takes two bytes for each ASCII character, and a byte order mark may precede it. */
const inputBytesMax = 2 * limits.secretBytesMax + 8;

/**
 * Reads a value from stdin. A terminal is prompted, without echo. A single line loses its line
 * ending, which `echo` and editors add. Several lines, such as a PEM key, are kept as they are.
 */
export async function readSecret(name: string): Promise<string> {
  if (process.stdin.isTTY) return promptHidden(`Value of ${name} (hidden): `);
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes > inputBytesMax) throw refused(`is larger than ${limits.secretBytesMax / 1_024} KiB`);
  }
  const { text, problem } = decodeText(Buffer.concat(chunks));
  if (problem !== undefined) throw refused("is not UTF-8 text; encode it, for example with base64");
  return /^([^\r\n]*)\r?\n$/.exec(text)?.[1] ?? text;
}

export async function promptHidden(prompt: string): Promise<string> {
  const silent = new Writable({ write: (_chunk, _encoding, done) => done() });
  const asking = createInterface({ input: process.stdin, output: silent, terminal: true });
  const lines: string[] = [];
  asking.on("line", (line) => lines.push(line));
  process.stderr.write(prompt);
  await Promise.race([once(asking, "line"), once(asking, "close")]);
  const isPasted = lines.length > 1 || (lines.length === 1 && asking.line !== "");
  asking.close();
  process.stderr.write("\n");
  if (isPasted) throw refused("has several lines; put it in a file and redirect that with <");
  const [line] = lines;
  if (line !== undefined) return line;
  throw new BlanketError("COMMAND_INVALID", "aborted; nothing was changed.");
}

function refused(problem: string): BlanketError {
  return new BlanketError("COMMAND_INVALID", `the value on stdin ${problem}.`);
}
