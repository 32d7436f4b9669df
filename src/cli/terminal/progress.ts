import { fit } from "../present/width.ts";

/** A line on the terminal that is written over and goes away; nothing where stderr is none. */
export interface Progress {
  /** Whether anybody sees it. */
  readonly isShown: boolean;
  tell(text: string): void;
  /** Makes room for other output; it may be told on below that. */
  end(): void;
}

const everyMs = 200;
const eraseLine = "\r\u001B[K";

export function createProgress(): Progress {
  const isShown = process.stderr.isTTY;
  let toldAt = 0;
  let isThere = false;
  return {
    isShown,
    tell(text) {
      if (!isShown || Date.now() - toldAt < everyMs) return;
      // A line that is too long would go on in the next, and stay there.
      process.stderr.write(eraseLine + fit(text, (process.stderr.columns || 80) - 1));
      toldAt = Date.now();
      isThere = true;
    },
    end() {
      if (isThere) process.stderr.write(eraseLine);
      isThere = false;
    },
  };
}
