import type { Connection, Stream } from "@libp2p/interface";

import type { NodeId } from "../../core/ids.ts";
import { afterGrace } from "../../core/peer/lag.ts";
import { sleep } from "../../core/sleep.ts";
import type { Clock } from "../../ports/clock.ts";
import { type ControlStream, createControlStream } from "./control-stream.ts";
import { silenceMs } from "./keep-alive.ts";
import { isDirect } from "./relay/circuit-address.ts";

export interface LinkListener {
  connected(peer: NodeId): void;
  frame(peer: NodeId, bytes: Uint8Array): void;
  /** The peer sent a frame over the size limit. */
  tooLong(peer: NodeId): void;
  /** The connection is open, but the peer rejected the control stream. */
  unopened(peer: NodeId, error: unknown): void;
  /** The control stream closed. */
  disconnected(peer: NodeId): void;
  /** The link's connection closed and has not been replaced. */
  lost(peer: NodeId, connection: Connection): void;
}

/** The single connection to a peer, and its control stream. */
export interface Link {
  readonly connection: Connection;
  readonly stream: ControlStream;
}

export interface PeerLinks {
  /** Reports a new connection, inbound or outbound. */
  opened(connection: Connection): void;
  /** The peer opened a control stream. */
  accepted(connection: Connection, stream: Stream): void;
  get(peer: NodeId): Link | undefined;
  peers(): readonly NodeId[];
  drop(peer: NodeId): void;
  /** Closes all links, once the peers have read what was sent or a second has passed. */
  close(): Promise<void>;
}

interface LinkDeps {
  readonly clock: Clock;
  readonly openControl: (connection: Connection) => Promise<Stream>;
  readonly self: string;
  readonly listener: LinkListener;
}

interface LinkState extends LinkDeps {
  readonly links: Map<NodeId, Link>;
  /** The connections on which this node opens the control stream. */
  readonly chosen: Map<NodeId, Chosen>;
  /** Connections that have carried a link and already have a close listener. */
  readonly used: WeakSet<Connection>;
}

interface Chosen {
  readonly connection: Connection;
  /** Monotonic time. */
  readonly since: number;
  /** Resolves to undefined if the stream cannot be opened. */
  readonly stream: Promise<ControlStream | undefined>;
}

/** An idle link is pinged after `silenceMs`, and must reply within `answerMs`. */
const answerMs = 5_000;
/** Ping timeout when another connection is waiting to replace this one. */
const rivalAnswerMs = 1_000;
/** Longer than the handshakes of two busy nodes that dial each other simultaneously. */
const rivalsDueMs = 10_000;
/** How long a node that stops waits for its peers to read its last messages. */
const closeMsMax = 1_000;
/** Prevents a busy loop if the stream keeps closing immediately. */
const reopenMs = 100;
/** Longer than the peer needs to detect that an older connection is dead. */
const controlDueMs = 10_000;

/**
 * Keeps one connection and one control stream per pair of nodes, even if both dial at once or one
 * still holds a connection that the other has lost. The node with the lower id decides. It opens
 * the control stream on the first connection and, unless that connection is dead, closes any that
 * arrive soon after. The other node uses the most recently opened stream.
 *
 * A linked peer never dials again, so a much later connection comes from a second process with the
 * same key (a copied disk). It replaces the first connection, so that the duplicate is detected.
 *
 * A direct connection always replaces a relayed one. A relayed one replaces only a dead direct one.
 */
export function createPeerLinks(deps: LinkDeps): PeerLinks {
  const state: LinkState = { ...deps, links: new Map(), chosen: new Map(), used: new WeakSet() };
  const { links, chosen, self } = state;
  return {
    opened(connection) {
      const peer = peerOf(connection);
      if (self < peer) void choose(state, peer, connection);
      else controlMissing(state, peer, connection);
    },
    accepted(connection, stream) {
      const peer = peerOf(connection);
      if (self < peer)
        stream.abort(new Error("only the node with the lower id may open the control stream"));
      else carry(state, peer, connection, stream);
    },
    get: (peer) => links.get(peer),
    peers: () => [...links.keys()],
    drop(peer) {
      const reason = new Error("this node dropped the link");
      chosen.get(peer)?.connection.abort(reason);
      links.get(peer)?.connection.abort(reason);
    },
    async close() {
      const all = [...links.values()];
      // A peer that writes to a closed socket gets a reset, and loses what it has not yet read.
      // Its reply to a ping shows that it has read everything before it.
      const { promise: overdue, resolve } = Promise.withResolvers<void>();
      const cancel = state.clock.after(closeMsMax, resolve);
      await Promise.race([Promise.all(all.map(({ stream }) => stream.ping())), overdue]);
      cancel();
      await Promise.all(all.map(({ connection }) => close(connection)));
    },
  };
}

