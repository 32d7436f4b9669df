// oxlint-disable no-control-regex

/** Characters that a terminal obeys or that reorder text, except tab and newline. */
const unsafe = /[\0-\x08\x0b-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

/** The codes of `paint`. */
const colourCode = /(\u001B\[3[1239]m)/;

/**
 * Writes unsafe characters as `\u001b`. That is also JSON's escape, so JSON keeps its meaning.
 */
export function escaped(text: string): string {
  return text.replaceAll(unsafe, escapeOf);
}

/** For a value that must stay on its line. */
export function escapedLine(text: string): string {
  return escaped(text).replaceAll("\n", escapeOf);
}

/** For tables and other text from `paint`, whose cells are already free of control characters. */
export function escapedKeepingColour(text: string): string {
  return text
    .split(colourCode)
    .map((part, index) => (index % 2 === 1 ? part : escaped(part)))
    .join("");
}

function escapeOf(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
