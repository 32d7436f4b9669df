import { Compile } from "typebox/compile";

import { assert } from "../../core/errors.ts";
import type { PeerMessage } from "../../core/peer/message.ts";
import { pack, unpack } from "../records/message-pack.ts";
import { fromCompactProbe, toCompactProbe } from "./compact-probe.ts";
import { knownKinds, peerMessage } from "./frame-schemas.ts";

export type DecodedFrame =
  | {
      readonly kind: "message";
      /** Includes fields that this version does not know. */
      readonly value: PeerMessage;
      /** The number of deltas dropped because their kind is unknown. */
      readonly unknownDeltas: number;
    }
  /** A kind that only a newer version of Blanket knows. */
  | { readonly kind: "unknown" }
  /** Invalid MessagePack, or a known kind that does not match its schema. */
  | { readonly kind: "malformed" };

/**
 * Encodes a message as MessagePack, without the length prefix.
 *
 * @throws INTERNAL if the message does not match the schema. This exposes the bug on the sender,
 * instead of as a malformed frame on every receiver.
 */
export function encodeFrame(message: PeerMessage): Uint8Array {
  assert(isMessage(message), `a frame of kind ${message.kind} does not match its schema`);
  return pack(toCompactProbe(message) ?? message);
}

/** Never throws. */
export function decodeFrame(bytes: Uint8Array): DecodedFrame {
  const unpacked = unpack(bytes);
  const frame = Array.isArray(unpacked) ? fromCompactProbe(unpacked) : unpacked;
  if (isMessage(frame)) return { kind: "message", value: frame, unknownDeltas: 0 };
  if (!hasKind(frame)) return { kind: "malformed" };
  return partlyKnown(frame);
}

/** Compiled on first use, because most nodes start without peers. */
let validator: { Check(frame: unknown): boolean } | undefined;

function isMessage(frame: unknown): frame is PeerMessage {
  validator ??= Compile(peerMessage);
  return validator.Check(frame);
}

interface Part {
  readonly kind: string;
  readonly [field: string]: unknown;
}

function hasKind(part: unknown): part is Part {
  return (
    typeof part === "object" && part !== null && "kind" in part && typeof part.kind === "string"
  );
}

/** Classifies a frame that failed validation, and salvages the known deltas of a broadcast. */
function partlyKnown(frame: Part): DecodedFrame {
  const { deltas } = frame;
  if (frame.kind === "news" && Array.isArray(deltas)) return withKnownDeltas(frame, deltas);
  return { kind: isNewer(frame) ? "unknown" : "malformed" };
}

/** A delta of an unknown kind must not cause the rest of the broadcast to be dropped. */
function withKnownDeltas(news: Part, deltas: readonly unknown[]): DecodedFrame {
  const known = deltas.filter((delta) => !isUnknown(knownKinds.delta, delta));
  const value = { ...news, deltas: known };
  if (!isMessage(value)) return { kind: "malformed" };
  return { kind: "message", value, unknownDeltas: deltas.length - known.length };
}

function isNewer(frame: Part): boolean {
  switch (frame.kind) {
    case "member":
      return isUnknown(knownKinds.member, frame["message"]);
    case "question":
      return isUnknown(knownKinds.question, frame["question"]);
    case "answer":
      return isUnknown(knownKinds.answer, frame["answer"]);
  }
  return isUnknown(knownKinds.message, frame);
}

function isUnknown(known: ReadonlySet<string>, part: unknown): boolean {
  return hasKind(part) && !known.has(part.kind);
}
