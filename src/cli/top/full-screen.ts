import { decodeKeys, type Key } from "./keys.ts";
import type { Size } from "./state.ts";

export interface FullScreen {
  size(): Size;
  /** Writes only the lines that changed. */
  draw(lines: readonly string[]): void;
  /** Restores the terminal. */
  close(): void;
}

export interface ScreenListener {
  onKey(key: Key): void;
  /** The screen must be drawn again. */
  onInvalid(): void;
  onQuit(): void;
}

/** Alternate screen, no cursor, no line wrapping, and bracketed paste, so a paste is not keys. */
const enterCodes = "\u001B[?1049h\u001B[?25l\u001B[?7l\u001B[?2004h";
const leaveCodes = "\u001B[0m\u001B[?2004l\u001B[?7h\u001B[?25h\u001B[?1049l";
/** Synchronized output: a terminal that supports it shows a frame only when it is complete. */
const [beginFrame, endFrame] = ["\u001B[?2026h", "\u001B[?2026l"];

/** How long to wait for the rest of an escape sequence, and for the rest of a paste. */
const escapeMs = 40;
const pasteMs = 1_000;

const hasJobControl = process.platform !== "win32";

/** Takes over the terminal, and restores it however the process stops or ends. */
export function openFullScreen({ onKey, onInvalid, onQuit }: ScreenListener): FullScreen {
  const { stdin, stdout } = process;
  let shown: readonly string[] = [];
  let isEntered = false;

  function invalidate(): void {
    shown = [];
    onInvalid();
  }
  function enter(): void {
    // First, because this stops a background job until it is in the foreground again.
    if (stdin.isTTY) stdin.setRawMode(false).setRawMode(true);
    if (!isEntered) stdout.write(enterCodes);
    isEntered = true;
    // A stopped process is not told about a resize.
    if (hasJobControl) process.kill(process.pid, "SIGWINCH");
    invalidate();
  }
  function leave(): void {
    if (!isEntered) return;
    isEntered = false;
    if (stdin.isTTY) stdin.setRawMode(false);
    stdout.write(leaveCodes);
  }
  /** `kill` returns when the process continues, or at once if there is no job control. */
  function suspend(pid: number): void {
    leave();
    process.off("SIGTSTP", onStop).kill(pid, "SIGTSTP");
    process.on("SIGTSTP", onStop);
    enter();
  }
  const onStop = () => suspend(process.pid);

  const stopReading = readKeys(onQuit, (key) => {
    // In raw mode the terminal sends no signals. It would stop the whole process group.
    if (key === "ctrl-z" && hasJobControl) suspend(0);
    else if (key === "ctrl-c") onQuit();
    else if (key === "ctrl-l") invalidate();
    else onKey(key);
  });
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"]) process.on(signal, onQuit);
  // The monitor runs before Node.js prints a crash, which would vanish with the alternate screen.
  process.on("exit", leave).on("uncaughtExceptionMonitor", leave);
  process.on("SIGTSTP", onStop).on("SIGCONT", enter);
  stdout.on("resize", invalidate);
  enter();

  return {
    // Some terminals do not report their size.
    size: () => ({ columns: stdout.columns || 80, rows: stdout.rows || 24 }),
    draw(lines) {
      if (!isEntered) return;
      const changes = changedLines(shown, lines);
      shown = lines;
      if (changes !== "") stdout.write(beginFrame + changes + endFrame);
    },
    close() {
      process.off("SIGTSTP", onStop).off("SIGCONT", enter);
      leave();
      stopReading();
    },
  };
}

function changedLines(before: readonly string[], after: readonly string[]): string {
  return after
    .map((line, row) => (line === before[row] ? "" : `\u001B[${row + 1}H\u001B[2K${line}`))
    .join("");
}

/** Returns a function that stops reading. Input from a pipe or a file is never read as keys. */
function readKeys(onEnd: () => void, onKey: (key: Key) => void): () => void {
  const { stdin } = process;
  if (!stdin.isTTY) return () => undefined;
  let pending = "";
  let timer: NodeJS.Timeout | undefined;
  function giveUp(): void {
    if (pending === "\u001B") onKey("escape");
    pending = "";
  }
  stdin.on("end", onEnd).on("error", onEnd).setEncoding("utf8");
  stdin.on("data", (input: string) => {
    clearTimeout(timer);
    const { keys, rest } = decodeKeys(pending + input);
    pending = rest;
    if (rest !== "") timer = setTimeout(giveUp, rest === "\u001B" ? escapeMs : pasteMs).unref();
    for (const key of keys) onKey(key);
  });
  return () => void stdin.destroy();
}
