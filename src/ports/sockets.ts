import type { TaskId } from "../core/ids.ts";
import type { Link } from "../core/stream/frames.ts";

/** A port of a running task. */
export interface TaskPort {
  readonly id: TaskId;
  /** The task's first process. */
  readonly pid: number;
  readonly port: number;
  /** The task has a network of its own, and its driver passes the port on. */
  readonly isPublished: boolean;
}

/** The TCP sockets of this machine. */
export interface Sockets {
  /** The ports on which some process listens. */
  listening(): readonly number[];
  /**
   * The link stays open until `signal` aborts. Undefined unless the task's own processes, and no
   * others, listen on the port.
   * @throws STREAM_REFUSED if they listen, but the connection fails
   */
  connect(port: TaskPort, signal: AbortSignal): Promise<Link | undefined>;
}
