import type { NodeId } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";
import { pack, unpack } from "../records/message-pack.ts";

/** A gossip message: a broadcast frame, with the facts that a direct stream would have implied. */
export interface Envelope {
  /** The node that published the frame. */
  readonly from: NodeId;
  /** False if the publisher has sent it to every member, so that nobody needs to pass it on. */
  readonly shouldForward: boolean;
  readonly frame: Uint8Array;
}

export const envelopeBytesMax = limits.frameBytesMax + 256;

/** The format is a MessagePack array. A later version may append items. */
export function encodeEnvelope({ from, shouldForward, frame }: Envelope): Uint8Array {
  return pack([from, shouldForward, frame]);
}

/** Returns undefined if the bytes are not an envelope. Never throws. */
export function decodeEnvelope(bytes: Uint8Array): Envelope | undefined {
  const items = unpack(bytes);
  if (!Array.isArray(items)) return undefined;
  const [from, shouldForward, frame] = items as readonly unknown[];
  if (typeof from !== "string" || typeof shouldForward !== "boolean") return undefined;
  return frame instanceof Uint8Array ? { from: from as NodeId, shouldForward, frame } : undefined;
}
