import type { Keyring } from "../../../src/core/access/keyring.ts";
import { BlanketError } from "../../../src/core/errors.ts";
import type { KeyringStore } from "../../../src/ports/keyring.ts";
import type { SimDisk } from "./sim-disk.ts";
import type { SimProcess } from "./sim-process.ts";

/** The KeyringStore port of one process. A write takes two syncs, and fails with the disk. */
export function openSimKeyring(disk: SimDisk, process: SimProcess): KeyringStore {
  let kept = disk.keyring;
  return {
    read: () => kept,
    async write(keyring: Keyring) {
      await process.answer(disk.syncMs(), () => {
        if (disk.fault !== undefined)
          throw new BlanketError("STORE_UNAVAILABLE", "the disk is full.");
        disk.keyring = keyring;
      });
      await process.answer(disk.syncMs(), () => undefined);
      kept = keyring;
    },
  };
}
