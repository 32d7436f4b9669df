import { BlanketError } from "../../../src/core/errors.ts";
import type { DataTree } from "../../../src/core/spec/data-use.ts";
import type { Clock } from "../../../src/ports/clock.ts";
import type { DataStore, TreeWriter } from "../../../src/ports/data-store.ts";
import { createMemoryDataStore, type MemoryDataStore } from "../../doubles/memory-data-store.ts";
import type { Chance } from "../../support/chance.ts";
import type { SimDisk } from "./sim-disk.ts";
import type { SimProcess } from "./sim-process.ts";

/** Sees what happens to the trees of one machine. */
export interface DataWatch {
  /** `others` is the number of files of that tree that the same daemon is writing already. */
  writes(tree: DataTree, offset: number, others: number): void;
  finished(tree: DataTree): void;
  damageFound(tree: DataTree): void;
  /** Called while the tree is still there. */
  deletes(tree: DataTree): void;
  unsyncedFileLost(tree: DataTree): void;
}

/** The data sets on one disk. */
export interface SimData extends MemoryDataStore {
  /** Linked files count once. */
  usedBytes(): number;
  /** The port of a new process. Its work takes time, and ends with the process. */
  open(disk: SimDisk, process: SimProcess): DataStore;
  /** Loses or zeroes some of the files that were not synced. */
  cutPower(): void;
}

interface State {
  readonly memory: MemoryDataStore;
  readonly chance: Chance;
  readonly watch: DataWatch | undefined;
  readonly synced: WeakSet<object>;
}

/** The longest time for which a piece of a file is being written. */
const pieceMsMax = 150;

export function createSimData(clock: Pick<Clock, "now">, chance: Chance, watch?: DataWatch) {
  const memory = createMemoryDataStore({ clock });
  const state: State = { memory, chance, watch, synced: new WeakSet() };
  // Tests replace methods of the result, and a running daemon must see that.
  const data: SimData = Object.assign(memory, {
    usedBytes: () => [...filesOf(memory)].reduce((sum, { bytes }) => sum + bytes.length, 0),
    open: (disk, process) => open(state, disk, process),
    cutPower() {
      for (const [tree, { files }] of memory.trees) {
        for (const [path, file] of files) {
          if (state.synced.has(file) || chance.holds(0.4)) continue;
          if (chance.holds(0.5)) files.delete(path);
          else file.bytes = Buffer.alloc(file.bytes.length);
          watch?.unsyncedFileLost(tree);
        }
      }
    },
  });
  return data;
}

function filesOf({ trees }: MemoryDataStore) {
  return new Set([...trees.values()].flatMap(({ files }) => Array.from(files.values())));
}

function open(state: State, disk: SimDisk, process: SimProcess): DataStore {
  const { memory, chance, watch, synced } = state;
  const writing = new Map<DataTree, number>();

  function look<T>(act: () => Promise<T>): Promise<T> {
    return process.answer(disk.readMs(), act);
  }

  function change<T>(delayMs: number, act: () => Promise<T>): Promise<T> {
    return process.answer(delayMs, () => {
      if (disk.fault === undefined) return act();
      throw new BlanketError("STORE_UNAVAILABLE", "the disk is full.", { errno: "ENOSPC" });
    });
  }

  async function* slowly(chunks: Parameters<TreeWriter["write"]>[2]): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks)
      yield await change(chance.float() * pieceMsMax, async () => chunk);
    await look(async () => undefined);
  }

  function writerOf(tree: DataTree, writer: TreeWriter): TreeWriter {
    return {
      heldBytes: writer.heldBytes,
      has: (file) => look(() => writer.has(file)),
      link: (...request) => change(disk.readMs(), () => writer.link(...request)),
      async write(file, offset, chunks) {
        const others = writing.get(tree) ?? 0;
        watch?.writes(tree, offset, others);
        writing.set(tree, others + 1);
        try {
          return await writer.write(file, offset, slowly(chunks));
        } finally {
          writing.set(tree, (writing.get(tree) ?? 1) - 1);
        }
      },
      finish: (manifest) =>
        change(10 * disk.syncMs(), async () => {
          // The real store syncs the whole file system.
          for (const file of filesOf(memory)) synced.add(file);
          await writer.finish(manifest);
          watch?.finished(tree);
        }),
    };
  }

  const timed: Partial<DataStore> = {
    packedManifest: (tree) => look(() => memory.packedManifest(tree)),
    begin: (tree, packed) =>
      change(disk.syncMs(), async () => writerOf(tree, await memory.begin(tree, packed))),
    check: (tree, manifest) =>
      look(async () => {
        const path = await memory.check(tree, manifest);
        if (path !== undefined) watch?.damageFound(tree);
        return path;
      }),
    admit: (folder, reader) => look(() => memory.admit(folder, reader)),
    remove: (tree) =>
      change(disk.syncMs(), () => {
        watch?.deletes(tree);
        return memory.remove(tree);
      }),
  };
  return Object.setPrototypeOf(timed, memory) as DataStore;
}
