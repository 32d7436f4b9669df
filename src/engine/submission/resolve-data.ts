// Gives a task the exact versions of its data sets.

import { type DataVersion, whyClosedTo } from "../../core/data/data-set.ts";
import { pinned, withPins } from "../../core/data/pins.ts";
import { BlanketError } from "../../core/errors.ts";
import { namedId } from "../../core/named/named.ts";
import type { TaskRecord } from "../../core/record/record.ts";
import {
  type DataReference,
  type DataUse,
  namesData,
  referenceText,
} from "../../core/spec/data-use.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import { fetchRecords } from "../membership/record-rpc.ts";
import type { DataIndex } from "../replica/data-index.ts";
import type { NamedIndex } from "../replica/named-index.ts";

export interface ResolveDataDeps {
  readonly ports: EnginePorts;
  readonly members: Members;
  readonly named: NamedIndex;
  readonly dataIndex: DataIndex;
  mergeRecords(records: readonly TaskRecord[]): Promise<unknown>;
}

const peersAsked = 2;
/** The newest numbers that it asks for. The others arrive by anti-entropy. */
const versionsAsked = 20;

/** A node that has just woken would otherwise take last week's version for the newest. */
export async function refreshData(deps: ResolveDataDeps, reference: DataReference): Promise<void> {
  const { ports, members, named, dataIndex } = deps;
  const { name } = reference;
  const peers = members.sleepersLast(members.quickestFirst(members.others())).slice(0, peersAsked);
  async function fetch(versions: readonly number[]): Promise<void> {
    const ids = [
      namedId(ports.hash, "data-set", name),
      ...versions.map((version) =>
        namedId(ports.hash, "data-version", referenceText({ name, version })),
      ),
    ];
    const fetched = await Promise.all(peers.map((peer) => fetchRecords(members.rpc, peer, ids)));
    await deps.mergeRecords(fetched.flatMap(({ records }) => records));
  }
  if (peers.length === 0) return;
  const known = reference.version ?? dataIndex.find(reference)?.version ?? 0;
  await fetch([known]);
  const last = named.get("data-set", name)?.last ?? 0;
  const count = reference.version === undefined ? Math.min(last - known, versionsAsked) : 0;
  if (count > 0) await fetch(Array.from({ length: count }, (_, index) => last - index));
}

/**
 * For commands that run as the account `runsAs`, or else as the task user.
 * @throws DATA_UNKNOWN, SCOPE_EXCEEDED
 */
export async function resolveData(
  deps: ResolveDataDeps,
  uses: readonly DataUse[],
  runsAs: string | undefined,
  pins: readonly DataUse[] = [],
): Promise<readonly DataUse[]> {
  const resolved: DataUse[] = [];
  for (const use of uses) {
    const wanted = pinned(use, withPins(pins, resolved));
    resolved.push(namesData(use) ? await resolveUse(deps, wanted, runsAs) : use);
  }
  return resolved;
}

async function resolveUse(deps: ResolveDataDeps, use: DataUse, runsAs: string | undefined) {
  const { named, dataIndex } = deps;
  const { name, path } = use;
  if (use.version === undefined || dataIndex.find(use) === undefined) await refreshData(deps, use);
  const whyClosed = (each: DataVersion) =>
    whyClosedTo(runsAs, named.get("data-set", each.name), each);
  const found = dataIndex.require(use, (each) => whyClosed(each) === undefined);
  const { version, tree } = found;
  const closed = whyClosed(found);
  if (closed !== undefined) throw new BlanketError("SCOPE_EXCEEDED", closed, { private: true });
  const chosenBy = use.version === undefined ? "newest" : use.chosenBy;
  if (tree === (use.tree ?? tree))
    return { name, version, path, tree, ...(chosenBy && { chosenBy }) };
  const message = `${referenceText(use)} has other files in this cluster than the task had; choose a version with --data.`;
  throw new BlanketError("DATA_UNKNOWN", message, { name, version });
}
