import type { Actor } from "../../core/access/owner.ts";
import {
  assertMayRead,
  assertMayWrite,
  type DataVersion,
  mayRead,
} from "../../core/data/data-set.ts";
import { bytesOfFrames } from "../../core/data/frames.ts";
import { indexOfPath, isDirectory } from "../../core/data/manifest.ts";
import type { DataSetView } from "../../core/data/view.ts";
import { eachWanted, type Wanted } from "../../core/data/wanted.ts";
import { assert, BlanketError } from "../../core/errors.ts";
import { shownName } from "../../core/file-name.ts";
import { firstPassing } from "../../core/sorted-list.ts";
import { type DataReference, referenceText } from "../../core/spec/data-use.ts";
import type { DataSetControl } from "../../ports/control/data-sets.ts";
import { assertLoaded } from "../base/session.ts";
import { createPuts, type PutDeps } from "../data-sets/put.ts";
import { manifestOf, readData } from "../data-sets/read.ts";
import { removeData, type RemoveDataDeps } from "../data-sets/remove.ts";
import { dataSetView } from "../data-sets/views.ts";
import { refreshData } from "../submission/resolve-data.ts";
import { importData, type ImportDataDeps } from "./import-data.ts";

type DataSetApiDeps = PutDeps & RemoveDataDeps & ImportDataDeps;

export function createDataSetApi(deps: DataSetApiDeps): DataSetControl {
  const { dataIndex, namedRecords } = deps;
  return {
    ...createPuts(deps),
    importData: (actor, request) => importData(deps, actor, request),
    dataSets(actor) {
      assertLoaded(deps);
      const names = [...new Set(dataIndex.all().map(({ name }) => name))].toSorted();
      return names.flatMap(
        (name) => dataSetView(deps, actor, name, (_, index) => index === 0) ?? [],
      );
    },
    dataSet: (actor, reference) => viewOf(deps, actor, reference),
    dataManifest: async (actor, reference) =>
      (await manifestOf(deps, await readable(deps, actor, reference))).packed,
    async dataFiles(actor, reference, { prefix, offset, limit }) {
      const manifest = await manifestOf(deps, await readable(deps, actor, reference));
      const start = manifest.indexFrom(prefix);
      const end = firstPassing(
        start,
        manifest.length,
        (index) => !manifest.at(index).path.startsWith(prefix),
      );
      const length = Math.min(limit, end - start - offset);
      const files = Array.from({ length }, (_, index) => manifest.at(start + offset + index));
      return { total: end - start, files };
    },
    dataContent: async (actor, reference, wanted) =>
      contentOf(deps, await readable(deps, actor, reference), wanted),
    dataFile: async (actor, reference, path) =>
      fileOf(deps, await readable(deps, actor, reference), path),
    assertMayPutData: (actor, name) =>
      assertMayWrite(actor, name, deps.named.get("data-set", name)),
    async shareData(actor, name, isShared) {
      await readable(deps, actor, { name });
      await namedRecords.update("data-set", name, (set) => {
        assertMayWrite(actor, name, set);
        if (set?.owner === undefined) return set;
        const { isShared: _before, ...rest } = set;
        return { ...rest, ...(isShared && { isShared }) };
      });
      return viewOf(deps, actor, { name });
    },
    removeData: (actor, reference) => removeData(deps, actor, reference),
  };
}

async function readable(deps: DataSetApiDeps, actor: Actor, reference: DataReference) {
  const { named, dataIndex } = deps;
  assertLoaded(deps);
  if (!reference.version || !dataIndex.find(reference)) await refreshData(deps, reference);
  const version = dataIndex.require(reference, (each) =>
    mayRead(actor, named.get("data-set", each.name), each),
  );
  assertMayRead(actor, named.get("data-set", reference.name), version);
  return version;
}

async function viewOf(
  deps: DataSetApiDeps,
  actor: Actor,
  reference: DataReference,
): Promise<DataSetView> {
  await readable(deps, actor, reference);
  const view = dataSetView(
    deps,
    actor,
    reference.name,
    ({ version }) => version === (reference.version ?? version),
  );
  assert(view !== undefined, `the data set ${reference.name} has no view`);
  return view;
}

async function contentOf(deps: DataSetApiDeps, version: DataVersion, wanted: Wanted) {
  const manifest = await manifestOf(deps, version);
  for (const { index, offset } of eachWanted(wanted, manifest.length))
    if (manifest.at(index).sizeBytes > offset) return readData(deps, version, wanted);
  return nothing();
}

async function* nothing(): AsyncGenerator<Uint8Array> {}

async function fileOf(deps: DataSetApiDeps, version: DataVersion, path: string) {
  const manifest = await manifestOf(deps, version);
  const index = indexOfPath(manifest, path);
  if (index === undefined || isDirectory(manifest.at(index))) {
    const reference = referenceText(version);
    const message = `${reference} has no file ${shownName(path)}; see \`blanket data ls ${reference} --files\`.`;
    throw new BlanketError("FILE_UNKNOWN", message, { path });
  }
  const frames = await contentOf(deps, version, { ranges: [[index, index + 1]], offset: 0 });
  return { sizeBytes: manifest.at(index).sizeBytes, content: bytesOfFrames(frames) };
}
