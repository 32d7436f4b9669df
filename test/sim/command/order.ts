import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";

import { bugNames, bugs } from "../planted/bugs.ts";
import type { Mode } from "../simulate.ts";

/** What the command was asked to do. */
export interface Order {
  readonly firstSeed: number;
  readonly seeds: number;
  readonly mode: Mode;
  readonly isTraced: boolean;
  /** A flaw to be planted first. */
  readonly bug?: string;
  /** What happens instead of what chance has in store. */
  readonly story?: string;
  /** Seeds that have not begun by then are left out. */
  readonly minutes: number;
  /** Findings do not end it. */
  readonly goesOn: boolean;
  readonly workers: number;
}

export const usage = `Lives through whole clusters in virtual time and looks for broken promises.

  npm run sim -- [--seeds N] [--seed S] [--mode safety|liveness] [--trace] [--bug NAME]
                 [--story NAME] [--minutes M] [--go-on] [--workers W]

  --seeds N     how many (100; 1 with --trace), from
  --seed S      this one on (1)
  --mode        liveness (the default): faults end after a minute, and then so must all tasks;
                safety: faults until the end, after 10 to 40 seconds
  --trace       prints all that happens
  --bug NAME    plants a flaw first: ${bugNames.join(", ")}
  --story NAME  leads a small cluster through one of test/sim/stories instead
  --minutes M   begins no seed after that time
  --go-on       does not stop at the first finding
  --workers W   processes that share the seeds (one for each core)

  Exits with 0 where nothing was found, 2 for a wrong call, 10 where a promise was broken, 11 where
  something did not come to its end, 12 after a crash.`;

/** @throws TypeError for flags that there are not, RangeError for values that make no sense */
export async function readOrder(argv: readonly string[]): Promise<Order> {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      seeds: { type: "string" },
      seed: { type: "string", default: "1" },
      mode: { type: "string", default: "liveness" },
      trace: { type: "boolean", default: false },
      bug: { type: "string" },
      story: { type: "string" },
      minutes: { type: "string", default: "1440" },
      workers: { type: "string", default: String(availableParallelism()) },
      "go-on": { type: "boolean", default: false },
    },
  });
  const { mode, trace, bug } = values;
  const story = values.story ?? bugs[bug ?? ""]?.story;
  if (mode !== "safety" && mode !== "liveness") throw new RangeError(`there is no mode ${mode}.`);
  if (bug !== undefined && !bugNames.includes(bug)) throw new RangeError(`there is no bug ${bug}.`);
  if (values.story !== undefined) await expectStory(values.story);
  const seeds = numberOf("seeds", values.seeds ?? (trace ? "1" : "100"));
  return {
    firstSeed: numberOf("seed", values.seed),
    seeds,
    mode,
    isTraced: trace,
    ...(bug === undefined ? {} : { bug }),
    ...(story === undefined ? {} : { story }),
    minutes: numberOf("minutes", values.minutes),
    goesOn: values["go-on"],
    workers: trace
      ? 1
      : Math.min(seeds, Math.max(1, Math.floor(numberOf("workers", values.workers)))),
  };
}

/** Looks only where one is asked for: all that is simulated is loaded with them. */
async function expectStory(name: string): Promise<void> {
  const { stories } = await import("../stories/stories.ts");
  if (Object.hasOwn(stories, name)) return;
  throw new RangeError(`there is no story ${name}; there are ${Object.keys(stories).join(", ")}.`);
}

function numberOf(name: string, text: string): number {
  const value = Number(text);
  if (text !== "" && value >= 0) return value;
  throw new RangeError(`--${name} takes a number, not ${text}.`);
}
