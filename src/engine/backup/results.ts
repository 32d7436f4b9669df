// The tarballs of the attempts in a backup.

import { BlanketError } from "../../core/errors.ts";
import type { Read, ReadAnswer } from "../../core/peer/reads.ts";
import { archiveAnswer, readMany, type ReadOne } from "../files/read-many.ts";
import { createResultFiles, type ResultFilesDeps } from "../files/result-files.ts";

type Bytes = AsyncIterable<Uint8Array>;

export type AttemptRead = Read & { readonly attempt: number };

/** Undefined if the attempt has no directory. @throws NODE_AWAY, NODE_SYNCING, FILES_GONE */
export function packForBackup(
  deps: ResultFilesDeps,
  { id, attempt, have }: Read,
): Promise<Bytes | undefined> {
  const part = { withHistory: true, withoutBackups: true, ...(have && { have }) };
  return createResultFiles(deps).pack(id, attempt, part);
}

export async function readForBackup(deps: ResultFilesDeps, read: Read): ReturnType<ReadOne> {
  const bytes = await packForBackup(deps, read);
  if (bytes !== undefined) return archiveAnswer(bytes);
  throw new BlanketError("FILE_UNKNOWN", `${read.id} has no results.`, { id: read.id });
}

/** Yields each read, with its tarball if a peer has sent it. The caller packs the others. */
export async function* withSmallTarballs(
  deps: ResultFilesDeps,
  reads: readonly AttemptRead[],
): AsyncGenerator<readonly [AttemptRead, Bytes | undefined]> {
  const left = reads.values();
  for await (const line of readMany(
    deps,
    { reads, wanted: { kind: "backup" } },
    async () => ({}),
  )) {
    const { value: read } = left.next();
    const { archive } = JSON.parse(line) as ReadAnswer;
    if (read !== undefined) yield [read, archive === undefined ? undefined : decoded(archive)];
  }
}

async function* decoded(base64: string): Bytes {
  yield Uint8Array.fromBase64(base64);
}
