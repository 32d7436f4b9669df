// Takes a new version from a client. @see docs/protocol.md#putting-a-version

import type { Actor } from "../../core/access/owner.ts";
import { bytesText } from "../../core/bytes.ts";
import {
  assertMayWrite,
  type DataVersion,
  folderOf,
  type ManifestBlob,
  manifestMissing,
  treeOf,
} from "../../core/data/data-set.ts";
import { leaderOf } from "../../core/data/manifest.ts";
import type { PutState } from "../../core/data/view.ts";
import { firstRanges } from "../../core/data/wanted.ts";
import { BlanketError, undefinedIf } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { sleep } from "../../core/sleep.ts";
import { type DataTree, referenceText } from "../../core/spec/data-use.ts";
import type { DataSetControl, PutRequest } from "../../ports/control/data-sets.ts";
import { assertIsolated, type IsolationDeps } from "../access/isolation.ts";
import { assertReady } from "../base/session.ts";
import { pull } from "../data-trees/fetcher.ts";
import type { LoadedManifest, Manifests } from "../data-trees/manifests.ts";
import type { Filling } from "../data-trees/trees.ts";
import { assertClusterSupports } from "../membership/feature-gate.ts";
import { refreshData } from "../submission/resolve-data.ts";
import { fetchOrderOf } from "./copies.ts";
import { createKeeperSearch, type KeeperSearch } from "./keeper-search.ts";
import { createVersion, type KeptFiles, type NewVersionDeps } from "./new-version.ts";

export type PutDeps = NewVersionDeps & IsolationDeps & { readonly manifests: Manifests };

/** A `put` whose files are arriving. It is only in memory, and a client's next call restores it. */
interface Upload {
  readonly tree: DataTree;
  readonly account: string | undefined;
  readonly manifest: LoadedManifest;
  readonly blob: ManifestBlob;
  readonly search: KeeperSearch;
  /** Undefined if the tree was whole already. */
  readonly filling: Filling | undefined;
  /** When the future keepers were last told to go on (monotonic). */
  askedAt: number;
}

/** A call waits this long, which is also the interval of a progress bar. */
const waitMs = 500;
const askEveryMs = 5_000;
const idleMs = 10 * 60_000;

/** An error, or `end`, makes the next call with that key start from what is on disk. */
type WithUpload = <T>(
  key: string,
  begin: () => Promise<Upload>,
  act: (opening: Promise<Upload>, end: () => void) => Promise<T>,
) => Promise<T>;

export function createUploads({ ports: { clock } }: PutDeps): WithUpload {
  const uploads = new Map<string, { readonly opening: Promise<Upload>; cancel(): void }>();

  function forget(key: string): void {
    uploads.get(key)?.cancel();
    uploads.delete(key);
  }

  return async (key, begin, act) => {
    const opening = uploads.get(key)?.opening ?? begin();
    forget(key);
    uploads.set(key, { opening, cancel: clock.after(idleMs, () => uploads.delete(key)) });
    try {
      return await act(opening, () => forget(key));
    } catch (error) {
      forget(key);
      throw error;
    }
  };
}

export function createPuts(deps: PutDeps): Pick<DataSetControl, "putData" | "sendData"> {
  const withKey = createUploads(deps);

  async function withUpload<T>(
    actor: Actor,
    request: PutRequest,
    act: (opening: Promise<Upload>, end: () => void) => Promise<T>,
  ): Promise<T> {
    assertReady(deps);
    assertMayWrite(actor, request.name, deps.named.get("data-set", request.name));
    const key = JSON.stringify([actor.account, referenceText(request), request.manifest]);
    return withKey(key, () => open(deps, actor, request), act);
  }

  return {
    putData: (actor, request) =>
      withUpload(actor, request, async (opening, end) => {
        const state = await advanceUpload(deps, request.name, opening, (kept) =>
          createVersion(deps, actor, request, kept),
        );
        if (state.state !== "done") return state;
        // Until the record existed, removing a version with the same files could delete them.
        const confirmed = await advanceUpload(deps, request.name, opening, async () => state);
        if (confirmed.state === "done") end();
        return confirmed;
      }),
    sendData: (actor, request, frames) =>
      withUpload(actor, request, (opening) => receiveFrames(deps, opening, frames)),
  };
}

async function open(deps: PutDeps, actor: Actor, request: PutRequest): Promise<Upload> {
  const { name, manifest: sha256 } = request;
  assertClusterSupports(deps, { requires: ["data-set", "data-version"] }, `the data set ${name}`);
  await refreshData(deps, { name });
  const set = deps.named.get("data-set", name);
  assertMayWrite(actor, name, set);
  const { account } = set?.owner === undefined ? actor : set;
  if (account !== undefined) assertIsolated(deps);
  if (request.version !== undefined) await assertRepairs(deps, request, account);
  return openUpload(deps, { name, account, sha256 }, (tree, filling) =>
    takeFromNewest(deps, name, tree, filling),
  );
}

/** @throws DATA_UNKNOWN, UPLOAD_INVALID */
async function assertRepairs(deps: PutDeps, request: PutRequest, account: string | undefined) {
  const { name } = request;
  const { tree } = deps.dataIndex.require(request);
  await manifestBlob(deps, request.manifest);
  const { digest } = await deps.manifests.ofBlob(request.manifest);
  if (tree === treeOf(name, account, digest)) return;
  const message = `${referenceText(request)} has other files, and a version cannot be changed; to add a version, write only ${name}.`;
  throw new BlanketError("UPLOAD_INVALID", message, { name });
}

