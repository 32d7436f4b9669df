import type { NodeId } from "../../../src/core/ids.ts";
import type { Member } from "../../../src/core/membership/member.ts";
import type { BulkHandler, NetworkListener } from "../../../src/ports/network.ts";
import type { SimProcess } from "../host/sim-process.ts";
import type { Lane } from "./lane.ts";
import type { Voice } from "./voice.ts";

/** Where one process is reached, and whom it is connected to. */
export interface Station {
  readonly id: NodeId;
  readonly machine: string;
  readonly process: SimProcess;
  readonly voice: Voice;
  /** Set by `listen`; until `start`, and after `stop`, dials are refused. */
  listener: NetworkListener | undefined;
  bulk: BulkHandler | undefined;
  isOpen: boolean;
  /** The valid cluster secrets, the active one first. */
  secrets: readonly string[];
  /** The secret that admits the stream to each peer. */
  readonly admittedBy: Map<NodeId, string>;
  /** This side of each control stream, by peer. */
  readonly ends: Map<NodeId, StreamEnd>;
  /** Whom it dials until there is a stream, and again when that is lost. */
  readonly seeks: Set<Seek>;
  /** Peers whose loss is told once it is known whether they refuse. */
  readonly losses: Map<NodeId, () => void>;
}

/** One side of a control stream. The other side may believe that it stands when it does not. */
export interface StreamEnd {
  readonly station: Station;
  readonly peer: Station;
  readonly lane: Lane;
  /** The stream ends when either side loses this station. */
  readonly relay: Station | undefined;
  isOpen: boolean;
  /** The description in the hello that this end has read. A stopped network reads nothing. */
  hello?: Member;
}

/** A peer, or whoever answers there, that is to be reached. */
export interface Seek {
  /** Absent for a seed that nobody has answered for yet. */
  peer: NodeId | undefined;
  readonly isSeed: boolean;
  addresses: readonly string[];
  dials: number;
  isDialling: boolean;
  /** Takes back the next dial. */
  rest: () => void;
}
