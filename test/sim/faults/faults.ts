import type { World } from "../world.ts";
import { machineFaults } from "./machine-faults.ts";
import { networkFaults } from "./network-faults.ts";
import { oldRelease } from "./old-release.ts";

/** What a seed's cluster has to live with. */
export interface Faults {
  /** Something happens to some machine. */
  strike(): void;
}

/**
 * A seed knows some kinds of faults only, or none, so that each kind is met alone now and then, and
 * what it hides is not hidden by another.
 * @see Groce et al., "Swarm testing", 2012
 */
export function createFaults(world: World): Faults {
  const { chance, machines, trace, history, timeline } = world;
  const share = chance.pick([0, 0.2, 0.5, 0.5, 1]);
  const isKnown = (): boolean => chance.holds(share);
  const ofMachines = machineFaults.filter(isKnown);
  const ofNetwork = [...networkFaults, ...(world.hasOldReleases ? [oldRelease] : [])].filter(
    isKnown,
  );
  const kinds = [...ofMachines, ...ofNetwork];
  const weights = kinds.reduce((sum, { weight }) => sum + weight, 0);

  return {
    strike() {
      let left = chance.float() * weights;
      const kind = kinds.find(({ weight }) => (left -= weight) < 0);
      if (kind === undefined) return;
      const machine = chance.pick(machines);
      // Nothing can be done to one that stands still.
      if (machine.isSuspended()) return;
      trace.count(machine.name, kind.name);
      const disturbed = ofNetwork.includes(kind) ? machines : [machine];
      const settle = history.disturbances.begin(disturbed.map(({ name }) => name));
      let isLasting = false;
      kind.strike(world, machine, (leastMs, mostMs, end) => {
        isLasting = true;
        timeline.after(leastMs * (mostMs / leastMs) ** chance.float(), () => {
          end();
          settle();
        });
      });
      if (!isLasting) settle();
    },
  };
}
