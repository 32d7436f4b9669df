import { BlanketError } from "../../core/errors.ts";
import type { FileReference } from "../../core/task/file-reference.ts";
import type { EngineOptions, EnginePorts } from "../base/ports.ts";
import type { Members } from "../membership/members.ts";
import { everyNode, fetchBlobs } from "./fetch-blobs.ts";
import { holdersAway } from "./result-files.ts";

export interface BlobDeps {
  readonly ports: EnginePorts;
  readonly options: EngineOptions;
  readonly members: Members;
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
