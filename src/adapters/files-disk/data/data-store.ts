import { createHash, subtle } from "node:crypto";
import * as fs from "node:fs";
import { chmod, mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { gunzip } from "node:zlib";

import { isBackup } from "../../../archive/find-backup.ts";
import { createPace } from "../../../archive/pace.ts";
import { syncPath } from "../../../archive/sync-path.ts";
import { bytesText } from "../../../core/bytes.ts";
import type { DataFile } from "../../../core/data/manifest.ts";
import { assert, BlanketError, errnoOf, orUndefined } from "../../../core/errors.ts";
import { shownName } from "../../../core/file-name.ts";
import { limits } from "../../../core/limits.ts";
import { type DataTree, isDataTree } from "../../../core/spec/data-use.ts";
import type { DataStore, StoredTree } from "../../../ports/data-store.ts";
import { diskFault, guarded, ifExists } from "../fault.ts";
import { removeTree } from "../remove-tree.ts";
import { checkTree, distrust } from "./check-tree.ts";
import { checkedAt, chunkBytes, pathIn, statOf } from "./layout.ts";
import { createPartialFiles } from "./partial-files.ts";
import { allowOneUser } from "./system-calls.ts";
import { createTreeWriter } from "./tree-writer.ts";

interface DataStoreOptions {
  readonly dataDirectory: string;
  /** Tasks run as other users, who must be able to pass through `datasets/`. */
  readonly hasTaskUser?: boolean;
}

const passableByAll = 0o711;

export function createDiskDataStore({ dataDirectory, hasTaskUser }: DataStoreOptions): DataStore {
  const root = join(dataDirectory, "datasets");
  const partialFiles = createPartialFiles();
  const pace = createPace();

  function pathOf(tree: DataTree): string {
    assert(isDataTree(tree), `${tree} is not the name of a tree`);
    return `${root}/${tree}`;
  }

  return {
    pathOf,
    list: () => list(root),
    unpack,
    listResults: async (query) => (await import("./result-files.ts")).listResults(query),
    isBackup,
    packedManifest: (tree) => ifExists(root, readFile(`${pathOf(tree)}.manifest`)),
    begin: (tree, packed) =>
      guarded(root, async () => {
        const top = pathOf(tree);
        await mkdir(dirname(top), { recursive: true, mode: 0o700 });
        await rm(`${top}.whole`, { force: true });
        await writeFile(`${top}.manifest`, packed, { mode: 0o600 });
        return createTreeWriter({ partialFiles, pathOf }, tree);
      }),
    read(tree, file, offset) {
      const path = pathIn(pathOf(tree), file.path);
      const found = orUndefined(() => statOf(path));
      const isThere = found?.isFile() === true && found.size === file.sizeBytes;
      return isThere ? read(path, file, offset, pace) : undefined;
    },
    check: (tree, manifest) => guarded(root, () => checkTree(pathOf(tree), manifest)),
    touch(tree) {
      const now = new Date();
      orUndefined(() => fs.utimesSync(`${pathOf(tree)}.manifest`, now, now));
      return fs.existsSync(pathOf(tree));
    },
    admit: (folder, reader) =>
      guarded(root, async () => {
        if (hasTaskUser) await chmod(root, passableByAll);
        await admit(join(root, folder), reader);
      }),
    remove: (tree) =>
      guarded(root, async () => {
        const top = pathOf(tree);
        if (!fs.existsSync(dirname(top))) return;
        for (const mark of ["whole", "checked"]) await rm(`${top}.${mark}`, { force: true });
        await syncPath(dirname(top));
        await removeTree(top);
        await rm(`${top}.manifest`, { force: true });
        partialFiles.sweep(dirname(top));
      }),
  };
}

async function list(root: string): Promise<readonly StoredTree[]> {
  const trees: StoredTree[] = [];
  for (const folder of (await ifExists(root, readdir(root))) ?? []) {
    const names = new Set((await ifExists(root, readdir(join(root, folder)))) ?? []);
    for (const digest of new Set([...names].map((name) => name.split(".")[0]))) {
      const tree = `${folder}/${digest}`;
      if (!isDataTree(tree) || !(names.has(`${digest}`) || names.has(`${digest}.manifest`)))
        continue;
      trees.push({
        tree,
        isWhole: ["", ".manifest", ".whole"].every((ending) => names.has(digest + ending)),
        usedAt: statOf(`${root}/${tree}.manifest`)?.mtimeMs ?? 0,
        checkedAt: checkedAt(`${root}/${tree}`),
      });
    }
  }
  return trees;
}

async function unpack(packed: Uint8Array): ReturnType<DataStore["unpack"]> {
  const bytesMax = limits.manifestBytesMax;
  const options = { maxOutputLength: bytesMax, chunkSize: chunkBytes };
  const text = await promisify(gunzip)(packed, options).catch((error: unknown) => {
    if (errnoOf(error) !== "ERR_BUFFER_TOO_LARGE")
      throw new BlanketError("UPLOAD_INVALID", "the manifest of the data set is not a gzip file.");
    const message = `the paths of a data set can take at most ${bytesText(bytesMax)}; split it.`;
    throw new BlanketError("UPLOAD_TOO_LARGE", message, { bytesMax });
  });
  return { text, digest: Buffer.from(await subtle.digest("SHA-256", text)).toString("hex") };
}

async function* read(
  path: fs.PathLike,
  file: DataFile,
  start: number,
  pace: ReturnType<typeof createPace>,
): AsyncGenerator<Uint8Array> {
  const hash = createHash("sha256");
  let position = start;
  try {
    await pace();
    const chunks: AsyncIterable<Buffer> | Buffer[] =
      file.sizeBytes > chunkBytes
        ? fs.createReadStream(path, { start, highWaterMark: chunkBytes })
        : [fs.readFileSync(path).subarray(start)];
    for await (const chunk of chunks) {
      position += chunk.length;
      hash.update(chunk);
      if (position < file.sizeBytes) yield chunk;
      else if (position > file.sizeBytes || (start === 0 && hash.digest("hex") !== file.sha256))
        break;
      else return yield chunk;
    }
    distrust(path);
  } catch (error) {
    throw diskFault(error, path.toString());
  }
  const message = `the copy of ${shownName(file.path)} is damaged; try again once it has been repaired.`;
  throw new BlanketError("DATA_DAMAGED", message, { path: file.path });
}

async function admit(path: string, reader: Parameters<DataStore["admit"]>[1]): Promise<void> {
  if (typeof reader === "string") return chmod(path, reader === "all" ? passableByAll : 0o700);
  await allowOneUser(path, reader.userId).catch(async (error: unknown) => {
    await chmod(path, 0o700);
    if (errnoOf(error) !== "ENOTSUP") throw error;
    const message = `${path}: the file system has no POSIX ACLs, which private data sets need; turn them on, or share the data set.`;
    throw new BlanketError("STORE_UNAVAILABLE", message, { path });
  });
}
