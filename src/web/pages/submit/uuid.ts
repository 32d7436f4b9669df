import { hexOf } from "../../../core/ids.ts";

/** A browser offers `crypto.randomUUID` only over HTTPS and on localhost. */
export function randomUuid(): string {
  const hex = hexOf(crypto.getRandomValues(new Uint8Array(16)));
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}
