import type { NodeId } from "../../../src/core/ids.ts";
import type { PeerMessage } from "../../../src/core/peer/message.ts";
import type { Network } from "../../../src/ports/network.ts";
import { foundingKeyring } from "../../doubles/memory-keyring.ts";
import type { Chance } from "../../support/chance.ts";
import type { Timeline } from "../../support/timeline.ts";
import type { SimProcess } from "../host/sim-process.ts";
import type { Trace } from "../trace.ts";
import { requestBulk } from "./bulk.ts";
import { dial, type DialDeps } from "./dial.ts";
import { createRoutes } from "./routes.ts";
import type { Seek, Station, StreamEnd } from "./station.ts";
import { createStreams, type Streams } from "./streams.ts";
import { plainVoices, type Voices } from "./voice.ts";
import type { Weather } from "./weather.ts";

/** All machines' networks: who has which address, and who listens there. */
export interface SimNetwork {
  /** The Network port of a process. */
  attach(process: SimProcess, id: NodeId, machine: string): Network;
  addressOf(machine: string): string;
  /** The machine gets another address; its connections end. */
  move(machine: string): void;
  /** Whether the two can connect only through a relay. A change ends their connection. */
  separate(one: string, other: string, isSeparated: boolean): void;
  /** The process is gone: its system closes what it had open, unless it is gone too. */
  detach(machine: string): void;
}

export interface SimNetworkDeps {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly weather: Weather;
  readonly trace: Trace;
  readonly voices?: Voices;
  /** Hears of each message on an open stream. */
  readonly sent?: (end: StreamEnd) => void;
  /** Whether a frame can hold that; unless given nothing is measured, which takes its time. */
  readonly fits?: (message: PeerMessage) => boolean;
}

interface State {
  readonly deps: DialDeps;
  readonly streams: Streams;
  /** Who listens on a machine now. */
  readonly stations: Map<string, Station>;
  readonly addresses: Map<string, string>;
  readonly fits: (message: PeerMessage) => boolean;
  readonly sent: SimNetworkDeps["sent"];
}

/** Between dials, doubled each time. */
const redialMs = { first: 250, most: 8_000 };
/** What was sent last, a goodbye most of all, has so long to arrive before streams are closed. */
const lingerMs = 50;

export function createSimNetwork({
  voices = plainVoices,
  fits = () => true,
  sent,
  ...given
}: SimNetworkDeps): SimNetwork {
  const stations = new Map<string, Station>();
  const addresses = new Map<string, string>();
  const routes = createRoutes(given.weather, given.chance, stations);
  const deps: DialDeps = {
    ...given,
    weather: routes.weather,
    routes,
    lookUp(address) {
      const [machine] = [...addresses].find(([, its]) => its === address) ?? [];
      const station = machine === undefined ? undefined : stations.get(machine);
      return { machine, station: station?.isOpen === true ? station : undefined };
    },
  };
  const streams = createStreams(deps, (station, peer) => {
    for (const seek of station.seeks) if (seek.peer === peer) reach(state, station, seek);
  });
  const state: State = { deps, streams, stations, addresses, fits, sent };
  let moves = 0;

  function addressOf(machine: string): string {
    const address = addresses.get(machine) ?? newAddress();
    addresses.set(machine, address);
    return address;
  }

  function newAddress(): string {
    moves += 1;
    return `/ip4/10.0.0.${moves}/tcp/8774`;
  }

  return {
    attach(process, id, machine) {
      const station: Station = {
        id,
        machine,
        process,
        voice: voices(machine),
        listener: undefined,
        bulk: undefined,
        isOpen: false,
        secrets: [foundingKeyring.active.secret],
        admittedBy: new Map(),
        ends: new Map(),
        seeks: new Set(),
        losses: new Map(),
      };
      stations.set(machine, station);
      return portOf(state, station, () => addressOf(machine));
    },
    addressOf,
    move(machine) {
      addresses.set(machine, newAddress());
      for (const end of stations.get(machine)?.ends.values() ?? []) streams.lose(end);
    },
    separate: (one, other, isSeparated) => separate(state, one, other, isSeparated),
    detach(machine) {
      const station = stations.get(machine);
      if (station !== undefined) close(state, station);
      stations.delete(machine);
    },
  };
}

function separate(state: State, one: string, other: string, isSeparated: boolean): void {
  if (!state.deps.routes.setSeparated(one, other, isSeparated)) return;
  const pair = new Set([one, other]);
  const ends = [...pair].flatMap((machine) => [
    ...(state.stations.get(machine)?.ends.values() ?? []),
  ]);
  for (const end of ends) if (pair.has(end.peer.machine)) state.streams.lose(end);
}

