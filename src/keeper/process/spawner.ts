/** One command, ready to be started. */
export interface Command {
  readonly argv: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  /** An absolute path. */
  readonly directory: string;
  /**
   * A descriptor, or the path of a terminal that the command controls in a session of its own.
   * Defaults to `/dev/null`. The fork spawner takes neither.
   */
  readonly input?: number | string | undefined;
  /** In a shared session, other users could send it SIGCONT and join its process group. */
  readonly hasOwnSession?: boolean;
}

/** The result of a start. `code` is an errno name, such as `ENOENT`. */
export type SpawnResult =
  | { readonly kind: "spawned"; readonly pid: number; readonly session: number }
  | { readonly kind: "failed"; readonly code: string };

/** How a child ended: by itself with `exitCode`, or by a signal. */
export interface ChildExit {
  readonly exitCode?: number;
  readonly signal?: string;
}

/** The usage of an ended child and of the descendants that it waited for. */
export interface ChildUsage {
  readonly cpuMs: number;
  /** Of the largest process. 0 if it is unknown. */
  readonly memoryBytesPeak: number;
}

export type ChildEnded = (pid: number, exit: ChildExit, usage: ChildUsage) => void;

/** Starts commands, each as the leader of its own process group. */
export interface Spawner {
  readonly kind: "posix_spawn" | "fork";
  /** Whether processes that lose their parent become children of the keeper. */
  readonly adoptsOrphans: boolean;
  /**
   * `output` holds the descriptors for stdout and stderr. Calls `done` once, before this returns or
   * soon after.
   */
  start(command: Command, output: readonly number[], done: (result: SpawnResult) => void): void;
  /**
   * Calls `ended` as soon as a child ends, and `turn` after each batch of them. The pid cannot be
   * reused while `ended` runs.
   */
  listen(ended: ChildEnded, turn: () => void): void;
}

/**
 * Starts a process for the keeper's own use, with `files` as its descriptors from 3 up, and returns
 * its pid. @throws an error with an errno `code`
 */
export type HelperStarter = (
  argv: readonly string[],
  input: number,
  files: readonly number[],
) => number;
