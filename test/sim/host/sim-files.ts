import { BlanketError } from "../../../src/core/errors.ts";
import type { Files } from "../../../src/ports/files.ts";
import type { MachineOptions } from "./machine-options.ts";
import { directoriesOf } from "./sim-directories.ts";
import type { SimDisk } from "./sim-disk.ts";
import type { SimProcess } from "./sim-process.ts";

/** The Files port of one process: making and removing directories takes time, and room on disk. */
export function onDisk(
  memory: Files,
  disk: SimDisk,
  process: SimProcess,
  { name: machine, transfers, wrapFiles }: MachineOptions,
): Files {
  const slow = transfers?.(memory, disk, process) ?? memory;
  const files = wrapFiles?.(slow, disk) ?? slow;

  function change(act: () => Promise<void>): Promise<void> {
    return process.answer(disk.directoryMs(), () => {
      if (disk.fault === undefined) return act();
      throw new BlanketError("STORE_UNAVAILABLE", "the disk is full.", { errno: "ENOSPC" });
    });
  }

  return {
    ...files,
    ...directoriesOf(machine, { ...files }),
    prepare: (plan) => change(() => files.prepare(plan)),
    storeTail: (id, tail) => change(() => files.storeTail(id, tail)),
    async stageCopy(archive) {
      const staged = await files.stageCopy(archive);
      return { ...staged, place: (id, attempt) => change(() => staged.place(id, attempt)) };
    },
    remove: (id) => change(() => files.remove(id)),
  };
}
