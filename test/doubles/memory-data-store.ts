import { hash } from "node:crypto";
import { gunzipSync } from "node:zlib";

import { isBackup } from "../../src/archive/find-backup.ts";
import { folderOf } from "../../src/core/data/data-set.ts";
import { type DataFile, isDirectory } from "../../src/core/data/manifest.ts";
import { BlanketError } from "../../src/core/errors.ts";
import type { DataTree } from "../../src/core/spec/data-use.ts";
import type { Clock } from "../../src/ports/clock.ts";
import type { DataStore, ListedResults, TreeWriter } from "../../src/ports/data-store.ts";

interface MemoryTree {
  packed: Uint8Array;
  isWhole: boolean;
  usedAt: number;
  checkedAt: number;
  /** Linked files share their object. */
  readonly files: Map<string, { bytes: Buffer }>;
}

/** Data sets in memory, with access for tests. */
export interface MemoryDataStore extends DataStore {
  readonly trees: Map<DataTree, MemoryTree>;
  /** The files that any task seems to have left, by path. */
  readonly results: Map<string, Buffer>;
  readonly readers: Map<string, Parameters<DataStore["admit"]>[1]>;
}

export function createMemoryDataStore({
  clock,
}: {
  readonly clock: Pick<Clock, "now">;
}): MemoryDataStore {
  const trees = new Map<DataTree, MemoryTree>();
  const readers: MemoryDataStore["readers"] = new Map();
  const results: MemoryDataStore["results"] = new Map();
  const parts = new Map<string, Buffer>();

  function intact(tree: DataTree, { path, sha256 }: DataFile) {
    const found = trees.get(tree)?.files.get(path);
    return found && hash("sha256", found.bytes) === sha256 ? found : undefined;
  }

  function writerOf(tree: DataTree, stored: MemoryTree): TreeWriter {
    const keyOf = ({ sha256 }: DataFile) => `${folderOf(tree)}/${sha256}`;
    const heldOf = (file: DataFile) => parts.get(keyOf(file)) ?? Buffer.alloc(0);
    return {
      has: async (file) => intact(tree, file) !== undefined,
      async link(file, from, source) {
        const found = intact(from, source);
        if (found) stored.files.set(file.path, found);
        return found !== undefined;
      },
      heldBytes: (file) => heldOf(file).length,
      async write(file, offset, chunks) {
        let bytes = heldOf(file).subarray(0, offset);
        if (bytes.length < offset) return "incomplete";
        for await (const chunk of chunks) {
          bytes = Buffer.concat([bytes, chunk]);
          if (bytes.length < file.sizeBytes) parts.set(keyOf(file), bytes);
        }
        if (bytes.length < file.sizeBytes) return "incomplete";
        parts.delete(keyOf(file));
        if (hash("sha256", bytes) !== file.sha256) return "mismatch";
        if (!isDirectory(file)) stored.files.set(file.path, { bytes });
        return "stored";
      },
      async finish() {
        stored.isWhole = true;
        stored.checkedAt ||= clock.now();
      },
    };
  }

  return {
    trees,
    results,
    listResults: async () => listingOf(results),
    readers,
    isBackup,
    pathOf: (tree) => `/memory/datasets/${tree}`,
    list: async () =>
      Array.from(trees, ([tree, { isWhole, usedAt, checkedAt }]) => {
        return { tree, isWhole, usedAt, checkedAt };
      }),
    async unpack(packed) {
      try {
        const text = gunzipSync(packed);
        return { text, digest: hash("sha256", text) };
      } catch (error) {
        throw new BlanketError("UPLOAD_INVALID", "the manifest is not a gzip file.", {}, error);
      }
    },
    packedManifest: async (tree) => trees.get(tree)?.packed,
    async begin(tree, packed) {
      const before = trees.get(tree) ?? { checkedAt: 0, files: new Map() };
      const stored = { ...before, packed, isWhole: false, usedAt: clock.now() };
      trees.set(tree, stored);
      return writerOf(tree, stored);
    },
    read(tree, file, offset) {
      const found = trees.get(tree)?.files.get(file.path);
      if (found?.bytes.length !== file.sizeBytes) return undefined;
      return (async function* () {
        if (offset === 0 && !intact(tree, file)) throw new BlanketError("DATA_DAMAGED", file.path);
        yield found.bytes.subarray(offset);
      })();
    },
    async check(tree, manifest) {
      const stored = trees.get(tree);
      const files = Array.from({ length: manifest.length }, (_, index) => manifest.at(index));
      const changed = files.find((file) => !isDirectory(file) && !intact(tree, file))?.path;
      const added = [...(stored?.files.keys() ?? [])].filter((path) =>
        files.every((file) => file.path !== path),
      );
      for (const path of added) stored?.files.delete(path);
      if (stored && (changed ?? added[0]) !== undefined) stored.isWhole = false;
      else if (stored) stored.checkedAt = clock.now();
      return changed ?? added[0];
    },
    touch(tree) {
      const stored = trees.get(tree);
      if (stored) stored.usedAt = clock.now();
      return stored !== undefined;
    },
    admit: async (folder, reader) => void readers.set(folder, reader),
    remove: async (tree) => void trees.delete(tree),
  };
}

function listingOf(results: ReadonlyMap<string, Buffer>): ListedResults {
  const files = [...results].map(([path, bytes]) => ({
    path,
    source: path,
    sizeBytes: bytes.length,
    isExecutable: false,
    sha256: hash("sha256", bytes),
  }));
  async function* read({ path }: DataFile, offset: number) {
    yield results.get(path).subarray(offset);
  }
  return { files, leftOut: [], read };
}
