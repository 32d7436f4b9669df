import type { Screen } from "../present/table.ts";
import { readScreen } from "../terminal/screen.ts";

/** A screen that can be drawn on again and again. */
export interface Terminal {
  size(): PageSize;
  write(text: string): void;
}

export type PageSize = Screen & { readonly rows: number };

/**
 * A page of its own, so that what stood there before comes back, without a cursor; long lines are
 * cut off, since one that went on in the next would push the first off the page.
 */
const [enter, leave] = ["\u001B[?1049h\u001B[?25l\u001B[?7l", "\u001B[?7h\u001B[?25h\u001B[?1049l"];
/** To the first column of the first line; and what is left of a line, or of all below, cleared. */
const [home, clearLine, clearBelow] = ["\u001B[H", "\u001B[K", "\u001B[J"];

/** The terminal that stdout is. */
export function ownTerminal(): Terminal {
  const { stdout } = process;
  return {
    // Some terminals do not know how large they are.
    size: () => ({ ...readScreen(process.env), rows: stdout.rows || 24 }),
    write: (text) => void stdout.write(text),
  };
}

/** Lends a page to `act`, and gives the terminal back as it was, however that ends. */
export async function onPage(
  terminal: Terminal,
  act: (draw: (lines: readonly string[]) => void) => Promise<void>,
): Promise<void> {
  terminal.write(enter);
  try {
    await act((lines) => {
      const page = lines.map((line) => line + clearLine).join("\r\n");
      terminal.write(home + page + clearBelow);
    });
  } finally {
    terminal.write(leave);
  }
}
