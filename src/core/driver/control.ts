/**
 * The commands that end a run whose command is only a client, such as `podman run`. Signals do not
 * reach the work, and the client's usage is not the work's. The keeper journals these commands and
 * runs them as its own user, with or without a daemon.
 */
export interface RunControl {
  /** Names the work at the start of a sentence, such as `The container abc`. */
  readonly subject: string;
  /** Asks the work to end, in place of TERM. If it keeps failing, the grace is cut short. */
  readonly stop: readonly string[];
  /**
   * Runs after the client is gone. Must be repeatable, and exit with 0 only if nothing is left. It
   * is repeated for as long as it exits with `notYetExitCode`.
   */
  readonly teardown: readonly string[];
  /** The complete environment of both. It is written to disk, so it must hold no secrets. */
  readonly environment: Readonly<Record<string, string>>;
}

/** EX_TEMPFAIL of sysexits.h. */
export const notYetExitCode = 75;
