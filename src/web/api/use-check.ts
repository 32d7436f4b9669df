import { useEffect, useState } from "preact/hooks";

import { BlanketError } from "../../core/errors.ts";
import { useLoader } from "./use-query.ts";

export interface Check<T> {
  readonly data?: T;
  readonly error?: Error;
  /** False while the result is still that of an earlier input. */
  readonly isCurrent: boolean;
}

const typingPauseMs = 200;

/**
 * Asks the node about a form's input after a pause in typing. `key` identifies the input, and an
 * undefined key asks nothing. The last result stays until the next, so that nothing flickers.
 */
export function useCheck<T>(
  key: string | undefined,
  load: (signal: AbortSignal) => Promise<T>,
): Check<T> {
  const [settled, setSettled] = useState({ key, load });
  useEffect(() => {
    const timer = setTimeout(() => setSettled({ key, load }), typingPauseMs);
    return () => clearTimeout(timer);
  }, [key]);
  const { data: result } = useLoader(
    settled.key,
    (signal) =>
      settled.load(signal).then(
        (data) => ({ key: settled.key, data }),
        (error: unknown) => ({ key: settled.key, error: error as Error }),
      ),
    { keepsPrevious: true },
  );
  if (key === undefined) return { isCurrent: true };
  return { ...result, isCurrent: result?.key === key };
}

/** The field that the node has rejected, if the error names one. */
export function fieldOf(error: unknown): unknown {
  return error instanceof BlanketError ? error.details["field"] : undefined;
}
