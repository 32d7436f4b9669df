import { folderOf } from "../../core/data/data-set.ts";
import { encodeFrames, type Frame } from "../../core/data/frames.ts";
import type { Manifest } from "../../core/data/manifest.ts";
import { eachWanted, type Wanted } from "../../core/data/wanted.ts";
import { BlanketError, errnoOf } from "../../core/errors.ts";
import { roomBytes } from "../../core/health/disk.ts";
import { noRoom } from "../../core/output/large-files.ts";
import type { DataTree } from "../../core/spec/data-use.ts";
import type { StoredTree } from "../../ports/data-store.ts";
import { createKeyedQueue, type KeyedQueue } from "../base/keyed-queue.ts";
import type { FetchBlobsDeps } from "../files/fetch-blobs.ts";
import type { MakeRoom } from "../files/make-room.ts";
import type { DataIndex } from "../replica/data-index.ts";
import { type Intake, openIntake } from "./intake.ts";
import type { LoadedManifest, Manifests } from "./manifests.ts";

interface TreesDeps extends FetchBlobsDeps {
  readonly manifests: Manifests;
  readonly makeRoom: MakeRoom;
  readonly dataIndex: DataIndex;
}

/** A tree that is being filled. */
export interface Filling extends Intake {
  /** Makes the tree whole. No file may be missing. */
  finish(): Promise<void>;
}

/** A change in a tree that was whole. Times are Unix milliseconds. */
export interface FoundDamage {
  readonly tree: DataTree;
  readonly from: number;
  readonly to: number;
  readonly path: string;
}

/** This node's copies of data sets. */
export interface DataTrees {
  /** Reads the disk. Until then, the node seems to have none. */
  load(): Promise<void>;
  all(): readonly StoredTree[];
  isWhole(tree: DataTree): boolean;
  /** Notes a use. Returns whether the tree is whole. */
  use(tree: DataTree): boolean;
  /** Keeps the tree for a while, because a record that needs it may be on its way. */
  pin(tree: DataTree): void;
  unpin(tree: DataTree): void;
  /** Whether it is pinned or being filled. */
  isBusy(tree: DataTree): boolean;
  /** Whether files are arriving, being stored or being sent, or just were. */
  isMoving(): boolean;
  /**
   * Begins or continues to fill the tree. Undefined if it is whole. Each call keeps it busy for a
   * while. @throws UPLOAD_TOO_LARGE if the disk has no room for it
   */
  fill(tree: DataTree, manifest: LoadedManifest): Promise<Filling | undefined>;
  /** Frames of the wanted files, up to the first that is not here. */
  read(tree: DataTree, manifest: Manifest, wanted: Wanted): AsyncIterable<Uint8Array>;
  /** Looks for damage in a whole tree, and returns whether it still is whole. */
  check(tree: DataTree): Promise<boolean>;
  /** Checks the tree if damage was found in another one since, with which it shares files. */
  checkIfSuspect(tree: DataTree): Promise<void>;
  /** Deletes the tree if it is not busy and `mayGo` agrees. Returns whether it did. */
  remove(tree: DataTree, mayGo: () => boolean | Promise<boolean>): Promise<boolean>;
  /** Called when a tree has become whole, or no longer is. */
  onChange(listener: (tree: DataTree, damage?: FoundDamage) => void): void;
}

interface Open {
  readonly opening: Promise<Filling | undefined>;
  filling?: Filling | undefined;
  cancelClose?: () => void;
  /** When it was opened, or last got a chunk (monotonic). */
  activeAt: number;
}

interface State {
  readonly deps: TreesDeps;
  readonly stored: Map<DataTree, StoredTree>;
  readonly open: Map<DataTree, Open>;
  /** Monotonic. */
  readonly pinnedUntil: Map<DataTree, number>;
  /** A task may have changed files that they share with another tree. */
  readonly suspects: Set<DataTree>;
  readonly locks: KeyedQueue<DataTree>;
  readonly listeners: Parameters<DataTrees["onChange"]>[0][];
  /** When a chunk last came or went (monotonic). */
  movedAt: number;
  /** The trees that are being prepared or synced. */
  storing: number;
}

/** Far longer than it takes to decide a record. */
const pinMs = 2 * 60_000;
/** After that, a transfer continues only after the node has read the files that have arrived. */
const openMs = 10 * 60_000;
/** After that, the room of an idle transfer is free, such as for a `put` that was corrected. */
const reservedMs = 10_000;
/** Bridges a slow link, and the pauses between the requests of one transfer. */
const movingMs = 30_000;
/** A new tree looks for its files in this many of those that were used last. */
const lendersMax = 3;

