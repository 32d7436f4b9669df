import type { ShellPlaces } from "../core/stream/shell-variables.ts";
import type { LocalAccount } from "./accounts.ts";

/** The directories in which commands keep the sockets of tmux and screen, and their history. */
export interface ShellDirectories {
  /** A path that is short enough for sockets, and the same after a restart. */
  socketsOf(key: string): string;
  /** `account` is set if the commands run as that person. */
  historyOf(owner: string, account?: string): string;
  /**
   * Creates those that are missing, for `account` or else the user that runs tasks.
   * @throws STREAM_REFUSED if another user has taken the path of the sockets, and STORE_UNAVAILABLE
   */
  make(places: ShellPlaces, account?: LocalAccount): Promise<void>;
  /** This node's directories for sockets, also those of an earlier daemon. */
  listSockets(): readonly string[];
  removeSockets(path: string): Promise<void>;
}
