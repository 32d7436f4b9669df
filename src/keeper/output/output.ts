import type { Socket } from "node:net";

import type { ExitFrame, Frame } from "../../core/stream/frames.ts";
import type { Loss } from "./disk.ts";

/** One run's stdout and stderr, on their way to its logs. */
export interface Output {
  /** The descriptors that become the command's 1 and 2. */
  readonly ends: readonly number[];
  /** Set if clients can reach the run. */
  readonly tap?: Tap;
  /** Creates the logs now. Otherwise each is created for its first byte, or at the end. */
  createLogs(): void;
  /** Adds a line of Blanket's own to stderr, or to the terminal. It must hold no secret. */
  notify(line: string): void;
  /** Whether some process may still write to it. */
  isHeld(): boolean;
  /**
   * Call it when the run's processes are gone. Writes the rest, moves the logs into the directory
   * and calls `done`, at once if there is nothing to wait for.
   */
  close(done: (loss: Loss | undefined) => void): void;
  /** Closes and deletes the logs of a command that did not start. */
  discard(): void;
}

/** The clients' way into a run. */
export interface Tap {
  /** The command's stdin. */
  readonly input: number | string;
  readonly isTerminal: boolean;
  /** An interactive shell ignores SIGTERM, so it is also told that its terminal has gone. */
  readonly needsHangup: boolean;
  /** Call it when the command has started. */
  began(): void;
  /** Returns the handler of the client's frames, or undefined if the run cannot take another. */
  join(socket: Socket, offset: number | undefined): ((frame: Frame) => void) | undefined;
  /** Tells the clients how the run has ended. */
  ended(frame: ExitFrame): void;
}
