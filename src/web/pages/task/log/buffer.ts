import { bytesText } from "../../../../core/bytes.ts";
import type { LogSizes } from "../../../../core/log/order.ts";
import type { LogPlace } from "../../../../core/log/places.ts";
import { firstPassing } from "../../../../core/sorted-list.ts";
import type { LogStream } from "../../../../core/task/results.ts";
import { print, type Printed } from "./ansi.ts";

/** Consecutive bytes of one stream. */
export interface Chunk {
  readonly stream: LogStream;
  /** The position in both streams at which it starts. */
  readonly start: LogSizes;
  readonly bytes: Uint8Array;
  /** If above 0, the chunk stands for this many bytes that the node no longer has. */
  readonly cutBytes: number;
  /** If set, the chunk stands for this many bytes that later ones overwrite. */
  readonly skippedBytes?: number;
}

export interface Line extends Omit<Printed, "pen"> {
  /** Increases through the log, and stays the same when other parts are loaded or dropped. */
  readonly key: number;
  readonly source: LogStream | "cut";
  /** The offset in its stream after the line. For a part of a folded line it may be too high. */
  readonly end: number;
}

/** A contiguous part of a log, of bounded size. */
export interface LogBuffer {
  /** Returns the same array until the buffer changes. */
  lines(): readonly Line[];
  start(): LogSizes | undefined;
  end(): LogSizes | undefined;
  /** Whether `lines` has the line at this place. */
  has(place: LogPlace): boolean;
  /** The share of the capacity that is used. */
  fullness(): number;
  append(chunk: Chunk): void;
  /** Takes as much of the end of `chunks` as fits a third of the capacity. */
  prepend(chunks: readonly Chunk[]): void;
  /** Drops output from one side, down to this share of the capacity. Returns whether it did. */
  shrink(side: "start" | "end", share: number): boolean;
}

const capacity = { bytes: 6_000_000, lines: 60_000 };

/** The unit in which output is dropped. It also limits the number of lines that end in a piece. */
const pieceBytes = 8 * 1024;
const keysPerPiece = 2 * pieceBytes;

/** A longer line continues on the next one, so that drawing a line is always cheap. */
export const lineCharactersMax = 4_000;
const sequenceCharactersMax = 40;

interface Piece extends Chunk {
  readonly serial: number;
  /** Its share of the capacity. */
  readonly weight: number;
}

/** The number of bytes of the log that a chunk stands for. */
export function sizeOf({ bytes, cutBytes, skippedBytes = 0 }: Omit<Chunk, "start">): number {
  return bytes.length + cutBytes + skippedBytes;
}

export function endOf(chunk: Chunk): LogSizes {
  const { start, stream } = chunk;
  return { ...start, [stream]: start[stream] + sizeOf(chunk) };
}

export function createLogBuffer(): LogBuffer {
  let pieces: Piece[] = [];
  let parser = createParser();
  let weight = 0;
  let lines: readonly Line[] | undefined;

  function replace(next: Piece[]): void {
    [pieces, lines] = [next, undefined];
    weight = next.reduce((sum, piece) => sum + piece.weight, 0);
  }

  function parseAgain(): void {
    parser = createParser();
    for (const piece of pieces) parser.read(piece);
  }

  return {
    lines: () => (lines ??= withoutFragment(parser.lines(), pieces[0])),
    start: () => pieces[0]?.start,
    end: () => pieces.slice(-1).map(endOf)[0],
    has({ stream, from, to }) {
      const [first] = pieces;
      const last = pieces.at(-1);
      if (first === undefined || last === undefined || endOf(last)[stream] < to) return false;
      const mayBeFragment = first.stream === stream && from > 0;
      return mayBeFragment ? first.start[stream] < from : first.start[stream] <= from;
    },
    fullness: () => weight,
    append(chunk) {
      for (const part of split(chunk)) {
        const piece = { ...part, serial: (pieces.at(-1)?.serial ?? 0) + 1 };
        pieces.push(piece);
        parser.read(piece);
        weight += piece.weight;
      }
      lines = undefined;
    },
    prepend(chunks) {
      const first = pieces[0]?.serial ?? 0;
      const added = fitting(chunks.flatMap(split).toReversed(), 1 / 3)
        .map((part, index) => ({ ...part, serial: first - 1 - index }))
        .toReversed();
      replace([...added, ...pieces]);
      parseAgain();
    },
    shrink(side, share) {
      if (weight <= share) return false;
      if (side === "end") {
        replace(fitting(pieces, share));
        parseAgain();
      } else {
        replace(fitting(pieces.toReversed(), share).toReversed());
        parser.dropBefore((pieces[0]?.serial ?? 0) * keysPerPiece);
      }
      return true;
    },
  };
}

