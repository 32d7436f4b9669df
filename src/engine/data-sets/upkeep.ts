// Looks for damage in this node's trees, and deletes those that no version has.

import { backoffMs } from "../../core/backoff.ts";
import { dataSetOf, folderOf } from "../../core/data/data-set.ts";
import { limits } from "../../core/limits.ts";
import { type DataTree, referenceText } from "../../core/spec/data-use.ts";
import { createLifecycle, createPeriodic, type Loop, type Resettable } from "../base/lifecycle.ts";
import type { EnginePorts } from "../base/ports.ts";
import { isCaughtUp, type Session } from "../base/session.ts";
import { type AgainInMs, createWorkQueue } from "../base/work-queue.ts";
import type { DataFetcher } from "../data-trees/fetcher.ts";
import type { DataTrees, FoundDamage } from "../data-trees/trees.ts";
import type { Runs } from "../execution/runs.ts";
import type { NamedRecords } from "../named/named-records.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import type { Replica } from "../replica/replica.ts";
import { type CopiesDeps, fetchOrderOf } from "./copies.ts";

export interface UpkeepDeps extends CopiesDeps {
  readonly ports: EnginePorts;
  readonly session: Session;
  readonly replica: Replica;
  readonly named: NamedIndex;
  readonly runs: Runs;
  readonly namedRecords: NamedRecords;
  readonly dataTrees: DataTrees;
  readonly dataFetcher: DataFetcher;
}

/** Checks take at most about a twentieth of the node's time. */
const restFactor = 20;
/** Somebody may also change the files by hand. */
const checkEveryMs = 7 * 24 * 3_600_000;
const reviewMs = 3_600_000;
const busyMs = 10_000;
const retryMs = { first: 1_000, max: 60_000 };

export function createUpkeep(deps: UpkeepDeps): Loop & Resettable {
  const { ports, replica, runs, dataIndex, dataTrees } = deps;
  const loops = createLifecycle();
  const onError = (error: unknown, _key: unknown, retries: number): number => {
    ports.log.warn("failed to maintain a data set", { error });
    return backoffMs(retryMs, retries);
  };
  const queueOf = <K>(name: string, work: (key: K) => Promise<AgainInMs>, scan = () => {}) =>
    loops.add(createWorkQueue<K>(deps, { name, concurrency: 1, work, onError, scan }));
  const notes = queueOf("data_damage", (damage: FoundDamage) => noteDamage(deps, damage));
  const removals = queueOf("data_removals", (tree: DataTree) => removeOrphan(deps, tree));
  const checks = queueOf("data_checks", createChecker(deps), review);

  function review(): void {
    const now = ports.clock.now();
    for (const { tree, isWhole, usedAt, checkedAt } of dataTrees.all()) {
      if (isWhole && (usedAt > checkedAt || now - checkedAt > checkEveryMs)) checks.add(tree);
      // A restart forgets the trees of removed versions that were still pinned.
      const removedAt = deps.named.get("data-set", dataSetOf(tree))?.removedAt ?? 0;
      const isUnwanted = usedAt <= removedAt || now - usedAt > limits.unfinishedDataMs;
      if (isUnwanted && isUnrecorded(deps, tree)) removals.add(tree);
    }
  }

  loops.add(createPeriodic(ports.clock, reviewMs, review));
  runs.onFinish((id) => {
    const uses = replica.live(id)?.working.decided.spec.data ?? [];
    for (const tree of uses.flatMap((use) => use.tree ?? [])) {
      // The use is on disk, so the check also follows a restart that comes first.
      dataTrees.use(tree);
      checks.add(tree);
    }
  });
  dataTrees.onChange((tree, damage) => {
    if (damage === undefined) return;
    notes.add(damage);
    const [version] = dataIndex.withTree(tree);
    if (version !== undefined) void deps.dataFetcher.fetch(fetchOrderOf(deps, version));
    // They share its files.
    for (const other of dataTrees.all())
      if (folderOf(other.tree) === folderOf(tree)) checks.add(other.tree);
  });
  dataIndex.onVersion((after, before) => {
    if (after === undefined) return before && removals.add(before.tree);
    // The record has arrived for which the tree was pinned.
    if (!before || after.keepers.includes(deps.options.nodeId)) dataTrees.unpin(after.tree);
  });
  return loops;
}

/** Returns the work of the queue, which rests after each check. */
function createChecker({ ports: { clock }, dataTrees }: UpkeepDeps) {
  let restsUntil = 0;
  return async (tree: DataTree): Promise<number | undefined> => {
    const startedAt = clock.monotonic();
    if (startedAt < restsUntil) return Math.ceil(restsUntil - startedAt);
    await dataTrees.check(tree);
    restsUntil = clock.monotonic() + restFactor * (clock.monotonic() - startedAt);
    return undefined;
  };
}

async function noteDamage(deps: UpkeepDeps, { tree, ...found }: FoundDamage): Promise<undefined> {
  const note = { ...found, path: found.path.slice(0, 200), node: deps.options.nodeId };
  for (const version of deps.dataIndex.withTree(tree)) {
    await deps.namedRecords.update("data-version", referenceText(version), (current) => {
      const others = current?.damage?.filter(
        ({ node, to }) => node !== note.node || to !== note.to,
      );
      const damage = [...(others ?? []), note].slice(-limits.dataDamageMax);
      return current && { ...current, damage };
    });
  }
}

/** Whether no version has the tree, and no record that this node lacks can have it. */
export function isUnrecorded(deps: UpkeepDeps, tree: DataTree): boolean {
  const { session, replica, members, dataIndex } = deps;
  const isAlone = members.isAlone() && !members.isAnyStopped();
  const knowsAll =
    isCaughtUp(session) &&
    replica.damaged.size === 0 &&
    (isAlone || session.hasMatchedPeer === true);
  return knowsAll && dataIndex.withTree(tree).length === 0;
}

export function isRead({ replica, runs }: UpkeepDeps, tree: DataTree): boolean {
  return runs
    .all()
    .some(({ id }) =>
      replica.live(id)?.working.decided.spec.data?.some((use) => use.tree === tree),
    );
}

async function removeOrphan(deps: UpkeepDeps, tree: DataTree): Promise<number | undefined> {
  const { session, dataIndex, dataTrees } = deps;
  const isOrphan = (): boolean => dataIndex.withTree(tree).length === 0;
  await dataTrees.remove(tree, () => isCaughtUp(session) && isOrphan() && !isRead(deps, tree));
  const isLeft = isOrphan() && dataTrees.all().some((each) => each.tree === tree);
  return isLeft ? busyMs : undefined;
}
