import type { QueuedSubmission } from "../../../src/core/spec/submission.ts";
import type { Control } from "../../../src/ports/control/control.ts";
import type { Machine } from "../host/machine.ts";
import { isIsolatedOnDisk } from "../judge/isolation-rule.ts";
import type { World } from "../world.ts";

const lookEveryMs = 1_000;

/**
 * An admin gives the machines the setting `accounts` one by one, and now and then restarts one
 * without it. A node that is refused keeps running until they notice.
 */
export function convert(world: World): void {
  const { chance, machines, timeline, trace, history } = world;
  const settlers = new Map<Machine, () => void>();

  /** A machine without the setting may be refused at any time, so it counts as disturbed. */
  function set(machine: Machine, hasAccounts: boolean): void {
    machine.hasAccounts = hasAccounts;
    if (hasAccounts) settlers.get(machine)?.();
    else settlers.set(machine, history.disturbances.begin([machine.name]));
  }
  for (const machine of machines) set(machine, chance.holds(0.8));

  function look(): void {
    const careless = !world.isCalm && chance.holds(0.1) ? chance.pick(machines) : undefined;
    for (const machine of machines) {
      const isDue = machine.hasAccounts ? machine === careless : world.isCalm || chance.holds(0.25);
      if (!isDue || machine.isSuspended()) continue;
      const isRefused = machine.endReason() === "accounts-required" || isIsolatedOnDisk(machine);
      if (isRefused && !machine.hasAccounts) trace.count(machine.name, "refused without accounts");
      set(machine, !machine.hasAccounts);
      if (!machine.hasDaemon()) continue;
      machine.killDaemon();
      machine.startDaemon();
    }
    if (!world.isCalm) timeline.after(lookEveryMs, look);
  }
  timeline.after(lookEveryMs, look);
}

/** A key stays without a person, because each person has their own keys. */
export function asPersonIfIsolated(
  { isConverted }: World,
  control: Control,
  submission: QueuedSubmission,
): QueuedSubmission {
  if (!isConverted || submission.key !== undefined) return submission;
  if (control.status().isolation?.state !== "isolated") return submission;
  return { ...submission, person: { account: submission.owner ?? "ann" } };
}
