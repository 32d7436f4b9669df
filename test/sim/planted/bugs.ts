import type { Bugs } from "./bug.ts";
import { chainBugs } from "./chain-bugs.ts";
import { changeBugs } from "./change-bugs.ts";
import { channelBugs } from "./channel-bugs.ts";
import { checkpointBugs } from "./checkpoint-bugs.ts";
import { cleanupBugs } from "./cleanup-bugs.ts";
import { dataBugs } from "./data-bugs.ts";
import { gangBugs } from "./gang-bugs.ts";
import { groupBugs } from "./group-bugs.ts";
import { homeBugs } from "./home-bugs.ts";
import { hoursBugs } from "./hours-bugs.ts";
import { isolationBugs } from "./isolation-bugs.ts";
import { labBugs } from "./lab-bugs.ts";
import { latecomerBugs } from "./latecomer-bugs.ts";
import { leaseBugs } from "./lease-bugs.ts";
import { loadBugs } from "./load-bugs.ts";
import { placementBugs } from "./placement-bugs.ts";
import { plant } from "./plant.ts";
import { poolBugs } from "./pool-bugs.ts";
import { preemptionBugs } from "./preemption-bugs.ts";
import { recordBugs } from "./record-bugs.ts";
import { registerBugs } from "./register-bugs.ts";
import { resourceBugs } from "./resource-bugs.ts";
import { rotationBugs } from "./rotation-bugs.ts";
import { scheduleBugs } from "./schedule-bugs.ts";
import { shareBugs } from "./share-bugs.ts";
import { shownBugs } from "./shown-bugs.ts";
import { taskBugs } from "./task-bugs.ts";
import { transferBugs } from "./transfer-bugs.ts";

/** All flaws that the simulation must find; see docs/simulation.md#planted-flaws. */
export const bugs: Bugs = {
  ...registerBugs,
  ...leaseBugs,
  ...taskBugs,
  ...recordBugs,
  ...chainBugs,
  ...shownBugs,
  ...rotationBugs,
  ...isolationBugs,
  ...changeBugs,
  ...scheduleBugs,
  ...channelBugs,
  ...homeBugs,
  ...groupBugs,
  ...poolBugs,
  ...resourceBugs,
  ...cleanupBugs,
  ...gangBugs,
  ...shareBugs,
  ...hoursBugs,
  ...preemptionBugs,
  ...checkpointBugs,
  ...placementBugs,
  ...labBugs,
  ...loadBugs,
  ...transferBugs,
  ...latecomerBugs,
  ...dataBugs,
};

export const bugNames = Object.keys(bugs);

/** Puts the flaw into the sources that are loaded from now on; returns what it does. */
export function plantBug(name: string): string {
  const bug = bugs[name];
  if (bug === undefined)
    throw new Error(`there is no bug ${name}; there are ${bugNames.join(", ")}`);
  for (const { file, text, fault } of bug.changes) plant(file, text, fault);
  return bug.what;
}
