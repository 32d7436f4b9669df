import { BlanketError, errorKinds } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import { errorMessage } from "../base/session.ts";

export { type BlobDeps, requireBlob } from "../files/require-blob.ts";

/** This node has yet to receive a record that it needs. Anti-entropy will deliver it. */
export function lagging(what: string): BlanketError {
  return new BlanketError(
    "NODE_SYNCING",
    `this node does not have ${what} yet; try again in a moment.`,
  );
}

/** A damaged record counts, because anti-entropy replaces it if another node has a copy. */
export function isTemporary(error: unknown): boolean {
  if (!(error instanceof BlanketError)) return false;
  return errorKinds[error.code] === "unavailable" || error.code === "RECORD_DAMAGED";
}

/** The cause of a temporary error, without the advice that follows it in the message. */
export function causeOf(error: unknown): string {
  if (error instanceof BlanketError && error.code === "RECORD_DAMAGED")
    return "a record that it needs is damaged on this node";
  return errorMessage(error).replace(/(?:; .*|\.)$/s, "");
}

/** The message of an error that trying again would not fix. Rethrows any other. */
export function problemOf(error: unknown): string {
  if (!(error instanceof BlanketError) || isTemporary(error)) throw error;
  return error.message.slice(0, limits.messageLineCharactersMax).replace(/\.$/, "");
}
