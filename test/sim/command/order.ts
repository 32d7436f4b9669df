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

export const usage = `Simulate clusters in virtual time and check Blanket's guarantees.

  npm run sim -- [--seeds N] [--seed S] [--mode MODE] [--trace] [--bug NAME]
                 [--story NAME] [--minutes M] [--go-on] [--workers W]

  --seeds N     number of seeds to run (default: 100, or 1 with --trace)
  --seed S      first seed (default: 1)
  --mode MODE   liveness (default): faults stop after a minute, then all tasks must finish
                safety: faults continue until the run ends, after 10 to 40 seconds
                schedules: as liveness, and users also create and change schedules
                groups: as liveness, with arrays, workflows and dependencies
                pools: as liveness, with types that have limits and rates
                cleanups: as liveness, with task types that have a cleanup
                gangs: as liveness, with gangs that compete for nodes
                directories: as liveness, with tasks of --cwd and --here
                disasters: groups and pools, until most disks are lost; then recover
                lab: owners compete for the GPUs of unequal nodes, and daemons restart
                data: as liveness, with data sets, the tasks that read them, and small disks
  --trace       print every event
  --bug NAME    plant a flaw before the run (names below)
  --story NAME  run a scripted scenario from test/sim/stories instead of random faults
  --minutes M   start no new seed after M minutes
  --go-on       continue after the first finding
  --workers W   number of worker processes (default: one per core)

  Exit codes: 0 nothing found, 2 usage error, 10 safety violation, 11 liveness violation, 12 crash.

  Planted flaws: ${bugNames.join(", ")}`;

/** @throws TypeError for flags that there are not, RangeError for values that make no sense */
export async function readOrder(argv: readonly string[]): Promise<Order> {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      seeds: { type: "string" },
      seed: { type: "string", default: "1" },
      mode: { type: "string" },
      trace: { type: "boolean", default: false },
      bug: { type: "string" },
      story: { type: "string" },
      minutes: { type: "string", default: "1440" },
      workers: { type: "string", default: String(availableParallelism()) },
      "go-on": { type: "boolean", default: false },
    },
  });
  const { trace, bug } = values;
  const planted = bugs[bug ?? ""];
  const mode = modeOf(values.mode ?? planted?.mode);
  const story = values.story ?? planted?.story;
  if (bug !== undefined && !bugNames.includes(bug))
    throw new RangeError(`unknown bug ${bug}; choose one of the planted flaws.`);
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

const modes = [
  "safety",
  "liveness",
  "schedules",
  "groups",
  "pools",
  "gangs",
  "cleanups",
  "directories",
  "disasters",
  "lab",
  "data",
] as const;

function modeOf(mode = "liveness"): Mode {
  const known = modes.find((each) => each === mode);
  if (known !== undefined) return known;
  throw new RangeError(`unknown mode ${mode}; choose one of ${modes.join(", ")}.`);
}

/** Looks only where one is asked for: all that is simulated is loaded with them. */
async function expectStory(name: string): Promise<void> {
  const { stories } = await import("../stories/stories.ts");
  if (Object.hasOwn(stories, name)) return;
  throw new RangeError(`unknown story ${name}; choose one of ${Object.keys(stories).join(", ")}.`);
}

function numberOf(name: string, text: string): number {
  const value = Number(text);
  if (text !== "" && value >= 0) return value;
  throw new RangeError(`--${name} takes a number, not ${text}.`);
}
