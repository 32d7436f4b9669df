import type { Hash } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";

/** Everything that a node needs to join a cluster. */
export interface JoinToken {
  /** 32 bytes. */
  readonly secret: Uint8Array;
  /** Multiaddrs of nodes that are members. */
  readonly addresses: readonly string[];
  /** Absent for the founding secret, from which the cluster's id is derived. */
  readonly rotated?: { readonly cluster: string; readonly generation: number };
}

/** Distinguishes a token from other pasted text. The number is the layout's version. */
const prefix = "blanket1_";
const secretBytes = 32;
/** A damaged copy passes with a chance of one in four billion. */
const checksumBytes = 4;
/** Precedes the addresses in the token of a cluster whose secret was rotated. */
const rotationLine = /^rotated ([0-9a-f]{32}) ([1-9]\d{0,14})$/;

/** A token as one word that is safe in a shell: prefix, then secret, addresses and checksum. */
export function formatJoinToken(hash: Hash, { secret, addresses, rotated }: JoinToken): string {
  const lines =
    rotated === undefined
      ? addresses
      : [`rotated ${rotated.cluster} ${rotated.generation}`, ...addresses];
  const content = Uint8Array.of(...secret, ...new TextEncoder().encode(lines.join("\n")));
  return prefix + toBase64Url(Uint8Array.of(...content, ...checksumOf(hash, content)));
}

/** Whether a word is meant to be a token, damaged or not. */
export function looksLikeJoinToken(word: string): boolean {
  return word.startsWith(prefix);
}

/** Returns undefined if the token is damaged. */
export function parseJoinToken(hash: Hash, word: string): JoinToken | undefined {
  const bytes = fromBase64Url(word.slice(prefix.length));
  if (bytes === undefined || bytes.length < secretBytes + checksumBytes) return undefined;
  const content = bytes.subarray(0, -checksumBytes);
  const checksum = bytes.subarray(-checksumBytes);
  if (checksumOf(hash, content).some((byte, index) => byte !== checksum[index])) return undefined;
  const lines = new TextDecoder()
    .decode(content.subarray(secretBytes))
    .split("\n")
    .filter((line) => line !== "");
  const secret = content.slice(0, secretBytes);
  const [, cluster, generation] = rotationLine.exec(lines[0] ?? "") ?? [];
  const addresses = lines.slice(cluster === undefined ? 0 : 1).slice(0, limits.seedsMax);
  if (cluster === undefined) return { secret, addresses };
  return { secret, addresses, rotated: { cluster, generation: Number(generation) } };
}

function checksumOf(hash: Hash, content: Uint8Array): Uint8Array {
  return Uint8Array.fromHex(hash(content).slice(0, 2 * checksumBytes));
}

/** @see RFC 4648, section 5 */
function toBase64Url(bytes: Uint8Array): string {
  return bytes.toBase64({ alphabet: "base64url", omitPadding: true });
}

function fromBase64Url(text: string): Uint8Array | undefined {
  if (!/^[\w-]+$/.test(text)) return undefined;
  try {
    return Uint8Array.fromBase64(text, { alphabet: "base64url" });
  } catch {
    return undefined;
  }
}
