import type { TaskId } from "../core/ids.ts";
import type { Link, ProcessName } from "../core/stream/frames.ts";

/** A port of a running task. */
export interface TaskPort {
  readonly id: TaskId;
  /** The task's first process. */
  readonly pid: number;
  /** The first processes of its `exec` commands. */
  readonly commands?: readonly ProcessName[];
  readonly port: number;
  /**
   * If set, every listener on the port must be this user's. Any user can mark a process as the
   * task's, and the node's API would take the connection for one of root.
   */
  readonly userId?: number | undefined;
  /** The task has a network of its own, and its driver passes the port on. */
  readonly isPublished: boolean;
}

/** The TCP sockets of this machine. */
export interface Sockets {
  readonly hostName: string;
  /** The ports on which some process listens. */
  listening(): readonly number[];
  /** Whether a connection to the port would reach the task's own processes, and no others. */
  reaches(port: TaskPort): Promise<boolean>;
  /** Whether some process of the task is in another network namespace than the node. */
  hasOwnNetwork(port: TaskPort): Promise<boolean>;
  /**
   * The link stays open until `signal` aborts. Undefined unless the port `reaches` the task.
   * @throws STREAM_REFUSED if they listen, but the connection fails
   */
  connect(port: TaskPort, signal: AbortSignal): Promise<Link | undefined>;
}
