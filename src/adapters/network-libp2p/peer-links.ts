import type { Connection, Stream } from "@libp2p/interface";

import type { NodeId } from "../../core/ids.ts";
import { sleep } from "../../core/sleep.ts";
import type { Clock } from "../../ports/clock.ts";
import { type ControlStream, createControlStream } from "./control-stream.ts";

/** What becomes of the links to others. */
export interface LinkListener {
  connected(peer: NodeId): void;
  frame(peer: NodeId, bytes: Uint8Array): void;
  /** The peer sent a frame over the limit. */
  tooLong(peer: NodeId): void;
  /** The connection lives, but the peer takes no control stream on it. */
  unopened(peer: NodeId, error: unknown): void;
  /** The control stream is gone. */
  disconnected(peer: NodeId): void;
  /** The connection on which it was is gone, and there is no other. */
  lost(peer: NodeId, connection: Connection): void;
}

/** A peer's one connection with the control stream on it. */
export interface Link {
  readonly connection: Connection;
  readonly stream: ControlStream;
}

export interface PeerLinks {
  /** A new connection, whoever dialled. */
  opened(connection: Connection): void;
  /** The other end has opened a control stream. */
  accepted(connection: Connection, stream: Stream): void;
  get(peer: NodeId): Link | undefined;
  peers(): readonly NodeId[];
  drop(peer: NodeId): void;
  /** Closes all, after what waits to be written. */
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
  /** Connections that have carried a link, and whose end is waited for. */
  readonly used: WeakSet<Connection>;
}

interface Chosen {
  readonly connection: Connection;
  /** On the clock's `monotonic`. */
  readonly since: number;
  /** Undefined where it can't be opened. */
  readonly stream: Promise<ControlStream | undefined>;
}

/** How long a link may be silent before the other end is asked to speak, and then to answer. */
const silenceMs = 10_000;
const answerMs = 5_000;
/** The time to answer where another connection waits to take its place. */
const rivalAnswerMs = 1_000;
/** Longer than the handshakes take of two nodes that dial each other, also where both are busy. */
const rivalsDueMs = 10_000;
/** A stream that ends at once, again and again, must not keep both nodes busy. */
const reopenMs = 100;
/** Longer than the other end needs to find out that an older connection is dead. */
const controlDueMs = 10_000;

/**
 * Keeps one connection and one control stream a pair of nodes, though both may dial at once, and
 * though one of them may hold on to a connection that the other has lost. The node with the lower
 * id decides alone: it opens the control stream on the first connection, and closes those that come
 * soon after unless the first one is dead. The other node takes what is opened last.
 *
 * Much later nobody dials who has a link: that is another process with the same key, from a copied
 * disk. It takes the place of the first one, so that the two are told of each other.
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
      if (self < peer) stream.abort(new Error("the node with the lower id opens this"));
      else carry(state, peer, connection, stream);
    },
    get: (peer) => links.get(peer),
    peers: () => [...links.keys()],
    drop(peer) {
      const reason = new Error("this node wants no link any more");
      chosen.get(peer)?.connection.abort(reason);
      links.get(peer)?.connection.abort(reason);
    },
    async close() {
      const closing = [...links.values()].map(({ connection, stream }) => {
        stream.flush();
        return close(connection);
      });
      await Promise.all(closing);
    },
  };
}

/** Who is at the other end. */
export function peerOf(connection: Connection): NodeId {
  return connection.remotePeer.toString() as NodeId;
}

async function choose(state: LinkState, peer: NodeId, connection: Connection): Promise<void> {
  const { chosen, clock } = state;
  for (let held = chosen.get(peer); held !== undefined; held = chosen.get(peer)) {
    const stream = await held.stream;
    const isNew = clock.monotonic() - held.since < rivalsDueMs;
    if (isNew && (await stream?.answers(rivalAnswerMs))) return close(connection);
    held.connection.abort(new Error("another one has come in its place"));
    // Where two came at once, the other one may be in its place by now.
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
    connection.abort(new Error("it takes no control stream", { cause: error }));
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
    held.connection.abort(new Error("the other end has chosen another one"));
  }
  held?.stream.end("the other end has opened another one");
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

/** Word of a stream's end may come before that of its connection's, or after it. */
function awaitEnd({ used, links, listener }: LinkState, peer: NodeId, connection: Connection) {
  if (used.has(connection)) return;
  used.add(connection);
  connection.addEventListener("close", () => {
    const link = links.get(peer);
    if (link === undefined || link.connection === connection) listener.lost(peer, connection);
  });
}

/** The connection lives, but has no control stream. */
function controlMissing(state: LinkState, peer: NodeId, connection: Connection): void {
  if (state.self < peer) return openAfter(reopenMs, state, peer, connection);
  state.clock.after(controlDueMs, () => {
    if (state.links.get(peer)?.connection !== connection) void close(connection);
  });
}

/** A connection whose other end has vanished without a word would stay open for many minutes. */
function watch(state: LinkState, peer: NodeId, link: Link): void {
  const { clock, links } = state;
  clock.after(silenceMs, () => {
    if (links.get(peer) === link) void askIfSilent();
  });

  async function askIfSilent(): Promise<void> {
    const isSilent = clock.monotonic() - link.stream.heardAt() >= silenceMs;
    if (isSilent && !(await link.stream.answers(answerMs))) {
      link.connection.abort(new Error("its other end is silent"));
    } else {
      watch(state, peer, link);
    }
  }
}

async function close(connection: Connection): Promise<void> {
  try {
    await connection.close();
  } catch (error) {
    connection.abort(new Error("it does not close", { cause: error }));
  }
}
