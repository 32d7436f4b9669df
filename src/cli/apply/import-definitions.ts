import { createReadStream, existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

import type { Upload } from "../../client/blobs.ts";
import type { Client } from "../../client/client.ts";
import { isSha256, uploadPathOf } from "../../contract/rest/exported-task.ts";
import { BlanketError } from "../../core/errors.ts";
import type { Definitions } from "../../core/named/applied-type.ts";
import { harmless } from "../../present/harmless.ts";
import { say } from "../terminal/terminal.ts";
import { blobsOf, type DefinitionCounts, definitionsFile } from "./export-definitions.ts";
import { sendMissing } from "./requests.ts";

export interface ImportedDefinitions extends DefinitionCounts {
  /** The first failure. Every failure is printed. */
  readonly refusal?: BlanketError;
}

/**
 * Restores an export's cluster types and schedules, and leaves existing ones unchanged. Schedules
 * arrive paused, so that no tick runs in two clusters. Returns nothing if the export has none.
 */
export async function importDefinitions(
  client: Client,
  directory: string,
): Promise<ImportedDefinitions | undefined> {
  const path = join(directory, definitionsFile);
  if (!existsSync(path)) return undefined;
  const definitions = readDefinitions(path);
  const { types, schedules } = definitions;
  const counts = { types: 0, schedules: 0 };
  const refusals: BlanketError[] = [];
  const refuse = (subject: string) => (error: unknown) => {
    if (!(error instanceof BlanketError) || error.code === "NODE_UNREACHABLE") throw error;
    say(harmless(`${subject} refused: ${error.message}`));
    refusals.push(error);
  };

  async function restore(
    kind: keyof typeof counts,
    exported: { readonly name: string },
    uploads: readonly Upload[] | undefined,
    save: () => Promise<unknown>,
  ): Promise<void> {
    if (!present) return;
    const subject = `the ${kind === "types" ? "type" : "schedule"} ${exported.name}`;
    const existing = present[kind].find(({ name }) => name === exported.name);
    try {
      if (existing !== undefined) return keep(subject, existing, exported);
      await sendMissing(
        client,
        blobsOf(uploads).map((upload) => blobOf(directory, upload)),
      );
      await save();
      counts[kind] += 1;
    } catch (error) {
      if (isOver(error)) say(harmless(`${subject} was skipped, because it has no tick left`));
      else refuse(`${subject} was`)(error);
    }
  }

  const present = await client
    .exportDefinitions()
    .catch(refuse("the cluster types and schedules were"));
  const sources = new Map(Object.entries(definitions.typeSources ?? {}));
  for (const { name, ...type } of types) {
    const save = () =>
      client.applyTaskType(name, type, { schedules: false, source: sources.get(name) });
    await restore("types", { name, ...type }, type.uploads, save);
  }
  const limits = present ? await restoreLimits(client, definitions, present, refuse) : 0;
  for (const exported of schedules) {
    const { name, ...schedule } = withPresentTimes(directory, exported);
    const save = () => client.setSchedule(name, { ...schedule, paused: true });
    await restore("schedules", { name, ...schedule }, schedule.task.uploads, save);
  }
  const paused = schedules.filter(({ name }) => definitions.pausedSchedules?.includes(name));
  if (present && paused.length > 0) {
    const names = paused.map(({ name }) => name).join(", ");
    say(harmless(`these schedules were already paused when they were exported: ${names}`));
  }
  return { ...counts, ...(limits > 0 && { limits }), ...(refusals[0] && { refusal: refusals[0] }) };
}

/** An export of an earlier release may lack fields. @throws TASK_CHANGED if the two differ */
function keep(subject: string, existing: object, exported: object): void {
  if (!isPartOf(exported, existing)) {
    const message = "this cluster has a different one of that name; remove or rename either.";
    throw new BlanketError("TASK_CHANGED", message);
  }
  say(harmless(`${subject} already exists, and is left unchanged`));
}

function isPartOf(part: unknown, whole: unknown): boolean {
  if (typeof part !== "object" || part === null) return part === whole;
  const fields = new Map(Object.entries(whole ?? {}));
  // The importing node names the author of a submitted file.
  return Object.entries(part).every(
    ([field, value]) => field === "fileAuthor" || isPartOf(value, fields.get(field)),
  );
}

/** Returns how many pool limits and pauses were restored. */
async function restoreLimits(
  client: Client,
  { pools = [], pausedTypes = [] }: Definitions,
  present: Definitions,
  refuse: (subject: string) => (error: unknown) => void,
): Promise<number> {
  let count = 0;
  for (const { name, limit } of pools) {
    if (present.pools?.some((pool) => pool.name === name)) {
      say(harmless(`the pool ${name} already has a limit, and is left unchanged`));
    } else if (await client.setPoolLimit(name, limit).catch(refuse(`the pool ${name} was`))) {
      count += 1;
    }
  }
  for (const name of pausedTypes) {
    const pause = await client.pauseTaskType(name).catch(refuse(`the pause of ${name} was`));
    if (pause?.changed) count += 1;
  }
  return count;
}

/** The expression was valid when it was stored, so only its time can have passed. */
function isOver(error: unknown): boolean {
  if (!(error instanceof BlanketError) || error.code !== "FIELD_INVALID") return false;
  return error.details["field"] === "when" || error.details["field"] === "endAt";
}

function readDefinitions(path: string): Definitions {
  try {
    const definitions = JSON.parse(readFileSync(path, "utf8")) as Definitions;
    const { types, schedules, pools = [], pausedTypes = [] } = definitions;
    const names = [
      ...[...types, ...pools].map(({ name }) => name),
      ...schedules.map(({ task }) => task.type),
      ...pausedTypes,
    ];
    if (names.every((name) => typeof name === "string")) return definitions;
  } catch {
    // Reported below.
  }
  const message = `${path} is damaged; export again, or remove it to import only the tasks.`;
  throw new BlanketError("COMMAND_INVALID", message, { file: path });
}

function blobOf(directory: string, { path, sha256 }: Upload) {
  const place = isSha256(sha256) ? join(directory, uploadPathOf(sha256)) : "";
  if (!existsSync(place)) {
    throw new BlanketError("FILE_UNKNOWN", `the export lacks its file ${path}; export again.`);
  }
  return { sha256, sizeBytes: statSync(place).size, read: () => createReadStream(place) };
}

/** An export of an earlier release names the lists of times, but lacks them. */
function withPresentTimes(directory: string, schedule: Definitions["schedules"][number]) {
  const isAbsent = (times: string | undefined) =>
    times !== undefined && isSha256(times) && !existsSync(join(directory, uploadPathOf(times)));
  const { task, name } = schedule;
  if (!task.uploads?.some(({ times }) => isAbsent(times))) return schedule;
  say(
    harmless(`the export lacks the modification times of the directories of the schedule ${name}`),
  );
  const uploads = task.uploads.map(({ times: _times, ...upload }) => upload);
  return { ...schedule, task: { ...task, uploads } };
}
