import type { Actor } from "../../core/access/owner.ts";
import { assertMayRead, assertMayWrite, type DataVersion } from "../../core/data/data-set.ts";
import { allUsesOf } from "../../core/data/pins.ts";
import { BlanketError } from "../../core/errors.ts";
import { shortIdDigits } from "../../core/ids.ts";
import { mapConcurrent } from "../../core/map-concurrent.ts";
import { mayAccess } from "../../core/rights/privacy.ts";
import type { Schedule } from "../../core/schedule/schedule.ts";
import { type DataReference, referenceText } from "../../core/spec/data-use.ts";
import { assertReady } from "../base/session.ts";
import type { AntiEntropy } from "../replication/anti-entropy.ts";
import { type CheckedSpecDeps, scheduledSpec } from "../submission/checked-spec.ts";
import type { NewVersionDeps } from "./new-version.ts";

export type RemoveDataDeps = NewVersionDeps &
  CheckedSpecDeps & {
    readonly antiEntropy: AntiEntropy;
  };

const removalsAtOnce = 8;

/** See `DataSetControl.removeData`. Each node then deletes its own copy. */
export async function removeData(
  deps: RemoveDataDeps,
  actor: Actor,
  reference: DataReference,
): Promise<readonly number[]> {
  const { members, named, namedRecords, dataIndex } = deps;
  const { name } = reference;
  assertReady(deps);
  // Another node may just have taken a task or a version.
  await Promise.all(members.others().map(deps.antiEntropy.syncWith));
  const set = named.get("data-set", name);
  assertMayWrite(actor, name, set);
  const own = dataIndex.versionsOf(name).filter(({ account }) => mayAccess(actor, account));
  // The name is still taken if a first `put` or a removal was interrupted.
  if (reference.version !== undefined || set?.owner === undefined)
    assertMayRead(actor, set, dataIndex.require(reference));
  const removed = own.filter(({ version }) => version === (reference.version ?? version));
  const isAll = removed.length === own.length;
  await assertUnused(deps, removed, isAll);
  await mapConcurrent(removed.toReversed(), removalsAtOnce, (version) =>
    namedRecords.update("data-version", referenceText(version), () => undefined),
  );
  const removedAt = deps.ports.clock.now();
  await namedRecords.update("data-set", name, (current) => {
    const isFreed = isAll && current?.last === set?.last;
    return current && { ...(isFreed ? { last: current.last } : current), removedAt };
  });
  return removed.map(({ version }) => version).toReversed();
}

/** @throws DATA_IN_USE */
async function assertUnused(
  deps: RemoveDataDeps,
  removed: readonly DataVersion[],
  isAll: boolean,
): Promise<void> {
  const { replica, named, dataIndex } = deps;
  const isRemoved = ({ name, version }: DataReference): boolean =>
    removed.some(
      (each) => each.name === name && (version === undefined ? isAll : each.version === version),
    );
  for (const { name, value } of named.all("schedule")) {
    const use = (await usesOfRuns(deps, value)).find(isRemoved);
    if (use === undefined) continue;
    const message = `the schedule ${name} needs ${referenceText(use)}; change or remove the schedule first.`;
    throw new BlanketError("DATA_IN_USE", message, { schedule: name });
  }
  for (const { uses, ids } of dataIndex.users()) {
    const use = uses.find(isRemoved);
    const [first] = ids;
    if (use === undefined || first === undefined) continue;
    const id = replica.live(first)?.working.decided.spec.member?.group ?? first;
    const short = id.slice(0, shortIdDigits);
    const message = `the unfinished task ${short} needs ${referenceText(use)}; wait for it, or run \`blanket cancel ${short}\`.`;
    throw new BlanketError("DATA_IN_USE", message, { id });
  }
}

/** Includes those of its type and its steps. A use that takes the newest version has no number. */
async function usesOfRuns(
  deps: RemoveDataDeps,
  schedule: Schedule,
): Promise<readonly DataReference[]> {
  const { definition, updatedBy } = schedule;
  try {
    const spec = await scheduledSpec(deps, definition.task, updatedBy, schedule);
    return allUsesOf(spec).map((use) => (use.chosenBy === "newest" ? { name: use.name } : use));
  } catch (error) {
    if (!(error instanceof BlanketError)) throw error;
    return definition.task.data ?? [];
  }
}
