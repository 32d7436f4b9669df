import { harmless } from "../../present/harmless.ts";
import { displayWidth, fit } from "../present/width.ts";

/** Colours are SGR parameters, such as `31` or `38;5;208`. */
export interface Style {
  readonly foreground?: string | undefined;
  readonly background?: string | undefined;
  /** SGR parameters that are not colours: bold, dim, italic, underline, inverse, crossed out. */
  readonly attributes?: readonly number[];
}

export interface Span {
  readonly text: string;
  readonly style: Style;
}

export type Line = readonly Span[];

export const styles = {
  plain: {},
  bold: { attributes: [1] },
  dim: { attributes: [2] },
  selected: { attributes: [7] },
  accent: { foreground: "36", attributes: [1] },
  tab: { foreground: "36", attributes: [1, 7] },
  alert: { foreground: "31", attributes: [1, 7] },
  question: { foreground: "33", attributes: [1] },
  red: { foreground: "31" },
  green: { foreground: "32" },
  yellow: { foreground: "33" },
} as const satisfies Record<string, Style>;

/** Replaces control characters, so that the text has a known width and cannot move the cursor. */
export function span(text: string, style: Style = styles.plain): Span {
  return { text: harmless(text), style };
}

export function textOf(line: Line): string {
  return line.map(({ text }) => text).join("");
}

export function widthOf(line: Line): number {
  return line.reduce((sum, { text }) => sum + displayWidth(text), 0);
}

/** Truncates to `width` columns, ending with `…`. */
export function clip(line: Line, width: number): Line {
  if (widthOf(line) <= width) return line;
  const kept: Span[] = [];
  let left = width;
  for (const { text, style } of line) {
    const needed = displayWidth(text);
    if (needed >= left) return [...kept, { text: fit(`${text}…`, left), style }];
    kept.push({ text, style });
    left -= needed;
  }
  return kept;
}

/** Truncates or pads to exactly `width` columns. */
export function pad(line: Line, width: number, style: Style = styles.plain): Line {
  const clipped = clip(line, width);
  return [...clipped, span(" ".repeat(Math.max(width - widthOf(clipped), 0)), style)];
}

/** Aligns `right` with the right edge, or leaves it out if both do not fit. */
export function spread(left: Line, right: Line, width: number): Line {
  const room = width - widthOf(right);
  return widthOf(left) < room ? [...pad(left, room), ...right] : left;
}

/** Breaks at the last column, as a terminal does, but never inside a wide character. */
export function wrap(line: Line, width: number): readonly Line[] {
  if (widthOf(line) <= width) return [line];
  const lines: Span[][] = [[]];
  let used = 0;
  for (const { text, style } of line) {
    let part = "";
    for (const character of text) {
      const needed = displayWidth(character);
      if (used > 0 && used + needed > width) {
        lines.at(-1)?.push({ text: part, style });
        lines.push([]);
        [part, used] = ["", 0];
      }
      part += character;
      used += needed;
    }
    lines.at(-1)?.push({ text: part, style });
  }
  return lines;
}

/** Breaks a message between words. */
export function wrapWords(text: string, style: Style, width: number): readonly Line[] {
  const lines: string[] = [];
  for (const word of harmless(text).split(" ")) {
    const last = lines.at(-1);
    if (last === undefined || displayWidth(`${last} ${word}`) > width) lines.push(word);
    else lines[lines.length - 1] = `${last} ${word}`;
  }
  return lines.flatMap((line) => wrap([span(line, style)], width));
}

/** Without colour, attributes remain, so that the selection is still visible (no-color.org). */
export function toAnsi(line: Line, hasColour: boolean): string {
  return line
    .map(({ text, style: { attributes = [], foreground, background } }) => {
      const colours = hasColour ? [foreground, background] : [];
      const codes = [...attributes, ...colours].filter((code) => code !== undefined).join(";");
      return codes === "" || text === "" ? text : `\u001B[${codes}m${text}\u001B[0m`;
    })
    .join("");
}
