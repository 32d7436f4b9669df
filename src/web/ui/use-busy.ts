import { useRef, useState } from "preact/hooks";

/** Runs one piece of work at a time. A call during another one does nothing. */
export function useBusy(): readonly [
  isBusy: boolean,
  once: (work: () => void | Promise<void>) => Promise<void>,
] {
  const [isBusy, setBusy] = useState(false);
  // The state changes only with the next render, which a second event can precede.
  const isTaken = useRef(false);

  async function once(work: () => void | Promise<void>): Promise<void> {
    if (isTaken.current) return;
    isTaken.current = true;
    setBusy(true);
    try {
      await work();
    } finally {
      isTaken.current = false;
      setBusy(false);
    }
  }
  return [isBusy, once];
}

/** The second click of a double click can land on a button that the first one put there. */
export function isRepeatedClick(event: MouseEvent): boolean {
  return event.detail > 1;
}
