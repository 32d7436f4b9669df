import type { Chance } from "../../support/chance.ts";

/** Shares of frames to which something happens. */
export interface Mishaps {
  /** The connection breaks with it: what was on its way in that direction is lost. */
  reset: number;
  /** It alone is lost, which `send` allows and a real carrier hardly does. */
  lost: number;
  /** It comes once more, a little later. */
  repeated: number;
  /** Later ones overtake it, as where it was on a connection that has just been replaced. */
  overtaken: number;
  /** All of them: no promise may hang on their arrival. */
  areNewsLost: boolean;
}

/** What lies between machines, which are named by text. */
export interface Weather {
  readonly mishaps: Mishaps;
  /** How long a frame sent now takes. */
  delayMs(from: string, to: string): number;
  /** Whether a frame of `from` reaches `to`: one way may be cut and the other not. */
  passes(from: string, to: string): boolean;
  cut(from: string, to: string): void;
  /** Makes one way slow, by so many milliseconds a frame. */
  slow(from: string, to: string, byMs: number): void;
  /** A machine without power neither sends nor refuses. */
  setPower(machine: string, isOn: boolean): void;
  /** Takes back one `cut` of this way, and its slowness. */
  mend(from: string, to: string): void;
  /** Takes back all that was done to ways; machines without power stay so. */
  clear(): void;
}

const noMishaps: Mishaps = { reset: 0, lost: 0, repeated: 0, overtaken: 0, areNewsLost: false };

export function createWeather(chance: Chance): Weather {
  const mishaps: Mishaps = { ...noMishaps };
  const usualMs = 0.1 * 10 ** (chance.float() * 2.5);
  /** How many times each way is cut now: all of them must be mended. */
  const cuts = new Map<string, number>();
  const slowness = new Map<string, number>();
  const dark = new Set<string>();

  return {
    mishaps,
    delayMs(from, to) {
      const isLate = chance.holds(0.01);
      return (
        usualMs * (0.5 + chance.float()) * (isLate ? 20 : 1) + (slowness.get(way(from, to)) ?? 0)
      );
    },
    passes: (from, to) => !dark.has(from) && !dark.has(to) && !cuts.has(way(from, to)),
    cut: (from, to) => void cuts.set(way(from, to), (cuts.get(way(from, to)) ?? 0) + 1),
    slow: (from, to, byMs) => void slowness.set(way(from, to), byMs),
    setPower(machine, isOn) {
      if (isOn) dark.delete(machine);
      else dark.add(machine);
    },
    mend(from, to) {
      const left = (cuts.get(way(from, to)) ?? 0) - 1;
      if (left > 0) cuts.set(way(from, to), left);
      else cuts.delete(way(from, to));
      slowness.delete(way(from, to));
    },
    clear() {
      cuts.clear();
      slowness.clear();
      Object.assign(mishaps, noMishaps);
    },
  };
}

function way(from: string, to: string): string {
  return `${from} ${to}`;
}
