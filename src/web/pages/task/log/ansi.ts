// oxlint-disable no-control-regex -- Escape sequences consist of control characters.
import Anser from "anser";

import { withoutControls } from "../../../../core/log/shown.ts";

/** Select Graphic Rendition: the sequences that set colours and text styles. */
const sgr = /\x1b\[[\d;]*m/g;
const isSgr = /^\x1b\[[\d;]*m$/;
const reset = /^\x1b\[0*[;m]/;

const unusual = /[^ -~]/;
const wide = /[\u1100-\u115f\u2e80-\ua4cf\uac00-\ud7a3\uff00-\uff60\p{Emoji_Presentation}]/u;

/** Programs that never reset would otherwise grow the pen without limit. */
const penSequencesMax = 8;
const tabColumns = 8;

export interface Printed {
  /** The visible characters. */
  readonly text: string;
  /** `text` with its SGR sequences, including those still in effect from earlier lines. */
  readonly styled: string;
  /** An estimate of the width. */
  readonly columns: number;
  /** The SGR sequences in effect at the end. */
  readonly pen: string;
}

/** Returns what remains visible of one line of terminal output. */
export function print(raw: string, pen: string): Printed {
  if (!unusual.test(raw)) return { text: raw, styled: pen + raw, columns: raw.length, pen };
  const parts = withoutControls(raw, isSgr).split("\r");
  const last = Math.max(
    0,
    parts.findLastIndex((part) => part.replaceAll(sgr, "") !== ""),
  );
  const styled = penAfter(pen + parts.slice(0, last).join("")) + parts.slice(last).join("");
  const text = styled.replaceAll(sgr, "");
  return { text, styled, columns: columnsOf(text), pen: penAfter(styled) };
}

function penAfter(styled: string): string {
  const sequences = styled.match(sgr) ?? [];
  const lastReset = sequences.findLastIndex((sequence) => reset.test(sequence));
  return sequences.slice(Math.max(0, lastReset, sequences.length - penSequencesMax)).join("");
}

function columnsOf(text: string): number {
  if (!unusual.test(text)) return text.length;
  let columns = 0;
  for (const character of text) {
    if (character === "\t") columns += tabColumns - (columns % tabColumns);
    else columns += character >= "\u1100" && wide.test(character) ? 2 : 1;
  }
  return columns;
}

export interface Span {
  readonly text: string;
  /** Such as `187, 0, 0`. */
  readonly foreground: string | null;
  readonly background: string | null;
  readonly decorations: readonly string[];
  readonly isMatch: boolean;
}

/** Splits a line where its style changes, and around the matches of a global pattern. */
export function spansOf(line: Pick<Printed, "text" | "styled">, pattern?: RegExp): readonly Span[] {
  const edges = (pattern ? [...line.text.matchAll(pattern)] : []).flatMap(({ 0: found, index }) => [
    index,
    index + found.length,
  ]);
  const spans: Span[] = [];
  let start = 0;
  let passed = 0;
  for (const { content, fg, bg, decorations } of Anser.ansiToJson(line.styled)) {
    const end = start + content.length;
    while (start < end) {
      while ((edges[passed] ?? Infinity) <= start) passed += 1;
      const next = Math.min(end, edges[passed] ?? end);
      const text = line.text.slice(start, next);
      spans.push({ text, foreground: fg, background: bg, decorations, isMatch: passed % 2 === 1 });
      start = next;
    }
  }
  return spans;
}
