// What a terminal shows of a task's output. The log page and its search on the node must agree.
// oxlint-disable no-control-regex -- Escape sequences consist of control characters.

/**
 * Control sequences, control strings, other escapes (ECMA-48), and single control characters. None
 * reaches past a line feed or a carriage return.
 */
const controls = new RegExp(
  [
    /\x1b\[[0-?]*[ -/]*[@-~]?/.source,
    /\x1b[\]PX^_][^\x07\x1b\r\n]*(?:\x07|\x1b\\)?/.source,
    /\x1b[ -/]*[0-~]?/.source,
    /[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]/.source,
  ].join("|"),
  "g",
);

/** Progress bars use "cursor to column 1" as a carriage return. */
const toLineStart = /\x1b\[[01]?G/g;
const anyReturn = new RegExp(`\\r|${toLineStart.source}`, "g");

/** Removes control characters and sequences, except tabs, line ends and those that match `kept`. */
export function withoutControls(raw: string, kept?: RegExp): string {
  const text = raw.replaceAll(toLineStart, "\r");
  if (kept === undefined) return text.replaceAll(controls, "");
  return text.replaceAll(controls, (found) => (kept.test(found) ? found : ""));
}

/** A global pattern that finds literal text in any case. */
export function shownPattern(text: string): RegExp {
  return new RegExp(text.replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&"), "gi");
}

/** Skipping less would not pay for its event. */
const skippedBytesMin = 1024;

/** One character for each byte. */
const bytewise = new TextDecoder("latin1");

/**
 * The long ranges of a piece of output that no terminal still shows: the earlier states of progress
 * lines. Each starts and ends at a carriage return, so the rest reads the same without it.
 */
export function* overwrittenRanges(bytes: Uint8Array): Generator<[from: number, to: number]> {
  if (bytes.length < skippedBytesMin || !(bytes.includes(0x0d) || bytes.includes(0x1b))) return;
  let start = 0;
  for (const line of bytewise.decode(bytes).split("\n")) {
    if (line.length >= skippedBytesMin) {
      const returns = Array.from(line.matchAll(anyReturn), ({ index }) => index);
      const last = returns.findLast((at, n) => isVisible(line.slice(at, returns[n + 1]))) ?? 0;
      const [first = 0] = returns;
      if (last - first >= skippedBytesMin) yield [start + first, start + last];
    }
    start += line.length + 1;
  }
}

function isVisible(raw: string): boolean {
  return /[^\r]/.test(withoutControls(raw));
}
