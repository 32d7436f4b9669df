import { escapedKeepingColour } from "../../present/escape.ts";
import type { Screen } from "../present/table.ts";
import { readScreen } from "../terminal/screen.ts";

export interface Terminal {
  size(): PageSize;
  write(text: string): void;
}

export type PageSize = Screen & { readonly rows: number };

/**
 * Switches to the alternate screen, hides the cursor and disables line wrapping, because a wrapped
 * line would push the first line off the screen.
 */
const [enter, leave] = ["\u001B[?1049h\u001B[?25l\u001B[?7l", "\u001B[?7h\u001B[?25h\u001B[?1049l"];
/** Cursor to top left, clear to end of line, clear to end of screen. */
const [home, clearLine, clearBelow] = ["\u001B[H", "\u001B[K", "\u001B[J"];

export function ownTerminal(): Terminal {
  const { stdout } = process;
  return {
    // Some terminals do not report their size.
    size: () => ({ ...readScreen(process.env), rows: stdout.rows || 24 }),
    write: (text) => void stdout.write(text),
  };
}

/** Runs `act` on the alternate screen and always restores the terminal. */
export async function onPage(
  terminal: Terminal,
  act: (draw: (lines: readonly string[]) => void) => Promise<void>,
): Promise<void> {
  terminal.write(enter);
  try {
    await act((lines) => {
      const page = lines.map((line) => escapedKeepingColour(line) + clearLine).join("\r\n");
      terminal.write(home + page + clearBelow);
    });
  } finally {
    terminal.write(leave);
  }
}
