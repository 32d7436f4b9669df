import { interruption } from "../terminal/terminal.ts";

/**
 * Runs something that fills the terminal until somebody has enough of it: `q`, Ctrl-C or a polite
 * kill abort its signal. The keyboard is then as it was.
 */
export async function untilQuit(act: (signal: AbortSignal) => Promise<void>): Promise<void> {
  const { stdin } = process;
  const keys = new AbortController();
  const signal = AbortSignal.any([interruption(), keys.signal]);
  if (!stdin.isTTY) return act(signal);
  // Keys come one by one, and Ctrl-C is one of them.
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
