import { createAvailability } from "../../../src/adapters/store-level/availability.ts";
import { createDamageList } from "../../../src/adapters/store-level/damage-list.ts";
import { keyOf } from "../../../src/adapters/store-level/keys.ts";
import { createLifecycle } from "../../../src/adapters/store-level/lifecycle.ts";
import { BlanketError } from "../../../src/core/errors.ts";
import { limits } from "../../../src/core/limits.ts";
import type { TableName } from "../../../src/core/store/tables.ts";
import type { Log } from "../../../src/ports/log.ts";
import type { Store, StoreOperation, StoreRange, StoreRow } from "../../../src/ports/store.ts";
import type { Timeline } from "../../support/timeline.ts";
import type { SimDisk } from "./sim-disk.ts";
import type { SimProcess } from "./sim-process.ts";

/** The Store port of one process on a simulated disk. */
export interface SimStore extends Store {
  /** Its process is dead: the batch under way got to the disk or not, all later ones did not. */
  crash(isWritten: boolean): void;
}

export interface SimStoreDeps {
  readonly timeline: Timeline;
  readonly process: SimProcess;
  readonly disk: SimDisk;
  readonly log: Log;
  /** The record as it is read again. @throws INTERNAL for one that is none */
  readonly asStored: (operation: StoreOperation) => StoreOperation;
}

interface Call {
  readonly operations: readonly StoreOperation[];
  readonly done: PromiseWithResolvers<void>;
}

const diskFull = new Error("IO error: /data/store/000003.log: No space left on device");

/**
 * What one turn of the loop asks for is one batch, and each is on disk before the next one starts,
 * as with LevelDB; failures and opening again are the real adapter's own code.
 */
export function openSimStore({ timeline, process, disk, log, asStored }: SimStoreDeps): SimStore {
  const availability = createAvailability(log, "/data/store", false);
  const damages = createDamageList(log, undefined);
  let waiting: Call[] = [];
  let underWay: Call[] = [];
  let isBusy = false;
  let idle: PromiseWithResolvers<void> | undefined;
  let batches = 0;
  let written = 0;

  function announce(): void {
    if (isBusy) return;
    if (waiting.length === 0) {
      idle?.resolve();
      idle = undefined;
      return;
    }
    isBusy = true;
    timeline.after(0, () => {
      underWay = waiting.splice(0, callsOfBatch(waiting));
      timeline.after(disk.syncMs(), land);
    });
  }

  /** The batch is on disk, or will never be; which of the two is told where the process runs. */
  function land(): void {
    if (!process.isAlive()) return;
    const { fault } = disk;
    const calls = underWay.splice(0);
    const operations = calls.flatMap((call) => call.operations);
    if (fault === undefined || fault.isWritten) disk.apply(operations);
    process.enter(() => {
      if (fault === undefined) {
        damages.mend(operations.map(({ table, key }) => ({ type: "del", key: keyOf(table, key) })));
        batches += 1;
        written += operations.length;
        for (const { done } of calls) done.resolve();
      } else {
        const reason = availability.fail(diskFull);
        for (const { done } of calls) done.reject(reason);
      }
      isBusy = false;
      announce();
    });
  }

  function read<R>(look: () => R): Promise<R> {
    availability.assertOpen();
    return process.answer(disk.readMs(), () => {
      if (disk.fault?.isUnreadable === true) throw availability.fail(diskFull);
      return look();
    });
  }

  /** The value, unless it can't be believed. */
  function checked<V>(table: TableName, key: string, value: V): V | undefined {
    if (!disk.isDamaged(table, key)) return value;
    damages.add(table, key, "its checksum fails");
    return undefined;
  }

  async function* scan<T extends TableName>(table: T, range?: StoreRange) {
    for (const [key, value] of await read(() => disk.rows(table, range))) {
      yield { key, value: checked(table, key, value) } satisfies StoreRow<T>;
    }
  }

  async function settled(): Promise<void> {
    if (waiting.length === 0 && !isBusy) return;
    idle ??= Promise.withResolvers();
    await idle.promise;
  }

  availability.onFailure((reason) => {
    for (const { done } of waiting.splice(0)) done.reject(reason);
  });

  return {
    ...createLifecycle(log, openedDisk(process, disk), availability, settled),
    async write(operations) {
      availability.assertOpen();
      const call = { operations: operations.map(asStored), done: Promise.withResolvers<void>() };
      waiting.push(call);
      announce();
      await call.done.promise;
    },
    get: async (table, key) =>
      read(() => {
        if (checked(table, key, true) === true) return disk.get(table, key);
        throw new BlanketError("RECORD_DAMAGED", `The record ${key} can't be believed.`);
      }),
    getMany: async <T extends TableName>(table: T, keys: readonly string[]) =>
      read(() => keys.map((key) => checked(table, key, disk.get(table, key)))),
    scan,
    onFailure: availability.onFailure,
    onDamaged: damages.onDamaged,
    status: () => ({
      driver: "simulation",
      ...availability.facts(),
      pending: waiting.length + underWay.length,
      batches,
      operations: written,
      damaged: damages.size(),
    }),
    crash(isWritten) {
      if (isWritten) disk.apply(underWay.flatMap((call) => call.operations));
      waiting = [];
      underWay = [];
    },
  };
}

/** What the real adapter has to know of its database. */
function openedDisk(process: SimProcess, disk: SimDisk): Parameters<typeof createLifecycle>[1] {
  const nothing = (): Promise<void> => Promise.resolve();
  return {
    directory: "/data/store",
    driver: "simulation",
    isCorrupted: false,
    database: { close: nothing } as Parameters<typeof createLifecycle>[1]["database"],
    open: () =>
      process.answer(disk.syncMs(), () => {
        if (disk.fault?.isUnreadable === true) throw diskFull;
        return false;
      }),
    release() {},
  };
}

/** How many of the oldest calls fit into one batch; none is split, and one always goes. */
function callsOfBatch(waiting: readonly Call[]): number {
  let operations = 0;
  const over = waiting.findIndex((call) => {
    operations += call.operations.length;
    return operations > limits.batchOperationsMax;
  });
  return over < 0 ? waiting.length : Math.max(1, over);
}
