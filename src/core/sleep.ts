export function sleep(
  clock: { after(delayMs: number, act: () => void): unknown },
  delayMs: number,
): Promise<void> {
  return new Promise((resolve) => void clock.after(delayMs, resolve));
}
