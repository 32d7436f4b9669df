// Pings and pongs without gossip are all that an idle node sends, and field names would be most of
// their bytes. The compact form is an array. Its order is wire format: only append to it. Vitals
// without a position of their own, such as those of a later version, travel by name in `others`.
import type { PeerMessage } from "../../core/peer/message.ts";

const kinds: readonly unknown[] = ["ping", "pong"];

/**
 * Undefined unless the message is a probe that fits the form without loss. Only a receiver that
 * reads the form is sent a digest.
 */
export function toCompactProbe(frame: PeerMessage): readonly unknown[] | undefined {
  if (frame.kind !== "member") return undefined;
  const { message, vitals } = frame;
  if (!("digest" in message) || !kinds.includes(message.kind)) return undefined;
  const { free, clock, load, disk, root, told, ...others } = vitals;
  const percents = load.map((average) => Math.round(average * 100));
  const isExact = percents.every((percent, at) => percent / 100 === load[at]);
  if (message.rumours.length > 0 || told === undefined || !isExact) return undefined;
  const head = [kinds.indexOf(message.kind), message.number, message.digest];
  const host = [free, clock, percents, disk.freeBytes, disk.totalBytes];
  return [...head, ...host, root, told.boot, told.number, others];
}

/** The usual form of a compact probe. The caller must validate it. */
export function fromCompactProbe(fields: readonly unknown[]): unknown {
  const [kind, number, digest, free, clock, percents, freeBytes, totalBytes, ...rest] = fields;
  const [root, boot, event, others] = rest;
  if (typeof kind !== "number" || !isNumbers(percents) || !isMap(others)) return undefined;
  const load = percents.map((percent) => percent / 100);
  const disk = { freeBytes, totalBytes };
  return {
    kind: "member",
    message: { kind: kinds[kind], number, rumours: [], digest },
    vitals: { ...others, free, clock, load, disk, root, told: { boot, number: event } },
  };
}

function isNumbers(value: unknown): value is readonly number[] {
  return Array.isArray(value) && value.every((each) => typeof each === "number");
}

function isMap(value: unknown): value is object {
  return value instanceof Object && Object.getPrototypeOf(value) === Object.prototype;
}
