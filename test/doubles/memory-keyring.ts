import { keyringOf, type Keyring } from "../../src/core/access/keyring.ts";
import type { KeyringStore } from "../../src/ports/keyring.ts";

export const foundingKeyring = keyringOf("c".repeat(32), { generation: 0, secret: "0".repeat(64) });

export function createMemoryKeyring(): KeyringStore {
  let kept: Keyring = foundingKeyring;
  return {
    read: () => kept,
    async write(keyring) {
      kept = keyring;
    },
  };
}
