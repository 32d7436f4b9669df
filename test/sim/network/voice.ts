import { pack } from "../../../src/contract/records/message-pack.ts";
import { decodeFrame } from "../../../src/contract/wire/frames.ts";
import type { PeerMessage } from "../../../src/core/peer/message.ts";
import type { Chance } from "../../support/chance.ts";
import type { Trace } from "../trace.ts";

/** What others understand of what a node says; undefined where that is nothing. */
export type Voice = (message: PeerMessage) => PeerMessage | undefined;

/** How each daemon of a seed speaks, from its start on. */
export type Voices = (machine: string) => Voice;

export const plainVoices: Voices = () => (message) => message;

/** What a later version says beside all that is known now. */
const later = { mood: "good" };

/**
 * In every fifth seed daemons are of two versions: machines are upgraded, and set back, as these
 * come and go. While `isLossless`, they say nothing that others would drop.
 */
export function createVoices(chance: Chance, trace: Trace, isLossless: () => boolean): Voices {
  if (!chance.holds(0.2)) return plainVoices;
  return (machine) => {
    if (chance.holds(0.5)) return plainVoices(machine);
    trace.count(machine, "newer version");
    return (message) => recordHeartbeat(spoken(message, chance, isLossless()), machine, trace);
  };
}

/**
 * The frame that a later version makes of it. Some news, and some questions, are of kinds that
 * nobody knows yet: the first are made good by digests, and the others asked again.
 */
function spoken(message: PeerMessage, chance: Chance, isLossless: boolean): object {
  const said: PeerMessage = { ...withMore(message), ...later };
  const reword = <T extends object>(part: T): T =>
    chance.holds(0.02) && !isLossless ? { ...part, kind: "mood" } : part;
  if (said.kind === "news") return { ...said, deltas: said.deltas.map(reword) };
  if (said.kind !== "question") return said;
  return { ...said, question: reword(said.question) };
}

/**
 * With another field in each record of a task. Not so what is said of members: it is the member's
 * own word, which is the same on all ways.
 */
function withMore<T>(part: T): T {
  if (typeof part !== "object" || part === null || part instanceof Uint8Array) return part;
  if ("chain" in part && "origin" in part) return { ...part, ...later };
  if (Array.isArray(part)) return part.map(withMore) as T;
  return Object.fromEntries(
    Object.entries(part).map(([key, value]) => [key, withMore(value)]),
  ) as T;
}

/** As the real network reads it. */
function recordHeartbeat(frame: object, machine: string, trace: Trace): PeerMessage | undefined {
  const heard = decodeFrame(pack(frame));
  switch (heard.kind) {
    case "message":
      if (heard.unknownDeltas > 0) trace.count(machine, "newer news");
      return heard.value;
    case "unknown":
      trace.count(machine, "newer frame");
      return undefined;
    case "malformed":
      throw new Error(`what a later version says is taken for broken: ${JSON.stringify(frame)}`);
  }
}
