// Recreates the data sets of a backup. @see docs/protocol.md#backups

import {
  type DataRestoreState,
  type LeftOut,
  missing,
  omitted,
  type SavedVersion,
} from "../../core/backup/backup.ts";
import type { DataSet, DataVersion } from "../../core/data/data-set.ts";
import { BlanketError } from "../../core/errors.ts";
import { referenceText } from "../../core/spec/data-use.ts";
import type { BackupControl } from "../../ports/control/backup.ts";
import { assertReady } from "../base/session.ts";
import { holdersOf } from "../data-sets/copies.ts";
import { assertKept, type KeptFiles, warningsOn } from "../data-sets/new-version.ts";
import {
  advanceUpload,
  createUploads,
  openUpload,
  type PutDeps,
  receiveFrames,
  takeFrom,
} from "../data-sets/put.ts";
import { assertLoading, isResumed, refusal } from "./phase.ts";

/** Returns nothing if the cluster has the record already. */
export async function restoreDataSet(
  deps: PutDeps,
  name: string,
  saved: DataSet,
): Promise<readonly ("restored" | LeftOut)[]> {
  const { before, after } = await deps.namedRecords.update("data-set", name, (current) => {
    const last = Math.max(saved.last, current?.last ?? 0);
    if (saved.owner === undefined) return { ...current, last };
    const isFree = current?.owner === undefined && !isResumed(deps);
    return isFree ? { ...saved, last, isRestored: true } : current;
  });
  if (saved.owner === undefined || before?.isRestored) return [];
  return [obstacleIn(name, after) ?? "restored"];
}

/** Why the backup's versions must not be added to this data set. */
function obstacleIn(name: string, set: DataSet | undefined): LeftOut | undefined {
  if (set?.isRestored) return undefined;
  if (set?.owner === undefined)
    return omitted(`the data set ${name}: it was deleted from this cluster`);
  const advice = "remove it, and restore again before you resume";
  return missing(`the data set ${name}: this cluster has a different one; ${advice}`);
}

export function createDataRestore(
  deps: PutDeps,
): Pick<BackupControl, "restoreData" | "restoreDataFiles"> {
  const withUpload = createUploads(deps);
  return {
    async restoreData({ header }, saved) {
      assertLoading(deps, header.at);
      const { version } = saved;
      const settled = withoutTransfer(deps, version);
      if (settled !== undefined) return done(settled);
      return withUpload(
        referenceText(version),
        () => open(deps, saved),
        async (opening, end) => {
          const progress = await advanceUpload(deps, version.name, opening, (kept) =>
            record(deps, version, kept),
          );
          if (progress.state !== "done")
            return { state: progress.state === "sending" ? "sending" : "working", leftOut: [] };
          end();
          return progress;
        },
      );
    },
    async restoreDataFiles(reference, frames) {
      assertReady(deps);
      const key = referenceText(reference);
      const unknown = () => {
        throw refusal(`no restore of ${key} is in progress; run \`blanket restore FILE\`.`);
      };
      await withUpload(key, unknown, (opening) => receiveFrames(deps, opening, frames));
    },
  };
}

function done(leftOut: readonly LeftOut[]) {
  const plain = leftOut.map(({ what, isMissing }) => ({ what, isMissing }));
  return { state: "done", leftOut: plain } as const satisfies DataRestoreState;
}

/** What is left out, if the version is here already or must not be restored. */
function withoutTransfer(deps: PutDeps, version: DataVersion): readonly LeftOut[] | undefined {
  const { named, members, dataIndex } = deps;
  const { name } = version;
  const subject = `the data set ${referenceText(version)}`;
  const obstacle = obstacleIn(name, named.get("data-set", name));
  if (obstacle !== undefined) return [obstacle];
  const current = dataIndex.find(version);
  if (current === undefined) {
    const isDeleted = isResumed(deps) && dataIndex.isGone({ ...version, path: name });
    return isDeleted ? [omitted(`${subject}: it was deleted from this cluster`)] : undefined;
  }
  if (current.tree !== version.tree)
    return [missing(`${subject}: this cluster has a different one`)];
  return holdersOf(deps, current).some(members.isAlive) ? [] : undefined;
}

function open(deps: PutDeps, { version, bases }: SavedVersion) {
  const { name, account, manifest } = version;
  return openUpload(deps, { name, account, sha256: manifest.sha256 }, async (_tree, filling) => {
    for (const number of bases) {
      const base = deps.dataIndex.find({ name, version: number });
      if (base && base.account === account && filling.wanted()) await takeFrom(deps, base, filling);
    }
  });
}

async function record(deps: PutDeps, saved: DataVersion, kept: KeptFiles) {
  const { tree, blob, keepers } = kept;
  const key = referenceText(saved);
  if (tree !== saved.tree)
    throw new BlanketError("UPLOAD_INVALID", `the manifest is not that of ${key}.`);
  assertKept(deps, saved.name, kept);
  const { damage: _damage, ...rest } = saved;
  const version = { ...rest, manifest: blob, keepers };
  await deps.namedRecords.update("data-version", key, (current) =>
    current && current.tree !== tree ? current : { ...version, ...current, keepers },
  );
  const warnings = warningsOn(deps, version, kept.search.refusals());
  return done(warnings.map((warning) => omitted(`a second copy: ${warning}`)));
}

/** The versions that restored tasks would wait for in vain. */
export function absentVersions({ dataIndex }: PutDeps): readonly LeftOut[] {
  const uses = [...dataIndex.users()].flatMap((group) => group.uses);
  const absent = uses.filter((use) => dataIndex.find(use) === undefined).map(referenceText);
  return Array.from(new Set(absent), (reference) =>
    omitted(`the data set ${reference}: cancel the unfinished tasks that need it`),
  );
}
