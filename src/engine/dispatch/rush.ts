import { needsGpus } from "../../core/placement/eligible.ts";
import type { Needs } from "../../core/spec/needs.ts";
import type { EnginePorts } from "../base/ports.ts";
import type { Replica } from "../replica/replica.ts";

/** A rush is this many ends within the window, of attempts that were no longer than the window. */
const endsMin = 8;
const windowMs = 1_000;

/**
 * Tells whether tasks end faster than the nodes' views can agree. All nodes would then plan the
 * same task for themselves. Tasks with and without GPUs count apart.
 */
export function watchRush(
  clock: EnginePorts["clock"],
  replica: Pick<Replica, "onReplaced">,
): (needs: Needs) => boolean {
  const [withGpus, others]: [number[], number[]] = [[], []];
  const endsOf = (needs: Needs): number[] => (needsGpus(needs) ? withGpus : others);
  replica.onReplaced(({ decided: { spec, value }, started }, before) => {
    if (value.phase !== "CLOSED" || !before || before.decided.value.phase === "CLOSED") return;
    const [start, end] = [started[value.n], value.outcome];
    if (!start || !end || end.at - start.at > windowMs) return;
    const ends = endsOf(spec);
    if (ends.push(clock.monotonic()) > endsMin) ends.shift();
  });
  return (needs) => clock.monotonic() - (endsOf(needs).at(-endsMin) ?? -Infinity) < windowMs;
}
