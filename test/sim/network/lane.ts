import type { PeerMessage } from "../../../src/core/peer/message.ts";
import type { Chance } from "../../support/chance.ts";
import type { Timeline } from "../../support/timeline.ts";
import type { Weather } from "./weather.ts";

/** One direction of a control stream: but for mishaps frames arrive in order, or it breaks. */
export interface Lane {
  /** False where too much is under way. */
  send(message: PeerMessage): boolean;
  /** What is under way never arrives. */
  close(): void;
}

export interface LaneDeps {
  readonly timeline: Timeline;
  readonly chance: Chance;
  readonly weather: Weather;
}

/** The machines at its ends, and what comes of a frame. */
export interface LaneEnds {
  readonly from: string;
  readonly to: string;
  readonly arrived: (message: PeerMessage) => void;
  /** The sender finds that nothing gets through, or that the connection was reset. */
  readonly broken: () => void;
}

/** Frames under way at once: those of a second or two at a storm's height. */
const framesMax = 4_096;
/** How often TCP tries a frame again, and how long before it gives the connection up. */
const againMs = 200;
const patienceMs = 15_000;
/** Longer than an answer is waited for. */
const heldBackMsMax = 5_000;

interface Frame {
  readonly message: PeerMessage;
  readonly dueAt: number;
}

export function createLane(deps: LaneDeps, { from, to, arrived, broken }: LaneEnds): Lane {
  const { timeline, chance, weather } = deps;
  const frames: Frame[] = [];
  let isMoving = false;
  let isClosed = false;
  /** Since when the sender has heard no acknowledgement that it waits for. */
  let silentSince: number | undefined;

  function isGivenUp(): boolean {
    if (weather.passes(from, to) && weather.passes(to, from)) silentSince = undefined;
    else silentSince ??= timeline.now();
    return silentSince !== undefined && timeline.now() - silentSince > patienceMs;
  }

  function move(): void {
    const [frame] = frames;
    isMoving = !isClosed && frame !== undefined;
    if (isClosed || frame === undefined) return;
    const isLate = frame.dueAt > timeline.now();
    if (isLate) return void timeline.after(frame.dueAt - timeline.now(), move);
    if (isGivenUp() || chance.holds(weather.mishaps.reset)) return broken();
    if (!weather.passes(from, to)) return void timeline.after(againMs, move);
    frames.shift();
    if (chance.holds(weather.mishaps.overtaken)) holdBack(frame.message);
    else deliver(frame.message);
    move();
  }

  function deliver(message: PeerMessage): void {
    const { areNewsLost, lost, repeated } = weather.mishaps;
    const isLostNews = areNewsLost && message.kind === "news";
    if (!isLostNews && !chance.holds(lost)) arrived(message);
    if (chance.holds(repeated)) push(message);
  }

  function holdBack(message: PeerMessage): void {
    timeline.after(heldBackMsMax ** chance.float(), () => send(message));
  }

  function send(message: PeerMessage): boolean {
    if (isClosed || frames.length >= framesMax) return false;
    push(message);
    if (!isMoving) move();
    return true;
  }

  function push(message: PeerMessage): void {
    frames.push({ message, dueAt: timeline.now() + weather.delayMs(from, to) });
  }

  return {
    send,
    close() {
      isClosed = true;
      frames.length = 0;
    },
  };
}
