/**
 * Goal: a short run of the simulator finds nothing, and still finds planted flaws.
 * Method: `npm run sim` with seeds that test/sim/simulation.test.ts does not use, then with a
 * sample of the flaws. simulation.test.ts in this folder is the long version.
 *
 * @module-tag smoke
 */
import { expect, it } from "vitest";

import { missingCounts } from "../sim/required-counts.ts";
import { runSimulator } from "../support/simulator.ts";

it.each([
  { mode: "safety", seeds: "40" },
  // No chain of voters grows long enough to be shortened in the seeds 101 to 120.
  { mode: "liveness", seeds: "10", first: "131" },
  { mode: "schedules", seeds: "10" },
  // The users of seeds 101 to 108 submit too little for every count to be safely above zero.
  { mode: "groups", seeds: "8", first: "130" },
  { mode: "gangs", seeds: "5" },
  { mode: "pools", seeds: "5" },
  { mode: "cleanups", seeds: "5" },
  // A temporary node joins in none of the seeds 101 to 103.
  { mode: "directories", seeds: "3", first: "15" },
  { mode: "disasters", seeds: "3" },
  // Together, these have a cap, restarts, priorities, and short and preemptible tasks.
  { mode: "lab", seeds: "3", first: "24" },
  // Together, these have schedules, power cuts and small disks.
  { mode: "data", seeds: "8", first: "1025" },
])("finds nothing in $seeds seeds of mode $mode", async ({ mode, seeds, first = "101" }) => {
  // Each worker takes about as long to load and warm up as five seeds.
  const flags = ["--seed", first, "--seeds", seeds, "--workers", "1"];
  const { code, output } = await runSimulator("--mode", mode, ...flags);
  expect(code, output).toBe(0);
  expect(output).toContain(`${seeds} of ${seeds} seeds`);
  expect(missingCounts(mode, output)).toEqual([]);
});

/**
 * One each for votes, leases, edits, keys, the journal, membership, schedules, groups, pools,
 * gangs, packs, fair share, transfers, releases and directories, and two each for kept room and for
 * a node that joins late, and three each for a GPU lab and for data sets.
 */
const flaws = [
  "vote-unsynced",
  "lease-ignored",
  "claim-unread",
  "keys-not-taught",
  "journal-unread",
  "rollback-unnoticed",
  "outbox-evicts",
  "members-undelivered",
  "permit-lapses",
  "barrier-skipped",
  "packs-overlap",
  "busiest-first",
  "resumed-at-wrong-byte",
  "old-release-admitted",
  "all-keep-room",
  "no-room-kept",
  "no-pause-after-full-disk",
  "dropped-before-saved",
  "any-copy-will-do",
  "unfinished-path-forgotten",
  "untimed-at-any-time",
  "gang-room-closed",
  "gang-preempts-early",
  "restart-frees-cap",
  "keeper-drops-copy",
  "twins-unlinked",
  "claimed-without-data",
];

/** Some flaws show only in certain clusters. Their search starts at a seed that draws one. */
const firstSeeds: Readonly<Record<string, string>> = {
  // A machine that runs an old release.
  "old-release-admitted": "36",
  // A contest on two machines, and on one.
  "all-keep-room": "103",
  "no-room-kept": "33",
  // A temporary node that joins late.
  "unfinished-path-forgotten": "10",
  "untimed-at-any-time": "9",
  // Labs with many gangs and preemptible tasks, and one with a cap and restarts.
  "gang-room-closed": "15",
  "gang-preempts-early": "24",
  "restart-frees-cap": "14",
  // A version with two equal files, and a cluster with a node that keeps none.
  "twins-unlinked": "101",
  "claimed-without-data": "105",
};

it.concurrent.for(flaws)("finds the planted flaw %s", async (flaw, context) => {
  const seeds = ["--seed", firstSeeds[flaw] ?? "1", "--seeds", "500"];
  const { code, output } = await runSimulator(...seeds, "--workers", "1", "--bug", flaw);
  // Exit code 12 does not count: it may mean that the flaw could not be planted.
  context.expect([10, 11], output).toContain(code);
});
