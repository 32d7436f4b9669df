// Gives files that their keepers have synced a number and a record.

import type { Actor } from "../../core/access/owner.ts";
import {
  assertMayWrite,
  type DataSet,
  type DataVersion,
  type ManifestBlob,
} from "../../core/data/data-set.ts";
import { keepersWanted } from "../../core/data/keepers.ts";
import type { Manifest } from "../../core/data/manifest.ts";
import { lineageKeys } from "../../core/data/superseded.ts";
import type { PutState } from "../../core/data/view.ts";
import { BlanketError } from "../../core/errors.ts";
import type { NodeId } from "../../core/ids.ts";
import { type DataTree, referenceText } from "../../core/spec/data-use.ts";
import type { PutRequest } from "../../ports/control/data-sets.ts";
import type { Session } from "../base/session.ts";
import type { NamedRecords } from "../named/named-records.ts";
import type { Replica } from "../replica/replica.ts";
import { refreshData, type ResolveDataDeps } from "../submission/resolve-data.ts";
import type { KeeperSearch, KeeperSearchDeps } from "./keeper-search.ts";
import { lineageOf } from "./lineage.ts";
import { versionView } from "./views.ts";

export type NewVersionDeps = KeeperSearchDeps &
  ResolveDataDeps & {
    readonly session: Session;
    readonly replica: Replica;
    readonly namedRecords: NamedRecords;
  };

export interface KeptFiles {
  readonly tree: DataTree;
  /** For whose folder the tree was made. */
  readonly account: string | undefined;
  readonly manifest: Manifest;
  readonly blob: ManifestBlob;
  readonly search: KeeperSearch;
  readonly keepers: readonly NodeId[];
}

export async function createVersion(
  deps: NewVersionDeps,
  actor: Actor,
  request: PutRequest,
  kept: KeptFiles,
): Promise<PutState> {
  const { ports, namedRecords } = deps;
  const { name } = request;
  const { tree, account, manifest, blob, keepers } = kept;
  assertKept(deps, name, kept);
  const { number, isNew } = await takeNumber(deps, actor, request, kept);
  const fresh: DataVersion = {
    name,
    version: number,
    tree,
    manifest: blob,
    files: manifest.files,
    bytes: manifest.bytes,
    ...(account !== undefined && { account }),
    createdAt: ports.clock.now(),
    createdBy: actor.owner,
    ...(actor.task && { putBy: lineageKeys(lineageOf(deps.replica, actor.task)) }),
    keepers,
  };
  const { after } = await namedRecords.update("data-version", referenceText(fresh), (current) =>
    isNew ? (current ?? fresh) : current && { ...current, keepers },
  );
  // It was removed meanwhile, so the next call takes a new number.
  if (after === undefined) return { state: "preparing" };
  const warnings = warningsOn(deps, after, kept.search.refusals());
  return { state: "done", version: versionView(deps, after), created: isNew, warnings };
}

/** @throws NODE_AWAY */
export function assertKept({ members }: NewVersionDeps, name: string, kept: KeptFiles): void {
  if (kept.keepers.some(members.isAlive)) return;
  const message = `no node that stays can keep the data set ${name}. ${kept.search.refusals().join(" ")}`;
  throw new BlanketError("NODE_AWAY", message.trim());
}

/** A new number, unless this is a repair or the newest version has the same files. */
async function takeNumber(
  deps: NewVersionDeps,
  actor: Actor,
  { name, version, shared }: PutRequest,
  { tree, account }: KeptFiles,
): Promise<{ readonly number: number; readonly isNew: boolean }> {
  let same: number | undefined;
  const { after } = await deps.namedRecords.update("data-set", name, async (current) => {
    const set = ownedSet(actor, name, current);
    if (set.account !== account) {
      const message = `the data set ${name} has got another owner during the upload; try again.`;
      throw new BlanketError("TRANSITION_ILLEGAL", message, { name });
    }
    await refreshData(deps, { name });
    same =
      version === undefined
        ? newestWith(deps, name, tree, set.last)
        : deps.dataIndex.require({ name, version }).version;
    return {
      ...set,
      ...(shared && { isShared: true }),
      last: set.last + Number(same === undefined),
    };
  });
  return { number: same ?? after?.last ?? 0, isNew: same === undefined };
}

function ownedSet(actor: Actor, name: string, set: DataSet | undefined): DataSet {
  assertMayWrite(actor, name, set);
  if (set?.owner !== undefined) return set;
  const { owner, account } = actor;
  return { last: 0, ...set, owner, ...(account !== undefined && { account }) };
}

/** A higher number whose record has not arrived may yet become the newest version. */
function newestWith({ dataIndex }: NewVersionDeps, name: string, tree: DataTree, last: number) {
  const newest = dataIndex.find({ name });
  if (newest?.tree !== tree) return undefined;
  for (let version = newest.version + 1; version <= last; version += 1)
    if (!dataIndex.isGone({ name, version, path: name })) return undefined;
  return newest.version;
}

export function warningsOn(
  { members }: NewVersionDeps,
  version: DataVersion,
  refusals: readonly string[],
): readonly string[] {
  const [only, ...others] = version.keepers;
  const nodes = members
    .all()
    .filter(({ status, member }) => status !== "retired" && !member.leaving);
  if (only === undefined || others.length > 0 || nodes.length < keepersWanted) return [];
  const why = refusals[0]?.replace(/\.$/, "") ?? "no other node is reachable";
  return [`only ${members.nameOf(only)} has ${referenceText(version)} so far: ${why}`];
}
