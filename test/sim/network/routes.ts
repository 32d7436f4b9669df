import type { Chance } from "../../support/chance.ts";
import type { Station } from "./station.ts";
import type { Weather } from "./weather.ts";

/** Pairs of machines that cannot connect directly, and the relays through which they talk. */
export interface Routes {
  /** The weather from end to end: for a relayed pair, that of both legs. */
  readonly weather: Weather;
  /** Returns false if nothing changed. */
  setSeparated(one: string, other: string, isSeparated: boolean): boolean;
  isSeparated(one: string, other: string): boolean;
  /** Keeps the pair's relay if both are still connected to it, and otherwise chooses another. */
  findRelay(one: string, other: string): void;
  /** Undefined for a direct pair, and if the relay has lost either of the two. */
  relayOf(one: string, other: string): Station | undefined;
}

export function createRoutes(
  direct: Weather,
  chance: Chance,
  stations: ReadonlyMap<string, Station>,
): Routes {
  const separated = new Map<string, Station | undefined>();
  const isSeparated = (one: string, other: string) =>
    separated.size > 0 && separated.has(pairOf(one, other));

  function isLinked(relay: Station, machine: string): boolean {
    const station = stations.get(machine);
    if (station === undefined || isSeparated(relay.machine, machine)) return false;
    return station.ends.get(relay.id)?.peer === relay && relay.ends.has(station.id);
  }

  function relayOf(one: string, other: string): Station | undefined {
    const relay = separated.get(pairOf(one, other));
    return relay && isLinked(relay, one) && isLinked(relay, other) ? relay : undefined;
  }

  return {
    weather: {
      ...direct,
      passes(from, to) {
        if (!isSeparated(from, to)) return direct.passes(from, to);
        const via = relayOf(from, to)?.machine;
        return via !== undefined && direct.passes(from, via) && direct.passes(via, to);
      },
      delayMs(from, to) {
        const via = isSeparated(from, to) ? relayOf(from, to)?.machine : undefined;
        if (via === undefined) return direct.delayMs(from, to);
        return direct.delayMs(from, via) + direct.delayMs(via, to);
      },
    },
    setSeparated(one, other, isNow) {
      if (one === other || isNow === isSeparated(one, other)) return false;
      if (isNow) separated.set(pairOf(one, other), undefined);
      else separated.delete(pairOf(one, other));
      return true;
    },
    isSeparated,
    findRelay(one, other) {
      if (!isSeparated(one, other) || relayOf(one, other) !== undefined) return;
      const able = [...stations.values()].filter(
        (relay) => isLinked(relay, one) && isLinked(relay, other),
      );
      separated.set(pairOf(one, other), able.length === 0 ? undefined : chance.pick(able));
    },
    relayOf,
  };
}

function pairOf(one: string, other: string): string {
  return one < other ? `${one} ${other}` : `${other} ${one}`;
}
