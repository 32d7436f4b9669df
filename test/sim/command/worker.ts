/** Lives through every n-th seed, in a process of its own, and tells its parent of each. */
import { enableCompileCache, flushCompileCache } from "node:module";
import { constants, getPriority, setPriority } from "node:os";
import process from "node:process";

import type { FindingKind } from "../judge/finding.ts";
import { bugs, plantBug } from "../planted/bugs.ts";
import type { Life } from "../simulate.ts";
import type { Order } from "./order.ts";

/** What a worker says of one seed. */
export interface LifeReport {
  readonly seed: number;
  readonly virtualMs: number;
  /**
   * The trace, with `--trace`. The parent prints it: a worker exits or is killed once it has
   * reported, which would discard any output that is still waiting for a slow pipe.
   */
  readonly lines: readonly string[];
  readonly counts: readonly (readonly [what: string, count: number])[];
  readonly finding?: { readonly kind: FindingKind; readonly text: string };
}

// Half of what a short run takes is to read the source.
enableCompileCache();
// Virtual time can wait for whatever runs beside it in real time.
setPriority(Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL));
process.once("disconnect", () => process.exit());
const [order, index] = JSON.parse(process.argv[2] ?? "") as readonly [Order, number];
if (order.bug !== undefined) plantBug(order.bug);
// Only now: what is loaded from here on may have a flaw.
const { simulate } = await import("../simulate.ts");
const { tellStory } = await import("../stories/stories.ts");
// Node would save the cache at exit, but a worker is killed after a finding.
flushCompileCache();

for (let number = index; number < order.seeds; number += order.workers) {
  const seed = order.firstSeed + number;
  const { finding, lines, counts, virtualMs } = await live(seed, order);
  const report: LifeReport = {
    seed,
    virtualMs,
    lines,
    counts: [...counts],
    ...(finding === undefined ? {} : { finding: { kind: finding.kind, text: textOf(finding) } }),
  };
  await new Promise((resolve) => process.send?.(report, resolve));
}
process.disconnect();

function live(seed: number, { story, mode, isTraced, bug = "" }: Order): Promise<Life> {
  if (story !== undefined) return tellStory(story, seed, isTraced);
  return simulate(seed, mode, isTraced, bugs[bug]?.machines);
}

/** With the place in the source where an exception is behind it. */
function textOf({ kind, message, cause }: Error & { readonly kind: FindingKind }): string {
  const stack = kind === "crash" && cause instanceof Error ? `\n${cause.stack ?? ""}` : "";
  return message + stack;
}
