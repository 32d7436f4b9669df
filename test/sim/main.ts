/**
 * The simulator as a command: `npm run sim -- --help`.
 *
 * Clusters of the engine as it ships live in virtual time: their machines lose power, disks and
 * clocks, the ways between them are cut, and every promise is checked all along. A seed decides all
 * of it, so that what was found once can be looked at again.
 */
import { execFileSync } from "node:child_process";
import process from "node:process";

import { liveAll } from "./command/live-all.ts";
import { readOrder, usage, type Order } from "./command/order.ts";
import type { LifeReport } from "./command/worker.ts";
import type { FindingKind } from "./judge/finding.ts";

const exitCodes: Readonly<Record<FindingKind, number>> = { safety: 10, liveness: 11, crash: 12 };
const progressEveryMs = 10_000;

// A reader that stops early, such as `head`, is not a failure.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code !== "EPIPE") throw error;
  process.exit();
});

if (process.argv.includes("--help")) console.log(usage);
else await run(await orderGiven());

async function orderGiven(): Promise<Order> {
  try {
    return await readOrder(process.argv.slice(2));
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n\n${usage}\n`);
    process.exit(2);
  }
}

async function run(order: Order): Promise<void> {
  const startedAt = performance.now();
  const counts = new Map<string, number>();
  let lived = 0;
  let virtualMs = 0;
  const tellProgress = (): void => {
    const seconds = (performance.now() - startedAt) / 1_000;
    const pace = `${(lived / seconds).toFixed(1)} a second`;
    console.log(`${lived} of ${order.seeds} seeds, ${pace}, ${hours(virtualMs)} of virtual time`);
  };
  const progress = setInterval(tellProgress, progressEveryMs);
  await liveAll(order, (life) => {
    for (const line of life.lines) console.log(line);
    lived += 1;
    virtualMs += life.virtualMs;
    for (const [what, count] of life.counts) counts.set(what, (counts.get(what) ?? 0) + count);
    if (life.finding !== undefined) tellFinding(order, life.seed, life.finding);
  });
  clearInterval(progress);
  tellProgress();
  tellCounts(counts);
}

function hours(ms: number): string {
  return `${(ms / 3_600_000).toFixed(1)} hours`;
}

function tellFinding(
  order: Order,
  seed: number,
  { kind, text }: NonNullable<LifeReport["finding"]>,
): void {
  const mode = order.mode === "liveness" ? "" : ` --mode ${order.mode}`;
  const bug = order.bug === undefined ? "" : ` --bug ${order.bug}`;
  // A bug names its own.
  const story = order.story === undefined || bug !== "" ? "" : ` --story ${order.story}`;
  console.log(`\n${kind}, seed ${seed}, commit ${commit()}: ${text}`);
  if (!order.isTraced)
    console.log(`  npm run sim -- --seed ${seed}${mode}${bug}${story} --trace\n`);
  process.exitCode ??= exitCodes[kind];
}

/** A seed means something only beside the source that it was lived with. */
function commit(): string {
  try {
    return execFileSync("git", ["describe", "--always", "--dirty"], { encoding: "utf8" }).trim();
  } catch {
    return "unknown";
  }
}

/** A simulation in which nothing happens proves nothing. */
function tellCounts(counts: ReadonlyMap<string, number>): void {
  const most = [...counts].toSorted(([, one], [, other]) => other - one);
  for (const [what, count] of most) console.log(`${String(count).padStart(10)}  ${what}`);
}
