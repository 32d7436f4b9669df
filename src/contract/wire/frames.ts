import { Compile } from "typebox/compile";

import { assert } from "../../core/errors.ts";
import type { PeerMessage } from "../../core/peer/message.ts";
import { pack, unpack } from "../records/message-pack.ts";
import { knownKinds, peerMessage } from "./frame-schemas.ts";

/** What the bytes of a frame turned out to be. */
export type DecodedFrame =
  | {
      readonly kind: "message";
      /** With the fields that this version does not know. */
      readonly value: PeerMessage;
      /** How many deltas are left out of it, because this version does not know their kind. */
      readonly unknownDeltas: number;
    }
  /** A newer Blanket says something that this one does not know. */
  | { readonly kind: "unknown" }
  /** Not MessagePack, or a known kind that breaks its schema. */
  | { readonly kind: "malformed" };

/**
 * A message as one frame: MessagePack, without its length.
 * @throws INTERNAL for what the schema refuses: found where the fault's author is on the stack, and
 * not as a frame that all the others count as malformed
 */
export function encodeFrame(message: PeerMessage): Uint8Array {
  assert(isMessage(message), `a frame of the kind ${message.kind} breaks its own schema`);
  return pack(message);
}

/** What `bytes` say. Never throws. */
export function decodeFrame(bytes: Uint8Array): DecodedFrame {
  const frame = unpack(bytes);
  if (isMessage(frame)) return { kind: "message", value: frame, unknownDeltas: 0 };
  if (!hasKind(frame)) return { kind: "malformed" };
  return partlyKnown(frame);
}

/** Compiled when the first frame comes: most nodes start alone. */
let validator: { Check(frame: unknown): boolean } | undefined;

function isMessage(frame: unknown): frame is PeerMessage {
  validator ??= Compile(peerMessage);
  return validator.Check(frame);
}

/** Anything that says what it is. */
interface Part {
  readonly kind: string;
  readonly [field: string]: unknown;
}

function hasKind(part: unknown): part is Part {
  return (
    typeof part === "object" && part !== null && "kind" in part && typeof part.kind === "string"
  );
}

/** What a frame that the schema refuses still says, or why it says nothing. */
function partlyKnown(frame: Part): DecodedFrame {
  const { deltas } = frame;
  if (frame.kind === "news" && Array.isArray(deltas)) return withKnownDeltas(frame, deltas);
  return { kind: isNewer(frame) ? "unknown" : "malformed" };
}

/** One delta of a new kind must not keep the others from those who know only them. */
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
