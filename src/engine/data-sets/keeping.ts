// Keeps each version on two nodes. @see docs/protocol.md#keepers-of-a-version

import { backoffMs } from "../../core/backoff.ts";
import type { DataVersion } from "../../core/data/data-set.ts";
import { chooseKeepers, nextKeepers } from "../../core/data/keepers.ts";
import { dataFeature } from "../../core/features.ts";
import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { sleep } from "../../core/sleep.ts";
import { referenceText } from "../../core/spec/data-use.ts";
import type { Loop, Resettable } from "../base/lifecycle.ts";
import { isCaughtUp, type Session } from "../base/session.ts";
import { type AgainInMs, createWorkQueue, type WorkQueue } from "../base/work-queue.ts";
import type { DataFetcher } from "../data-trees/fetcher.ts";
import { memberHas } from "../membership/feature-gate.ts";
import type { NamedRecords } from "../named/named-records.ts";
import type { NamedIndex } from "../replica/named-index.ts";
import { fetchOrderOf, keeperCandidates } from "./copies.ts";
import { createKeeperSearch, type KeeperSearchDeps } from "./keeper-search.ts";

interface KeepingDeps extends KeeperSearchDeps {
  readonly session: Session;
  readonly named: NamedIndex;
  readonly namedRecords: NamedRecords;
  readonly dataFetcher: DataFetcher;
}

/** More would only share the same disk and link. */
const transfersMax = 2;
const retryMs = { first: 1_000, max: 10 * 60_000 };
const pollMs = 100;
const renewMs = 5_000;

export function createKeeping(deps: KeepingDeps): Loop & Resettable {
  const { ports, members, dataIndex, dataTrees } = deps;
  const queue: WorkQueue<string> = createWorkQueue<string>(deps, {
    name: "data_keepers",
    concurrency: transfersMax,
    work: (key, retries) => work(deps, key, retries, queue.isStarted),
    onError(error, key, retries) {
      ports.log.warn("failed to change the keepers of a data set", { version: key, error });
      return backoffMs(retryMs, retries);
    },
    scan: () => addAll(dataIndex.all()),
  });

  function addAll(versions: readonly DataVersion[]): void {
    for (const version of versions) queue.add(referenceText(version));
  }

  let membership = "";
  members.onChange(() => {
    if (!queue.isStarted() || dataIndex.all().length === 0) return;
    const before = membership;
    membership = keeperCandidates(deps)
      .map(({ id, awayMs, sleeps, declines }) => [id, awayMs === undefined, sleeps, declines])
      .join();
    if (membership !== before) addAll(dataIndex.all());
  });
  dataIndex.onVersion((after) => after && addAll([after]));
  dataTrees.onChange((tree) => addAll(dataIndex.withTree(tree)));
  return queue;
}

function work(deps: KeepingDeps, key: string, retries: number, isStarted: () => boolean) {
  const { options, session, members, named, dataTrees } = deps;
  const version = named.get("data-version", key);
  if (version === undefined) return undefined;
  // The members are unknown for a moment after a start.
  if (!isCaughtUp(session) || members.all().length === 0) return retryMs.first;
  const { tree, keepers } = version;
  const isCurrent = (): boolean => isStarted() && named.get("data-version", key) === version;
  const againInMs = backoffMs(retryMs, retries);
  if (!dataTrees.isWhole(tree)) {
    if (!keepers.includes(options.nodeId)) return undefined;
    return repair(deps, version, isCurrent).then(() => Math.min(againInMs, renewMs));
  }
  const candidates = keeperCandidates(deps);
  const chosen = chooseKeepers(candidates, keepers, [options.nodeId]);
  if (isSameSet(nextKeepers(candidates, keepers, chosen), keepers))
    return untilReplaced(deps, version);
  // If two holders act at once, the record takes the change of one.
  const isAble = (node: NodeId) => members.isAlive(node) && memberHas(members, node, dataFeature);
  const first = keepers.find(isAble) ?? options.nodeId;
  if (first !== options.nodeId) return untilReplaced(deps, version);
  return replaceKeepers(deps, version, isCurrent).then(() => againInMs);
}

function isSameSet(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && a.every((node) => b.includes(node));
}

/** Only time makes an absent keeper one that must be replaced. */
function untilReplaced({ members }: KeepingDeps, { keepers }: DataVersion): AgainInMs {
  const waits = keepers.map((node) => limits.keeperAwayMsMax - (members.awayMs(node) ?? Infinity));
  return waits.filter((ms) => ms > 0).toSorted((a, b) => a - b)[0];
}

/** Returns when the transfer ends or stalls. A keeper that cannot get the files steps down. */
async function repair(deps: KeepingDeps, version: DataVersion, isCurrent: () => boolean) {
  const { ports, options, members, dataTrees, dataFetcher } = deps;
  // A `put` can complete the tree before the transfer has noticed, and `fetch` then waits no more.
  const stateOf = () =>
    dataTrees.isWhole(version.tree) ? undefined : dataFetcher.transfers().get(version.tree)?.state;
  do {
    await Promise.race([
      dataFetcher.fetch(fetchOrderOf(deps, version)),
      sleep(ports.clock, renewMs),
    ]);
  } while (stateOf() === "fetching" && isCurrent());
  const others = version.keepers.filter((node) => node !== options.nodeId);
  const isLeaving = deps.session.isLeaving && stateOf() === "stalled";
  if (isLeaving || (stateOf() === "failed" && others.some(members.isAlive)))
    await setKeepers(deps, version, others);
}

async function replaceKeepers(deps: KeepingDeps, version: DataVersion, isCurrent: () => boolean) {
  const { ports, session, dataIndex, dataTrees } = deps;
  const neighbours = dataIndex.versionsOf(version.name).flatMap(({ keepers }) => keepers);
  const search = createKeeperSearch(deps, version, [...new Set(neighbours)]);
  while (isCurrent() && dataTrees.isWhole(version.tree)) {
    const result = await search.ask(version.keepers);
    const [refusal] = result.kind === "kept" ? search.refusals() : [];
    if (refusal === undefined) session.keeperRefusals.delete(referenceText(version));
    else session.keeperRefusals.set(referenceText(version), refusal.replace(/\.$/, ""));
    if (result.kind === "kept") return setKeepers(deps, version, result.keepers);
    await sleep(ports.clock, pollMs);
  }
}

/** Changes nothing if the keepers are no longer those from which the change was computed. */
async function setKeepers(deps: KeepingDeps, version: DataVersion, keepers: readonly NodeId[]) {
  if (isSameSet(keepers, version.keepers)) return;
  await deps.namedRecords.update("data-version", referenceText(version), (current) =>
    current && isSameSet(current.keepers, version.keepers) ? { ...current, keepers } : current,
  );
}
