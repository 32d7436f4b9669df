import { interruption } from "../terminal/terminal.ts";

/**
 * Runs a full-screen view until `q`, Ctrl-C or SIGTERM aborts its signal, then restores the
 * terminal mode.
 */
export async function untilQuit(act: (signal: AbortSignal) => Promise<void>): Promise<void> {
  const { stdin } = process;
  const keys = new AbortController();
  const signal = AbortSignal.any([interruption(), keys.signal]);
  if (!stdin.isTTY) return act(signal);
  // In raw mode, Ctrl-C arrives as a key instead of a signal.
  stdin.setRawMode(true);
  stdin.on("data", (pressed: Buffer) => {
    if (["q", "Q", "\u0003"].some((key) => pressed.includes(key))) keys.abort();
  });
  try {
    await act(signal);
  } finally {
    stdin.setRawMode(false);
    stdin.destroy();
  }
}
