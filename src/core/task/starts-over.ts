// When to tell a user that `--checkpoint` would have kept an attempt's work.

/** A shorter run is cheap to repeat. */
const longRunMs = 300_000;

export const checkpointAdvice = "--checkpoint PATH keeps files for the next attempt";

interface Options {
  readonly cwd?: string | null;
  readonly here?: boolean;
}

/** With `cwd` or `here`, the files stay where the next attempt finds them. */
export function losesLongRun({ cwd, here }: Options, ranMs: number): boolean {
  return !cwd && !here && ranMs >= longRunMs;
}
