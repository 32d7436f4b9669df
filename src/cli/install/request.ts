// What `add`, `upgrade` and `uninstall` exchange with the program on a host. The two can be of
// different versions, so a new field must be optional. @see docs/install.md#over-ssh

import { BlanketError } from "../../core/errors.ts";

/** Starts each line of the exchange, because a login shell may print lines of its own. */
export const marker = "@blanket";

export interface Settings {
  readonly name?: string;
  readonly tags?: readonly string[];
  readonly slots?: number | string;
}

export interface Addition {
  readonly token: string;
  readonly settings: Settings;
  /** The names of the cluster's live nodes. */
  readonly names: readonly string[];
}

export type Request =
  | ({ readonly action: "add" } & Addition)
  | { readonly action: "upgrade"; readonly isForced: boolean; readonly isDryRun: boolean }
  | { readonly action: "uninstall"; readonly isPurged: boolean };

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
}

/** Tells the user something at once. */
export type Note = (text: string) => void;

export function failure(message: string, cause?: unknown): BlanketError {
  return new BlanketError("INSTALL_FAILED", message, {}, cause);
}
