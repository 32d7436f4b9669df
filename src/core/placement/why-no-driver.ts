import { keeperDriverName } from "../driver/names.ts";
import type { Needs } from "../spec/needs.ts";

// Phrases for `why` about a task's driver.

/** The driver of a task that not every node can run. */
export function configuredDriver({ driver }: Needs): string | undefined {
  return driver === keeperDriverName ? undefined : driver;
}

export const takesNoSecrets = "it cannot pass the task's secrets";

export function describeDriverProblem(driver: string, problem: string, node?: string): string {
  const name = node === undefined ? `its driver ${driver}` : `the driver ${driver} on ${node}`;
  return `${name} cannot run the task: ${problem}`;
}

export function describeJobsInUse(driver: string, count: number, where?: string): string {
  const of = `of ${driver}${where === undefined ? "" : ` on ${where}`}`;
  if (count === 1) return `the only job ${of} is in use`;
  return `${count === 2 ? "both" : `all ${count}`} jobs ${of} are in use`;
}
