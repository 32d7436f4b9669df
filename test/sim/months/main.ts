/**
 * `npm run sim:months`: runs a cluster for weeks, and exits with 1 if a table or anything in one
 * node's memory keeps growing. @see docs/simulation.md#a-node-that-runs-for-months
 */
import { parseArgs } from "node:util";

import { limits } from "../../../src/core/limits.ts";
import { plant } from "../planted/plant.ts";
import { findGrowth, largestRecord } from "./growth.ts";

const { values: flags } = parseArgs({
  options: {
    shifts: { type: "string", default: "90" },
    "shift-days": { type: "string", default: "1" },
    tombstones: { type: "boolean", default: false },
    leak: { type: "boolean", default: false },
  },
});
const shiftDays = Number(flags["shift-days"]);
/** Keyed tasks and statistics are kept for a week. */
const settleShifts = Math.ceil(9 / shiftDays);
const shiftsApart = Math.max(1, Math.floor((Number(flags.shifts) - settleShifts) / 4));
/** A size can rise a few times by chance, so a suspect gets more samples in which to stop. */
const samplesMax = 8;

// With these limits, the caches fill within days.
Object.assign(limits, {
  chainEpochsMax: flags.leak ? Infinity : 3,
  deliveriesKeptMax: 4,
  eventsMax: 100,
  hoursDaysKept: 1,
  lastRunsKept: 1,
  membersMax: 4,
  opsRemembered: 4,
  ownerTurnsMax: 4,
  recentRecordsMax: 20,
  ownUploadsMax: 2,
  skippedEntriesMax: 2,
  stayingTasksMax: 2,
  summaryBlockTasks: 10,
});
if (flags.leak) {
  plant("/retention/collect.ts", "key: id }, ...registers]", "key: id }]");
  plant("/groups/packs/source.ts", "() => sources.delete(key)", "() => {}");
}

// Imported last, so that the engine loads with the changes above.
const { startShifts } = await import("./run.ts");
const shifts = await startShifts({ shiftDays, leavesTombstones: flags.tombstones });
await shifts.run(settleShifts);
const samples = [await shifts.measure()];
const days = [shifts.days()];
let growth;
let isDecided = false;
while (!isDecided) {
  await shifts.run(shiftsApart);
  samples.push(await shifts.measure());
  days.push(shifts.days());
  growth = findGrowth(samples, shiftsApart, flags.tombstones);
  const isLongEnough =
    samples.length >= 3 && shifts.days() / shiftDays + shiftsApart > Number(flags.shifts);
  const isLevel = growth.every(({ isAllowed }) => isAllowed);
  isDecided = isLongEnough && (isLevel || samples.length >= samplesMax);
}

const row = (name: string, sizes: readonly number[]): string =>
  name.padEnd(56) + sizes.map((size) => String(size).padStart(8)).join("");
console.log(row("day", days));
for (const name of samples.at(-1).keys()) {
  const sizes = samples.map((sample) => sample.get(name) ?? 0);
  if (name.endsWith(" keys") || name === largestRecord) console.log(row(name, sizes));
}
for (const { name, sizes, isAllowed } of growth)
  console.log(row(`${isAllowed ? "allowed" : "GROWS"}: ${name}`, sizes));
const leaks = growth.filter(({ isAllowed }) => !isAllowed).length;
console.log(
  `${shifts.days()} days, ${shifts.commands()} commands, ${samples.at(-1).size} sizes, ${leaks} leaks`,
);
process.exitCode = leaks === 0 ? 0 : 1;
