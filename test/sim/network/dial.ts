import type { Chance } from "../../support/chance.ts";
import type { Timeline } from "../../support/timeline.ts";
import type { Trace } from "../trace.ts";
import type { Routes } from "./routes.ts";
import type { Station } from "./station.ts";
import type { Weather } from "./weather.ts";

/**
 * What a dialled address says: somebody listens there; the machine is there and nobody listens;
 * or nothing at all, for so long that the dialler gives up.
 */
export type DialAnswer =
  | { readonly kind: "met"; readonly station: Station }
  | { readonly kind: "refused" | "silent" };

export interface DialDeps {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly weather: Weather;
  readonly routes: Routes;
  readonly trace: Trace;
  /** The machine that has the address now, and who listens on it. */
  readonly lookUp: (address: string) => {
    readonly machine: string | undefined;
    readonly station: Station | undefined;
  };
}

/** How long a handshake may take. */
const patienceMs = 3_000;

/** Goes to an address and back, in the time that it takes; `answered` is called inside once. */
export function dial(
  { timeline, weather, routes, lookUp }: DialDeps,
  from: Station,
  address: string,
  answered: (answer: DialAnswer) => void,
): void {
  let isOver = false;

  function end(answer: DialAnswer): void {
    if (isOver) return;
    isOver = true;
    keepOn();
    from.process.enter(() => answered(answer));
  }

  function back(machine: string, answer: DialAnswer): void {
    if (!weather.passes(machine, from.machine)) return;
    timeline.after(weather.delayMs(machine, from.machine), () => end(answer));
  }

  const keepOn = timeline.after(patienceMs, () => end({ kind: "silent" }));
  const { machine } = lookUp(address);
  if (machine !== undefined) routes.findRelay(from.machine, machine);
  if (machine === undefined || !weather.passes(from.machine, machine)) return;
  timeline.after(weather.delayMs(from.machine, machine), () => {
    const { station } = lookUp(address);
    // A relay cannot tell why it has lost a peer.
    if (station === undefined && routes.isSeparated(from.machine, machine)) return;
    if (station === undefined) return back(machine, { kind: "refused" });
    // The system takes the connection at once, the process only when it runs.
    station.process.enter(() => back(machine, { kind: "met", station }));
  });
}
