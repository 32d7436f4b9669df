/** Accepts chunks of text and calls `onLine` for each complete line. */
export type LineSplitter = (piece: string) => void;

/**
 * Splits a stream at newlines. If a line exceeds `charactersMax`, calls `onTooLong` once and
 * ignores the rest of the stream, because the start of the next line is unknown.
 */
export function createLineSplitter(
  onLine: (line: string) => void,
  onTooLong: () => void,
  charactersMax: number,
): LineSplitter {
  let carry = "";
  let isBroken = false;

  function giveUp(): void {
    carry = "";
    isBroken = true;
    onTooLong();
  }

  return (piece) => {
    let start = 0;
    let end = piece.indexOf("\n");
    while (end >= 0 && !isBroken) {
      const line = carry + piece.slice(start, end);
      carry = "";
      if (line.length > charactersMax) return giveUp();
      if (line !== "") onLine(line);
      start = end + 1;
      end = piece.indexOf("\n", start);
    }
    if (isBroken) return;
    carry += piece.slice(start);
    if (carry.length > charactersMax) giveUp();
  };
}
