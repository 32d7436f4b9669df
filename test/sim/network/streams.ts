import type { NodeId } from "../../../src/core/ids.ts";
import { dial, type DialDeps } from "./dial.ts";
import { labelOf } from "./label.ts";
import { createLane } from "./lane.ts";
import type { Station, StreamEnd } from "./station.ts";

/** Control streams between stations, from handshake to loss. */
export interface Streams {
  /** Both hear that they are connected; a stream that already stands is kept. */
  connect(one: Station, other: Station): void;
  /** This side hears that it is lost, and the other side when word of it gets there. */
  lose(end: StreamEnd): void;
  /** Word of a closed stream goes to the other side, and this one hears nothing. */
  hangUp(end: StreamEnd): void;
}

/** `lost` is called once the loss was told, or nobody is left to be told. */
export function createStreams(
  deps: DialDeps,
  lost: (station: Station, peer: NodeId) => void,
): Streams {
  const { timeline, weather, routes, trace } = deps;

  function openEnd(station: Station, peer: Station): StreamEnd {
    const end: StreamEnd = {
      station,
      peer,
      relay: routes.relayOf(station.machine, peer.machine),
      isOpen: true,
      lane: createLane(deps, {
        from: station.machine,
        to: peer.machine,
        arrived(message) {
          const far = peer.ends.get(station.id);
          // A system that does not know a connection says so.
          if (!isSameStream(end, far)) return carryLoss(peer, end);
          trace.count(station.machine, "message", () => `to ${peer.machine}, ${labelOf(message)}`);
          peer.process.enter(() => {
            if (!far.isOpen || peer.listener === undefined) return;
            if (message.message?.kind === "hello") far.hello = message.message.member;
            peer.listener.message(station.id, message);
          });
        },
        broken: () => lose(end),
      }),
    };
    station.ends.set(peer.id, end);
    return end;
  }

  function close(end: StreamEnd): void {
    end.isOpen = false;
    end.lane.close();
    if (end.station.ends.get(end.peer.id) === end) end.station.ends.delete(end.peer.id);
  }

  /** `from` has no such stream, or no longer: the other end hears of it, if it can be reached. */
  function carryLoss(from: Station, end: StreamEnd | undefined): void {
    if (end === undefined || !weather.passes(from.machine, end.station.machine)) return;
    const delayMs = weather.delayMs(from.machine, end.station.machine);
    timeline.after(delayMs, () => lose(end));
  }

  function hangUp(end: StreamEnd): void {
    if (!end.isOpen) return;
    const far = end.peer.ends.get(end.station.id);
    close(end);
    if (far?.peer === end.station) carryLoss(end.station, far);
  }

  function lose(end: StreamEnd): void {
    if (!end.isOpen) return;
    hangUp(end);
    const { station, peer } = end;
    for (const circuit of circuitsOver(end)) lose(circuit);
    function tell(isRefused: boolean): void {
      if (station.losses.get(peer.id) !== tellWithoutProof) return;
      station.losses.delete(peer.id);
      trace.count(station.machine, "disconnected", () =>
        isRefused ? `${peer.id} refuses` : peer.id,
      );
      station.process.enter(() => station.listener?.disconnected(peer.id, isRefused));
      lost(station, peer.id);
    }
    const tellWithoutProof = (): void => tell(false);
    station.losses.set(peer.id, tellWithoutProof);
    const address = [...station.seeks].find((seek) => seek.peer === peer.id)?.addresses[0];
    if (address === undefined) return tell(false);
    dial(deps, station, address, ({ kind }) => tell(kind === "refused"));
  }

  return {
    connect(one, other) {
      const before = [one.ends.get(other.id), other.ends.get(one.id)] as const;
      if (isSameStream(before[0], before[1])) return;
      for (const end of before) if (end !== undefined) lose(end);
      one.losses.get(other.id)?.();
      other.losses.get(one.id)?.();
      trace.count(one.machine, "connected", () => other.id);
      const ends = [openEnd(one, other), openEnd(other, one)];
      for (const { station, peer } of ends) {
        station.process.enter(() => station.listener?.connected(peer.id));
      }
    },
    lose,
    hangUp,
  };
}

/** Whether two ends are of the same stream, and both believe in it. */
function isSameStream(one?: StreamEnd, other?: StreamEnd): other is StreamEnd {
  return (
    one?.isOpen === true &&
    other?.isOpen === true &&
    one.peer === other.station &&
    other.peer === one.station
  );
}

/** The relayed streams that this side knows to depend on the stream, as an end or as the relay. */
function circuitsOver({ station, peer }: StreamEnd): readonly StreamEnd[] {
  const own = [...station.ends.values()].filter(({ relay }) => relay === peer);
  const relayed = [...station.ends.values()].flatMap((end) => {
    const far = end.peer.ends.get(peer.id);
    return far?.relay === station ? [far] : [];
  });
  return [...own, ...relayed];
}
