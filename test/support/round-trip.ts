/** `run -f … --get …` in one process. A directory stands in for the node and its task. */
import {
  cpSync,
  createReadStream,
  mkdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { Readable } from "node:stream";

import { onTestFinished, vi } from "vitest";

import { accessOf, type ArchiveEntry } from "../../src/archive/entry.ts";
import { packArchive, tarFrom } from "../../src/archive/pack.ts";
import { readTar } from "../../src/archive/read-tar.ts";
import { unpackEntries } from "../../src/archive/unpack.ts";
import { setModifiedAt } from "../../src/archive/write-file.ts";
import { type Origins, watchUploads } from "../../src/cli/results/origins.ts";
import { type SaveDeps, saveResults } from "../../src/cli/results/save-results.ts";
import type { Wanted } from "../../src/client/files/download.ts";
import { linkText, listTree } from "../../src/client/files/local-tree.ts";
import { saveDirectory, saveListed } from "../../src/client/files/save-archive.ts";
import { contentsOf, readSources } from "../../src/client/uploads/sources.ts";
import { readUploads } from "../../src/client/uploads/upload-word.ts";
import { modifiedAtOf } from "../../src/core/output/file-times.ts";
import { tempDirectory } from "./temp-directory.ts";

/** Only the task's own node can tell unchanged inputs, and old results have no times either. */
export type NodeKind = "own" | "copy" | "old";

interface RunOptions {
  readonly files?: readonly string[];
  readonly get?: string;
  readonly changed?: boolean;
  readonly node?: NodeKind;
}

const upload = "a".repeat(16);

export function filesAt(root: string) {
  const at = (path: string) => join(root, path);
  function write(contents: Readonly<Record<string, string>>): void {
    for (const [path, content] of Object.entries(contents)) {
      mkdirSync(dirname(at(path)), { recursive: true });
      writeFileSync(at(path), content);
    }
  }
  /** The text of each file, without the logs and the contents of repositories. */
  function texts(): Record<string, string> {
    const files = [...listTree(root, ".")].filter(
      ([path, found]) => found.isFile() && !/blanket\.|\.git[^/]*\//.test(path),
    );
    return Object.fromEntries(files.map(([path]) => [path, readFileSync(at(path), "utf8")]));
  }
  return { root, at, write, texts };
}

export async function createRoundTrip(contents: Readonly<Record<string, string>> = {}) {
  const home = await tempDirectory();
  const state = join(home, "state");
  vi.stubEnv("XDG_STATE_HOME", state);
  onTestFinished(() => void vi.unstubAllEnvs());
  const project = filesAt(join(home, "project"));
  mkdirSync(project.root);
  project.write(contents);

  /** Uploads. The test then acts as the task and as the user, and calls `finish`. */
  async function start({ files = ["."], get = ".", changed = false, node = "own" }: RunOptions) {
    const directory = project.at(get);
    const { sent, onScanned, origins } = watchUploads(directory, undefined);
    const given = readUploads(files).map((one) => ({ ...one, path: project.at(one.path) }));
    const notices: string[] = [];
    const onNotice = ({ message }: { message: string }) => notices.push(message);
    const sources = await readSources(given, { get: directory, onScanned, onNotice });
    const task = filesAt(await mkdtemp(join(home, "task-")));
    for (const { destination, entries } of sources.trees)
      await unpackEntries(readTar(tarFrom(entries)), task.at(destination));
    for (const { path, destination } of sources.files)
      cpSync(path, task.at(destination), { dereference: true });
    for (const content of contentsOf(sources, Infinity))
      for (const [path, file] of content.files) sent.set(path, { ...file, upload });
    const { client, save } = createNode(task.root, origins(), node);
    const readyAt = Date.now();
    // The clock of a file system lags by a few milliseconds.
    do task.write({ "blanket.stdout.log": relative(home, task.root) });
    while (statSync(task.at("blanket.stdout.log")).ctimeMs <= readyAt + 1);
    const finish = () =>
      saveResults(
        { client, save, signal: new AbortController().signal },
        { id: "0e4f61d2", isGroup: false, directory, origins: origins(), changed },
      );
    return { task, finish, notices, inputs: [...origins().inputs.keys()].toSorted() };
  }

  async function run(options: RunOptions, results: Readonly<Record<string, string>> = {}) {
    const { task, finish, ...started } = await start(options);
    task.write(results);
    return { ...started, ...(await finish()) };
  }

  return { ...project, state, start, run };
}

function createNode(root: string, { sent }: Origins, kind: NodeKind) {
  const uploaded = new Map<string, Buffer>();
  for (const [path, { seen }] of sent) {
    uploaded.set(path, readFileSync(join(root, path)));
    setModifiedAt(join(root, path), modifiedAtOf(seen));
  }
  const placed = listTree(root, ".");

  const hasChanges = (path: string) =>
    [...listTree(root, path)].some(([one, found]) => placed.get(one)?.ctimeMs !== found.ctimeMs);

  async function* entries({ changed, copies }: Wanted): AsyncGenerator<ArchiveEntry> {
    for (const [path, found] of [...listTree(root, ".")].slice(1)) {
      const place = join(root, path);
      const isUnchanged = kind === "own" && placed.get(path)?.ctimeMs === found.ctimeMs;
      if (isUnchanged && changed && !hasChanges(path)) continue;
      const modifiedAt = kind === "old" ? undefined : modifiedAtOf(found);
      const entry = { path, modifiedAt, ...accessOf(found.mode) };
      if (found.isDirectory()) yield { ...entry, kind: "directory" };
      else if (found.isSymbolicLink()) yield { ...entry, kind: "link", target: linkText(place) };
      else if (isUnchanged && copies?.have.length)
        yield { ...entry, kind: "upload", target: upload };
      else {
        const read = () => Readable.from([readFileSync(place)]);
        yield { ...entry, kind: "file", sizeBytes: found.size, read };
      }
    }
  }

  const client: SaveDeps["client"] = {
    uploadedFile: async (_id, path) => Readable.from([uploaded.get(path)]),
    resultFile: async (_id, path) =>
      Object.assign(createReadStream(join(root, path)), {
        sizeBytes: readFileSync(join(root, path)).length,
        rest: () => Promise.reject(new Error("the connection never breaks")),
      }),
  };
  const unpack: SaveDeps["save"] = (place, wanted) =>
    saveDirectory(
      async () => packArchive(entries(wanted)),
      place,
      undefined,
      (all) => wanted.copies?.complete(all, "0e4f61d2") ?? all,
    );
  const save: SaveDeps["save"] = async (place, wanted) =>
    (await saveListed(place, () => unpack(place, wanted))).saved;
  return { client, save };
}
