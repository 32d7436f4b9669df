import type { Signer } from "../core/hook/verify.ts";
import type { Encrypted } from "../core/named/values.ts";

/** Authenticated encryption with keys that are derived from the cluster's secret. */
export interface Cipher extends Signer {
  /** Identifies the key that `encrypt` uses. It changes when the cluster's secret is rotated. */
  keyId(): string;
  /** The result can be decrypted only with the same `label`. */
  encrypt(label: string, text: string): Encrypted;
  /** Undefined if this node lacks the key, or if the label or the data does not match. */
  decrypt(label: string, encrypted: Encrypted): string | undefined;
  /** A cipher whose key is derived from this random text instead. */
  withKey(key: string): Cipher;
  /** A cipher whose key is derived from a passphrase instead. That takes a moment, by design. */
  withPassphrase(passphrase: string, salt: string): Promise<Cipher>;
}
