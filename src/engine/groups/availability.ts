import { BlanketError, errorKinds } from "../../core/errors.ts";
import { limits } from "../../core/limits.ts";
import type { FileReference } from "../../core/task/file-reference.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import { errorMessage } from "../base/session.ts";
import { everyNode, fetchBlobs } from "../files/fetch-blobs.ts";
import { holdersAway } from "../files/result-files.ts";
import type { Members } from "../membership/members.ts";

export interface BlobDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
}

/** This node has yet to receive a record that it needs. Anti-entropy will deliver it. */
export function lagging(what: string): BlanketError {
  return new BlanketError(
    "NODE_SYNCING",
    `this node does not have ${what} yet; try again in a moment.`,
  );
}

/** Fetches a blob unless it is here. @throws NODE_AWAY, FILES_GONE */
export async function requireBlob(
  deps: BlobDeps,
  blob: Pick<FileReference, "sha256" | "sizeBytes">,
  what: string,
): Promise<void> {
  if (await deps.ports.files.hasBlob(blob.sha256)) return;
  const unreachable = await fetchBlobs(deps, [blob], everyNode(deps));
  if (unreachable.length > 0) throw holdersAway(deps, unreachable);
  if (await deps.ports.files.hasBlob(blob.sha256)) return;
  throw new BlanketError("FILES_GONE", `no node has ${what} any longer.`);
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
