import { limits } from "../limits.ts";
import type { LogStream } from "../task/results.ts";
import type { LogLoss } from "./loss.ts";

export interface LogMatch {
  readonly kind: "match";
  readonly stream: LogStream;
  /** From 1, among the lines of this stream that still exist. */
  readonly line: number;
  readonly text: string;
  /** The line is long, and `text` is only the part around its first match. */
  readonly isExcerpt: boolean;
}

/** Bytes that could not be searched: the middle of an over-long log, or all before a kept tail. */
export interface LogGap {
  readonly kind: "cut";
  readonly stream: LogStream;
  readonly sizeBytes: number;
  readonly isTailOnly?: true;
}

/** A `loss` is missing output whose place is not known. */
export type LogFinding = LogMatch | LogGap | ({ readonly kind: "loss" } & LogLoss);

/** One batch for each part of the log that was read. It may be empty. */
export type LogFindings<Finding = LogFinding> = AsyncIterable<readonly Finding[]>;

export type LogPart = { readonly kind: "bytes"; readonly bytes: Uint8Array } | LogGap;

export const searchTextAdvice = `use one line of 1 to ${limits.logSearchCharactersMax} characters`;

export function isSearchText(text: string): boolean {
  return text !== "" && text.length <= limits.logSearchCharactersMax && !text.includes("\n");
}

/** Finds the lines of one stream that contain `text`. Invalid UTF-8 is read as U+FFFD. */
export async function* searchLog(
  parts: AsyncIterable<LogPart | { readonly kind: "end" }> | readonly LogPart[],
  stream: LogStream,
  text: string,
): LogFindings {
  const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  const scan = createScanner(stream, text);
  const flush = () => scan(`${decoder.decode()}\n`);
  let hasBytes = false;
  for await (const part of parts) {
    if (part.kind === "bytes") yield scan(decoder.decode(part.bytes, { stream: true }));
    if (part.kind === "cut") yield [...(hasBytes ? flush() : []), part];
    hasBytes = part.kind === "bytes";
  }
  yield flush();
}

/** Between calls, it holds only what an excerpt of the current line can need. */
function createScanner(stream: LogStream, text: string): (chunk: string) => readonly LogMatch[] {
  const context = limits.logExcerptCharacters;
  let [line, held, isExcerpt] = [1, "", false];

  function extend(piece: string): boolean {
    const whole = held + piece;
    const found = whole.indexOf(text);
    const start = found < 0 ? whole.length - text.length : found;
    held = whole.slice(Math.max(0, start - context), start + text.length + context);
    isExcerpt ||= held.length < whole.length;
    return found >= 0;
  }

  return (chunk) => {
    const matches: LogMatch[] = [];
    const pieces = chunk.split("\n");
    const unfinished = pieces.pop() ?? "";
    for (const piece of pieces) {
      if (extend(piece))
        matches.push({ kind: "match", stream, line, text: held.toWellFormed(), isExcerpt });
      line += 1;
      held = "";
      isExcerpt = false;
    }
    extend(unfinished);
    return matches;
  };
}
