export type StopSignal = "SIGINT" | "SIGTERM" | "SIGHUP";

/**
 * Signals closer together than this count as one, because npm and other launchers forward a signal
 * that the terminal has already delivered.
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
