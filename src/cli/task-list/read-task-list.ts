import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";

import { createJsonSplitter, type JsonPiece } from "../../contract/text/split-json.ts";
import { createChunkDecoder, type DecodedText } from "../../core/decode-text.ts";
import { BlanketError } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";

/** Names a place in the `--from` input, such as `tasks.jsonl:4` or `stdin:1: item 3`. */
export function placeIn(from: string, line: number, item?: number): string {
  return `${from === "-" ? "stdin" : from}:${line}${item === undefined ? "" : `: item ${item}`}`;
}

/**
 * Yields the JSON values of a file, or of stdin for `-`, in batches as they arrive.
 *
 * @throws COMMAND_INVALID if the rest of the input cannot be read
 */
export async function* readTaskList(from: string): AsyncGenerator<readonly JsonPiece[]> {
  await checkEncoding(from);
  const splitter = createJsonSplitter();
  const rest = "Nothing from there on was submitted.";
  let line = 1;
  for await (const { text, problem } of decodeInput(from)) {
    yield splitter.push(text);
    line += text.split("\n").length - 1;
    const pending = splitter.pending();
    if (problem !== undefined) {
      throw invalid(from, pending?.line ?? line, `the rest of the input ${problem} ${rest}`);
    }
    if (pending !== undefined && pending.text.length > limits.bodyBytesMax) {
      throw invalid(from, pending.line, `${tooLarge} ${rest}`);
    }
  }
  const { pieces, unclosedLine } = splitter.end();
  yield pieces;
  if (unclosedLine === undefined) return;
  throw invalid(from, unclosedLine, "the array has no closing ], so the input may be incomplete.");
}

/** Whether a value matches. False for a pipe, which can be read only once. */
export async function fileHas(
  from: string,
  matches: (piece: JsonPiece) => boolean,
): Promise<boolean> {
  if (!(await isRegularFile(from))) return false;
  try {
    for await (const pieces of readTaskList(from)) if (pieces.some(matches)) return true;
  } catch (error) {
    // The caller meets the same error when it reads the file.
    if (!(error instanceof BlanketError)) throw error;
  }
  return false;
}

async function isRegularFile(from: string): Promise<boolean> {
  const stats = from === "-" ? undefined : await stat(from).catch(() => undefined);
  return stats?.isFile() === true;
}

export const tooLarge = `the task is larger than ${limits.bodyBytesMax / 1_024} KiB; upload large content as a file.`;

/**
 * Rejects a regular file as a whole, so that it can be submitted again without duplicates. It stops
 * at a value that is too large, as the submission will.
 */
async function checkEncoding(from: string): Promise<void> {
  if (!(await isRegularFile(from))) return;
  const splitter = createJsonSplitter();
  for await (const { text, problem } of decodeInput(from)) {
    if (problem !== undefined) {
      const sentence = `${from} ${problem} Nothing was submitted.`;
      throw new BlanketError("COMMAND_INVALID", sentence, { file: from });
    }
    splitter.push(text);
    if ((splitter.pending()?.text.length ?? 0) > limits.bodyBytesMax) return;
  }
}

async function* decodeInput(from: string): AsyncGenerator<DecodedText> {
  const decode = createChunkDecoder();
  const source =
    from === "-" ? process.stdin : createReadStream(from, { highWaterMark: 256 * 1_024 });
  try {
    for await (const chunk of source) yield decode(chunk as Uint8Array, false);
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : "unknown error";
    const sentence = `cannot read the --from file (${why}); pass a readable file, or - for stdin.`;
    throw new BlanketError("COMMAND_INVALID", sentence, {}, cause);
  }
  yield decode(new Uint8Array(), true);
}

function invalid(from: string, line: number, sentence: string): BlanketError {
  return new BlanketError("COMMAND_INVALID", `${placeIn(from, line)}: ${sentence}`, {
    file: from,
    line,
  });
}
