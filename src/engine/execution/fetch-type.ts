import { limits } from "../../core/limits.ts";
import { type TaskRecord, votersOf } from "../../core/task/record.ts";
import { readWholeBlob } from "../files/blob-text.ts";
import { everyNode, fetchBlobs, type FetchBlobsDeps } from "../files/fetch-blobs.ts";
import type { TypeVersions } from "../replica/type-versions.ts";

export interface FetchTypeDeps extends FetchBlobsDeps {
  readonly typeVersions: TypeVersions;
}

/** In JSON, a character of the type's text takes at most six bytes. */
const definitionBytesMax = 6 * limits.specBytesMax;

/** Fetches the earlier version of a cluster type that a step runs. Its run has it as a file. */
export async function fetchTypeVersion(deps: FetchTypeDeps, task: TaskRecord): Promise<void> {
  const { ports, typeVersions } = deps;
  const { type, typeVersion = "" } = task.decided.spec;
  const [source, sha256 = ""] = typeVersion.split(":");
  if (source !== "cluster") return;
  const blob = { sha256, sizeBytes: definitionBytesMax };
  const unreachable = await fetchBlobs(deps, [blob], [...votersOf(task), ...everyNode(deps)]);
  if (await ports.files.hasBlob(sha256)) {
    typeVersions.add(
      type,
      typeVersion,
      new TextDecoder().decode(await readWholeBlob(ports, sha256)),
    );
  } else if (unreachable.length === 0) typeVersions.add(type, typeVersion, undefined);
}
