// The rules of data sets that hold at every moment. @see docs/simulation.md#data-sets

import type { PutState } from "../../../src/core/data/view.ts";
import type { TaskId } from "../../../src/core/ids.ts";
import { namedId, valueIn } from "../../../src/core/named/named.ts";
import type { TaskRecord } from "../../../src/core/record/record.ts";
import {
  type DataTree,
  type DataUse,
  dataVariable,
  referenceText,
} from "../../../src/core/spec/data-use.ts";
import { sha256 } from "../../../src/node/sha256.ts";
import type { RunRequest } from "../../../src/ports/runner.ts";
import { type Cluster, hasMet, keySpace } from "../cluster.ts";
import type { Machine } from "../host/machine.ts";
import type { SimData } from "../host/sim-data.ts";
import { type Content, isIntact, isWhole, wrongPath } from "./content.ts";

type Done = Extract<PutState, { state: "done" }>;
type Fault = string | undefined;

/** A version that has reached some disk. */
interface SeenVersion {
  readonly name: string;
  readonly version: number;
  readonly tree: DataTree;
  isRemoved: boolean;
  isAcknowledged: boolean;
}

/** What has happened to one tree on one disk. Times are virtual. */
interface Copy {
  /** Infinity while it is whole. Absent if it never was. */
  wholeUntil?: number;
  /** A task has changed it, and it has not been repaired since. */
  isDamaged?: boolean;
  damagedAt?: number;
  /** The daemon that has had a `put` of it. */
  putDaemon?: number;
}

export type DataJudge = ReturnType<typeof createDataJudge>;

/** Longer than a node without faults takes from a decision to its effect. */
const momentMs = 5_000;

