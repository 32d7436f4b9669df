// The data sets of a backup. @see docs/protocol.md#backups

import { type BackupItem, missing, omitted } from "../../core/backup/backup.ts";
import { createSavedContents, type SavedContents } from "../../core/backup/saved-contents.ts";
import { type DataSet, type DataVersion, folderOf } from "../../core/data/data-set.ts";
import { bytesOfFrames, decodeFrames, encodeFrames, type Frame } from "../../core/data/frames.ts";
import type { DataFile, Manifest } from "../../core/data/manifest.ts";
import { firstRanges } from "../../core/data/wanted.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import { valueIn } from "../../core/named/named.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import { sleep } from "../../core/sleep.ts";
import { referenceText } from "../../core/spec/data-use.ts";
import { holdersOf } from "../data-sets/copies.ts";
import { manifestOf, readData, type ReadDataDeps } from "../data-sets/read.ts";
import type { LoadedManifest } from "../data-trees/manifests.ts";
import { about, onlyOn } from "./files.ts";

/** Reads of a file without progress. The first may only find that the last request has ended. */
const triesMax = 3;

/** `hasFiles` is false to save only each data set's owner and highest number. */
export async function* dataSetItems(
  deps: ReadDataDeps,
  records: readonly TaskRecord[],
  hasFiles: boolean,
): AsyncGenerator<BackupItem> {
  const sets = new Map<string, DataSet>();
  const all = records.flatMap((record) => valueIn(record, "data-version") ?? []);
  const byName = Map.groupBy(
    all.toSorted((a, b) => a.version - b.version),
    ({ name }) => name,
  );
  for (const record of records) {
    const set = valueIn(record, "data-set");
    if (set !== undefined) sets.set(record.decided.spec.named?.name ?? "", set);
  }
  for (const name of new Set([...sets.keys(), ...byName.keys()])) {
    const versions = byName.get(name) ?? [];
    const named = { kind: "data-set", name, "data-set": covering(sets.get(name), versions) };
    yield { kind: "named", named };
    if (!hasFiles && versions.length > 0) yield omitted(`the data set ${name}, as requested`);
    // No file is shared between the folders of two people.
    for (const some of Map.groupBy(hasFiles ? versions : [], ({ tree }) => folderOf(tree)).values())
      yield* versionItems(deps, some);
  }
}

/** This node may have a version's record before the change of its data set's. */
function covering(set: DataSet | undefined, versions: readonly DataVersion[]): DataSet {
  const newest = versions.at(-1);
  const last = Math.max(set?.last ?? 0, newest?.version ?? 0);
  if (newest === undefined || set?.owner !== undefined) return { ...set, last };
  const { createdBy: owner, account } = newest;
  return { last, owner, ...(account !== undefined && { account }) };
}

async function* versionItems(deps: ReadDataDeps, versions: readonly DataVersion[]) {
  const saved = createSavedContents({
    async reload(number) {
      const version = versions.find((each) => each.version === number);
      return version && manifestOf(deps, version).catch(undefinedIf("NODE_AWAY"));
    },
    pause: () => sleep(deps.ports.clock, 0),
  });
  for (const version of versions) {
    try {
      yield* savedVersion(deps, version, saved);
    } catch (error) {
      if (!(error instanceof BlanketError)) throw error;
      yield about(`the data set ${referenceText(version)}`, absenceOf(deps, version, error));
    }
  }
}

function absenceOf(deps: ReadDataDeps, version: DataVersion, { message }: BlanketError) {
  const { members, dataIndex } = deps;
  const current = dataIndex.find(version);
  if (current === undefined) return omitted("it was removed meanwhile");
  const holders = holdersOf(deps, current);
  if (holders.length === 0)
    return missing(`no node has an intact copy; run \`blanket data rm ${referenceText(version)}\``);
  if (holders.some(members.isAlive)) return missing(message);
  return onlyOn(deps, holders.map(members.nameOf));
}

