import { isTooOld, supportedFeatures } from "../../../src/core/features.ts";
import type { Machine } from "../host/machine.ts";
import type { Fault } from "./fault.ts";

/** No task requires this feature, so only the other nodes' refusal keeps the machine from work. */
const oldFeatures = supportedFeatures.filter((feature) => feature !== "compact-probes");

/** The machine goes back to a release that the others refuse, and is later upgraded again. */
export const oldRelease: Fault = {
  name: "old release",
  weight: 8,
  strike(_world, machine, pass) {
    machine.killDaemon();
    machine.install(oldFeatures);
    machine.startDaemon();
    pass(2_000, 40_000, () => upgrade(machine));
  },
};

export function upgrade(machine: Machine): void {
  if (!isTooOld(machine.features())) return;
  machine.killDaemon();
  machine.install(supportedFeatures);
  machine.startDaemon();
}
