/** Signals that ask a program to end: Ctrl-C, a polite kill, and a terminal that goes away. */
export type StopSignal = "SIGINT" | "SIGTERM" | "SIGHUP";

/**
 * Signals that come closer together are one: npm and other launchers hand on what the terminal has
 * told the program already.
 */
const samePressMs = 300;

/** Calls `first` at the first of these signals, and `again` at each later one. */
export function onStopSignals(
  signals: readonly StopSignal[],
  first: () => void,
  again: (signal: StopSignal) => void,
): void {
  let stoppingSince: number | undefined;
  for (const signal of signals) {
    process.on(signal, () => {
      const now = performance.now();
      if (stoppingSince === undefined) {
        stoppingSince = now;
        first();
      } else if (now - stoppingSince > samePressMs) again(signal);
    });
  }
}