/** Each method that returns text returns what is wrong. */
export function createDataJudge(cluster: Cluster, isForgotten: (id: TaskId) => boolean) {
  const { machines, timeline, history } = cluster;
  const contents = new Map<DataTree, Content>();
  /** By `NAME@VERSION`. */
  const versions = new Map<string, SeenVersion>();
  /** Also those of lost disks. */
  const copies = new Map<SimData, Map<DataTree, Copy>>();
  /** By order: the versions that `put` had reported when it was submitted. */
  const floors = new Map<string, { at: number; readonly known: readonly SeenVersion[] }>();
  /** By task and attempt: when its node stored its claim. */
  const claims = new Map<string, number>();

  function copyOn(machine: Machine, tree: DataTree): Copy {
    const own = copies.get(machine.data()) ?? new Map<DataTree, Copy>();
    const copy = own.get(tree) ?? {};
    copies.set(machine.data(), own.set(tree, copy));
    return copy;
  }

  function endWhole(machine: Machine, tree: DataTree): void {
    const copy = copyOn(machine, tree);
    if (copy.wholeUntil === Infinity) copy.wholeUntil = timeline.now();
  }

  /** A record that has lost its quorum may go back to an earlier value, or begin again. */
  function isUnsure({ name, version }: Pick<DataUse, "name" | "version">): boolean {
    const set = namedId(sha256, "data-set", name);
    const own = namedId(sha256, "data-version", `${name}@${version}`);
    return [keySpace, set, own].some(isForgotten);
  }

  /** The copies that went with their disks, and those that tasks have damaged. */
  function harmedCopies(tree: DataTree): number {
    return [...copies].filter(([data, own]) => {
      const { wholeUntil, damagedAt } = own.get(tree) ?? {};
      if (wholeUntil === undefined) return false;
      if (machines.every((machine) => machine.data() !== data)) return wholeUntil === Infinity;
      return damagedAt !== undefined;
    }).length;
  }

  function intactOn(tree: DataTree): readonly Machine[] {
    const content = contents.get(tree);
    return machines.filter((machine) => content && isIntact(machine.data(), content));
  }

  function existing(): readonly SeenVersion[] {
    return [...versions.values()].filter((each) => !each.isRemoved && !isUnsure(each));
  }

  function numberFault(record: TaskRecord): Fault {
    const { named } = record.decided.spec;
    if (named?.kind !== "data-version") return undefined;
    const value = valueIn(record, "data-version");
    const seen = versions.get(named.name);
    if (value === undefined) {
      if (seen) seen.isRemoved = true;
      return undefined;
    }
    const { name, version, tree } = value;
    if (seen?.tree === tree) return undefined;
    versions.set(named.name, { name, version, tree, isRemoved: false, isAcknowledged: false });
    return seen && !isUnsure(seen) ? `${named.name} names two contents (I71)` : undefined;
  }

  function staleFault({ decided: { spec } }: TaskRecord): Fault {
    const order = spec.environment["ORDER"] ?? "";
    const floor = floors.get(order);
    if (floor === undefined) return undefined;
    floors.delete(order);
    const quietMs = timeline.now() - floor.at + momentMs;
    if (machines.some(({ name }) => history.disturbances.quietMs(name) < quietMs)) return undefined;
    const missed = floor.known.find(
      (each) =>
        existing().includes(each) &&
        spec.data?.some(({ name, version = 0 }) => name === each.name && version < each.version),
    );
    return missed && `${order} gets an older version than ${referenceText(missed)} (I71)`;
  }

  function claimFault(machine: Machine, { id, decided: { spec, value } }: TaskRecord): Fault {
    if (spec.data === undefined || value.phase !== "CLAIMED") return undefined;
    if (value.owner !== machine.nodeId() || claims.has(`${id}/${value.n}`)) return undefined;
    claims.set(`${id}/${value.n}`, timeline.now());
    // A task whose version is gone is claimed by any node, and fails there.
    const isKept = (use: DataUse): boolean => existing().includes(versions.get(referenceText(use)));
    if (!spec.data.every(isKept) || spec.array || spec.gang) return undefined;
    const isQuiet = history.disturbances.quietMs(machine.name) > 2 * momentMs;
    const absent = spec.data.find(({ tree }) => {
      const { wholeUntil } = copyOn(machine, tree);
      return wholeUntil === undefined || (isQuiet && wholeUntil < timeline.now() - 2 * momentMs);
    });
    return absent && `it has claimed ${id} without ${referenceText(absent)} (I72)`;
  }

  function contentFault(machine: Machine, request: RunRequest, use: DataUse): Fault {
    const name = referenceText(use);
    const tree = isUnsure(use) ? use.tree : versions.get(name)?.tree;
    const content = contents.get(tree);
    if (!content || !request.environment[dataVariable(use)]?.endsWith(tree))
      return `its variable does not name the files of ${name} (I71)`;
    const { isDamaged, damagedAt, wholeUntil = -1 } = copyOn(machine, tree);
    if (isDamaged && wholeUntil === Infinity) return undefined;
    // The node looks at the tree for the last time between the claim and the start.
    const claimedAt = claims.get(`${request.id}/${request.attempt}`) ?? Infinity;
    const isJustFound = damagedAt !== undefined && wholeUntil >= claimedAt;
    if (!isWhole(machine.data(), tree))
      return isJustFound ? undefined : `its copy of ${name} is not whole (I71)`;
    const path = wrongPath(machine.data(), content);
    return path && `${path} is not what was put as ${name} (I71)`;
  }

  return {
    contents,
    existing,
    intactOn,

    putBegins(machine: Machine, content: Content): void {
      contents.set(content.tree, content);
      copyOn(machine, content.tree).putDaemon = machine.daemons();
    },

    /** `peers` are the machines that the node had met when the `put` began. */
    putEnds(peers: readonly Machine[], { name, tree }: Content, done: Done): Fault {
      const { version, keepers } = done.version;
      const seen = versions.get(`${name}@${version}`);
      if (seen === undefined || isUnsure(seen) || seen.isRemoved) return undefined;
      if (seen.tree !== tree) return `${name}@${version} has other files (I71)`;
      seen.isAcknowledged = true;
      const hasPeer = !history.hasDrained && peers.some((peer) => peer.lostIds().length === 0);
      const wanted = keepers.length > 1 || (hasPeer && done.warnings.length === 0) ? 2 : 1;
      const held = intactOn(tree).length;
      const isShort = held + harmedCopies(tree) < wanted;
      return isShort ? `${held} nodes have ${name}@${version} (I70)` : undefined;
    },

    peersOf: (machine: Machine) => machines.filter((other) => hasMet(machine, other)),

    /** The order is about to be submitted with these names, and without their versions. */
    asksForNewest(order: string, names: readonly string[]): void {
      const known = existing().filter((each) => each.isAcknowledged && names.includes(each.name));
      floors.set(order, { at: timeline.now(), known });
    },

    stored(machine: Machine, records: readonly TaskRecord[]): Fault {
      if (contents.size === 0) return undefined;
      return records
        .map((record) => numberFault(record) ?? staleFault(record) ?? claimFault(machine, record))
        .find((fault) => fault !== undefined);
    },

    started(machine: Machine, request: RunRequest): Fault {
      const uses = machine.disk().get("task", request.id)?.decided.spec.data ?? [];
      return uses.map((use) => contentFault(machine, request, use)).find(Boolean);
    },

    /** A client may send files while the node fetches them. */
    writesTwice(machine: Machine, tree: DataTree): Fault {
      const isPut = copyOn(machine, tree).putDaemon === machine.daemons();
      return isPut ? undefined : "it fetches that twice at once (I72)";
    },

    finished(machine: Machine, tree: DataTree): Fault {
      const copy = copyOn(machine, tree);
      const path = wrongPath(machine.data(), contents.get(tree));
      copy.wholeUntil = Infinity;
      copy.isDamaged &&= path !== undefined;
      return path && !copy.isDamaged ? `${path} is not what was put (I71)` : undefined;
    },

    damaged(machine: Machine, tree: DataTree): void {
      Object.assign(copyOn(machine, tree), { isDamaged: true, damagedAt: timeline.now() });
    },

    damageFound: endWhole,

    deletes(machine: Machine, tree: DataTree): Fault {
      const holders = intactOn(tree);
      endWhole(machine, tree);
      copyOn(machine, tree).isDamaged = false;
      const version = existing().find((each) => each.tree === tree);
      if (!version || holders.length > 1 || holders[0] !== machine) return undefined;
      // Another node may have confirmed its copy in good faith.
      const isQuiet = history.disturbances.quietMs(machine.name) > momentMs;
      const isFooled = machines.some(
        (other) =>
          other !== machine &&
          copyOn(other, tree).damagedAt !== undefined &&
          copyOn(other, tree).wholeUntil > (isQuiet ? timeline.now() - momentMs : 0),
      );
      const isJustLost = machines.some(
        (other) => other.lostIds().length > 0 && !(isQuiet && isSettled(other)),
      );
      if (isFooled || isJustLost) return undefined;
      return `that was the only intact copy of ${referenceText(version)} (I70)`;
    },
  };

  function isSettled({ name }: Machine): boolean {
    return history.disturbances.quietMs(name) > momentMs;
  }
}
