/**
 * Runs real nodes for hours: `npm run soak -- --hours 8 --nodes 3`.
 *
 * The load is five tasks a second, plus arrays, workflows, schedules and a new version of a data
 * set each minute. Every five minutes, one node is killed, stopped or replaced. All accepted work
 * must end at every node, no item or tick may run twice, no version may be lost or misread, and the
 * heaps of the nodes that are never restarted must not grow.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { setTimeout as pause } from "node:timers/promises";

import { createClient } from "../../src/client/index.ts";
import type { Api } from "./api.ts";
import { startCrew, type Crew } from "./crew.ts";
import type { DataWriter } from "./data-ledger.ts";
import { createDataSource } from "./data-source.ts";
import { heapOptions } from "./heap.ts";
import { fillHistory } from "./history.ts";
import { createLedger, type Ledger } from "./ledger.ts";
import { startLoad, taskEveryMs } from "./load.ts";
import { readOptions, usage, type Options } from "./options.ts";
import { isBroken, renderProgress, renderReport } from "./report.ts";
import { readStarts } from "./start-log.ts";
import { createWatch, type Watch } from "./watch.ts";
import { dataSet, writeTypes } from "./workload.ts";

const hourMs = 3_600_000;
const changeEveryMs = 300_000;
const sampleEveryMs = 60_000;
const settleEveryMs = 10_000;
/** The time allowed for creating the schedules. A tick before its schedule exists never runs. */
const firstTickAfterMs = 10_000;
/** The single tasks that are submitted during one retention period. */
const tasksKept = hourMs / taskEveryMs;

if (process.argv.includes("--help")) console.log(usage);
else await soak(optionsGiven());

function optionsGiven(): Options {
  try {
    return readOptions(process.argv.slice(2));
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n\n${usage}\n`);
    process.exit(2);
  }
}

async function soak({ durationMs, nodeCount }: Options): Promise<void> {
  const place = mkdtempSync(join(tmpdir(), "blanket-soak-"));
  // The nodes keep all their files in this directory, which is removed on exit.
  process.env["TMPDIR"] = place;
  process.env["XDG_CACHE_HOME"] = join(place, "cache");
  process.env["NODE_OPTIONS"] = heapOptions;
  process.once("exit", () => rmSync(place, { recursive: true, force: true, maxRetries: 5 }));
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));

  const types = join(place, "types");
  const startLog = join(place, "starts.log");
  writeFileSync(startLog, "");
  writeTypes(types, startLog);
  const crew = await startCrew(types, nodeCount);
  try {
    await fillHistory(crew.nodes(), tasksKept);
    await judge(crew, dataWriter(crew, join(place, "data")), startLog, durationMs);
  } finally {
    await crew.dispose();
  }
}

function dataWriter(crew: Crew, directory: string): DataWriter {
  const change = createDataSource(directory);
  const clientOf = (node: number) => createClient({ url: crew.nodes()[node]?.url });
  return {
    put(node, round) {
      change(round);
      return clientOf(node).putData(dataSet, directory);
    },
    remove: (node, version) => clientOf(node).removeData(`${dataSet}@${version}`),
  };
}

/** Prints the report after an error too, because the run may have taken hours. */
async function judge(
  crew: Crew,
  writer: DataWriter,
  startLog: string,
  durationMs: number,
): Promise<void> {
  const now = Date.now();
  const period = { from: now + firstTickAfterMs, to: now + durationMs };
  const ledger = createLedger(period, () => readStarts(startLog), writer);
  const watch = createWatch(crew);
  try {
    // A schedule needs its data set.
    await ledger.data.submit(crew.nodes());
    for (const ticks of ledger.ticks) await ticks.createSchedule(crew.nodes()[0] as Api);
    await work(crew, ledger, watch, durationMs);
    await settle(crew, ledger);
  } finally {
    const report = { samples: watch.samples(), counts: ledger.counts() };
    console.log(renderReport(report));
    if (isBroken(report)) process.exitCode = 1;
  }
}

async function work(crew: Crew, ledger: Ledger, watch: Watch, durationMs: number): Promise<void> {
  const stopLoad = startLoad(ledger, crew.nodes);
  const startedAt = performance.now();
  const elapsedMs = () => performance.now() - startedAt;
  const everyMs = Math.min(changeEveryMs, durationMs / 4);
  try {
    for (let changeAt = everyMs; ; changeAt += everyMs) {
      do {
        await pause(Math.max(0, Math.min(sampleEveryMs, changeAt - elapsedMs())));
        await watch.sample(elapsedMs() / hourMs);
      } while (elapsedMs() < changeAt);
      if (changeAt >= durationMs) return;
      await ledger.audit(crew.nodes(), Date.now());
      const report = { samples: watch.samples(), counts: ledger.counts() };
      console.log(`${Math.round(elapsedMs() / 60_000)} min: ${renderProgress(report)}`);
      console.log(`  ${await crew.change()}`);
    }
  } finally {
    await stopLoad();
  }
}

/** Waits until all work has ended or counts as lost. */
async function settle(crew: Crew, ledger: Ledger): Promise<void> {
  do {
    await pause(settleEveryMs);
    await ledger.audit(crew.nodes(), Date.now());
  } while (ledger.counts().open > 0);
}
