import { existsSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";

import type { Upload } from "../../client/blobs.ts";
import type { Client } from "../../client/client.ts";
import { savePrivateFile } from "../../client/files/save-archive.ts";
import { isSha256, uploadPathOf } from "../../contract/rest/exported-task.ts";
import { assert, BlanketError, errorKinds } from "../../core/errors.ts";
import type { Definitions } from "../../core/named/applied-type.ts";
import { say } from "../terminal/terminal.ts";

export const definitionsFile = "definitions.json";

export interface DefinitionCounts {
  readonly types: number;
  readonly schedules: number;
  /** Pool limits that were set, and paused types. Absent if there are none. */
  readonly limits?: number;
}

/**
 * Adds the cluster types and schedules, and their files, to an export. `only` selects by task type.
 * Writes and returns nothing if there are none.
 */
export async function exportDefinitions(
  client: Client,
  directory: string,
  only: readonly string[] | undefined,
): Promise<DefinitionCounts | undefined> {
  const all = await client.exportDefinitions().catch(noDefinitions);
  const types = all.types.filter(({ name }) => only?.includes(name) ?? true);
  const schedules = all.schedules.filter(({ task }) => only?.includes(task.type) ?? true);
  // Types share pools, so an export of some types still has every pool.
  const { pools = [], pausedSchedules, typeSources } = all;
  const pausedTypes = (all.pausedTypes ?? []).filter((name) => only?.includes(name) ?? true);
  const limits = pools.length + pausedTypes.length;
  if (types.length + schedules.length + limits === 0) return undefined;
  const owners = [...types, ...schedules.map(({ task }) => task)];
  for (const { path, sha256 } of owners.flatMap(({ uploads }) => blobsOf(uploads))) {
    assert(isSha256(sha256), `the upload ${path} has an invalid hash`);
    const place = join(directory, uploadPathOf(sha256));
    if (existsSync(place)) continue;
    await savePrivateFile(() => client.exportDefinitionUpload(sha256), place);
  }
  const text = `${JSON.stringify({ types, typeSources, schedules, ...(pausedSchedules && { pausedSchedules }), ...(limits > 0 && { pools, pausedTypes }) }, undefined, 2)}\n`;
  await savePrivateFile(
    async () => Readable.from([Buffer.from(text)]),
    join(directory, definitionsFile),
  );
  return { types: types.length, schedules: schedules.length, ...(limits > 0 && { limits }) };
}

/** The list of a directory's times is a blob too. */
export function blobsOf(uploads: readonly Upload[] = []): readonly Upload[] {
  const lists = new Map(uploads.flatMap(({ path, times }) => (times ? [[times, path]] : [])));
  return [...uploads, ...Array.from(lists, ([sha256, path]) => ({ path, sha256 }))];
}

/** A caller who may export tasks but not definitions still gets the tasks. */
function noDefinitions(error: unknown): Definitions {
  if (!(error instanceof BlanketError) || errorKinds[error.code] !== "forbidden") throw error;
  say(
    "cluster types and schedules are not exported, because that needs an unrestricted admin token",
  );
  return { types: [], schedules: [] };
}

/** For example "1 cluster type and 2 schedules". */
export function definitionsText({ types, schedules, limits = 0 }: DefinitionCounts): string {
  const more =
    limits === 0
      ? ""
      : `, with ${limits} ${limits === 1 ? "pool limit or paused type" : "pool limits or paused types"}`;
  return `${types} cluster ${types === 1 ? "type" : "types"} and ${schedules} ${schedules === 1 ? "schedule" : "schedules"}${more}`;
}
