import type { EventName } from "../../core/events/event.ts";
import { resumeAt, type EventPosition, type HeardFrom } from "../../core/events/position.ts";
import { limits } from "../../core/limits.ts";
import { shortNodeId } from "../../core/membership/member.ts";
import { rfc3339 } from "../../core/rfc3339.ts";
import type { EventItem, EventControl } from "../../ports/control/events.ts";
import type { EnginePorts, EngineOptions } from "../base/ports.ts";
import { assertLoaded, type Session } from "../base/session.ts";
import type { StreamSlots } from "../base/stream-slots.ts";
import type { Feed } from "../events/feed.ts";
import type { Following } from "../membership/following.ts";
import type { Members } from "../membership/members.ts";
import type { AntiEntropy } from "../replication/anti-entropy.ts";

interface EventApiDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly streamSlots: StreamSlots;
  readonly members: Members;
  readonly feed: Feed;
  readonly following: Following;
  readonly antiEntropy: AntiEntropy;
}

interface Reader {
  readonly deps: EventApiDeps;
  readonly names: ReadonlySet<EventName>;
  readonly signal: AbortSignal;
  readonly self: Pick<HeardFrom, "node" | "boot">;
  /** The number of the next event to read. It is sent only if it matches `names`. */
  next: number;
  /** The reader's position in the event streams of other nodes. */
  others: EventPosition;
}

export function createEventApi(deps: EventApiDeps): EventControl {
  return {
    async events(names, after, signal) {
      assertLoaded(deps);
      const { ring } = deps.feed;
      const self = { node: shortNodeId(deps.options.nodeId), boot: deps.session.boot };
      const next = after === undefined ? ring.next() : resumeAt(ring, self, after);
      const others = after?.filter(({ node }) => node !== self.node) ?? peerPositions(deps);
      const reader = { deps, names, signal, self, next, others };
      return read(reader, deps.streamSlots.take(signal));
    },
  };
}

/** After this long without events, the reader gets an `idle` item as a heartbeat. */
const idleMs = 15_000;

/** Reads the ring at the reader's own pace. */
async function* read(reader: Reader, releaseSlot: () => void): AsyncGenerator<EventItem> {
  const { deps, signal } = reader;
  const stopFollowing = deps.following.begin();
  try {
    // Send a position first, so that a reader that disconnects before any event can resume.
    yield { kind: "idle", position: positionOf(reader) };
    while (!signal.aborted) {
      yield* newEvents(reader);
      if (await waitForIdle(deps, signal)) yield { kind: "idle", position: positionOf(reader) };
    }
  } finally {
    stopFollowing();
    releaseSlot();
  }
}

function* newEvents(reader: Reader): Generator<EventItem> {
  const { deps, names } = reader;
  const { ring } = deps.feed;
  while (reader.next < ring.next()) {
    const entry = ring.get(reader.next);
    reader.next = entry === undefined ? ring.first() : reader.next + 1;
    // This node's positions for its peers apply only to a reader that has caught up with the ring.
    if (reader.next === ring.next()) reader.others = peerPositions(deps);
    if (entry !== undefined && !names.has(entry.event.event)) continue;
    const event =
      entry === undefined
        ? ({ event: "gap", at: rfc3339(deps.ports.clock.now()) } as const)
        : { ...entry.event, at: rfc3339(entry.at) };
    yield { kind: "event", event, position: positionOf(reader) };
  }
}

function positionOf({ self, next, others }: Reader): EventPosition {
  return [{ ...self, number: next - 1 }, ...others];
}

/** For each peer, the last of its events that this node's own events already cover. */
function peerPositions({ members, session, antiEntropy }: EventApiDeps): EventPosition {
  // Records that are loaded from disk or received in the first sync produce no events.
  if (!session.isRecovered || session.isSyncing) return [];
  const known = members.all().flatMap(({ member: { id }, status }) => {
    // A node that left restarts its event numbers when it returns.
    const covered =
      status === "left" || status === "retired" ? undefined : antiEntropy.syncedUpTo(id);
    return covered === undefined ? [] : [{ node: shortNodeId(id), ...covered }];
  });
  return known.slice(0, limits.heardFromMax);
}

/** Resolves with true after `idleMs` without events, and with false on an event or an abort. */
function waitForIdle({ feed, ports }: EventApiDeps, signal: AbortSignal): Promise<boolean> {
  return new Promise((resolve) => {
    const end = (isIdle: boolean): void => {
      stopListening();
      cancel();
      signal.removeEventListener("abort", wake);
      resolve(isIdle);
    };
    const wake = (): void => end(false);
    const stopListening = feed.listen(wake);
    const cancel = ports.clock.after(idleMs, () => end(true));
    signal.addEventListener("abort", wake);
    if (signal.aborted) wake();
  });
}
