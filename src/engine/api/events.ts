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
import type { Members } from "../membership/members.ts";
import type { AntiEntropy } from "../replication/anti-entropy.ts";

interface EventApiDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly session: Session;
  readonly streamSlots: StreamSlots;
  readonly members: Members;
  readonly feed: Feed;
  readonly antiEntropy: AntiEntropy;
}

interface Reader {
  readonly deps: EventApiDeps;

  readonly names: ReadonlySet<EventName>;
  readonly signal: AbortSignal;
  readonly self: Pick<HeardFrom, "node" | "boot">;
  /** Number of the event that it is told next, if it wants it. */
  next: number;
  /** What it has heard of all that other nodes know. */
  others: EventPosition;
}

export function createEventApi(deps: EventApiDeps): EventControl {
  return {
    async events(names, behind, signal) {
      assertLoaded(deps);
      const { ring } = deps.feed;
      const self = { node: shortNodeId(deps.options.nodeId), boot: deps.session.boot };
      const next = behind === undefined ? ring.next() : resumeAt(ring, self, behind);
      const others = behind?.filter(({ node }) => node !== self.node) ?? knownOf(deps);
      const reader = { deps, names, signal, self, next, others };
      return read(reader, deps.streamSlots.take(signal));
    },
  };
}

/** Silence after which a reader is told that there is nothing to tell. */
const idleMs = 15_000;

/** Reads the ring at the reader's own pace. */
async function* read(reader: Reader, giveBack: () => void): AsyncGenerator<EventItem> {
  const { deps, signal } = reader;
  try {
    // Whoever is cut off before anything has happened can go on from here.
    yield { kind: "idle", position: positionOf(reader) };
    while (!signal.aborted) {
      yield* newEvents(reader);
      if (await isQuiet(deps, signal)) yield { kind: "idle", position: positionOf(reader) };
    }
  } finally {
    giveBack();
  }
}

function* newEvents(reader: Reader): Generator<EventItem> {
  const { deps, names } = reader;
  const { ring } = deps.feed;
  while (reader.next < ring.next()) {
    const kept = ring.get(reader.next);
    reader.next = kept === undefined ? ring.first() : reader.next + 1;
    // Only a reader that was told all that is here knows what this node knows.
    if (reader.next === ring.next()) reader.others = knownOf(deps);
    if (kept !== undefined && !names.has(kept.event.event)) continue;
    const event =
      kept === undefined
        ? ({ event: "gap", at: rfc3339(deps.ports.clock.now()) } as const)
        : { ...kept.event, at: rfc3339(kept.at) };
    yield { kind: "event", event, position: positionOf(reader) };
  }
}

function positionOf({ self, next, others }: Reader): EventPosition {
  return [{ ...self, number: next - 1 }, ...others];
}

/** What this node has told includes all that these others had told by then. */
function knownOf({ members, session, antiEntropy }: EventApiDeps): EventPosition {
  // What is read from disk, or learnt by joining, is told to nobody.
  if (!session.isRecovered || session.isSyncing) return [];
  const known = members.all().flatMap(({ member: { id }, status }) => {
    // Who is back after a goodbye counts anew.
    const told = status === "left" || status === "retired" ? undefined : antiEntropy.heldUpTo(id);
    return told === undefined ? [] : [{ node: shortNodeId(id), ...told }];
  });
  return known.slice(0, limits.heardFromMax);
}

/** Resolves with whether nothing has happened for a while; at once where the reader goes. */
function isQuiet({ feed, ports }: EventApiDeps, signal: AbortSignal): Promise<boolean> {
  return new Promise((resolve) => {
    const end = (isQuietStill: boolean): void => {
      stopListening();
      cancel();
      signal.removeEventListener("abort", leave);
      resolve(isQuietStill);
    };
    const leave = (): void => end(false);
    const stopListening = feed.listen(leave);
    const cancel = ports.clock.after(idleMs, () => end(true));
    signal.addEventListener("abort", leave);
    if (signal.aborted) leave();
  });
}
