/** Goal: workers take only the tasks of their drivers, and `why` names what is in the way. */
import { expect, it } from "vitest";

import { type DriverOffer, offerFor } from "../../../src/core/driver/offer.ts";
import { groupsWithDriver } from "../../../src/core/placement/node-groups.ts";
import { whyWaiting } from "../../../src/core/placement/why.ts";

const offers: readonly DriverOffer[] = [
  { name: "container", takesSecrets: true },
  { name: "ssh", takesSecrets: false, jobs: { max: 100, tags: [] } },
];

it.each([
  [{}, [undefined, "local", "container"]],
  [{ isExternal: true }, [undefined]],
  [{ driver: "ssh" }, ["ssh"]],
])("lets the workers %j take %j", (workers, taken) => {
  const wanted = [undefined, "local", "container", "ssh", "external", "pbs"];
  expect(wanted.filter((driver) => offerFor(workers, offers, driver))).toEqual(taken);
});

it.each([
  ["ssh", false, "all 100 jobs of ssh on a are in use"],
  ["ssh", true, "cannot pass the task's secrets"],
  ["container", true, "no live node accepts tasks (counting only nodes with the driver container)"],
])("explains a task for %s (secrets: %s) on a node without slots", (driver, hasSecrets, why) => {
  const jobs = { node: "a", driver: "ssh", tags: new Set<string>(), total: 100, free: 0 };
  const groups = groupsWithDriver("a", [jobs], offers, { driver, hasSecrets });
  expect(whyWaiting({ type: "t", tags: [], driver }, undefined, groups)).toContain(why);
});
