import * as fs from "node:fs";

import { nameOf } from "../../../archive/name-bytes.ts";
import { createPace } from "../../../archive/pace.ts";
import { type DataFile, isDirectory, type Manifest } from "../../../core/data/manifest.ts";
import {
  checkedAt,
  directoriesOf,
  directoryMode,
  isIntact,
  modeOf,
  pathIn,
  statOf,
} from "./layout.ts";

interface Check {
  readonly top: string;
  readonly manifest: Manifest;
  readonly directories: ReadonlySet<string>;
  readonly trustedUntil: number;
}

/** The times of files come from a coarser clock, and may be this much earlier. */
const clockStepMs = 20;

/** See `DataStore.check`. */
export async function checkTree(top: string, manifest: Manifest): Promise<string | undefined> {
  // The next task starts meanwhile, which takes many turns of the event loop.
  const pace = createPace(1);
  const startedAt = Date.now() - clockStepMs;
  const directories = await directoriesOf(manifest, pace);
  const check = { top, manifest, directories, trustedUntil: checkedAt(top) };
  let changed: string | undefined;
  function note(path: string | undefined): void {
    if (path === undefined || changed !== undefined) return;
    changed = path;
    fs.rmSync(`${top}.whole`, { force: true });
  }
  for (const directory of directories) {
    note(checkDirectory(check, directory));
    await pace();
  }
  for (let index = 0; index < manifest.length; index += 1) {
    const file = manifest.at(index);
    if (!isDirectory(file) && !(await checkFile(check, file))) note(file.path);
    await pace();
  }
  if (changed === undefined && startedAt > check.trustedUntil) {
    fs.appendFileSync(`${top}.checked`, "");
    fs.utimesSync(`${top}.checked`, startedAt / 1_000, startedAt / 1_000);
  }
  return changed;
}

/** Returns the path of an entry that was added, or its own if it has gone. */
function checkDirectory(check: Check, directory: string): string | undefined {
  const path = pathIn(check.top, directory);
  const found = statOf(path);
  if (!found?.isDirectory()) return `${directory}/`;
  const added = found.mtimeMs > check.trustedUntil ? addedTo(check, directory) : [];
  if (added.length > 0) fs.chmodSync(path, 0o755);
  for (const each of added) fs.rmSync(pathIn(check.top, each), { recursive: true, force: true });
  if (added.length > 0 || (found.mode & 0o777) !== directoryMode) fs.chmodSync(path, directoryMode);
  return added[0];
}

function addedTo({ top, manifest, directories }: Check, directory: string): readonly string[] {
  const prefix = directory === "" ? "" : `${directory}/`;
  const names = fs.readdirSync(pathIn(top, directory), "buffer");
  const paths = new Set(names.map((name) => prefix + nameOf(name)));
  // A search for each name of a large directory would take longer than this pass.
  for (let index = manifest.indexFrom(prefix); index < manifest.length; index += 1) {
    const { path } = manifest.at(index);
    if (!path.startsWith(prefix)) break;
    paths.delete(path);
  }
  return [...paths].filter((path) => !directories.has(path));
}

async function checkFile({ top, trustedUntil }: Check, file: DataFile): Promise<boolean> {
  const path = pathIn(top, file.path);
  const found = statOf(path);
  if (!found?.isFile()) return false;
  if ((found.mode & 0o777) !== modeOf(file)) fs.chmodSync(path, modeOf(file));
  if (await isIntact(path, found, file, trustedUntil)) return true;
  distrust(path);
  return false;
}

const distrustedMs = 10 * 365 * 24 * 3_600_000;

/** Makes every version that shares the damaged file read it, also one that is finished later. */
export function distrust(path: fs.PathLike): void {
  const future = (Date.now() + distrustedMs) / 1_000;
  fs.utimesSync(path, future, future);
}