async function* savedVersion(
  deps: ReadDataDeps,
  version: DataVersion,
  saved: SavedContents,
): AsyncGenerator<BackupItem> {
  const manifest = await manifestOf(deps, version);
  const { isNew, bases } = await saved.plan(manifest);
  if (isNew.includes(1) && (await hasOnlyBackups(deps, version, manifest)))
    return yield omitted(`the data set ${referenceText(version)}: it holds only earlier backups`);
  const blob = await manifestBlob(deps, version, manifest);
  yield { kind: "blob", ...blob, bytes: deps.ports.files.readBlob(blob.sha256) };
  // Only a version that the file has in full can spare a later one its files.
  const reading = { isWhole: false };
  async function* bytes(): AsyncGenerator<Uint8Array> {
    yield* encodeFrames(framesOf(deps, version, manifest, isNew));
    reading.isWhole = true;
  }
  const { damage: _damage, ...rest } = version;
  yield {
    kind: "data-version",
    version: { ...rest, manifest: blob, keepers: [] },
    bases,
    bytes: bytes(),
  };
  if (reading.isWhole) await saved.add(version.version, manifest);
}

/** A node that has the tree need not have the blob. */
async function manifestBlob(deps: ReadDataDeps, version: DataVersion, { packed }: LoadedManifest) {
  const { files } = deps.ports;
  const { sha256 } = version.manifest;
  if ((await files.checkBlob(sha256)) && (await files.keepBlob(sha256))) return version.manifest;
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield packed;
  }
  const stored = await files.storeBlob(chunks(), packed.length);
  return { sha256: stored.sha256, sizeBytes: stored.sizeBytes };
}

/**
 * Backups that are put into a data set would double in size with each run. This is also the first
 * read of the version. @throws NODE_AWAY, DATA_DAMAGED
 */
async function hasOnlyBackups(deps: ReadDataDeps, version: DataVersion, manifest: Manifest) {
  for (let index = 0; index < manifest.length; index += 1) {
    if (manifest.at(index).sizeBytes === 0) continue;
    const frames = await readData(deps, version, { ranges: [[index, index + 1]], offset: 0 });
    if (!(await deps.ports.data.isBackup(bytesOfFrames(frames)))) return false;
  }
  return true;
}

/** One frame for each marked file. If a node stops sending, another continues at the same byte. */
async function* framesOf(
  deps: ReadDataDeps,
  version: DataVersion,
  manifest: Manifest,
  isNew: Uint8Array,
): AsyncGenerator<Frame> {
  let source: AsyncGenerator<Frame> | undefined;

  async function* rest(index: number, file: DataFile, offset: number) {
    if (source === undefined) {
      const ranges = firstRanges(index, manifest.length, (each) => isNew[each] === 1);
      source = decodeFrames(await readData(deps, version, { ranges, offset }));
    }
    const { value } = await source.next();
    if (value?.sha256 === file.sha256 && value.offset === offset) yield* value.chunks;
  }

  async function* content(index: number, file: DataFile): AsyncGenerator<Uint8Array> {
    for (let offset = 0, tries = 0; tries < triesMax; tries += 1) {
      try {
        for await (const chunk of rest(index, file, offset)) {
          offset += chunk.length;
          tries = 0;
          yield chunk;
        }
      } catch (error) {
        deps.ports.log.debug("a node did not send the files of a data set", { error });
      }
      if (offset === file.sizeBytes) return;
      await source?.return(undefined);
      source = undefined;
    }
    const message = `no reachable node has an intact copy of ${shownName(file.path)}`;
    throw new BlanketError("DATA_DAMAGED", message);
  }

  try {
    for (let index = isNew.indexOf(1); index !== -1; index = isNew.indexOf(1, index + 1)) {
      const file = manifest.at(index);
      const { sha256, sizeBytes: length } = file;
      yield { sha256, offset: 0, length, chunks: content(index, file) };
    }
  } finally {
    await source?.return(undefined);
  }
}
