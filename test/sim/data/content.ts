// The files that users put, and what a disk has of them.

import { hash } from "node:crypto";
import { gzipSync } from "node:zlib";

import { treeOf } from "../../../src/core/data/data-set.ts";
import { manifestHeader, manifestLine } from "../../../src/core/data/manifest.ts";
import type { DataTree } from "../../../src/core/spec/data-use.ts";
import type { Chance } from "../../support/chance.ts";
import type { SimData } from "../host/sim-data.ts";

/** A directory on a user's machine. */
export interface Content {
  readonly name: string;
  /** By path, in the order of the manifest. */
  readonly files: ReadonlyMap<string, Buffer>;
  readonly tree: DataTree;
  /** The compressed manifest. */
  readonly packed: Uint8Array;
}

const paths = ["a", "b", "c/d", "c/e", "f", "g"];

export function contentOf(name: string, unsorted: ReadonlyMap<string, Buffer>): Content {
  const files = new Map([...unsorted].toSorted(([one], [other]) => (one < other ? -1 : 1)));
  const lines = Array.from(files, ([path, bytes]) => {
    const sha256 = hash("sha256", bytes);
    return manifestLine({ path, sha256, sizeBytes: bytes.length, isExecutable: false });
  });
  const text = manifestHeader + lines.join("");
  const tree = treeOf(name, undefined, hash("sha256", text));
  return { name, files, tree, packed: gzipSync(text) };
}

/** Changes, adds, copies or deletes a few files. */
export function nextContent(chance: Chance, name: string, before?: Content): Content {
  const files = new Map(before?.files);
  for (let left = before ? 1 + chance.below(3) : 5; left > 0; left -= 1) {
    const path = chance.pick(paths);
    const draw = files.size > 1 ? chance.float() : 1;
    if (draw < 0.1) files.delete(path);
    else if (draw < 0.3) files.set(path, chance.pick([...files.values()]));
    else if (draw < 0.35) files.set(path, Buffer.alloc(0));
    else files.set(path, Buffer.alloc(100 + chance.below(5_000), `${chance.below(1e9)} `));
  }
  return contentOf(name, files);
}

/** A path at which the disk's tree differs from the content, whatever its node thinks of it. */
export function wrongPath({ trees }: SimData, { tree, files }: Content): string | undefined {
  const stored = trees.get(tree)?.files;
  return [...files.keys(), ...(stored?.keys() ?? [])].find((path) => {
    const bytes = stored?.get(path)?.bytes;
    return bytes === undefined || files.get(path)?.equals(bytes) !== true;
  });
}

export function isWhole({ trees }: SimData, tree: DataTree): boolean {
  return trees.get(tree)?.isWhole === true;
}

export function isIntact(data: SimData, content: Content): boolean {
  return isWhole(data, content.tree) && wrongPath(data, content) === undefined;
}

/**
 * Overwrites, deletes or adds a file, as a task can after `chmod`. `luck` decides which. Returns
 * the trees that have changed, which are several if they share the file.
 */
export function damage({ trees }: SimData, tree: DataTree, luck: number): readonly DataTree[] {
  const files = trees.get(tree)?.files;
  const [path, file] = [...(files ?? [])][luck % (files?.size || 1)] ?? [];
  if (files === undefined || path === undefined || file === undefined) return [];
  if (luck % 7 > 1) {
    file.bytes = Buffer.alloc(Math.max(1, file.bytes.length), "!");
    return [...trees].flatMap(([each, stored]) =>
      [...stored.files.values()].includes(file) ? each : [],
    );
  }
  if (luck % 7 === 0) files.delete(path);
  else files.set("index", { bytes: Buffer.from("!") });
  return [tree];
}
