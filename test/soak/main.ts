/**
 * Ten real nodes for hours: `npm run soak -- --hours 8`.
 *
 * Five tasks a second are submitted, and every five minutes one node is killed, stopped, or
 * replaced by a new one. Each task that was accepted has to end at every node, and the nodes that
 * live through all of it must not grow.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { setTimeout as pause } from "node:timers/promises";

import { startCrew, type Crew } from "./crew.ts";
import { heapOptions } from "./heap.ts";
import { fillHistory } from "./history.ts";
import { createLedger, type Ledger } from "./ledger.ts";
import { readDuration, usage } from "./order.ts";
import { isBroken, renderProgress, renderReport } from "./report.ts";
import { createWatch, type Watch } from "./watch.ts";

const hourMs = 3_600_000;
const submitEveryMs = 200;
/** Submissions under way: a cluster that is slower than they are gets fewer of them. */
const submissionsMax = 50;
const changeEveryMs = 300_000;
const sampleEveryMs = 60_000;
/** Tasks that come in within the hour that they stay. */
const tasksKept = hourMs / submitEveryMs;
/** A task that has not ended everywhere by then counts as lost. */
const openMsMax = 900_000;

if (process.argv.includes("--help")) console.log(usage);
else await soak(durationGiven());

function durationGiven(): number {
  try {
    return readDuration(process.argv.slice(2));
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n\n${usage}\n`);
    process.exit(2);
  }
}

async function soak(durationMs: number): Promise<void> {
  const place = mkdtempSync(join(tmpdir(), "blanket-soak-"));
  // All that the nodes make lies below it, and goes with it however this ends.
  process.env["TMPDIR"] = place;
  process.env["NODE_OPTIONS"] = heapOptions;
  process.once("exit", () => rmSync(place, { recursive: true, force: true, maxRetries: 5 }));
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => process.exit(1));

  const crew = await startCrew(writeTypes(place));
  try {
    await fillHistory(crew.nodes(), tasksKept);
    await judge(crew, durationMs);
  } finally {
    await crew.dispose();
  }
}

/** Reports also where it breaks off: hours may have gone into it. */
async function judge(crew: Crew, durationMs: number): Promise<void> {
  const ledger = createLedger();
  const watch = createWatch(crew);
  try {
    await work(crew, ledger, watch, durationMs);
    await settle(crew, ledger);
  } finally {
    const report = { samples: watch.samples(), counts: ledger.counts() };
    console.log(renderReport(report));
    if (isBroken(report)) process.exitCode = 1;
  }
}

/** An ended task leaves as soon as any may, so that memory and disk come to a steady state. */
function writeTypes(place: string): string {
  const types = join(place, "types");
  mkdirSync(types);
  const retention = '[retention]\nsuccess = "1h"\nerror = "1h"\n';
  writeFileSync(join(types, "soak.toml"), `command = "sleep 0.1"\nexecutor = "sh"\n${retention}`);
  return types;
}

async function work(crew: Crew, ledger: Ledger, watch: Watch, durationMs: number): Promise<void> {
  let underWay = 0;
  const submissions = setInterval(() => {
    if (underWay >= submissionsMax) return;
    underWay += 1;
    void ledger.submit(crew.nodes()).finally(() => (underWay -= 1));
  }, submitEveryMs);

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
      await ledger.audit(crew.nodes(), openMsMax);
      const report = { samples: watch.samples(), counts: ledger.counts() };
      console.log(`${Math.round(elapsedMs() / 60_000)} min: ${renderProgress(report)}`);
      console.log(`  ${await crew.change()}`);
    }
  } finally {
    clearInterval(submissions);
  }
}

/** Waits for what is still open, as long as any task may take. */
async function settle(crew: Crew, ledger: Ledger): Promise<void> {
  while (ledger.counts().open > 0) {
    await pause(sampleEveryMs);
    await ledger.audit(crew.nodes(), openMsMax);
  }
}