export function peerOf(connection: Connection): NodeId {
  return connection.remotePeer.toString() as NodeId;
}

async function choose(state: LinkState, peer: NodeId, connection: Connection): Promise<void> {
  const { chosen, clock } = state;
  for (let held = chosen.get(peer); held !== undefined; held = chosen.get(peer)) {
    const stream = await held.stream;
    // The relayed link keeps working until `carry` replaces it.
    const isUpgrade = isDirect(connection) && !isDirect(held.connection);
    if (isUpgrade && chosen.get(peer) === held) break;
    if (isUpgrade) continue;
    const isNew = clock.monotonic() - held.since < rivalsDueMs;
    const isBetter = isDirect(held.connection) && !isDirect(connection);
    if ((isNew || isBetter) && (await stream?.answers(rivalAnswerMs))) return close(connection);
    held.connection.abort(new Error("replaced by a newer connection"));
    // If two connections arrived at once, the other one may already have replaced `held`.
    if (chosen.get(peer) === held) chosen.delete(peer);
  }
  connection.addEventListener("close", () => {
    if (chosen.get(peer)?.connection === connection) chosen.delete(peer);
  });
  if (connection.status === "open") openAfter(0, state, peer, connection);
}

function openAfter(delayMs: number, state: LinkState, peer: NodeId, connection: Connection): void {
  const since = state.clock.monotonic();
  state.chosen.set(peer, { connection, since, stream: opened(delayMs, state, peer, connection) });
}

async function opened(
  delayMs: number,
  state: LinkState,
  peer: NodeId,
  connection: Connection,
): Promise<ControlStream | undefined> {
  if (delayMs > 0) await sleep(state.clock, delayMs);
  try {
    return carry(state, peer, connection, await state.openControl(connection));
  } catch (error) {
    if (connection.status === "open") state.listener.unopened(peer, error);
    connection.abort(new Error("the peer rejected the control stream", { cause: error }));
    return undefined;
  }
}

function carry(
  state: LinkState,
  peer: NodeId,
  connection: Connection,
  stream: Stream,
): ControlStream | undefined {
  const { clock, listener, links } = state;
  const held = links.get(peer);
  if (held !== undefined && held.connection !== connection) {
    held.connection.abort(new Error("the peer chose another connection"));
  }
  held?.stream.end("the peer opened another control stream");
  if (stream.status !== "open") {
    controlMissing(state, peer, connection);
    return undefined;
  }
  const control = createControlStream(clock, stream, {
    frame: (bytes) => listener.frame(peer, bytes),
    tooLong: () => listener.tooLong(peer),
    ended: () => ended(state, peer, connection),
  });
  const link = { connection, stream: control };
  links.set(peer, link);
  awaitEnd(state, peer, connection);
  watch(state, peer, link);
  listener.connected(peer);
  return control;
}

function ended(state: LinkState, peer: NodeId, connection: Connection): void {
  state.links.delete(peer);
  state.listener.disconnected(peer);
  if (connection.status === "open") controlMissing(state, peer, connection);
}

/** A stream's close event can arrive before or after its connection's. */
function awaitEnd({ used, links, listener }: LinkState, peer: NodeId, connection: Connection) {
  if (used.has(connection)) return;
  used.add(connection);
  connection.addEventListener("close", () => {
    const link = links.get(peer);
    if (link === undefined || link.connection === connection) listener.lost(peer, connection);
  });
}

/** Handles an open connection that has no control stream. */
function controlMissing(state: LinkState, peer: NodeId, connection: Connection): void {
  if (state.self < peer) return openAfter(reopenMs, state, peer, connection);
  afterGrace(state.clock, controlDueMs, () => {
    if (state.links.get(peer)?.connection !== connection) void close(connection);
  });
}

/** Without pings, a connection to a vanished peer would stay open for many minutes. */
function watch(state: LinkState, peer: NodeId, link: Link): void {
  const { clock, links } = state;
  const leftMs = (): number =>
    link.stream.heardAt() + silenceMs(links.size, state.self < peer) - clock.monotonic();
  clock.after(Math.max(0, leftMs()), () => {
    if (links.get(peer) === link) void askIfSilent();
  });

  async function askIfSilent(): Promise<void> {
    if (leftMs() <= 0 && !(await link.stream.answers(answerMs))) {
      link.connection.abort(new Error("the peer did not respond to a ping"));
    } else {
      watch(state, peer, link);
    }
  }
}

async function close(connection: Connection): Promise<void> {
  try {
    await connection.close();
  } catch (error) {
    connection.abort(new Error("failed to close the connection", { cause: error }));
  }
}
