// Which files of a data set a backup has already. @see docs/protocol.md#backups

import { leaderOf, type Manifest } from "../data/manifest.ts";
import { limits } from "../limits.ts";

export interface ContentPlan {
  /** Set for one entry of each content that the backup lacks. */
  readonly isNew: Uint8Array;
  /** The numbers of the saved versions that have the other contents. */
  readonly bases: readonly number[];
}

/** Follows the versions of one data set, oldest first. */
export interface SavedContents {
  plan(manifest: Manifest): Promise<ContentPlan>;
  /** Call it once the backup has all files of the version. */
  add(version: number, manifest: Manifest): Promise<void>;
}

interface SavedContentsDeps {
  /** The manifest of a version that was added. Undefined if it can no longer be read. */
  reload(version: number): Promise<Manifest | undefined>;
  pause(): Promise<void>;
}

/** About 20 ms of work. */
const entriesPerPause = 10_000;

/** Short enough for a number. Two contents can share it, so only a manifest is proof. */
function keyOf(sha256: string): number {
  return Number.parseInt(sha256.slice(0, 12), 16);
}

function has(manifest: Manifest, sha256: string): boolean {
  return leaderOf(manifest, sha256) !== undefined;
}

export function createSavedContents({ reload, pause }: SavedContentsDeps): SavedContents {
  let last: { readonly version: number; readonly manifest: Manifest } | undefined;
  /** The contents that a later version has dropped, each with the last version that had it. */
  const dropped = new Map<number, number>();

  async function eachContent(manifest: Manifest, visit: (sha256: string, index: number) => void) {
    for (let index = 0; index < manifest.length; index += 1) {
      if (index % entriesPerPause === entriesPerPause - 1) await pause();
      const { sha256, sizeBytes } = manifest.at(index);
      if (sizeBytes > 0 && leaderOf(manifest, sha256) === index) visit(sha256, index);
    }
  }

  return {
    async plan(manifest) {
      const isNew = new Uint8Array(manifest.length);
      const bases = new Set<number>();
      const returned = new Map<number, number[]>();
      await eachContent(manifest, (sha256, index) => {
        if (last && has(last.manifest, sha256)) return void bases.add(last.version);
        isNew[index] = 1;
        const version = dropped.get(keyOf(sha256));
        if (version === undefined) return;
        if (!returned.has(version)) returned.set(version, []);
        returned.get(version)?.push(index);
      });
      for (const [version, indexes] of returned) {
        const base = await reload(version);
        const saved = indexes.filter((index) => base && has(base, manifest.at(index).sha256));
        for (const index of saved) isNew[index] = 0;
        if (saved.length > 0) bases.add(version);
      }
      return { isNew, bases: [...bases] };
    },
    async add(version, manifest) {
      const before = last;
      last = { version, manifest };
      if (before === undefined) return;
      await eachContent(before.manifest, (sha256) => {
        if (has(manifest, sha256)) return;
        if (dropped.size === limits.droppedContentsMax) dropped.clear();
        dropped.set(keyOf(sha256), before.version);
      });
    },
  };
}