export function createDataTrees(deps: TreesDeps): DataTrees {
  const { clock, data } = deps.ports;
  const state: State = {
    deps,
    stored: new Map(),
    open: new Map(),
    pinnedUntil: new Map(),
    suspects: new Set(),
    locks: createKeyedQueue(),
    listeners: [],
    movedAt: -Infinity,
    storing: 0,
  };
  const { stored, open, pinnedUntil, locks } = state;
  const isBusy = (tree: DataTree): boolean =>
    open.has(tree) || (pinnedUntil.get(tree) ?? -Infinity) > clock.monotonic();
  return {
    async load() {
      for (const each of await data.list()) {
        stored.set(each.tree, each);
        if (each.usedAt > each.checkedAt) state.suspects.add(each.tree);
        // It may have been pinned before the restart.
        if (clock.now() - each.usedAt < pinMs)
          pinnedUntil.set(each.tree, clock.monotonic() + pinMs);
      }
    },
    all: () => [...stored.values()],
    isWhole: (tree) => stored.get(tree)?.isWhole === true,
    use(tree) {
      if (!stored.get(tree)?.isWhole) return false;
      update(state, tree, data.touch(tree) ? { usedAt: clock.now() } : { isWhole: false });
      return stored.get(tree)?.isWhole === true;
    },
    pin: (tree) => void pinnedUntil.set(tree, clock.monotonic() + pinMs),
    unpin: (tree) => void pinnedUntil.delete(tree),
    isBusy,
    isMoving: () => state.storing > 0 || clock.monotonic() < state.movedAt + movingMs,
    fill: (tree, manifest) => fill(state, tree, manifest),
    read: (tree, manifest, wanted) =>
      moving(state, encodeFrames(framesOf(state, tree, manifest, wanted))),
    check: (tree) => locks.run(tree, () => check(state, tree)),
    checkIfSuspect: (tree) => checkIfSuspect(state, tree),
    remove: async (tree, mayGo) =>
      !isBusy(tree) &&
      locks.run(tree, async () => {
        if (!stored.has(tree) || !(await mayGo()) || isBusy(tree)) return false;
        await discard(state, tree);
        return true;
      }),
    onChange: (listener) => void state.listeners.push(listener),
  };
}

function update(state: State, tree: DataTree, change: Partial<StoredTree>, damage?: FoundDamage) {
  const before = state.stored.get(tree) ?? { tree, isWhole: false, usedAt: 0, checkedAt: 0 };
  state.stored.set(tree, { ...before, ...change });
  if (before.isWhole === (change.isWhole ?? before.isWhole)) return;
  for (const listener of state.listeners) listener(tree, damage);
}

async function discard(state: State, tree: DataTree): Promise<void> {
  update(state, tree, { isWhole: false, checkedAt: 0 });
  await state.deps.ports.data.remove(tree);
  state.stored.delete(tree);
  state.pinnedUntil.delete(tree);
  state.suspects.delete(tree);
}

async function* moving(state: State, stream: AsyncIterable<Uint8Array>) {
  for await (const chunk of stream) {
    state.movedAt = state.deps.ports.clock.monotonic();
    yield chunk;
  }
}

function storing<T>(state: State, tree: DataTree, work: () => Promise<T>): Promise<T> {
  state.storing += 1;
  return state.locks.run(tree, work).finally(() => (state.storing -= 1));
}

function close({ open }: State, tree: DataTree): void {
  open.get(tree)?.cancelClose?.();
  open.delete(tree);
}

function fill(state: State, tree: DataTree, manifest: LoadedManifest) {
  const entry: Open = state.open.get(tree) ?? {
    opening: storing(state, tree, () => begin(state, tree, manifest)),
    activeAt: -Infinity,
  };
  entry.cancelClose?.();
  state.open.set(tree, entry);
  return entry.opening.then(
    (filling) => {
      if (entry.filling === undefined) entry.activeAt = state.deps.ports.clock.monotonic();
      entry.filling = filling;
      if (filling === undefined) close(state, tree);
      else stayOpen(state, tree);
      return filling;
    },
    (error: unknown) => {
      close(state, tree);
      throw error;
    },
  );
}

function stayOpen(state: State, tree: DataTree): void {
  const entry = state.open.get(tree);
  if (entry === undefined) return;
  entry.cancelClose?.();
  entry.cancelClose = state.deps.ports.clock.after(openMs, () => close(state, tree));
}

async function begin(state: State, tree: DataTree, manifest: LoadedManifest) {
  const { data, clock } = state.deps.ports;
  if (state.stored.get(tree)?.isWhole) return undefined;
  const isNew = !state.stored.has(tree);
  update(state, tree, { usedAt: clock.now() });
  try {
    const writer = await data.begin(tree, manifest.packed);
    const intake = await openIntake(tree, manifest, writer);
    await borrow(state, tree, intake);
    await assertRoom(state, intake.neededBytes());
    return fillingOf(state, tree, intake, () => writer.finish(manifest));
  } catch (error) {
    if (isNew) await discard(state, tree);
    throw error;
  }
}