/** `sha256` names the manifest's blob. `prefill` adds the files that the cluster has already. */
export async function openUpload(
  deps: PutDeps,
  target: { readonly name: string; readonly account: string | undefined; readonly sha256: string },
  prefill: (tree: DataTree, filling: Filling) => Promise<void>,
): Promise<Upload> {
  const { ports, manifests, dataIndex, dataTrees } = deps;
  const { name, account, sha256 } = target;
  const blob = await manifestBlob(deps, sha256);
  const manifest = await manifests.ofBlob(sha256);
  const tree = treeOf(name, account, manifest.digest);
  dataTrees.pin(tree);
  // The client can repair a damaged copy.
  await dataTrees.check(tree);
  const filling = await dataTrees.fill(tree, manifest);
  if (filling !== undefined) await prefill(tree, filling);
  const search = createKeeperSearch(
    deps,
    { tree, manifest: blob },
    dataIndex.find({ name })?.keepers ?? [],
  );
  return {
    tree,
    account,
    manifest,
    blob,
    search,
    filling,
    askedAt: ports.clock.monotonic() - askEveryMs,
  };
}

async function manifestBlob({ ports }: PutDeps, sha256: string): Promise<ManifestBlob> {
  const sizeBytes = await ports.files.keepBlob(sha256);
  if (sizeBytes === undefined) throw manifestMissing(sha256);
  const bytesMax = limits.manifestBytesMax;
  if (sizeBytes <= bytesMax) return { sha256, sizeBytes };
  const message = `the manifest of a data set can have at most ${bytesText(bytesMax)}; split it.`;
  throw new BlanketError("UPLOAD_TOO_LARGE", message, { bytesMax });
}

/**
 * Gets the unchanged files from the nodes that have the newest version, so that the client sends
 * only the changes. A node that sleeps probably runs that client itself, and has no fast link.
 */
async function takeFromNewest(deps: PutDeps, name: string, tree: DataTree, filling: Filling) {
  const { options, members, dataIndex, dataTrees } = deps;
  const newest = dataIndex.withTree(tree)[0] ?? dataIndex.find({ name });
  if (newest === undefined || folderOf(newest.tree) !== folderOf(tree)) return;
  if (dataTrees.isWhole(newest.tree) || members.sleeps(options.nodeId)) return;
  await takeFrom(deps, newest, filling);
}

/** Adds the missing files that this version has, as far as a reachable node has them. */
export async function takeFrom(deps: PutDeps, version: DataVersion, filling: Filling) {
  const order = fetchOrderOf(deps, version);
  const base = await deps.manifests
    .obtain(order.tree, order.manifest, order.sources)
    .catch(undefinedIf("NODE_AWAY"));
  if (base === undefined) return;
  if (deps.dataTrees.isWhole(version.tree)) await filling.borrow(version.tree, base);
  const isWanted = (index: number): boolean => {
    const { sha256 } = base.at(index);
    return leaderOf(base, sha256) === index && filling.lacks(sha256);
  };
  // In slices, because each entry must be decoded.
  for (let start = 0; start < base.length;) {
    const end = Math.min(start + sliceEntries, base.length);
    const ranges = firstRanges(start, end, isWanted);
    const last = ranges.at(-1);
    if (last && !(await pull(deps, filling, { ...order, wanted: { ranges, offset: 0 } }))) return;
    if (last === undefined) await sleep(deps.ports.clock, 0);
    start = last?.[1] ?? end;
  }
}

const sliceEntries = 10_000;

/** Tells the future keepers to fetch the files while they arrive here, and keeps the manifest. */
function keepAsking({ ports }: PutDeps, upload: Upload): void {
  const now = ports.clock.monotonic();
  if (now - upload.askedAt < askEveryMs) return;
  upload.askedAt = now;
  Promise.all([ports.files.keepBlob(upload.blob.sha256), upload.search.ask([])]).catch(
    (error: unknown) => ports.log.warn("failed to copy a data set", { error }),
  );
}

async function* copyingAhead(deps: PutDeps, upload: Upload, frames: AsyncIterable<Uint8Array>) {
  for await (const chunk of frames) {
    keepAsking(deps, upload);
    yield chunk;
  }
}

export async function receiveFrames(
  deps: PutDeps,
  opening: Promise<Upload>,
  frames: AsyncIterable<Uint8Array>,
): Promise<void> {
  const upload = await opening;
  await upload.filling?.receive(copyingAhead(deps, upload, frames));
}

/** Calls `record` once the keepers have the files. */
export async function advanceUpload<T>(
  deps: PutDeps,
  name: string,
  opening: Promise<Upload>,
  record: (kept: KeptFiles) => Promise<T>,
): Promise<T | Exclude<PutState, { state: "done" }>> {
  const { ports, members, dataIndex, dataTrees } = deps;
  const upload = await Promise.race([opening, sleep(ports.clock, waitMs)]);
  if (!upload) return { state: "preparing" };
  const { tree, filling, search } = upload;
  const wanted = filling?.wanted();
  if (filling !== undefined) keepAsking(deps, upload);
  if (filling && wanted) return { state: "sending", wanted, missingBytes: filling.missingBytes() };
  const finished = filling?.finish().then(() => true) ?? true;
  if (!(await Promise.race([finished, sleep(ports.clock, waitMs)]))) return { state: "preparing" };
  if (!dataTrees.isWhole(tree)) {
    const message = `the copy of ${name} was damaged during the upload; try again.`;
    throw new BlanketError("DATA_DAMAGED", message);
  }
  const result = await search.ask(dataIndex.withTree(tree)[0]?.keepers ?? []);
  if (result.kind === "kept") return record({ ...upload, ...result });
  return { state: "copying", node: members.nameOf(result.node), missingBytes: result.missingBytes };
}
