import { canonicalText, type Canonical } from "./canonical.ts";

/** A lower-case UUID version 8, 36 characters long. */
export type TaskId = string & { readonly brand: "TaskId" };
/** The libp2p peer id of the node's Ed25519 key. */
export type NodeId = string & { readonly brand: "NodeId" };
/** `<node name>-<number>`. A node never reuses one. */
export type WorkerId = string & { readonly brand: "WorkerId" };
/**
 * SHA-256 as 64 hexadecimal digits, injected so that core has no platform dependency. A string is
 * hashed as UTF-8. Strings in and out avoid two buffers, which cost more than the hash itself.
 */
export type Hash = (data: string | Uint8Array) => string;

/** The inputs from which every node derives the same task id. */
export type TaskIdSource =
  | {
      readonly kind: "origin";
      readonly origin: NodeId;
      readonly boot: number;
      readonly seq: number;
    }
  | { readonly kind: "key"; readonly namespace: string; readonly key: string };

/** 122 bits of SHA-256 in the layout of a UUID version 8 (RFC 9562 section 5.8). */
export function taskIdOf(hash: Hash, source: TaskIdSource): TaskId {
  return uuidFrom(hash(canonicalText(sourceParts(source)))) as TaskId;
}

function sourceParts(source: TaskIdSource): Canonical {
  switch (source.kind) {
    case "origin":
      return ["t", source.origin, source.boot, source.seq];
    case "key":
      return ["k", source.namespace, source.key];
  }
}

function uuidFrom(hex: string): string {
  const variant = ((Number.parseInt(hex.charAt(16), 16) & 0x3) | 0x8).toString(16);
  return [
    hex.slice(0, 8),
    hex.slice(8, 12),
    `8${hex.slice(13, 16)}`,
    variant + hex.slice(17, 20),
    hex.slice(20, 32),
  ].join("-");
}

/**
 * Copies an id for long-term storage. A decoded id is a slice of its frame's string, and V8 keeps
 * the whole string alive for as long as the slice lives.
 */
export function detachedId(id: TaskId): TaskId {
  return id.split("-").join("-") as TaskId;
}

/** Lower-case hexadecimal, two digits per byte. */
export function hexOf(bytes: Uint8Array): string {
  let text = "";
  for (const byte of bytes) text += byte.toString(16).padStart(2, "0");
  return text;
}

/** The length of an id as it is shown to people. */
export const shortIdDigits = 8;

const taskIdPattern = /^[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/;

/** Whether `text` is a complete task id in canonical form. */
export function isTaskId(text: string): text is TaskId {
  return taskIdPattern.test(text);
}

/** Whether `text` could be a prefix of a task id, as in `blanket show 9ab0`. */
export function isTaskIdPrefix(text: string): boolean {
  return text.length > 0 && text.length <= 36 && /^[0-9a-f-]+$/.test(text);
}

/** Each account has its own keys, so that nobody can take a colleague's. */
export function idOfKey(hash: Hash, key: string, account?: string): TaskId {
  const namespace = account === undefined ? "" : `account ${account}`;
  return taskIdOf(hash, { kind: "key", namespace, key });
}
