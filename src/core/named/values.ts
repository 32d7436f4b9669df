import type { Schedule } from "../schedule/schedule.ts";

/** A value that only members of the cluster can read. */
export type Encrypted = {
  /** Identifies the cluster secret from which the key was derived. */
  readonly keyId: string;
  /** Base64 of the nonce, the ciphertext and the authentication tag. */
  readonly data: string;
};

export type Secret = {
  readonly value: Encrypted;
  /** Unix milliseconds. */
  readonly updatedAt: number;
  readonly updatedBy: string;
};

/**
 * The value of each kind of named record. A kind's name is also the feature that it requires.
 * @see docs/protocol.md#named-records
 */
export type NamedValues = {
  readonly secret: Secret;
  readonly schedule: Schedule;
};

export type NamedKind = keyof NamedValues;
