import type { Keyring } from "../core/access/keyring.ts";

/** Durable storage for the cluster secrets. */
export interface KeyringStore {
  /** The keyring that was last written successfully. */
  read(): Keyring;
  /** Atomic, and durable once it resolves. Calls must not overlap. @throws STORE_UNREADABLE */
  write(keyring: Keyring): Promise<void>;
}
