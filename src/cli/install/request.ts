// What `add`, `upgrade` and `uninstall` exchange with the program on a host. The two can be of
// different versions, so a new field must be optional. @see docs/install.md#over-ssh

import type { ConfigView } from "../../contract/config/config.ts";
import { BlanketError } from "../../core/errors.ts";
import type { NodeView } from "../../core/membership/node-view.ts";

/** Starts each line of the exchange, because a login shell may print lines of its own. */
export const marker = "@blanket";

/** Keys of a config file, with their values. Null removes a key. */
export type Settings = Readonly<Record<string, unknown>>;

export interface Addition {
  /** Undefined to found a cluster, or to stay in the one that the host's data belongs to. */
  readonly token: string | undefined;
  readonly settings: Settings;
  /** The names of the cluster's live nodes. */
  readonly names: readonly string[];
  readonly members?: readonly Pick<NodeView, "id" | "name" | "state" | "evidence">[];
  /** With `--self`: the settings of the node that answers on this machine. */
  readonly called?: ConfigView | undefined;
  /** With `--prefix`: the data goes beside the program. */
  readonly isPrefixChosen?: boolean;
  readonly isDryRun?: boolean;
}

/** A node as it was when its upgrade ended. */
export type Upgraded = Pick<NodeView, "id" | "boot">;

export interface Upgrade {
  readonly isForced: boolean;
  readonly isDryRun: boolean;
  readonly isRollback?: boolean;
  /** How long the node must stay up. */
  readonly watchMs?: number | undefined;
  /** The node that the host is expected to run. */
  readonly nodeId?: string | undefined;
  /** These must not have stopped or restarted since. */
  readonly earlier?: readonly Upgraded[];
  /** Why the cluster of these nodes must not be upgraded. A stopped node cannot find that out. */
  readonly obstacle?: { readonly nodeIds: readonly string[]; readonly text: string } | undefined;
}

export type Request =
  | ({ readonly action: "add" } & Addition)
  | ({ readonly action: "upgrade" } & Upgrade)
  | { readonly action: "uninstall"; readonly isPurged: boolean };

/** What the connection adds to a request. */
export interface Visit extends Place {
  /** How ssh has reached the host. Undefined for this machine. */
  readonly destination?: string | undefined;
  /** The directory of the version that was unpacked. */
  readonly target?: string;
}

/** The directory that holds the versions, and whether the node is a system service. */
export interface Place {
  readonly prefix: string;
  readonly isSystem: boolean;
}

export interface Outcome {
  readonly result: "added" | "repaired" | "upgraded" | "removed" | "unchanged" | "planned";
  readonly text: string;
  readonly node?: string;
  /** Where a new node listens for its peers. */
  readonly addresses?: readonly string[];
  /** Its REST port. */
  readonly port?: number;
  readonly upgraded?: Upgraded;
  /** The permanent nodes that run another build than this one, each with its build. */
  readonly others?: readonly string[];
  /** Those of `others` that are asleep. */
  readonly asleep?: readonly string[];
}

/** Tells the user something at once. */
export type Note = (text: string) => void;

export function failure(message: string, cause?: unknown): BlanketError {
  return new BlanketError("INSTALL_FAILED", message, {}, cause);
}

/** There is nothing to work on: the host cannot be reached, or has no installation. */
export function absence(message: string): BlanketError {
  return new BlanketError("INSTALL_FAILED", message, { isAbsent: true });
}
