import { escapedLine } from "../../present/escape.ts";
import { fit } from "../present/width.ts";

/** A status line that is redrawn in place. Does nothing unless the terminal can erase it. */
export interface Progress {
  readonly isShown: boolean;
  tell(text: string): void;
  /** Clears the line for other output. `tell` can still be called afterwards. */
  end(): void;
}

const everyMs = 200;
const eraseLine = "\r\u001B[K";

export function createProgress(): Progress {
  const isShown = process.stderr.isTTY && process.env["TERM"] !== "dumb";
  let toldAt = 0;
  let isThere = false;
  return {
    isShown,
    tell(text) {
      if (!isShown || Date.now() - toldAt < everyMs) return;
      // A line that wraps could not be erased.
      process.stderr.write(eraseLine + fit(escapedLine(text), (process.stderr.columns || 80) - 1));
      toldAt = Date.now();
      isThere = true;
    },
    end() {
      if (isThere) process.stderr.write(eraseLine);
      isThere = false;
    },
  };
}
