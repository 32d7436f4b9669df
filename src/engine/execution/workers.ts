import type { DriverOffer } from "../../core/driver/offer.ts";
import { BlanketError } from "../../core/errors.ts";
import type { TaskId, WorkerId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import type { SlotKind } from "../../core/placement/eligible.ts";
import { type DriverNeeds, groupsWithDriver } from "../../core/placement/node-groups.ts";
import type { WorkerGroup } from "../../core/placement/why.ts";
import { createLedger, type Ledger, type Reservation } from "../../core/resources/ledger.ts";
import { noCapacity, type Room, roomOf } from "../../core/resources/room.ts";
import type { ExternalTerms, JournalStarting } from "../../core/store/journal.ts";
import { createWorkerPauses, type WorkerPauses } from "../../core/worker-pauses.ts";
import type { WorkerView, StoredWorker } from "../../core/worker.ts";
import type { EngineOptions } from "../base/ports.ts";
import { findWorker } from "./find-worker.ts";
import { groupKey, type Obstacles, type Purpose, summaryOf } from "./slot-groups.ts";
import { gpuSlotId, gpuSlotNumber, newId } from "./worker-ids.ts";

/** A slot on this node that runs one task at a time. */
export interface Worker {
  readonly id: WorkerId;
  /** A `driver` worker belongs to a driver that is not local. Users never see it as a slot. */
  readonly kind: WorkerView["kind"] | "driver";
  readonly tags: readonly string[];
  readonly createdAt: number;
  readonly group: SlotGroup;
  /** Set if and only if `kind` is `external`. */
  readonly external: ExternalTerms | undefined;
  paused: boolean;
  stopping: boolean;
  /** False only while an external worker is not polling for a task. */
  isPolling: boolean;
  task: TaskId | undefined;
  /** The resources of its task. */
  reserved?: Reservation | undefined;
  /** Set if this is no real worker, but holds a task that was claimed before a slot was free. */
  readonly standIn?: { slot(): Worker | undefined; release(): void };
}

/** A worker that users can list and change. */
export type Slot = Worker & { readonly kind: WorkerView["kind"] };

/** Workers with the same tags. The picker matches tasks once per group. */
export interface SlotGroup extends SlotKind {
  readonly isExternal: boolean;
  /** Set for the workers of a driver that is not local. */
  readonly driver?: string;
  readonly members: Set<Worker>;
  readonly free: Set<Worker>;
}

/** This node's workers. */
export interface Workers {
  readonly ledger: Ledger;
  readonly pauses: WorkerPauses<Worker>;
  roomOf(group: SlotGroup): Room | undefined;
  /** Whether it takes tasks once it is idle. */
  acceptsTasks(worker: Worker): boolean;
  list(): readonly Slot[];
  /** By id or unique prefix. @throws WORKER_UNKNOWN, ID_AMBIGUOUS */
  find(idOrPrefix: string): Slot;
  byId(id: string): Worker | undefined;
  /** The worker that runs the task with this reservation. */
  busyWith(task: TaskId, reserved: Reservation | undefined): Worker | undefined;
  /** @throws QUEUE_FULL */
  add(
    tags: readonly string[],
    kind: Slot["kind"],
    createdAt: number,
    external?: ExternalTerms,
  ): Slot;
  /** Raises the number of GPU slots to `count`, if this node has such slots. */
  growGpuSlots(count: number, now: number): void;
  /** The node's drivers. One that is not local gets its workers when it is first offered. */
  setOffers(offers: readonly DriverOffer[], now: number): void;
  offers(): readonly DriverOffer[];
  /** A worker for an attempt of an earlier daemon: its own, if that exists and is free. */
  forAdopted(journal: JournalStarting, takesSlot: boolean): Worker | undefined;
  /** Adds a worker that was read from the store, unless it already exists. */
  restore(stored: StoredWorker): void;
  remove(worker: Worker): void;
  /** Marks the worker as busy with the task, and takes the attempt's resources. */
  occupy(worker: Worker, task: TaskId, reserved?: Reservation): void;
  /**
   * Frees the worker and its resources, and removes it if it is stopping. Does nothing if it has
   * another task, which can happen after the store was reloaded.
   */
  release(worker: Worker, task: TaskId): void;
  /** Call this after changing `stopping` or `isPolling`. */
  refresh(worker: Worker): void;
  /** While the keeper has a problem, only workers that need no keeper accept tasks. */
  setKeeperProblem(problem: string | undefined): void;
  keeperProblem(): string | undefined;
  /** While the node is short of disk space, no worker accepts tasks. */
  setShortOfSpace(isShort: boolean): void;
  /** At most this many of the node's own slots run tasks. Those beyond it finish theirs. */
  limitSlots(count: number): void;
  /** Forgets all task assignments and user-added workers, before both are reloaded. */
  reset(): void;
  /** The last number that was used in the id of a user's worker. */
  lastNumber(): number;
  /** Resumes numbering after `last`, the last number that an earlier daemon used. */
  numberFrom(last: number): void;
  /** GPU slots come first, so that GPU tasks leave the other slots free. */
  groups(): Iterable<SlotGroup>;
  /** The groups of slots, in the form that `why` needs. */
  summary(): readonly WorkerGroup[];
  /** The same for the groups that take tasks for this driver. */
  summaryFor(needs: DriverNeeds): readonly WorkerGroup[];
  /** The number of busy workers of each driver that has any. */
  jobs(): Readonly<Record<string, number>>;
  /** These two count neither the workers of drivers nor GPU slots. */
  total(): number;
  free(): number;
}

interface State extends Obstacles {
  readonly options: EngineOptions;
  readonly ledger: Ledger;
  readonly workers: Map<string, Worker>;
  readonly groups: Map<string, SlotGroup>;
  offers: readonly DriverOffer[];
  number: number;
  slotLimit?: number;
  /** Extra slots for adopted attempts that lack their own. Each keeps one real slot idle. */
  readonly surplus: Set<Worker>;
  /** Includes those that a user has since removed. */
  gpuSlotsMade?: number;
  readonly pauses: WorkerPauses<Worker>;
}

export function createWorkers(options: EngineOptions): Workers {
  const workers = new Map<string, Worker>();
  const groups = new Map<string, SlotGroup>();
  const ledger = createLedger(options.capacity ?? noCapacity);
  const surplus = new Set<Worker>();
  const pauses = createWorkerPauses(workers, (worker) => refresh(state, worker));
  const state: State = { options, ledger, workers, groups, surplus, pauses, offers: [], number: 0 };
  const list = (): Slot[] => [...workers.values()].filter(isSlot);
  return {
    ...driverMethods(state),
    pauses,
    ledger,
    roomOf: (group) => roomOf(group, ledger.room()),
    acceptsTasks: (worker) => acceptsTasks(state, worker),
    list,
    byId: (id) => workers.get(id),
    busyWith: (id, reserved) =>
      [...workers.values()].find((worker) => worker.task === id && worker.reserved === reserved),
    find: (idOrPrefix) => findWorker(list(), idOrPrefix),
    add: (tags, kind, createdAt, external) => add(state, { tags, kind, createdAt, external }),
    growGpuSlots: (count, now) => growGpuSlots(state, count, now),
    restore({ id, tags, paused, createdAt }) {
      if (!workers.has(id))
        put(state, id, { kind: "added", tags, createdAt, paused, external: undefined });
    },
    remove: (worker) => remove(state, worker),
    occupy(worker, task, reserved) {
      if (worker.standIn !== undefined) return;
      worker.task = task;
      worker.reserved = reserved;
      ledger.take(reserved);
      refresh(state, worker);
    },
    release(worker, task) {
      if (worker.standIn !== undefined) return worker.standIn.release();
      if (worker.task !== task) return;
      ledger.giveBack(worker.reserved);
      worker.reserved = undefined;
      if (workers.get(worker.id) !== worker) return;
      worker.task = undefined;
      if (worker.stopping) remove(state, worker);
      else refresh(state, worker);
    },
    refresh: (worker) => refresh(state, worker),
    setKeeperProblem: (keeperProblem) => setObstacle(state, { keeperProblem }),
    setShortOfSpace: (isShortOfSpace) => setObstacle(state, { isShortOfSpace }),
    keeperProblem: () => state.keeperProblem,
    limitSlots(count) {
      state.slotLimit = count;
      applySlotLimit(state);
    },
    reset() {
      ledger.clear();
      for (const worker of workers.values()) {
        worker.task = undefined;
        worker.reserved = undefined;
        if (worker.stopping || worker.kind === "added") remove(state, worker);
        else refresh(state, worker);
      }
    },
    lastNumber: () => state.number,
    numberFrom(last) {
      state.number = last;
    },
    groups: () => [...groups.values()].toSorted((a, b) => rankOf(a) - rankOf(b)),
    summary: () => summaries(state).filter(({ driver }) => !driver),
    total: () => countSlots(state, "members") - surplus.size,
    free: () => countSlots(state, "free"),
  };
}

function driverMethods(
  state: State,
): Pick<Workers, "setOffers" | "offers" | "forAdopted" | "summaryFor" | "jobs"> {
  const { workers, groups } = state;
  return {
    setOffers(offers, createdAt) {
      state.offers = offers;
      for (const offer of offers) addDriverWorkers(state, offer, createdAt);
    },
    offers: () => state.offers,
    forAdopted({ worker, driver }, takesSlot) {
      // The cards may not have been detected yet.
      growGpuSlots(state, gpuSlotNumber(worker), ownSlots(state)[0]?.createdAt ?? 0);
      const original = workers.get(worker);
      if (original !== undefined && original.task === undefined) return original;
      if (takesSlot) return slotFor(state, worker);
      // The driver's maximum may have been lowered, but the attempt must still count against it.
      const [other] = groups.get(driver ?? "")?.free ?? [];
      return other;
    },
    summaryFor: (needs) =>
      groupsWithDriver(state.options.name, summaries(state), state.offers, needs),
    jobs() {
      const busy = [...groups.values()].flatMap(({ driver, members, free }) => {
        if (driver === undefined || members.size === free.size) return [];
        const count = [...members].filter(({ task }) => task !== undefined).length;
        return count === 0 ? [] : [[driver, count]];
      });
      return Object.fromEntries(busy) as Record<string, number>;
    },
  };
}

/**
 * A slot for a command that cannot have its own: it was claimed ahead, its journal entry is
 * unreadable, or the node has restarted with fewer slots. In the last two cases a free slot may
 * belong to an attempt that is adopted later, so it takes one only if no own slot can be kept idle.
 */
function slotFor(state: State, id: string): Worker {
  const original = state.workers.get(id);
  const [own] = ownSlots(state);
  const groups = original ? [original.group] : own ? [] : [...state.groups.values()];
  const [free] = groups.find((group) => needsKeeper(group) && group.free.size > 0)?.free ?? [];
  if (free !== undefined) return free;
  const { tags = [], createdAt = 0 } = original ?? own ?? {};
  const facts = { kind: "node", tags, createdAt, external: undefined, paused: false } as const;
  const extra = put(state, original || id === "" ? newId(state, "node") : (id as WorkerId), facts);
  extra.stopping = true;
  state.surplus.add(extra);
  return extra;
}

function ownSlots({ workers }: State): readonly Worker[] {
  return [...workers.values()].filter(isOwnSlot);
}

/** Whether the setting `slots` counts it. */
function isOwnSlot({ kind, group }: Worker): boolean {
  return kind === "node" && !group.isForGpus;
}

function growGpuSlots(state: State, count: number, createdAt: number): void {
  const { name, tags, hasGpuSlots } = state.options;
  if (!hasGpuSlots) return;
  const facts = { kind: "node", tags, createdAt, external: undefined } as const;
  for (let number = (state.gpuSlotsMade ?? 0) + 1; number <= count; number += 1) {
    state.gpuSlotsMade = number;
    const id = gpuSlotId(name, number);
    put(state, id, { ...facts, paused: state.pauses.slots().includes(id) }, { isForGpus: true });
  }
}

function addDriverWorkers(state: State, { name, jobs }: DriverOffer, createdAt: number): void {
  if (jobs === undefined || state.groups.has(name)) return;
  const { max, tags } = jobs;
  const facts = { kind: "driver", tags, createdAt, external: undefined, paused: false } as const;
  for (let number = 1; number <= max; number += 1) {
    put(state, `${state.options.name}-${name}-job-${number}` as WorkerId, facts, { driver: name });
  }
}

const rankOf = ({ isForGpus }: SlotGroup): number => (isForGpus ? 0 : 1);

function isSlot(worker: Worker): worker is Slot {
  return worker.kind !== "driver";
}

function countSlots({ groups }: State, which: "members" | "free"): number {
  let count = 0;
  for (const group of groups.values())
    if (!group.driver && !group.isForGpus) count += group[which].size;
  return count;
}

type NewWorker = Pick<Worker, "tags" | "kind" | "createdAt" | "external">;

function add(state: State, wanted: NewWorker & Pick<Slot, "kind">): Slot {
  const count = countSlots(state, "members");
  if (count >= limits.slotsMax) {
    throw new BlanketError(
      "QUEUE_FULL",
      `${state.options.name} already has the maximum of ${count} workers; remove some first.`,
      { workersMax: limits.slotsMax },
    );
  }
  return put(state, newId(state, wanted.kind), { ...wanted, paused: false }) as Slot;
}

function put(
  state: State,
  id: WorkerId,
  facts: NewWorker & Pick<Worker, "paused">,
  purpose: Purpose = {},
): Worker {
  const { workers, groups } = state;
  const key = groupKey(facts, purpose);
  const group = groups.get(key) ?? {
    tags: new Set(facts.tags),
    isExternal: facts.external !== undefined,
    ...purpose,
    members: new Set(),
    free: new Set(),
  };
  groups.set(key, group);
  const isPolling = facts.external === undefined;
  const worker: Worker = { ...facts, id, group, stopping: false, isPolling, task: undefined };
  workers.set(id, worker);
  group.members.add(worker);
  refresh(state, worker);
  return worker;
}

function setObstacle(state: State, change: Obstacles): void {
  Object.assign(state, change);
  for (const worker of state.workers.values()) refresh(state, worker);
}

function acceptsTasks(state: State, { paused, stopping, group }: Worker): boolean {
  if (paused || stopping || state.isShortOfSpace) return false;
  return state.keeperProblem === undefined || !needsKeeper(group);
}

/** Whether the group's tasks run on this machine. */
export function needsKeeper({ isExternal, driver }: SlotGroup): boolean {
  return !isExternal && driver === undefined;
}

function refresh(state: State, worker: Worker): void {
  if (isLimited(state) && isOwnSlot(worker)) applySlotLimit(state);
  else setFree(worker, isIdle(state, worker));
}

function isIdle(state: State, worker: Worker): boolean {
  return worker.task === undefined && worker.isPolling && acceptsTasks(state, worker);
}

function setFree(worker: Worker, isFree: boolean): void {
  if (isFree) worker.group.free.add(worker);
  else worker.group.free.delete(worker);
}

function isLimited({ slotLimit, surplus }: State): boolean {
  return slotLimit !== undefined || surplus.size > 0;
}

function applySlotLimit(state: State): void {
  const own = ownSlots(state);
  const limit = Math.min(state.slotLimit ?? Infinity, own.length - state.surplus.size);
  let room = limit - own.filter(({ task }) => task !== undefined).length;
  for (const worker of own) {
    const isFree = room > 0 && isIdle(state, worker);
    if (isFree) room -= 1;
    setFree(worker, isFree);
  }
}

function remove(state: State, worker: Worker): void {
  const { workers, groups, surplus } = state;
  const { group } = worker;
  workers.delete(worker.id);
  group.members.delete(worker);
  group.free.delete(worker);
  // The group of GPU slots stays, because a node cannot withdraw a field that it has announced.
  if (group.members.size === 0 && !group.isForGpus) groups.delete(groupKey(worker, group));
  if (surplus.delete(worker) || isLimited(state)) applySlotLimit(state);
}

function summaries(state: State): readonly WorkerGroup[] {
  return Array.from(state.groups.values(), (group) => {
    let accepting = 0;
    for (const worker of group.members) if (acceptsTasks(state, worker)) accepting += 1;
    return summaryOf(state, group, accepting);
  });
}
