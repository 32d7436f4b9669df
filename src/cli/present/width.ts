import stringWidth from "string-width";

/**
 * Latin, Greek and Cyrillic letters, and the symbols that Blanket prints: one column each. Such
 * text needs no Unicode tables, which take longer to load than the rest of a command.
 */
const narrow = /^[ -~\u00A0-\u00AC\u00AE-\u02FF\u0370-\u0482\u2010-\u2027›←-↓─-▟✓✗]*$/;

/** Width in terminal columns. */
export function displayWidth(text: string): number {
  return narrow.test(text) ? text.length : stringWidth(text);
}

/** Truncates to `width` columns, ending with `…`. */
export function fit(text: string, width: number): string {
  if (displayWidth(text) <= width) return text;
  if (width <= 0) return "";
  const kept = narrow.test(text) ? text.slice(0, width - 1) : firstColumns(text, width - 1);
  return `${kept.trimEnd()}…`;
}

function firstColumns(text: string, width: number): string {
  let left = width;
  for (const { segment, index } of new Intl.Segmenter().segment(text)) {
    left -= displayWidth(segment);
    if (left < 0) return text.slice(0, index);
  }
  return text;
}