function portOf(state: State, station: Station, address: () => string): Network {
  return {
    listen(listener, bulk) {
      station.listener = listener;
      station.bulk = bulk;
    },
    start() {
      station.isOpen = true;
      for (const seek of station.seeks) reach(state, station, seek);
      return Promise.resolve();
    },
    async stop() {
      station.isOpen = false;
      station.listener = undefined;
      if (station.ends.size > 0) await linger(state, station);
      close(state, station);
    },
    addresses: () => [address()],
    keepConnected: (peer, addresses) => seekFrom(state, station, peer, addresses),
    remoteHost: () => undefined,
    localHost: () => undefined,
    relayOf: (peer) => station.ends.get(peer)?.relay?.id,
    useSecrets(secrets, members) {
      station.secrets = secrets;
      for (const peer of members) station.admittedBy.set(peer, secrets[0] ?? "");
      for (const [peer, end] of station.ends) {
        if (!secrets.includes(station.admittedBy.get(peer) ?? "")) state.streams.lose(end);
      }
    },
    abandon(peer) {
      for (const sought of station.seeks) {
        if (sought.peer !== peer) continue;
        sought.rest();
        station.seeks.delete(sought);
      }
      const end = station.ends.get(peer);
      if (end !== undefined) state.streams.lose(end);
    },
    send(to, message) {
      if (!state.fits(message)) return false;
      const end = station.ends.get(to);
      if (end !== undefined) state.sent?.(end);
      const heard = end && station.voice(message);
      return heard === undefined ? end !== undefined : (end?.lane.send(heard) ?? false);
    },
    broadcast(members, frame) {
      for (const to of members) this.send(to, frame);
    },
    request: (to, head, signal) => requestBulk(state.deps, station, to, head, signal),
    status: () => ({
      connected: [...station.ends.keys()],
      seeds: [...station.seeks].filter(({ isSeed }) => isSeed).map(({ peer }) => peer ?? null),
      refusedFrames: 0,
      refusedOf: {},
      refusedHandshakes: 0,
    }),
  };
}

function linger({ deps }: State, { process }: Station): Promise<void> {
  return new Promise((resolve) => deps.timeline.after(lingerMs, () => process.enter(resolve)));
}

function close({ streams }: State, station: Station): void {
  station.isOpen = false;
  for (const sought of station.seeks) sought.rest();
  station.seeks.clear();
  for (const end of station.ends.values()) streams.hangUp(end);
}

function seekFrom(
  state: State,
  station: Station,
  peer: NodeId | undefined,
  addresses: readonly string[],
): void {
  const known = [...station.seeks].find((sought) =>
    peer === undefined
      ? sought.isSeed && sought.addresses.join() === addresses.join()
      : !sought.isSeed && sought.peer === peer,
  );
  if (known !== undefined) {
    known.addresses = addresses;
    return;
  }
  const sought: Seek = {
    peer,
    isSeed: peer === undefined,
    addresses,
    dials: 0,
    isDialling: false,
    rest() {},
  };
  station.seeks.add(sought);
  reach(state, station, sought);
}

/** Dials now, and again until there is a stream; `lost` comes back here. */
function reach(state: State, station: Station, sought: Seek): void {
  const { deps, streams } = state;
  const isWanted = (): boolean => station.isOpen && station.seeks.has(sought);
  const isThere = sought.peer !== undefined && station.ends.has(sought.peer);
  const address = sought.addresses[sought.dials % sought.addresses.length];
  if (!isWanted() || isThere || sought.isDialling || address === undefined) return;
  sought.rest();
  sought.dials += 1;
  sought.isDialling = true;
  dial(deps, station, address, (answer) => {
    sought.isDialling = false;
    if (!isWanted()) return;
    const met = answer.kind === "met" && answer.station.isOpen ? answer.station : undefined;
    if (met === station) return void station.seeks.delete(sought);
    const secret = station.secrets.find((each) => each === met?.secrets[0]);
    if (met !== undefined && secret !== undefined && (sought.isSeed || met.id === sought.peer)) {
      station.admittedBy.set(met.id, secret);
      met.admittedBy.set(station.id, secret);
      sought.peer = met.id;
      sought.dials = 0;
      return streams.connect(station, met);
    }
    const pauseMs = Math.min(redialMs.first * 2 ** sought.dials, redialMs.most);
    sought.rest = deps.timeline.after(pauseMs * (0.5 + deps.chance.float()), () =>
      station.process.enter(() => reach(state, station, sought)),
    );
  });
}
