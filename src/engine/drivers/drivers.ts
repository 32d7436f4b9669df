import { assert } from "../../core/errors.ts";
import type { TaskId } from "../../core/ids.ts";
import {
  attemptKey,
  type DriverChoice,
  driverNameOf,
  type JournalStarting,
} from "../../core/store/journal.ts";
import type { Clock } from "../../ports/clock.ts";
import type { Driver, DriverListener } from "../../ports/driver.ts";
import { createAbsentDriver } from "./absent-driver.ts";

type Description = Pick<
  Driver,
  "name" | "traits" | "attemptsMax" | "fingerprint" | "enter" | "isIsolated" | "hasExited"
>;

/** This node's drivers. Each call about an attempt goes to the driver that has it. */
export interface Drivers extends Required<Omit<Driver, keyof Description>> {
  of(choice: DriverChoice): Driver;
}

/** Calls about an attempt that no other driver has go to `keeper`, which ignores unknown ones. */
export function createDrivers(clock: Clock, keeper: Driver, others: readonly Driver[]): Drivers {
  const all = [keeper, ...others];
  const byName = new Map(all.map((driver) => [driver.name, driver]));
  const byAttempt = new Map<string, Driver>();
  let listening: DriverListener | undefined;
  const holder = (id: TaskId, attempt: number): Driver =>
    byAttempt.get(attemptKey(id, attempt)) ?? keeper;
  const forget = (id: TaskId, attempt: number): boolean =>
    byAttempt.delete(attemptKey(id, attempt));

  function of(choice: DriverChoice): Driver {
    const name = driverNameOf(choice);
    assert(listening !== undefined, `the driver ${name} was used before the engine started`);
    return byName.get(name) ?? createAbsentDriver(name, clock, listening);
  }

  function assign(id: TaskId, attempt: number, journal: JournalStarting): Driver {
    const driver = of(journal);
    if (driver !== keeper) byAttempt.set(attemptKey(id, attempt), driver);
    return driver;
  }

  return {
    of,
    listen(listener) {
      const voided: typeof listener.voided = (id, attempt, reason) => {
        forget(id, attempt);
        listener.voided(id, attempt, reason);
      };
      listening = { ...listener, voided };
      for (const driver of all) driver.listen(listening);
    },
    launch: (request, journal) =>
      assign(request.id, request.attempt, journal).launch(request, journal),
    async recover(journaled) {
      const { id, attempt, journal } = journaled;
      const facts = await assign(id, attempt, journal).recover(journaled);
      if (facts.kind === "voided") forget(id, attempt);
      return facts;
    },
    stop: (id, attempt, graceMs) => holder(id, attempt).stop(id, attempt, graceMs),
    extend: (id, attempt, leaseMs) => holder(id, attempt).extend(id, attempt, leaseMs),
    acknowledge(id, attempt) {
      holder(id, attempt).acknowledge(id, attempt);
      forget(id, attempt);
    },
    usage: async (id, attempt) => holder(id, attempt).usage?.(id, attempt),
    recovered() {
      for (const driver of all) driver.recovered?.();
    },
  };
}
