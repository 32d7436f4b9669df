import type { Hash } from "../../core/ids.ts";
import { limits } from "../../core/limits.ts";

/** All that a node needs to join a cluster. The cluster's id follows from its secret. */
export interface JoinToken {
  /** 32 bytes. */
  readonly secret: Uint8Array;
  /** Multiaddrs of nodes that are members. */
  readonly addresses: readonly string[];
}

/** Tells a token from all else that people might paste. The number is that of its layout. */
const prefix = "blanket1_";
const secretBytes = 32;
/** Enough to notice a damaged copy: one in four thousand million passes. */
const checksumBytes = 4;

/** A token as one word that is safe in a shell: prefix, then secret, addresses and checksum. */
export function formatJoinToken(hash: Hash, { secret, addresses }: JoinToken): string {
  const content = Uint8Array.of(...secret, ...new TextEncoder().encode(addresses.join("\n")));
  return prefix + toBase64Url(Uint8Array.of(...content, ...checksumOf(hash, content)));
}

/** Whether a word is meant to be a token, damaged or not. */
export function looksLikeJoinToken(word: string): boolean {
  return word.startsWith(prefix);
}

/** What a token says; undefined where it is damaged. */
export function parseJoinToken(hash: Hash, word: string): JoinToken | undefined {
  const bytes = fromBase64Url(word.slice(prefix.length));
  if (bytes === undefined || bytes.length < secretBytes + checksumBytes) return undefined;
  const content = bytes.subarray(0, -checksumBytes);
  const checksum = bytes.subarray(-checksumBytes);
  if (checksumOf(hash, content).some((byte, index) => byte !== checksum[index])) return undefined;
  const addresses = new TextDecoder()
    .decode(content.subarray(secretBytes))
    .split("\n")
    .filter((address) => address !== "");
  return { secret: content.slice(0, secretBytes), addresses: addresses.slice(0, limits.seedsMax) };
}

function checksumOf(hash: Hash, content: Uint8Array): Uint8Array {
  return hash(content).subarray(0, checksumBytes);
}

/** @see RFC 4648, section 5 */
function toBase64Url(bytes: Uint8Array): string {
  const text = btoa(String.fromCharCode(...bytes));
  return text.replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "");
}

function fromBase64Url(text: string): Uint8Array | undefined {
  if (!/^[\w-]+$/.test(text)) return undefined;
  try {
    const bytes = atob(text.replaceAll("-", "+").replaceAll("_", "/"));
    return Uint8Array.from(bytes, (character) => character.charCodeAt(0));
  } catch {
    return undefined;
  }
}
