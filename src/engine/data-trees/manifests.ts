import { type ManifestBlob, digestOf } from "../../core/data/data-set.ts";
import { type Manifest, parseManifest } from "../../core/data/manifest.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import { sleep } from "../../core/sleep.ts";
import type { DataTree } from "../../core/spec/data-use.ts";
import { createKeyedQueue } from "../base/keyed-queue.ts";
import { readWhole } from "../files/blob-text.ts";
import { fetchBlobs, type FetchBlobsDeps } from "../files/fetch-blobs.ts";

export interface LoadedManifest extends Manifest {
  readonly digest: string;
  /** Compressed, as in its blob. */
  readonly packed: Uint8Array;
}

/** Reads manifests, and keeps each for a while after its last use. */
export interface Manifests {
  /** Undefined if this node has no readable one for the tree. */
  ofTree(tree: DataTree): Promise<LoadedManifest | undefined>;
  /** Reads a blob that is on this node. @throws UPLOAD_INVALID, UPLOAD_TOO_LARGE */
  ofBlob(sha256: string): Promise<LoadedManifest>;
  /** From the tree, or else from the blob on any node. @throws NODE_AWAY */
  obtain(tree: DataTree, blob: ManifestBlob, likely: readonly NodeId[]): Promise<LoadedManifest>;
}

const cachedMs = 30_000;
/** A `put` needs its own and that of the version before. Each may take a gigabyte. */
const cachedMax = 4;

export function createManifests(deps: FetchBlobsDeps): Manifests {
  const { clock, files, data } = deps.ports;
  /** By digest, the one that was used last at the end. */
  const cache = new Map<string, { readonly loading: Promise<LoadedManifest>; cancel(): void }>();
  const turns = createKeyedQueue<DataTree>();

  function forget(digest: string): void {
    cache.get(digest)?.cancel();
    cache.delete(digest);
  }

  function cached(digest: string, load: () => Promise<LoadedManifest>): Promise<LoadedManifest> {
    const loading = cache.get(digest)?.loading ?? load();
    forget(digest);
    cache.set(digest, { loading, cancel: clock.after(cachedMs, () => cache.delete(digest)) });
    for (const oldest of [...cache.keys()].slice(0, -cachedMax)) forget(oldest);
    loading.catch(() => forget(digest));
    return loading;
  }

  async function parse(packed: Uint8Array, expected?: string): Promise<LoadedManifest> {
    const { text, digest } = await data.unpack(packed);
    if (digest !== (expected ?? digest))
      throw new BlanketError("UPLOAD_INVALID", "the manifest is not that of this version.");
    return cached(digest, async () => {
      return { ...(await parseManifest(text, () => sleep(clock, 0))), digest, packed };
    });
  }

  /** Many nodes may ask at once, and only the first has to unpack it. */
  const ofTree = (tree: DataTree) => turns.run(tree, () => readOfTree(tree));

  async function readOfTree(tree: DataTree): Promise<LoadedManifest | undefined> {
    const digest = digestOf(tree);
    const known = cache.get(digest)?.loading;
    if (known !== undefined) return cached(digest, () => known);
    const packed = await data.packedManifest(tree);
    return packed && parse(packed, digest).catch(undefinedIf("UPLOAD_INVALID"));
  }

  return {
    ofTree,
    ofBlob: async (sha256) => parse(await readWhole(files.readBlob(sha256))),
    async obtain(tree, blob, likely) {
      const own = await ofTree(tree);
      if (own !== undefined) return own;
      await fetchBlobs(deps, [blob], likely);
      if ((await files.keepBlob(blob.sha256)) === undefined) {
        const message = "no reachable node has the list of its files; try again when one is back.";
        throw new BlanketError("NODE_AWAY", message);
      }
      return parse(await readWhole(files.readBlob(blob.sha256), blob.sizeBytes), digestOf(tree));
    },
  };
}