/** The newest version is the likeliest to have the files, and then an interrupted transfer. */
async function borrow({ deps, stored }: State, tree: DataTree, intake: Intake): Promise<void> {
  const others = [...stored.values()]
    .filter((each) => each.tree !== tree && folderOf(each.tree) === folderOf(tree))
    .toSorted((a, b) => b.usedAt - a.usedAt);
  const numberOf = (each: StoredTree) => deps.dataIndex.withTree(each.tree)[0]?.version ?? 0;
  const newest = others.toSorted((a, b) => numberOf(b) - numberOf(a)).slice(0, 1);
  for (const { tree: lender } of new Set([...newest, ...others.slice(0, lendersMax)])) {
    const source = intake.wanted() && (await deps.manifests.ofTree(lender));
    if (source !== undefined) await intake.borrow(lender, source);
  }
}

/** Other active transfers count with all that they still need. @throws UPLOAD_TOO_LARGE */
async function assertRoom({ deps, open }: State, bytes: number): Promise<void> {
  const promised = [...open.values()]
    .filter(({ activeAt }) => deps.ports.clock.monotonic() < activeAt + reservedMs)
    .reduce((sum, { filling }) => sum + (filling?.neededBytes() ?? 0), 0);
  const room = (): number => Math.max(0, roomBytes(deps.ports.host(0).disk) - promised);
  if (bytes <= room() || (await deps.makeRoom(bytes + promised))) return;
  throw noRoom(deps.options.name, bytes, room());
}

function fillingOf(
  state: State,
  tree: DataTree,
  intake: Intake,
  seal: () => Promise<void>,
): Filling {
  const { clock } = state.deps.ports;
  let finishing: Promise<void> | undefined;

  /** After it was closed, the tree may have been deleted and begun again. */
  function goOn(): void {
    if (state.open.get(tree)?.filling === filling) return stayOpen(state, tree);
    if (finishing !== undefined) return;
    throw new BlanketError("STORE_UNAVAILABLE", "the transfer was idle for too long; try again.");
  }

  async function finish(): Promise<void> {
    try {
      await storing(state, tree, seal);
      const checkedAt = state.stored.get(tree)?.checkedAt || clock.now();
      update(state, tree, { isWhole: true, usedAt: clock.now(), checkedAt });
    } finally {
      close(state, tree);
    }
    await checkIfSuspect(state, tree);
  }

  async function* keepingOpen(stream: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of stream) {
      goOn();
      const entry = state.open.get(tree);
      if (entry !== undefined) entry.activeAt = clock.monotonic();
      yield chunk;
    }
  }

  const filling: Filling = {
    ...intake,
    wanted() {
      goOn();
      return intake.wanted();
    },
    receive: (stream) => intake.receive(moving(state, keepingOpen(stream))),
    finish() {
      goOn();
      return (finishing ??= finish());
    },
  };
  return filling;
}

async function* framesOf(
  state: State,
  tree: DataTree,
  manifest: Manifest,
  wanted: Wanted,
): AsyncGenerator<Frame> {
  for (const { index, offset } of eachWanted(wanted, manifest.length)) {
    const file = manifest.at(index);
    const length = file.sizeBytes - offset;
    if (length <= 0) continue;
    const chunks = state.deps.ports.data.read(tree, file, offset);
    if (chunks === undefined) return checkSoon(state, tree);
    yield { sha256: file.sha256, offset, length, chunks: noticingDamage(state, tree, chunks) };
  }
}

async function* noticingDamage(state: State, tree: DataTree, chunks: AsyncIterable<Uint8Array>) {
  try {
    yield* chunks;
  } catch (error) {
    if (errnoOf(error) === "DATA_DAMAGED") checkSoon(state, tree);
    throw error;
  }
}

function checkSoon(state: State, tree: DataTree): void {
  if (!state.stored.get(tree)?.isWhole || state.locks.isBusy(tree)) return;
  state.locks
    .run(tree, () => check(state, tree))
    .catch((error: unknown) => state.deps.ports.log.warn("failed to check a data set", { error }));
}

async function checkIfSuspect(state: State, tree: DataTree): Promise<void> {
  const { suspects, locks } = state;
  if (suspects.has(tree))
    await locks.run(tree, async () => suspects.has(tree) && check(state, tree));
}

async function check(state: State, tree: DataTree): Promise<boolean> {
  const { stored, suspects } = state;
  const { ports, manifests } = state.deps;
  const before = stored.get(tree);
  // It is checked after its last file has arrived.
  if (state.open.has(tree)) suspects.add(tree);
  if (!before?.isWhole) return false;
  const startedAt = ports.clock.now();
  const manifest = await manifests.ofTree(tree);
  const path = manifest && (await ports.data.check(tree, manifest));
  suspects.delete(tree);
  if (manifest !== undefined && path === undefined) {
    update(state, tree, { checkedAt: startedAt });
    return true;
  }
  ports.log.warn("a copy of a data set is damaged", { tree, path });
  for (const other of stored.keys()) {
    if (other === tree || folderOf(other) !== folderOf(tree)) continue;
    suspects.add(other);
    // A use is on disk, so the suspicion outlasts a restart.
    ports.data.touch(other);
  }
  const [from, to] = [Math.floor(before.checkedAt), ports.clock.now()];
  update(
    state,
    tree,
    { isWhole: false },
    path === undefined ? undefined : { tree, from, to, path },
  );
  return false;
}