function split(chunk: Chunk): readonly Omit<Piece, "serial">[] {
  const count = Math.max(1, Math.ceil(chunk.bytes.length / pieceBytes));
  return Array.from({ length: count }, (_, index) => {
    const offset = index * pieceBytes;
    const bytes = chunk.bytes.subarray(offset, offset + pieceBytes);
    const start = { ...chunk.start, [chunk.stream]: chunk.start[chunk.stream] + offset };
    let lines = 0;
    for (let at = bytes.indexOf(0x0a); at >= 0; at = bytes.indexOf(0x0a, at + 1)) lines += 1;
    const weight = Math.max(bytes.length / capacity.bytes, Math.max(1, lines) / capacity.lines);
    return { ...chunk, start, bytes, weight };
  });
}

/** The first items, up to a total weight. */
function fitting<T extends { readonly weight: number }>(items: readonly T[], share: number): T[] {
  let sum = 0;
  return items.filter(({ weight }) => (sum += weight) <= share);
}

/** A buffer that starts inside the log probably starts inside a line. */
function withoutFragment(lines: Line[], first: Piece | undefined): readonly Line[] {
  const isInside = first !== undefined && first.start[first.stream] > 0;
  return isInside && lines.length > 1 && lines[0]?.source === first.stream ? lines.slice(1) : lines;
}

/** A line belongs to the piece in which it ends, so that the streams never mix inside a line. */
function createParser() {
  const streams = { stdout: newStream(), stderr: newStream() };
  let complete: Line[] = [];
  let nextKey = 0;

  function add(source: LogStream, raw: string): void {
    const stream = streams[source];
    const { text, styled, columns, pen } = print(fold(source, raw), stream.pen);
    stream.pen = pen;
    complete.push({ key: nextKey++, source, end: stream.end, text, styled, columns });
  }

  /** Adds the start of an over-long line as lines of their own, and returns the rest. */
  function fold(source: LogStream, raw: string): string {
    let rest = raw;
    while (rest.length > lineCharactersMax) {
      const returnAt = rest.lastIndexOf("\r", lineCharactersMax - sequenceCharactersMax);
      const at = returnAt > 0 ? returnAt : breakAt(rest);
      const stream = streams[source];
      if (returnAt > 0) stream.pen = print(rest.slice(0, at), stream.pen).pen;
      else add(source, rest.slice(0, at));
      rest = rest.slice(at);
    }
    return rest;
  }

  return {
    read(piece: Piece): void {
      const { serial, stream: source, start, bytes, cutBytes } = piece;
      const stream = streams[source];
      nextKey = serial * keysPerPiece;
      if (cutBytes > 0) {
        if (stream.rest !== "") add(source, stream.rest);
        streams[source] = newStream();
        const text = `${bytesText(cutBytes)} of ${source} are missing here`;
        const printed = { text, styled: text, columns: text.length };
        complete.push({ key: nextKey++, source: "cut", end: endOf(piece)[source], ...printed });
        return;
      }
      const raws = (stream.rest + stream.decoder.decode(bytes, { stream: true })).split("\n");
      const rest = raws.pop() ?? "";
      let read = 0;
      for (const raw of raws) {
        read = bytes.indexOf(0x0a, read) + 1;
        stream.end = start[source] + read;
        add(source, raw);
      }
      stream.end = start[source] + sizeOf(piece);
      stream.rest = fold(source, rest);
    },
    dropBefore(key: number): void {
      complete = complete.slice(indexOfKey(complete, key));
    },
    lines(): Line[] {
      const unfinished = (["stdout", "stderr"] as const)
        .map((source, index) => {
          const { text, styled, columns } = print(streams[source].rest, streams[source].pen);
          return { key: nextKey + index, source, end: streams[source].end, text, styled, columns };
        })
        .filter(({ text }) => text !== "");
      return complete.concat(unfinished);
    },
  };
}

function newStream() {
  return { decoder: new TextDecoder(), rest: "", pen: "", end: 0 };
}

/** Avoids breaking an escape sequence or a surrogate pair. */
function breakAt(raw: string): number {
  const escapeAt = raw.lastIndexOf("\x1b", lineCharactersMax);
  if (escapeAt > lineCharactersMax - sequenceCharactersMax) return escapeAt;
  return lineCharactersMax - ((raw.codePointAt(lineCharactersMax - 1) ?? 0) > 0xffff ? 1 : 0);
}

/** The line that shows a match. `lines` must reach back to the start of `place`. */
export function lineAt(lines: readonly Line[], place: LogPlace, pattern: RegExp): Line | undefined {
  const own = lines.filter(({ source, end }) => source === place.stream && end > place.from);
  const lastEnd = own.find(({ end }) => end >= place.to)?.end;
  if (lastEnd === undefined) return undefined;
  // A folded line has the match in one of its parts, or else across two.
  const parts = own.filter(({ end }) => end <= lastEnd);
  return parts.find(({ text }) => text.search(pattern) >= 0) ?? parts[0];
}

/** The index of the first line with this key or a later one. */
export function indexOfKey(lines: readonly Line[], key: number): number {
  return firstPassing(0, lines.length, (index) => (lines[index]?.key ?? 0) >= key);
}
