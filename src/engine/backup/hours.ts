// A backup has its sheets in a blob that the header names.

import {
  type BackupHeader,
  hoursFormat,
  type LeftOut,
  missing,
  type WithBytes,
} from "../../core/backup/backup.ts";
import { joinChunks } from "../../core/bytes.ts";
import { dayOf, gapOf, gapSheet, isSheet, type Sheet } from "../../core/hours/sheet.ts";
import { chunksOf } from "../base/chunks.ts";
import { gatherHours } from "../hours/gather.ts";
import { mergeSheets } from "../hours/sheets.ts";
import type { HoursDeps, HoursSync } from "../hours/sync.ts";

export interface RestoreHoursDeps extends HoursDeps {
  readonly hoursSync: HoursSync;
}

const sheetsPerWrite = 500;

/** Running attempts count up to now, because no node of the restored cluster continues them. */
export async function saveHours(
  deps: HoursDeps,
): Promise<Required<Pick<BackupHeader, "hours">> & { readonly blob?: WithBytes }> {
  const sheets = await gatherHours(deps);
  if (sheets.length === 0) return { hours: { format: hoursFormat } };
  const json = new TextEncoder().encode(JSON.stringify(sheets));
  const sha256 = deps.ports.hash(json);
  async function* bytes(): AsyncGenerator<Uint8Array> {
    yield json;
  }
  return {
    hours: { format: hoursFormat, sha256 },
    blob: { kind: "blob", sha256, sizeBytes: json.length, bytes: bytes() },
  };
}

/** Sheets keep their ids, so a repeated restore adds nothing. */
export async function restoreHours(
  deps: RestoreHoursDeps,
  header: BackupHeader,
): Promise<readonly LeftOut[]> {
  const sheets = await readSheets(deps, header);
  if (typeof sheets === "string") return [missing(`the owners' hours: ${sheets}`)];
  for (const chunk of chunksOf(sheets, sheetsPerWrite)) await mergeSheets(deps, chunk);
  await Promise.all(deps.members.others().map(deps.hoursSync.send));
  return [];
}

/** A string says why they cannot be read. */
async function readSheets(
  { ports: { files, hash } }: HoursDeps,
  { hours, at, version }: BackupHeader,
): Promise<readonly Sheet[] | string> {
  if (hours === undefined) return [gapSheet(hash, gapOf("older", "", dayOf(at)))];
  if (hours.format !== hoursFormat) return `upgrade this node to ${version}, and restore again`;
  if (hours.sha256 === undefined) return [];
  if ((await files.keepBlob(hours.sha256)) === undefined)
    return "their file did not reach this node; restore again";
  const chunks: Uint8Array[] = [];
  for await (const chunk of files.readBlob(hours.sha256)) chunks.push(chunk);
  const sheets = parse(new TextDecoder().decode(joinChunks(chunks)));
  return Array.isArray(sheets) && sheets.every(isSheet) ? sheets : "their file is invalid";
}

function parse(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    return undefined;
  }
}
