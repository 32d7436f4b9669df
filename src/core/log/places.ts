// Where a text is in a log, for a viewer that steps through the matches. A log can have millions,
// so a search counts all of them and lists only those around one position.

import { joined } from "../bytes.ts";
import { limits } from "../limits.ts";
import { firstPassing } from "../sorted-list.ts";
import type { LogStream } from "../task/results.ts";
import { logStart, type LogOrder, type LogSizes } from "./order.ts";
import type { LogFindings, LogPart } from "./search.ts";
import { shownPattern, withoutControls } from "./shown.ts";

/** The byte offsets of a line that has a match. A very long line counts as several. */
export interface LogPlace {
  readonly stream: LogStream;
  readonly from: number;
  readonly to: number;
}

export interface LogPlaces<Place = LogPlace> {
  readonly kind: "places";
  /** The number of matching lines in the whole log. */
  readonly total: number;
  /** How many of them come before `places`. */
  readonly skipped: number;
  readonly places: readonly Place[];
}

const newline = 0x0a;
const noBytes: Uint8Array = new Uint8Array();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** What a very long line keeps for its next part. The longest text fits, with its colours. */
const overlapBytes = 8 * limits.logSearchCharactersMax;

/**
 * Finds the lines of one stream that show `text` in any case, and lists those around the offset
 * `around`. Yields a batch for each part, which is empty, and then the places.
 */
export async function* findPlaces(
  parts: AsyncIterable<LogPart>,
  stream: LogStream,
  text: string,
  around: number,
): LogFindings<LogPlaces> {
  const count = limits.logPlacesEachWay;
  let before: LogPlace[] = [];
  const after: LogPlace[] = [];
  let total = 0;
  let totalBefore = 0;
  const scanner = createScanner(shownPattern(text), (from, to) => {
    total += 1;
    if (from < around) {
      totalBefore += 1;
      before.push({ stream, from, to });
    } else if (after.length < count) after.push({ stream, from, to });
  });
  for await (const part of parts) {
    if (part.kind === "bytes") scanner.read(part.bytes);
    else scanner.skip(part.sizeBytes);
    before = before.slice(-count);
    yield [];
  }
  scanner.skip(0);
  const places = [...before, ...after];
  yield [{ kind: "places", total, skipped: totalBefore - before.length, places }];
}

type OnMatch = (from: number, to: number) => void;

function createScanner(pattern: RegExp, onMatch: OnMatch) {
  /** The unfinished line, and its offset. */
  let held = noBytes;
  let offset = 0;

  function drop(count: number): void {
    held = held.subarray(count);
    offset += count;
  }

  /** Bounds the memory for a line that does not end. */
  function shorten(): void {
    const isProgress = shownText(held.subarray(-overlapBytes)).includes("\r");
    const hasMatch = !isProgress && scanLines(held, offset, pattern, onMatch);
    drop(hasMatch ? held.length : held.length - overlapBytes);
  }

  return {
    read(bytes: Uint8Array): void {
      held = joined(held, bytes);
      const end = held.lastIndexOf(newline) + 1;
      scanLines(held.subarray(0, end), offset, pattern, onMatch);
      drop(end);
      if (held.length > limits.logLineBytesMax) shorten();
    },
    /** Ends the current line, and passes over missing bytes. */
    skip(sizeBytes: number): void {
      scanLines(held, offset, pattern, onMatch);
      drop(held.length + sizeBytes);
    },
  };
}

function shownText(bytes: Uint8Array): string {
  return withoutControls(decoder.decode(bytes));
}

/** Searches many lines at once, because most have no match. Returns whether one has. */
function scanLines(bytes: Uint8Array, offset: number, pattern: RegExp, onMatch: OnMatch): boolean {
  const text = shownText(bytes);
  // The text and the bytes have the same line feeds, so they are walked side by side.
  let textEnd = 0;
  let byteEnd = 0;
  let hasMatch = false;
  pattern.lastIndex = 0;
  while (pattern.test(text)) {
    const matchEnd = pattern.lastIndex;
    let textStart = textEnd;
    let byteStart = byteEnd;
    while (textEnd < matchEnd) {
      textStart = textEnd;
      byteStart = byteEnd;
      textEnd = text.indexOf("\n", textEnd) + 1 || text.length;
      byteEnd = bytes.indexOf(newline, byteEnd) + 1 || bytes.length;
    }
    if (isShown(text.slice(textStart, textEnd), pattern)) {
      hasMatch = true;
      onMatch(offset + byteStart, offset + byteEnd);
    }
    pattern.lastIndex = textEnd;
  }
  return hasMatch;
}

/** For a line that has a match. Only the last state of a progress line is shown. */
function isShown(line: string, pattern: RegExp): boolean {
  if (!line.includes("\r")) return true;
  const last = line.split(/[\r\n]/).findLast((state) => state !== "") ?? "";
  return last.search(pattern) >= 0;
}

/** A place, and the position in both streams at which its line starts. */
export interface PositionedPlace extends LogPlace {
  readonly position: LogSizes;
}

/** Merges the places that each stream has around a position. `sizes` are those of the logs. */
export function mergePlaces(
  ofStreams: readonly LogPlaces[],
  around: LogSizes,
  order: LogOrder,
  sizes: LogSizes,
): LogPlaces<PositionedPlace> {
  const all = ofStreams
    .flatMap(({ places }) => places)
    .map((place) => Object.assign({ position: positionOf(place, order, sizes) }, place))
    .toSorted(({ position: a }, { position: b }) => a.stdout + a.stderr - b.stdout - b.stderr);
  const before = all.filter(({ stream, from }) => from < around[stream]);
  const after = all.filter(({ stream, from }) => from >= around[stream]);
  // Further away, one stream has matches that it did not list.
  const count = limits.logPlacesEachWay;
  const dropped = Math.max(0, before.length - count);
  return {
    kind: "places",
    total: ofStreams.reduce((sum, { total }) => sum + total, 0),
    skipped: ofStreams.reduce((sum, { skipped }) => sum + skipped, dropped),
    places: [...before.slice(dropped), ...after.slice(0, count)],
  };
}

/** The order may be ahead of the logs. A reader would take such a position for a truncation. */
function positionOf({ stream, from }: LogPlace, order: LogOrder, sizes: LogSizes): LogSizes {
  const index = firstPassing(0, order.length, (each) => (order[each]?.[stream] ?? 0) > from);
  const start = order[index - 1] ?? logStart;
  const end = order[index] ?? sizes;
  return stream === "stdout"
    ? { stdout: from, stderr: Math.min(start.stderr, sizes.stderr) }
    : { stdout: Math.min(end.stdout, sizes.stdout), stderr: from };
}
